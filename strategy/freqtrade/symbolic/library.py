# What the functions of Python, numpy, pandas and freqtrade's libraries mean after the warm-up. Only the converter evaluates this file.
#
# A class in lower case is a library, and the others are types. Names that begin with an underscore are the primitives of library.go.
# A call with an argument that is not listed here is refused, so list only those that are translated or make no difference.
# Each function needs a row in testdata/values.txt.

from numpy import inf, nan


def frame_of(names, columns):
    frame = _frame()
    for name, column in zip(names, columns):
        frame[name] = column
    return frame

def lookup(table, key, default=None): return table[key] if key in table else default
def fold(f, items): return functools.reduce(f, items)
def truth(x): return _where(x, True, False)
def same(x): return x

def extreme(name, f, args):
    if _kind(args[0]) == "a column":
        return _ahead(name, args[0])
    return fold(lambda a, b: f(a, _fill(b, a)), args[0] if len(args) == 1 else args)

def across(name, frame, axis, f):
    return fold(f, [frame[column] for column in frame]) if axis in (1, "columns") else _ahead(name)

def of_all_rows(index, value):
    return value if index is None or _kind(index) == _kind(_index()) else _refuse("another index")

def in_utc(time, zone): return time if _kind(zone) in ("datetime.timezone.utc", "datetime.UTC") else _refuse("a time zone")


class builtins:
    def abs(x): return _abs(x)
    def min(*args): return extreme("min", _min, args)
    def max(*args): return extreme("max", _max, args)
    def round(x, ndigits=None): return _math("int", _round(x, 0)) if ndigits is None else _round(x, ndigits)
    def pow(x, y): return x ** y
    def bool(x): return not not x
    def str(x): return x if _kind(x) == "a text" else _str(x)
    def list(items=()): return [*items]
    def tuple(items=()): return (*items,)
    def set(items=()): return {*items}
    def dict(items=(), **named): return {**(items if _kind(items) == "a dictionary" else {k: v for k, v in items}), **named}
    def sum(items, start=0): return fold(operator.add, [start, *items])
    def all(items): return fold(operator.and_, [True] + [bool(x) for x in items])
    def any(items): return fold(operator.or_, [False] + [bool(x) for x in items])
    def map(f, items): return (f(x) for x in items)
    def reversed(items): return [*items][::-1]
    def enumerate(items, start=0): return zip(range(start, start + len([*items])), items)

    def zip(*lists):
        lists = [[*items] for items in lists]
        return (tuple(items[i] for items in lists) for i in range(min([len(items) for items in lists])))


class List:
    def append(self, item): self += [item]
    def extend(self, items): self += [*items]
    def copy(self): return [*self]
    def intersection(self, other): return [x for x in self if x in other]
    tolist = copy


class Dictionary:
    get = lookup
    def keys(self): return [*self]
    def values(self): return [self[key] for key in self]
    def items(self): return [(key, self[key]) for key in self]
    def copy(self): return {**self}

    def update(self, other):
        for key in other:
            self[key] = other[key]


class functools:
    def reduce(f, items, *initial):
        items = [*initial, *items]
        result = items[0]
        for item in items[1:]:
            result = f(result, item)
        return result


class operator:
    def and_(x, y): return x & y
    def or_(x, y): return x | y
    def add(x, other): return x + other
    def sub(x, other): return x - other
    def mul(x, other): return x * other
    def truediv(x, other): return x / other
    def lt(x, other): return x < other
    def le(x, other): return x <= other
    def gt(x, other): return x > other
    def ge(x, other): return x >= other
    def eq(x, other): return x == other
    def ne(x, other): return x != other


class datetime:
    def timedelta(days=0, seconds=0, *, minutes=0, hours=0, weeks=0):
        return _duration((weeks * 7 + days) * 1440 + hours * 60 + minutes + seconds / 60)


class Time:
    tzinfo = None  # all times are in UTC
    def total_seconds(self): return _length(self) * 60
    def timestamp(self): return _stamp(self)
    def weekday(self): return _calendar(self, "weekday")
    def replace(self, *, tzinfo): return self if _kind(tzinfo) == "None" else in_utc(self, tzinfo)
    def astimezone(self, tz): return in_utc(self, tz)
    @property
    def seconds(self): return _length(self) * 60 % 86400
    @property
    def days(self): return _length(self) // 1440
    @property
    def hour(self): return _calendar(self, "hour")
    @property
    def dayofweek(self): return self.weekday()
    @property
    def dt(self): return self


