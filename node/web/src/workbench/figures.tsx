// The figures of a backtest, the flaws that take their place, and the line with its caveats.

import type { ComponentChildren } from "preact";
import type { Flaw, Result } from "../api.gen";
import { assetsOf, change, count, gain, isPerpetual, money, sentence } from "../format";
import { Badge, Change, DialogForm, Figure, Lines, Notes, Notice, openDialog } from "../ui";
import { reword } from "../wording";
import { type Caveats, caveatsOf, certaintyOf, isAssumption } from "./caveats";
import { part, placesFor, ratio, whole } from "./words";

/** What makes a result meaningless. No figures may stand beside it. */
export function Flaws({
  flaws,
  title = "This result is invalid",
  children,
}: {
  flaws: Flaw[];
  title?: string;
  children?: ComponentChildren;
}) {
  return (
    <Notice tone="danger" title={title} alert>
      {flaws.map((f) => sentence(f.kind === "strategy_error" ? f.message : reword(f.message))).join(" ")} {children}
    </Notice>
  );
}

/** Takes the place of a profit in a table. */
export function Invalid({ flaws }: { flaws: Flaw[] }) {
  return (
    <span title={flaws.map((f) => sentence(f.message)).join(" ")}>
      <Badge tone="warn">Invalid</Badge>
    </span>
  );
}

export function Figures({ result: r }: { result: Result }) {
  const [, quote] = assetsOf(r.symbol);
  const [profit, hold] = [Number(r.profit_share), Number(r.buy_and_hold_share)];
  const heldDrawdown = r.buy_and_hold_drawdown_share;
  return (
    <dl class="figures">
      <Figure name="Profit after fees" class="lead">
        <Change fraction={profit} decimals={placesFor(profit)} />{" "}
        <small class="dim">
          {gain(r.profit, quote)} {quote}
        </small>
      </Figure>
      <Figure name="Buy and hold">{change(hold, placesFor(hold))}</Figure>
      <Figure name="Max drawdown">
        {part(Number(r.max_drawdown_share))}
        {heldDrawdown && <small class="dim"> hold {part(Number(heldDrawdown))}</small>}
      </Figure>
      {r.grid ? (
        <>
          <Figure name="Grid profit">{gain(r.grid.profit, quote)}</Figure>
          <Figure name="Unrealized">{gain(r.grid.unrealized, quote)}</Figure>
        </>
      ) : (
        <>
          <Figure name="Positions won">
            {whole(r.won)} <small class="dim">of {whole(r.cycles)}</small>
          </Figure>
          <Figure name="Profit factor">{ratio(r.profit_factor)}</Figure>
        </>
      )}
      <Figure name="Sharpe ratio">
        {ratio(r.sharpe)}
        {r.buy_and_hold_sharpe && <small class="dim"> hold {ratio(r.buy_and_hold_sharpe)}</small>}
      </Figure>
      <Figure name="Fees">{money(r.fees, quote)}</Figure>
      {isPerpetual(r.symbol) && <Figure name="Funding">{gain(r.funding ?? "0", quote)}</Figure>}
    </dl>
  );
}

export function CertaintyLine({ result }: { result: Result }) {
  const text = certaintyOf(result);
  return text ? <p class="certainty dim">{text}</p> : null;
}

/** The assumptions behind a perpetual's result. */
export function Assumptions({ result: r, notes }: { result: Result; notes: string[] }) {
  if (!isPerpetual(r.symbol)) return null;
  return (
    <details class="assumptions dim">
      <summary>
        Assumptions about margin and liquidation
        {r.assumed_fundings && `; ${count(r.assumed_fundings, "funding payment")} of 0.01% for missing rates`}
      </summary>
      {notes.find(isAssumption)}
    </details>
  );
}

/** The warnings one by one, and a line with the other caveats. Its icon opens the notes of the backtest. */
export function CaveatLine({ result, notes }: { result: Result; notes: string[] }) {
  const { generated, warnings, estimated } = caveatsOf(result, notes);
  return (
    <>
      {warnings.length > 0 && <Lines label="Warnings" lines={warnings.map((text) => ({ kind: "warning", text }))} />}
      {notes.length > 0 && (
        <NoteLine symbol={result.symbol} notes={notes} generated={generated} estimated={estimated} />
      )}
    </>
  );
}

function NoteLine({
  symbol,
  notes,
  generated,
  estimated,
}: { symbol: string; notes: string[] } & Omit<Caveats, "warnings">) {
  return (
    <div class="strip caveats">
      <Notes label="All notes on this backtest" notes={notes} />
      <p class="cut">{`${generated} ${estimated}`.trim() || notes.at(-1)}</p>
      {generated && (
        <button type="button" class="link end fixed" onClick={() => openDialog(() => <RealPrices symbol={symbol} />)}>
          Get real prices
        </button>
      )}
    </div>
  );
}

function RealPrices({ symbol }: { symbol: string }) {
  return (
    <DialogForm title="Get real prices">
      <p>
        This cluster's exchange generates its prices. A paper node has real prices and play money, and needs no account:
      </p>
      <p>
        <code>hedgehog node --exchange {isPerpetual(symbol) ? "paper-binance-futures" : "paper"} --data-dir paper</code>
      </p>
      <p>
        Open its web UI, and copy the script into a new strategy there. On a machine that runs another node, it needs
        other ports: see <code>hedgehog node --help</code>.
      </p>
    </DialogForm>
  );
}
