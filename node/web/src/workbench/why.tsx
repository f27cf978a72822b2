// Why a position was bought and sold: what the strategy knew when it decided.

import { Fragment } from "preact";
import type { ChartDecision, ChartIndicator, ChartTrade } from "../api.gen";
import { gain, lengthName, moment, money, nothing } from "../format";
import { indicatorName } from "../indicatorname";
import { Icon } from "../ui";
import { priceText, reasons, valueText } from "./words";

type Pair = [name: string, text: string];

interface Props {
  position: ChartTrade;
  number: number;
  indicators: ChartIndicator[];
  decimals: number;
  close: () => void;
}

export function Why({ position: p, number, indicators, decimals, close }: Props) {
  const price = (value: number | string) => priceText(value, decimals);
  const values = (d: ChartDecision): Pair[] => [
    ...d.values.map(({ name, results }): Pair => {
      const text = indicators.find((one) => one.name === name)?.price ? price : valueText;
      return [indicatorName(name), results.map((v) => (v === null ? nothing : text(v))).join(", ")];
    }),
    ...(d.printed ?? []).map((line): Pair => ["Printed", line]),
  ];
  const market = ({ candle: c, price: last }: ChartDecision): Pair[] => [
    ["Price", price(last)],
    ...(c
      ? ([
          [`Candle, ${lengthName(c.minutes)}`, moment(c.start_us)],
          ["Open, close", `${price(c.open)}, ${price(c.close)}`],
          ["Low, high", `${price(c.low)}, ${price(c.high)}`],
        ] satisfies Pair[])
      : []),
  ];
  const [known, around]: [Pair[], Pair[]] = p.entry ? [values(p.entry), market(p.entry)] : [[], []];
  const stop = p.stops?.at(-1);
  const end: Pair[] = p.exit
    ? [...values(p.exit), ...market(p.exit)]
    : p.open
      ? []
      : [["Closed by", reasons[p.reason]]];
  if (stop && !p.exit) end.push(["Stop", price(stop.price)]);
  if (p.exit_name) end.unshift(["Exit name", p.exit_name]);
  if (p.entry_name) around.unshift(["Entry name", p.entry_name]);
  if (p.funding) end.push(["Funding", gain(p.funding, "")]);
  end.push(["Cost", money(p.cost, "")], ["Profit", gain(p.profit, "")]);
  return (
    <section class="tip" aria-label="The chosen position">
      <div class="row">
        <b>
          Why #{number} {p.short ? "sold short" : "bought"}
        </b>
        <span class="end dim">{moment(p.entry?.time_us ?? p.entry_time)}</span>
      </div>
      <Pairs pairs={known.length > 0 ? known : around} />
      <details>
        <summary class="link">More</summary>
        {known.length > 0 && <Pairs pairs={around} />}
        <div class="row">
          <b>{p.open ? "Still open" : p.short ? "Why it covered" : "Why it sold"}</b>
          {!p.open && <span class="end dim">{moment(p.exit?.time_us ?? p.exit_time)}</span>}
        </div>
        <Pairs pairs={end} />
      </details>
      <button type="button" class="dismiss dim" aria-label="Hide the explanation" onClick={close}>
        <Icon name="x" />
      </button>
    </section>
  );
}

function Pairs({ pairs }: { pairs: Pair[] }) {
  return (
    <dl class="pairs small">
      {pairs.map(([name, text]) => (
        <Fragment key={name + text}>
          <dt>{name}</dt>
          <dd>{text}</dd>
        </Fragment>
      ))}
    </dl>
  );
}