class numpy:  # and math
    abs = absolute = fabs = builtins.abs
    pow = power = builtins.pow
    add, subtract, multiply, divide = operator.add, operator.sub, operator.mul, operator.truediv
    def where(condition, x, y): return _where(condition, x, y)
    def minimum(x, y): return _min(x, y)
    def maximum(x, y): return _max(x, y)
    def fmin(x, y): return _min(_fill(x, y), _fill(y, x))
    def fmax(x, y): return _max(_fill(x, y), _fill(y, x))
    def log(x): return _math("ln", x)
    def log1p(x): return _math("ln", 1 + x)
    def log2(x): return _math("ln", x) / _math("ln", 2)
    def degrees(x): return x * 45 / _math("atan", 1)
    def arctan(x): return _math("atan", x)
    def square(x): return x * x
    def sign(x): return _where(x > 0, 1, _where(x < 0, -1, x * 0))
    def round(x, decimals=0): return _round(x, decimals)
    def clip(x, a_min, a_max): return Series.clip(x, a_min, a_max)
    def isnan(x): return _defined(x) == False
    def isfinite(x): return _defined(x)
    def isclose(x, y, rtol=1e-5, atol=1e-8): return abs(x - y) <= atol + rtol * abs(y)
    def nan_to_num(x, *, nan=0): return _fill(x, nan)
    def array(x): return _shift(x, 0)
    def invert(x): return ~x
    def logical_not(x): return truth(x) == False
    def logical_and(x, y): return truth(x) & truth(y)
    def logical_or(x, y): return truth(x) | truth(y)
    def logical_and_reduce(items): return fold(numpy.logical_and, items)
    def logical_or_reduce(items): return fold(numpy.logical_or, items)
    def minimum_reduce(items): return fold(_min, items)
    def maximum_reduce(items): return fold(_max, items)

    def select(condlist, choicelist, default=0):
        for condition, value in reversed(zip(condlist, choicelist)):
            default = _where(condition, value, default)
        return default


class pandas:
    isna = isnull = numpy.isnan
    def notna(x): return _defined(x)
    notnull = notna
    def Timedelta(**parts): return datetime.timedelta(**parts)
    def to_numeric(arg, errors=None): return arg + 0
    def to_datetime(arg, *, utc=False): return arg.dt

    def Series(data, index=None, dtype=None, name=None):
        column = of_all_rows(index, data if _kind(data) == "a column" else _shift(data, 0) if index is None else _column(data))
        return column if _kind(dtype) == "None" else column.astype(dtype)

    def DataFrame(data={}, index=None):
        if _kind(data) == "a column":
            return of_all_rows(index, _sharing({data.name: data}))
        return of_all_rows(index, _sharing(data) if _kind(data) == "a dataframe" else frame_of(data.keys(), data.values()))

    def concat(objs, *, axis):
        if axis != 1:
            return _refuse("the concatenation of rows")
        frames = [x if _kind(x) == "a dataframe" else frame_of([f"#{i}"], [x]) for i, x in enumerate(objs)]
        return fold(lambda a, b: _merge(a, b, None) if _minutes(a) == _minutes(b) else _refuse("concat with other rows"), frames)


class Rows:
    @property
    def index(self): return _index()
    @property
    def empty(self): return len(self) == 0
    @property
    def shape(self): return (len(self),)
    def infer_objects(self, copy=None): return self.copy()
    def tail(self, n=5): return self.iloc[-n:]
    def pipe(self, f, *args, **named): return f(self, *args, **named)


