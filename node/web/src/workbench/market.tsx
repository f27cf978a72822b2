// The choice of what a strategy is tested on: the symbol, the period and the kind of history.

import { useState } from "preact/hooks";
import { countFault, symbolsOf } from "../basketdraft";
import { assetsOf, day, dayUS } from "../format";
import { status } from "../store";
import { Button, Icon, Input, Menu, Popover, SymbolName } from "../ui";
import { parseWallTime } from "../zone";
import type { Setup } from "./saved";
import type { Market } from "./trial";
import { periodText } from "./words";

export function MarketChoice({ market }: { market: Market }) {
  const { setup, set, rows, data } = market;
  // Periods end with the stored history, which can be old.
  const end = Math.max(0, ...rows.map((r) => r.to_us)) || Date.now() * 1000;
  const from = setup.from || Math.min(...rows.map((r) => r.from_us));
  const period = Number.isFinite(from) ? periodText(from, (setup.to || end) - 1) : "All history";
  const basket = setup.symbols.length > 0 ? `${setup.hold} of ${setup.symbols.length}` : "1 symbol";
  const down = <Icon name="down" />;
  return (
    <>
      <Popover
        label={`Symbol: ${setup.symbol}`}
        button={
          <>
            <SymbolName symbol={setup.symbol} />
            {down}
          </>
        }
      >
        {(close) => (
          <Symbols
            choose={(symbol) => {
              set({ symbol });
              close();
            }}
          />
        )}
      </Popover>
      <Popover
        label={`Basket: ${basket}`}
        button={
          <>
            {basket}
            {down}
          </>
        }
      >
        {(close) => (
          <Basket
            setup={setup}
            choose={(part) => {
              set(part);
              close();
            }}
          />
        )}
      </Popover>
      <Popover
        label={`Period: ${period}`}
        button={
          <>
            {period}
            {down}
          </>
        }
      >
        {(close) => (
          <Periods
            from={setup.from}
            to={setup.to}
            end={end}
            choose={(from, to) => {
              set({ from, to });
              close();
            }}
          />
        )}
      </Popover>
      <Menu
        label={`On ${data}`}
        button={
          <>
            On {data}
            {down}
          </>
        }
        items={[
          {
            name: "On candles",
            help: "Quick to get and to test. Fills are estimated.",
            run: () => set({ data: "candles" }),
          },
          { name: "On trades", help: "Exact, but much more data.", run: () => set({ data: "trades" }) },
        ]}
      />
    </>
  );
}

function Symbols({ choose }: { choose: (symbol: string) => void }) {
  const [text, setText] = useState("");
  const typed = text.replace(/[\s/_]/g, "").toUpperCase();
  const found = (status.value?.symbols ?? []).map((s) => s.symbol).filter((s) => s.includes(typed));
  const submit = (e: Event) => {
    e.preventDefault();
    if (typed !== "") choose(found.length === 1 ? found[0]! : typed);
  };
  return (
    <>
      <form class="form" onSubmit={submit}>
        <Input
          label="Symbol"
          value={text}
          set={setText}
          placeholder="BTCUSDT"
          help="Type any symbol, and press Enter."
        />
      </form>
      {found.slice(0, 10).map((s) => (
        <button key={s} type="button" onClick={() => choose(s)}>
          <SymbolName symbol={s} />
        </button>
      ))}
    </>
  );
}

function Basket({ setup, choose }: { setup: Setup; choose: (part: Partial<Setup>) => void }) {
  const [text, setText] = useState(setup.symbols.join(", ") || setup.symbol);
  const [hold, setHold] = useState(String(setup.hold || 1));
  const names = symbolsOf(text, assetsOf(setup.symbol)[1] || "USDT");
  const symbols = names.length > 1 ? names : [];
  const submit = (e: Event) => {
    e.preventDefault();
    choose({
      symbols,
      hold: Number(hold),
      symbol: names.includes(setup.symbol) ? setup.symbol : (names[0] ?? setup.symbol),
    });
  };
  return (
    <form class="form" onSubmit={submit}>
      <Input
        label="Symbol list"
        help="Assets or symbols that share the budget, such as BTC, ETH, SOL."
        value={text}
        set={setText}
      />
      <Input label="Max positions" decimal error={countFault(hold)} value={hold} set={setHold} />
      <Button submit disabled={countFault(hold) !== ""}>
        Use these symbols
      </Button>
    </form>
  );
}

const periods = { "Last week": 7, "Last month": 30, "Last 3 months": 91, "Last year": 365 };

/** Returns the start of a day in microseconds, or 0 for no day. */
const startOf = (date: string) => (date === "" ? 0 : parseWallTime(`${date}T00:00`) * 1000);

function Periods(p: { from: number; to: number; end: number; choose: (from: number, to: number) => void }) {
  const [first, setFirst] = useState(p.from ? day(p.from) : "");
  const [last, setLast] = useState(p.to ? day(p.to - 1) : "");
  // The last day counts. It can have 23 or 25 hours.
  const [from, to] = [startOf(first), startOf(last) > 0 ? startOf(day(startOf(last) + 1.5 * dayUS)) : startOf(last)];
  const valid = from >= 0 && (to === 0 || to > from);
  const submit = (e: Event) => {
    e.preventDefault();
    p.choose(from, to);
  };
  return (
    <>
      {Object.entries(periods).map(([name, days]) => (
        <button key={name} type="button" onClick={() => p.choose(startOf(day(p.end - days * dayUS)), 0)}>
          {name}
        </button>
      ))}
      <button type="button" onClick={() => p.choose(0, 0)}>
        All history
      </button>
      <form class="form" onSubmit={submit}>
        <Input label="First day" type="date" value={first} set={setFirst} />
        <Input
          label="Last day"
          type="date"
          value={last}
          set={setLast}
          error={to > 0 && to <= from ? "It is before the first day." : ""}
        />
        <Button submit disabled={!valid}>
          Use these days
        </Button>
      </form>
    </>
  );
}
