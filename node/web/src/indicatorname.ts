// The names of indicators, as traders write them.

/** The functions whose usual name is not theirs in capitals. */
const usual = new Map(
  Object.entries({
    aroon: "Aroon",
    aroonosc: "Aroon oscillator",
    bbands: "Bollinger bands",
    correl: "Correlation",
    linearreg: "Linear regression",
    max: "Highest",
    min: "Lowest",
    minus_di: "−DI",
    mom: "Momentum",
    plus_di: "+DI",
    stddev: "Standard deviation",
    stoch: "Stochastic",
    stochf: "Fast stochastic",
    stochrsi: "Stochastic RSI",
    sum: "Sum",
    trange: "True range",
    ultosc: "Ultimate oscillator",
    var: "Variance",
    willr: "Williams %R",
  }),
);

/** Returns the name to show for one of the API: EMA 20 for "ema 20", MACD 12/26/9 for "macd 12 26 9". */
export function indicatorName(name: string): string {
  const parts = /^(\w+)((?: -?\d\S*)*)( of \S+)?$/.exec(name);
  if (!parts) return name.charAt(0).toUpperCase() + name.slice(1); // a built-in strategy's, such as "fast average"
  const [, fn = "", numbers = "", symbol = ""] = parts;
  // A 0 selects the default kind of average.
  const args = numbers.split(" ").filter((n) => n !== "" && n !== "0");
  const symmetric = fn === "bbands" && args.length === 3 && args[1] === args[2];
  const text = symmetric ? `${args[0]} ±${args[1]}` : args.join("/");
  return `${usual.get(fn) ?? fn.replaceAll("_", " ").toUpperCase()} ${text}`.trim() + symbol;
}