class Series(Rows, operator):
    abs, round, pow, to_numpy, squeeze = builtins.abs, numpy.round, builtins.pow, same, same
    subtract, multiply, div, divide = operator.sub, operator.mul, operator.truediv, operator.truediv
    isna, isnull, notna, notnull = pandas.isna, pandas.isna, pandas.notna, pandas.notna
    @property
    def values(self): return self
    def copy(self): return _shift(self, 0)
    def shift(self, periods=1, *, fill_value=None): return _shift(self, periods)
    def diff(self, periods=1): return self - _shift(self, periods)
    def pct_change(self, periods=1): return _ffill(self) / _shift(_ffill(self), periods) - 1
    def between(self, left, right): return (self >= left) & (self <= right)
    def isin(self, values): return fold(operator.or_, [self == value for value in values])
    def where(self, cond, other=nan): return _where(cond, self, other)
    def mask(self, cond, other=nan): return _where(cond, other, self)
    def ffill(self): return _ffill(self)
    def apply(self, func): return _each(self, func)
    map = apply
    def combine_first(self, other): return _fill(self, other)
    def crossed_above(self, other): return _crossed("crossed_above", self, other)
    def crossed_below(self, other): return _crossed("crossed_below", self, other)
    def rolling(self, window, min_periods=None, center=False): return _ahead("A centred window") if center else Rolling(self, window)

    def replace(self, to_replace, value):
        olds = to_replace if _kind(to_replace) == "a list" else [to_replace]
        result = self.copy()
        for old in olds:
            if _kind(old) != "a number" or old not in (inf, -inf):
                result = _where(self == old + 0, value, result) if _defined(old) else _fill(result, value)
            elif _defined(value) and not _complete(self):  # a script cannot tell infinity from NaN
                return _refuse("the replacement of infinity with a number")
        return result

    def ewm(self, com=None, span=None, *, alpha=None, min_periods=0, adjust=True, ignore_na=False):
        return Exponential(self, span if span is not None else 2 / alpha - 1 if com is None else 2 * com + 1, alpha)

    def fillna(self, value=None, method=None):
        return _fill(self, value) if method is None else _ffill(self) if method in ("ffill", "pad") else _ahead(method)

    def clip(self, lower=None, upper=None):
        raised = self if lower is None else _max(self, _fill(lower, self))
        return raised if upper is None else _min(raised, _fill(upper, raised))

    def astype(self, dtype):
        name = (dtype if _kind(dtype) == "a text" else _kind(dtype)).replace("numpy.", "")
        if name in ("int", "int32", "int64"):
            return _math("int", self)
        return truth(self) if name == "bool" else self + 0 if name in ("float", "float64") else _refuse("the type " + name)


class Rolling:
    def __init__(self, x, n): self.x, self.n = x, n
    def mean(self): return _ta("sma", self.x, self.n)
    def sum(self): return _ta("sum", self.x, self.n)
    def min(self): return _ta("min", self.x, self.n)
    def max(self): return _ta("max", self.x, self.n)
    def std(self, ddof=1): return _ta("stddev", self.x, self.n, sample=ddof == 1) if ddof in (0, 1) else _refuse("this ddof")
    def var(self, ddof=1): return _ta("var", self.x, self.n) * self.n / (self.n - ddof)
    def corr(self, other): return _ta("correl", self.x, other, self.n)


class Exponential:
    def __init__(self, x, span, alpha): self.x, self.span, self.alpha = x, span, alpha
    def mean(self): return _ewm(self.x, self.span, alpha=self.alpha)


class DataFrame(Rows):
    get, keys = lookup, Dictionary.keys
    @property
    def columns(self): return [*self]
    def copy(self, deep=True): return _renamed(self, None) if deep else _refuse("a shallow copy")
    def reset_index(self, *, drop=False): return self.copy()
    def shift(self, periods=1): return _mapped(self, lambda x: x.shift(periods))
    def fillna(self, value=None, method=None): return _mapped(self, lambda x: x.fillna(value, method))
    def ffill(self): return _mapped(self, _ffill)
    def abs(self): return _mapped(self, _abs)
    def apply(self, func, axis=0): return _each(self, func) if axis == 1 else _mapped(self, func)
    def min(self, axis=0): return across("min", self, axis, numpy.fmin)
    def max(self, axis=0): return across("max", self, axis, numpy.fmax)
    def sum(self, axis=0): return across("sum", _mapped(self, lambda x: _fill(x + 0, 0)), axis, operator.add)
    def mean(self, axis=0): return self.sum(axis) / _mapped(self, _defined).sum(axis)
    def all(self, axis=0): return across("all", _mapped(self, truth), axis, operator.and_)
    def any(self, axis=0): return across("any", _mapped(self.fillna(0), truth), axis, operator.or_)
    def replace(self, to_replace, value): return _mapped(self, lambda x: x.replace(to_replace, value))
    def resample(self, rule, *, on): return self.set_index(on).resample(rule)
    def set_index(self, keys): return Dated(self.copy()) if keys == "date" else _refuse("another index")

    def dropna(self):
        return self.copy() if all(_complete(self[name]) for name in self if name != "date") else _refuse("the removal of rows")

    def rename(self, *, columns):
        return _renamed(self, (lambda name: lookup(columns, name, name)) if _kind(columns) == "a dictionary" else columns)

    def drop(self, labels=None, axis=0, *, columns=None, errors=None):
        if labels is not None and axis not in (1, "columns"):
            return _refuse("the removal of rows")
        names = columns if labels is None else labels
        names = {name: 1 for name in ([names] if _kind(names) == "a text" else names)}
        return _renamed(self, lambda name: None if name in names else name)

    def assign(self, **columns):
        frame = self.copy()
        for name in columns:
            frame[name] = columns[name]
        return frame


