// Why a strategy waits, and why a position was bought and sold.

import { useMemo } from "preact/hooks";
import * as api from "../api";
import type { BookWhy, Decision, Position, Term, Why } from "../api.gen";
import { liquidationOf, marginOf, positionValue } from "../atrisk";
import { changeBasket } from "../basketsettings";
import { DealPlan } from "../dealplan";
import { clock, day, moment, price, sentence } from "../format";
import { MoneyBadge } from "../frame/money";
import { holds } from "../orders";
import { useOwnExits } from "../ownexits";
import { isPerpetualGrid } from "../ownparams";
import { polled } from "../polled";
import { decimalsOf, statuses } from "../prices";
import { endOf } from "../proceeds";
import { latestExit, PositionOutcome } from "../results/position";
import { resultsPath } from "../route";
import { changeStrategy } from "../start/open";
import { PlacedPurchases } from "../start/purchases";
import { may, now } from "../store";
import { usePosition } from "../subject";
import { closePosition } from "../symbol/manual";
import { Button, DialogForm, Loading, Notice, openDialog } from "../ui";
import { positionName, reword } from "../wording";
import { useLoaded } from "../workbench/load";
import "./why.css";

/** Returns the current explanation for a symbol or a basket, an error message, or null while it loads. */
export function useWhy(name: string | undefined): Why | string | null {
  const why = useMemo(() => polled(async () => (name ? api.why(name).catch((e: Error) => e.message) : null)), [name]);
  return why.value;
}

const time = (us: number) => (day(us) === day(now.value * 1000) ? clock(us) : moment(us));

/** One line with a strategy's first blocker or next event, a button for the details, and a link to its results. */
export function WhyLine({ why, symbol, book }: { why: Why | string | null; symbol: string; book: string }) {
  const b = typeof why === "string" ? undefined : why?.books.find((one) => one.book === book);
  const text = b?.blockers?.[0]?.text ?? (b?.waiting && `waits for ${b.waiting[0]}`);
  return (
    <div class="row why-line">
      <small class={b?.state === "blocked" ? "warn" : "dim"} title={text}>
        {text && b?.state !== "stopped" && sentence(reword(text))}
      </small>
      <button type="button" class="link end" aria-label={`Why? Explain ${book}`} onClick={() => showWhy(symbol, book)}>
        Why?
      </button>
      <a class="link" aria-label={`Results of ${book}`} href={resultsPath(book, symbol)}>
        Results
      </a>
    </div>
  );
}

/** Opens the explanation for a basket, or for one strategy in a symbol. */
export function showWhy(name: string, book?: string): void {
  openDialog(() => (
    <DialogForm title={book ? `Why? ${book} on ${name}` : `Why? ${name}`}>
      <Explanation name={name} book={book} />
    </DialogForm>
  ));
}

/** The current state and last decision of a basket's members, or of one strategy in a symbol. */
export function Explanation({ name, book }: { name: string; book: string | undefined }) {
  const why = useWhy(name);
  if (why === null) return <Loading />;
  if (typeof why === "string") return <Notice tone="danger">{why}</Notice>;
  const running = why.books.filter((b) => b.state !== "stopped" && b.state !== "finishing");
  const blocked = running.length > 0 && running.every((b) => b.state === "blocked");
  const next = (us: number | undefined, overdue: string) =>
    us && <small>next decision {us > why.time_us ? `at ${time(us)}` : overdue}</small>;
  return (
    <>
      {why.basket && (
        <section class="why">
          <h3>
            {name} is {why.basket.status === "on" && blocked ? "blocked" : why.basket.status}{" "}
            {next(why.basket.next_decision_us, "now")}
          </h3>
          {why.basket.budget && <p>Budget: {why.basket.budget}.</p>}
          <Waiting texts={why.basket.waiting} />
        </section>
      )}
      {why.books
        .filter((b) => !book || b.book === book)
        .map((b) => (
          <section class="why" key={b.symbol}>
            <h3>
              {book ?? b.symbol} is {b.state === "unknown" ? "in an unknown state" : b.state}{" "}
              {next(b.next_decision_us, "at the next trade")}
            </h3>
            <Blockers of={b} />
            {b.budget && <p>Budget: {b.budget}.</p>}
            {b.deal && <p>{sentence(b.deal)}</p>}
            {b.at_risk && <p>{sentence(b.at_risk)}</p>}
            <Waiting texts={b.waiting} />
            {b.decision && <Decided title="Last decision" symbol={b.symbol} decision={b.decision} />}
          </section>
        ))}
    </>
  );
}

function Blockers({ of: b }: { of: BookWhy }) {
  return b.blockers?.map(({ text, until_us }) => (
    <Notice key={text} tone="warn">
      {sentence(reword(until_us ? `${text} until ${time(until_us)}` : text))}
    </Notice>
  ));
}

function Waiting({ texts }: { texts: string[] | undefined }) {
  return texts?.map((text) => (
    <p key={text} class="soft">
      Waits for {reword(text)}.
    </p>
  ));
}

/** The value, margin and liquidation price of a position, as the entries of a description list. */
export function AtRisk({ of: p }: { of: Position }) {
  return (
    <>
      <dt>Value</dt>
      <dd>{positionValue(p)}</dd>
      <dt>Margin</dt>
      <dd>{marginOf(p)}</dd>
      <dt>Liquidation price</dt>
      <dd>{liquidationOf(p)}</dd>
    </>
  );
}

/** Opens the outcome, the controls and the stored decisions of a position. */
export function showPosition(p: Position): void {
  openDialog(() => <PositionDialog of={p} />);
}

function PositionDialog({ of }: { of: Position }) {
  const p = usePosition(of);
  const orders = p.orders.map((o) => o.state);
  const plan = JSON.stringify([p.held, p.deal, p.deal_progress, p.stop_price, p.target_price, orders]);
  const { data } = useLoaded(holds(p) ? plan : null, () => api.previewPosition(p));
  const preview = holds(p) ? data : null;
  const exits = useOwnExits(p.symbol, p, null, preview);
  const controlled = holds(p) && may("trade");
  const save = async () => {
    await api.setOwnExits(p, exits.changes);
    return `The prices of ${positionName(p)} are saved`;
  };
  const part = (title: string, d: Decision | undefined, missing: string) => (
    <section class="why">
      {d ? <Decided title={title} symbol={p.symbol} decision={d} /> : <p class="dim">{missing}</p>}
    </section>
  );
  return (
    <DialogForm
      title={positionName(p)}
      {...(controlled &&
        exits.edited && {
          action: exits.preceded ? "Save anyway" : "Save prices",
          ready: exits.valid,
          run: save,
          note: <MoneyBadge />,
        })}
    >
      {!of.end_time && endOf(p) && <Notice alert>{endOf(p)}</Notice>}
      {p.held_since > 0 && (
        <PositionOutcome
          of={p}
          action={
            controlled && (
              <Button class="end" onClick={() => closePosition(p)}>
                Close all or a part…
              </Button>
            )
          }
        >
          {controlled && !isPerpetualGrid(bookOf(p)?.strategy ?? "") && exits.fields}
          {controlled && exits.preceded && <SettingsLink of={p} />}
          <DealPlan of={p} controlled={controlled} />
          {preview?.purchases && <PlacedPurchases of={p} rows={preview.purchases} />}
        </PositionOutcome>
      )}
      {(!p.own || p.entry_decision) &&
        part(p.short ? "Why it sold short" : "Why it bought", p.entry_decision, "No entry decision was recorded.")}
      {p.end_time || p.exit
        ? part(p.short ? "Why it covered" : "Why it sold", p.exit_decision, "No exit decision was recorded.")
        : part(p.short ? "Latest buy order" : "Latest sell order", latestExit(p), "The position is still open.")}
    </DialogForm>
  );
}

const bookOf = (p: Position) => statuses.value.get(p.symbol)?.books.find((b) => b.book === p.book);

/** Leads to the settings that sell a position before its own prices. */
function SettingsLink({ of: p }: { of: Position }) {
  const book = bookOf(p);
  const open = () => (book?.basket ? changeBasket(p.book) : changeStrategy(p.symbol, p.book));
  const keepsSales = book?.strategy === "naive" || book?.strategy === "grid";
  return (
    <Notice>
      To sell later,{" "}
      <button type="button" class="link" onClick={open}>
        change the settings of {p.book}
      </button>
      . They apply to all its positions{keepsSales && ", but do not raise an open sell order"}.
      {p.deal && " A deal keeps its take-profit: raise that with hedgehog position set --set profit_target=PERCENT."}
    </Notice>
  );
}

function Decided({ title, symbol, decision: d }: { title: string; symbol: string; decision: Decision }) {
  return (
    <>
      <h3>
        {title}{" "}
        <small>
          {time(d.time_us)}
          {d.price && ` · price ${price(d.price, decimalsOf(symbol))}`}
          {d.candle_us && ` · candle closed at ${time(d.candle_us)}`}
        </small>
      </h3>
      <p>{sentence(d.action)}</p>
      {d.note && <Notice tone="warn">{sentence(d.note)}</Notice>}
      {d.terms && <ul aria-label={`${title}: conditions`}>{d.terms.map(term)}</ul>}
    </>
  );
}

function term(t: Term, index: number) {
  return (
    <li key={index} style={{ "--depth": t.depth ?? 0 }}>
      <code>{t.text}</code> <b class={t.value === "true" ? "up" : t.value === "false" ? "down" : "num"}>{t.value}</b>{" "}
      {t.detail && <small class="soft">{t.detail}</small>}
    </li>
  );
}