class Dated:  # a dataframe whose index is the date
    def __init__(self, frame): self.frame = frame

    def resample(self, rule):
        for unit, minutes in dict(min=1, T=1, h=60, H=60, d=1440, D=1440).items():
            if rule.endswith(unit):
                return Resampler(self.frame, int(rule.replace(unit, "") or 1) * minutes)
        return _refuse("the resampling to " + rule)


class Resampler:
    def __init__(self, frame, minutes): self.frame, self.minutes = frame, minutes

    def agg(self, func):
        usual = dict(open="first", high="max", low="min", close="last", volume="sum")
        if self.minutes == _minutes(self.frame) or any(func[name] != lookup(usual, name) for name in func):
            return _refuse("a resampling to anything but longer candles")
        return _renamed(_resample(self.frame, self.minutes), lambda name: name if name in ["date", *func] else None)


class Row:
    get = lookup
    squeeze = copy = to_dict = same
    empty = False


def bands(middle, distance): return frame_of(["upper", "mid", "lower"], [middle + distance, middle, middle - distance])
def true_range(bars): return _ta("trange", bars.high, bars.low, bars.close)
def by_volume(x, volume, n): return _ta("sum", x * volume, n) / _ta("sum", volume, n)


class qtpylib:  # its weighted averages are exponential ones
    true_range = true_range
    def crossed_above(series1, series2): return _crossed("crossed_above", series1, series2)
    def crossed_below(series1, series2): return _crossed("crossed_below", series1, series2)
    def typical_price(bars): return _ta("typprice", bars.high, bars.low, bars.close)
    def mid_price(bars): return _ta("medprice", bars.high, bars.low)
    def sma(series, window=200, min_periods=None): return _ta("sma", series, window)
    def wma(series, window=200, min_periods=None): return _ewm(series, window)
    def hma(series, window=200, min_periods=None): return _ewm(2 * _ewm(series, window / 2) - _ewm(series, window), _math("sqrt", window))
    rolling_mean, rolling_weighted_mean, hull_moving_average = sma, wma, hma
    def rolling_std(series, window=200, min_periods=None): return Rolling(series, window).std()
    def rolling_min(series, window=14, min_periods=None): return _ta("min", series, window)
    def rolling_max(series, window=14, min_periods=None): return _ta("max", series, window)
    def rolling_vwap(bars, window=200, min_periods=None): return _ffill(by_volume(qtpylib.typical_price(bars), bars.volume, window))
    def rsi(series, window=14): return _ta("rsi", series, window)
    def roc(series, window=14): return _ta("rocp", series, window)
    def atr(bars, window=14, exp=False): return _ta("ema" if exp else "sma", true_range(bars), window)
    def weighted_bollinger_bands(series, window=20, stds=2): return bands(_ewm(series, window), Rolling(series, window).std() * stds)

    def bollinger_bands(series, window=20, stds=2):
        return frame_of(["upper", "mid", "lower"], _ta("bbands", series, window, stds, stds, sample=True))

    def keltner_channel(bars, window=14, atrs=2):
        return bands(_ta("sma", qtpylib.typical_price(bars), window), qtpylib.atr(bars, window) * atrs)

    def heikinashi(bars):
        return frame_of(["open", "high", "low", "close"], _ta("heikinashi", bars.open, bars.high, bars.low, bars.close))

    def awesome_oscillator(df, weighted=False, fast=5, slow=34):
        x = qtpylib.mid_price(df)
        return _ewm(x, 2 * fast + 1) - _ewm(x, 2 * slow + 1) if weighted else _ta("sma", x, fast) - _ta("sma", x, slow)

    def chopiness(bars, window=14):
        spread = _ta("max", bars.high, window) - _ta("min", bars.low, window)
        return 100 * _math("log10", _ta("sum", true_range(bars), window) / spread) / _math("log10", window)

    def crossed(series1, series2, direction=None):
        up, down = series1.crossed_above(series2), series1.crossed_below(series2)
        return {None: up | down, "above": up, "below": down}[direction]


class technical:
    def sma(dataframe, period, field="close"): return _ta("sma", dataframe[field], period)
    def ema(dataframe, period, field="close"): return _ta("ema", dataframe[field], period)
    def dema(dataframe, period, field="close"): return _ta("dema", dataframe[field], period)
    zema = dema
    def vwma(df, window, price="close"): return by_volume(df[price], df.volume, window)
    def williams_percent(dataframe, period=14): return _ta("willr", dataframe.high, dataframe.low, dataframe.close, period)
    def resample_to_interval(dataframe, interval): return _resample(dataframe, interval)

    def resampled_merge(original, resampled, fill_na=True):
        if not fill_na:
            return _refuse("a merge without fill_na")
        return _merge(original, resampled, lambda name: f"resample_{_minutes(resampled)}_{name}").ffill()

    def chaikin_money_flow(dataframe, period=21):
        return by_volume((2 * dataframe.close - dataframe.low - dataframe.high) / (dataframe.high - dataframe.low), dataframe.volume, period)

    cmf = chaikin_money_flow

    def RMI(dataframe, *, length=20, mom=5):
        change = dataframe.close.diff(mom)
        gains, losses = _ta("ema", _max(change, 0), length), _ta("ema", _max(-change, 0), length)
        return _where(losses > 0, 100 * gains / (gains + losses), 0)

    def ichimoku(dataframe, conversion_line_period=9, base_line_periods=26, laggin_span=52, displacement=26):
        fast, base, b = [_ta("midprice", dataframe.high, dataframe.low, n) for n in (conversion_line_period, base_line_periods, laggin_span)]
        a, lag = (fast + base) / 2, displacement - 1
        return dict(tenkan_sen=fast, kijun_sen=base, senkou_span_a=a.shift(lag), senkou_span_b=b.shift(lag),
                    leading_senkou_span_a=a, leading_senkou_span_b=b, chikou_span=dataframe.close.shift(-lag),
                    cloud_green=a.shift(lag) > b.shift(lag), cloud_red=a.shift(lag) < b.shift(lag))


def labelled(names, ending, columns): return frame_of([name + "_" + ending for name in names.split()], columns)
def of_close(name, default): return lambda close, length=default: _ta(name, close, length)
def of_range(name, default): return lambda high, low, close, length=default: _ta(name, high, low, close, length)


class pandas_ta:  # beside freqtrade, it calls TA-Lib
    sma, ema, wma, dema, tema, roc, mom = [of_close(name, 10) for name in ("sma", "ema", "wma", "dema", "tema", "roc", "mom")]
    rsi, atr, cci, willr = of_close("rsi", 14), of_range("atr", 14), of_range("cci", 14), of_range("willr", 14)
    def cti(close, length=12): return _ta("correl", close, _bar_index(close), length)
    def vwma(close, volume, length=10): return by_volume(close, volume, length)
    natr, stdev = of_range("natr", 14), of_close("stddev", 30)
    def hl2(high, low): return _ta("medprice", high, low)
    def hlc3(high, low, close): return _ta("typprice", high, low, close)
    def rma(close, length=10): return _ewm(close, 2 * length - 1)
    def zscore(close, length=30): return (close - _ta("sma", close, length)) / _ta("stddev", close, length)
    def obv(close, volume): return _ta("obv", close, volume)
    def efi(close, volume, length=13): return _ta("ema", close.diff() * volume, length)
    def mfi(high, low, close, volume, length=14): return _ta("mfi", high, low, close, volume, length)
    def cmf(high, low, close, volume, *, length=20): return by_volume(_fill((2 * close - high - low) / (high - low), 0), volume, length)

    def hma(close, length=10):
        return _ta("wma", 2 * _ta("wma", close, int(length / 2)) - _ta("wma", close, length), int(_math("sqrt", length)))

    def adx(high, low, close, length=14):
        return labelled("ADX DMP DMN", f"{length}", [_ta(name, high, low, close, length) for name in ("adx", "plus_di", "minus_di")])

    def macd(close, fast=12, slow=26, signal=9):
        line, average, histogram = _ta("macd", close, fast, slow, signal)
        return labelled("MACD MACDh MACDs", f"{fast}_{slow}_{signal}", [line, histogram, average])

    def bbands(close, length=5, std=2):
        upper, middle, lower = _ta("bbands", close, length, std, std)
        columns = [lower, middle, upper, 100 * (upper - lower) / middle, (close - lower) / (upper - lower)]
        return labelled("BBL BBM BBU BBB BBP", f"{length}_{float(std)}", columns)

    def kc(high, low, close, length=20, scalar=None):
        scalar = 2 if scalar is None else float(scalar)
        middle, distance = _ta("ema", close, length), scalar * _ta("ema", _ta("trange", high, low, close), length)
        return labelled("KCLe KCBe KCUe", f"{length}_{scalar}", [middle - distance, middle, middle + distance])

    def donchian(high, low, lower_length=20, upper_length=20):
        lower, upper = _ta("min", low, lower_length), _ta("max", high, upper_length)
        return labelled("DCL DCM DCU", f"{lower_length}_{upper_length}", [lower, (lower + upper) / 2, upper])

    def stoch(high, low, close, k=14, d=3, smooth_k=3):
        return labelled("STOCHk STOCHd", f"{k}_{d}_{smooth_k}", _ta("stoch", high, low, close, k, smooth_k, 0, d, 0))

    def stochrsi(close, length=14, rsi_length=14, k=3, d=3):
        rsi = _ta("rsi", close, rsi_length)
        return labelled("STOCHRSIk STOCHRSId", f"{length}_{rsi_length}_{k}_{d}", _ta("stoch", rsi, rsi, rsi, length, k, 0, d, 0))

    def supertrend(high, low, close, length=7, multiplier=3):
        middle, distance = _ta("medprice", high, low), multiplier * _ta("atr", high, low, close, length)
        direction, upper, lower = _trend_bands(close, middle + distance, middle - distance)
        columns = [_where(direction > 0, lower, upper), direction, lower.where(direction > 0), upper.where(direction < 0)]
        return labelled("SUPERT SUPERTd SUPERTl SUPERTs", f"{length}_{float(multiplier)}", columns)


class ta:
    def sma_indicator(close, window=12): return _ta("sma", close, window)
    def ema_indicator(close, window=12): return _ta("ema", close, window)
    def rsi(close, window=14): return _ta("rsi", close, window)
    def adx(high, low, close, window=14): return _ta("adx", high, low, close, window)
    def average_true_range(high, low, close, window=14): return _ta("atr", high, low, close, window)
    def macd(close, window_slow=26, window_fast=12): return _ta("ema", close, window_fast) - _ta("ema", close, window_slow)
    def macd_signal(close, window_slow=26, window_fast=12, window_sign=9): return _ta("macd", close, window_fast, window_slow, window_sign)[1]
    def macd_diff(close, window_slow=26, window_fast=12, window_sign=9): return _ta("macd", close, window_fast, window_slow, window_sign)[2]
    def bollinger_hband(close, window=20, window_dev=2): return _ta("bbands", close, window, window_dev, window_dev)[0]
    def bollinger_lband(close, window=20, window_dev=2): return _ta("bbands", close, window, window_dev, window_dev)[2]
    def SMAIndicator(close, window): return with_methods(sma_indicator=ta.sma_indicator(close, window))
    def EMAIndicator(close, window=14): return with_methods(ema_indicator=ta.ema_indicator(close, window))
    def RSIIndicator(close, window=14): return with_methods(rsi=ta.rsi(close, window))
    def AverageTrueRange(high, low, close, window=14): return with_methods(average_true_range=_ta("atr", high, low, close, window))

    def MACD(close, window_slow=26, window_fast=12, window_sign=9):
        line, average, histogram = _ta("macd", close, window_fast, window_slow, window_sign)
        return with_methods(macd=line, macd_signal=average, macd_diff=histogram)

    def BollingerBands(close, window=20, window_dev=2):
        upper, middle, lower = _ta("bbands", close, window, window_dev, window_dev)
        return with_methods(bollinger_hband=upper, bollinger_mavg=middle, bollinger_lband=lower)


class Indicator: pass


def with_methods(**columns):
    indicator = Indicator()
    indicator.__dict__.update({name: columns[name].copy for name in columns})
    return indicator


class Candle:  # with TA-Lib's measures, which compare it with the candles before
    def __init__(self, prices, back):
        self.open, self.high, self.low, self.close = [x.shift(back) for x in prices]
        self.top, self.bottom = _max(self.open, self.close), _min(self.open, self.close)
        self.body, self.above, self.below = abs(self.close - self.open), self.high - self.top, self.bottom - self.low
        self.white, self.black = self.close >= self.open, self.close < self.open
        self.usual = _ta("sma", self.body, 10).shift(1)
        self.short, self.long = self.body < self.usual, self.body > self.usual
        self.tiny, self.near = [_ta("sma", self.high - self.low, n).shift(1) / n for n in (10, 5)]


def pattern(value, count, rule):  # the rule gets a count of candles, the oldest first
    def candlestick_pattern(*prices):
        _note("Where prices are equal, TA-Lib follows its rounding errors, so candlestick patterns can differ with a coarse tick size.")
        prices = [prices[0][name] for name in ("open", "high", "low", "close")] if len(prices) == 1 else prices
        result = rule(*[Candle(prices, back) for back in reversed(range(count))])
        return result if value is None else _where(result, value, 0)
    return candlestick_pattern

def hammer(c): return c.short & (c.below > c.body) & (c.above < c.tiny)
def inverted_hammer(c): return c.short & (c.above > c.body) & (c.below < c.tiny)
def star(a, b, c): return a.long & ~b.long & c.long
def signed(c, value): return _where(c.white, value, -value)
def covers(a, b): return (a.top >= b.top) & (a.bottom <= b.bottom)
def exceeds(a, b): return (a.top > b.top) & (a.bottom < b.bottom)

def engulfing(a, b):
    holds = (a.white & b.black | a.black & b.white) & covers(b, a) & ~covers(a, b)
    return _where(holds, _where(exceeds(b, a), signed(b, 100), signed(b, 80)), 0)

def harami(a, b): return _where(a.long & ~b.long & covers(a, b), _where(exceeds(a, b), signed(a, -100), signed(a, -80)), 0)


class talib:  # indicators.go has the indicators
    CDLDOJI = pattern(100, 1, lambda c: c.body <= c.tiny)
    CDLDRAGONFLYDOJI = pattern(100, 1, lambda c: (c.body <= c.tiny) & (c.above < c.tiny) & (c.below > c.tiny))
    CDLGRAVESTONEDOJI = pattern(100, 1, lambda c: (c.body <= c.tiny) & (c.below < c.tiny) & (c.above > c.tiny))
    CDLSPINNINGTOP = pattern(None, 1, lambda c: _where(c.short & (c.above > c.body) & (c.below > c.body), signed(c, 100), 0))
    CDLHAMMER = pattern(100, 2, lambda a, b: hammer(b) & (b.bottom <= a.low + a.near))
    CDLHANGINGMAN = pattern(-100, 2, lambda a, b: hammer(b) & (b.bottom >= a.high - a.near))
    CDLINVERTEDHAMMER = pattern(100, 2, lambda a, b: inverted_hammer(b) & (b.top < a.bottom))
    CDLSHOOTINGSTAR = pattern(-100, 2, lambda a, b: inverted_hammer(b) & (b.bottom > a.top))
    CDLENGULFING, CDLHARAMI = pattern(None, 2, engulfing), pattern(None, 2, harami)
    CDLMORNINGSTAR = pattern(100, 3, lambda a, b, c:
                             star(a, b, c) & a.black & (b.top < a.bottom) & c.white & (c.close > a.close + 0.3 * a.body))
    CDLEVENINGSTAR = pattern(-100, 3, lambda a, b, c:
                             star(a, b, c) & a.white & (b.bottom > a.top) & c.black & (c.close < a.close - 0.3 * a.body))


class Parameter:
    def __init__(self, low, high, whole, default, space=None, optimize=True, load=True, **ignored):
        self.low, self.high = low if _kind(low) == "a list" else (low, high)
        self.value, self.whole, self.space, self.optimize, self.load = default, whole, space, optimize, load

    @property
    def range(self): return [self.value]


class freqtrade:
    def IntParameter(low, high=None, **named): return Parameter(low, high, True, **named)
    def RealParameter(low, high=None, **named): return Parameter(low, high, False, **named)
    def DecimalParameter(low, high=None, *, default, decimals=3, **named): return Parameter(low, high, False, round(default, decimals), **named)
    def BooleanParameter(*, default=None, **named): return Parameter(None, None, True, default, **named)
    def CategoricalParameter(categories, **named): return freqtrade.BooleanParameter(**named)
    def timeframe_to_minutes(timeframe): return _minutes(timeframe)
    def timeframe_to_seconds(timeframe): return _minutes(timeframe) * 60

    def stoploss_from_open(open_relative_stop, current_profit, is_short=False, leverage=1):
        change = current_profit / leverage
        return max((current_profit - open_relative_stop) / (1 - change if is_short else 1 + change), 0)

    def stoploss_from_absolute(stop_rate, current_rate, is_short=False, leverage=1):
        return numpy.clip(stop_rate / current_rate - 1 if is_short else 1 - stop_rate / current_rate, 0, 1) * leverage

    def merge_informative_pair(dataframe, informative, timeframe, timeframe_inf, ffill=True, append_timeframe=True, *, suffix=None):
        if _minutes(timeframe) != _minutes(dataframe) or _minutes(timeframe_inf) != _minutes(informative):
            informative = _refuse("a merge that names other timeframes than those of its dataframes")
        if not ffill and timeframe != timeframe_inf:
            informative = _refuse("a merge without ffill")
        ending = timeframe_inf if append_timeframe else suffix
        return _merge(dataframe, informative, (lambda name: f"{name}_{ending}") if ending else None)

    class informative:
        def __init__(self, timeframe, asset="", fmt=None, *, ffill=True):
            self.timeframe, self.asset, self.fmt, self.ffill = timeframe, asset, fmt, ffill

    class IStrategy:
        can_short = trailing_stop = use_custom_stoploss = position_adjustment_enable = False
        use_exit_signal = True
        def __init__(self, config): pass
        def bot_start(self, **named): pass
        def bot_loop_start(self, *args, **named): pass
        def populate_indicators(self, dataframe, metadata): return dataframe
        populate_buy_trend = populate_sell_trend = populate_indicators
        def populate_entry_trend(self, dataframe, metadata): return self.populate_buy_trend(dataframe, metadata)
        def populate_exit_trend(self, dataframe, metadata): return self.populate_sell_trend(dataframe, metadata)
        def confirm_trade_entry(self, *args, **named): return True
        confirm_trade_exit = confirm_trade_entry
        def custom_stoploss(self, *args, **named): return self.stoploss


def merge_decorated(wanted, strategy, populate, frame, pair):
    fields, form = dict(timeframe=wanted.timeframe), "{column}_{timeframe}"
    if wanted.asset:
        pair = wanted.asset.format(stake=strategy.stake_currency, stake_currency=strategy.stake_currency).upper()
        base, quote = pair.split(":")[0].split("/")
        fields, form = dict(fields, asset=pair, base=base.lower(), quote=quote.lower(), BASE=base, QUOTE=quote), "{base}_{quote}_" + form
    other = populate(strategy, strategy.dp.get_pair_dataframe(pair, wanted.timeframe), dict(pair=pair, timeframe=wanted.timeframe))
    if not wanted.ffill:
        other = _refuse("a merge without ffill")
    return _merge(frame, other, lambda name: (wanted.fmt or form).format(column=name, **fields))


class RunMode:
    @property
    def value(self):
        _note("The strategy tells backtests from live trading. The script always does what it does live.")
        return "live"


class DataProvider:
    def __init__(self, candles, analyzed, minutes):
        self.candles, self.analyzed, self.minutes, self.runmode = candles, analyzed, minutes, RunMode()

    def get_pair_dataframe(self, pair, timeframe=None): return self.candles(pair, timeframe or self.minutes)
    def get_analyzed_dataframe(self, pair, timeframe): return self.analyzed(pair, timeframe), _opaque()
    def send_msg(self, message, *, always_send=False): _note("The script does not send this message.")


class Trade:
    is_open, nr_of_successful_entries, nr_of_successful_buys, nr_of_successful_exits = True, 1, 1, 0

    def __init__(self, pair, short, leverage, tag, opened, fee, profit, entry, high, low):
        self.pair, self.is_short, self.leverage, self.trade_direction = pair, short, leverage, "short" if short else "long"
        self.enter_tag = self.buy_tag = tag
        self.open_date = self.open_date_utc = opened
        self.fee_open = self.fee_close = fee
        self._profit, self.open_rate, self.max_rate, self.min_rate = profit, entry, high, low

    def calc_profit_ratio(self, rate): return self._profit(rate)
