// What a strategy's stop costs, and what follows it.

import * as api from "../api";
import type { BacktestChart, DealRisk, ScriptExits } from "../api.gen";
import { type Draft, numberOf, settingsOf } from "../draft";
import { count, isPerpetual, money, percent, rough } from "../format";
import { isDCA, isOn, isPerpetualGrid, shortGrid, trails } from "../ownparams";
import { Notice } from "../ui";
import { useLoaded } from "../workbench/load";
import { part } from "../workbench/words";
import { riskPause } from "./gridrisk";
import { isBuiltIn, resumption, stopOf } from "./plan";
import { usePlan } from "./purchases";

interface Props {
  symbol: string;
  draft: Draft;
  /** Whether the draft has no errors. Its budget can still be empty. */
  valid: boolean;
  declared: ScriptExits;
  /** The script, if it is not saved. */
  source: string | undefined;
  /** Whether it is a new strategy of one symbol, and so holds nothing yet. */
  fresh?: boolean;
  onSignal?: boolean;
  quote: string;
  /** The number of equal parts of the budget. */
  slots: number;
  /** The backtest, if there is one. It tells the fee and a script's own stops. */
  chart: BacktestChart | null;
}

function setsStops({ result: { settings }, trades }: BacktestChart): boolean {
  return Number(settings.stop_loss) === 0 && Number(settings.trailing_stop) === 0 && trades.some((t) => t.stops);
}

/** Compares the loss at the stop with the usual win. */
const winsOf = ({ win, wins_per_stop: wins = 0, quote }: DealRisk) =>
  Number(win) > 0
    ? `That is ${wins > 0 ? "as much as" : "less than"} ${count(wins || 1, "win")} of ${money(win, quote)} ${quote} without a safety order.`
    : "A position without a safety order earns nothing after fees.";

/** The node finds the loss of a new built-in strategy on spot, and of dca or a grid in a perpetual. Otherwise, and without its answer, all counts as invested. */
export function Loss({ draft, valid, declared, source, fresh, onSignal, symbol, quote, slots, chart }: Props) {
  const [stop, typed] = [stopOf(draft, declared), numberOf(draft.common.budget ?? "")];
  const budget = Number(typed) > 0 ? typed : null;
  const ends = isOn(draft.common.stop_price);
  const hasStop = stop !== null || ends;
  const complete = valid && budget !== null;
  const perpetualGrid = isPerpetualGrid(draft.strategy);
  const newOnSpot = isBuiltIn(draft) && !source && fresh && !isPerpetual(symbol);
  const asks = complete && hasStop && (newOnSpot || perpetualGrid);
  const request = { symbol, trading: settingsOf(draft, symbol) };
  const fall = useLoaded(asks ? JSON.stringify(request) : null, (signal) => api.previewStop(request, signal), {
    pause: 300,
    again: () => (perpetualGrid ? riskPause : 0),
  });
  const isDeal = isPerpetual(symbol) && isDCA(draft.strategy);
  const plan = usePlan(symbol, draft, isDeal && complete, slots);
  const amount = (n: number) =>
    `${rough(n >= 10 ? n.toFixed(0) : Number(n.toPrecision(3)).toFixed(8), quote)} ${quote}`;
  const ofAll = (move: number, leverage = 1) =>
    (Number(budget) / slots) * leverage * (move + 2 * Number(chart?.result.commission ?? 0));
  const title = (name: string, loss: number) =>
    budget === null ? `Enter a budget to see what a ${name} costs` : `One ${name} costs about ${amount(loss)}`;
  const afterwards = (
    <span class="afterwards">
      {onSignal ? "The next signal starts a new deal, so the loss can repeat." : resumption(draft)}{" "}
      {ends && "Only the stop price ends the strategy."}
    </span>
  );
  if (isDeal) {
    const risk = complete && !plan.error ? plan.data?.risk : undefined;
    const unknown = budget === null ? title("stop", 0) : "One stop can cost half of the margin";
    return (
      <Notice icon="shield" tone="warn" title={risk ? title("stop", Number(risk.loss)) : unknown}>
        {risk && `${winsOf(risk)} A gap can liquidate the whole margin of ${amount(Number(risk.margin))}. `}
        {risk?.needs_node ?? "Safety orders need a running node."}
        {afterwards}
      </Notice>
    );
  }
  // The text keeps its length while the node computes, so that nothing moves under the user's finger.
  const known = (n: number) => (fall.busy ? "…" : amount(n));
  const [invested, loss] = [Number(fall.data?.invested), Number(fall.data?.loss)];
  const answered = asks && !fall.error && (invested > 0 || fall.busy);
  const unanswered = budget === null ? title("stop", 0) : "The stop price limits the loss";
  const endTitle = answered ? `The stop price costs about ${known(loss)}` : unanswered;
  if (perpetualGrid) {
    const move = draft.strategy === shortGrid ? "rise" : "fall";
    return (
      <Notice icon="shield" tone="warn" title={endTitle}>
        {answered && `That is with fees, in a steady ${move} from the present price. `}A gap can liquidate the whole
        margin{answered && ` of ${known(invested)}`}. Entries need a running node. The stop order does not.
        <span class="afterwards">At the stop price, the position is closed, and the grid ends.</span>
      </Notice>
    );
  }
  if (isPerpetual(symbol)) {
    const leverage = Number(draft.common.leverage);
    const own = stop !== null && Number(stop) <= 0.5 / leverage;
    const move = own ? Number(stop) : 0.5 / leverage;
    return (
      <Notice
        icon="shield"
        tone={own ? "plain" : "warn"}
        title={title(own ? "stop-loss" : "margin stop", ofAll(move, leverage))}
      >
        A price move of {part(move)} takes {part(move * leverage)} of the margin.
        {stop !== null && !own && " Your wider stop is never reached."} A gap can liquidate the whole margin.
        {afterwards}
      </Notice>
    );
  }
  const steadyFall = `That is with fees, in a steady fall with ${known(invested || 0)} invested. A sudden fall${
    draft.strategy === "grid" ? ", or one from higher up in the grid," : ""
  } can cost more.`;
  if (stop === null && ends) {
    return (
      <Notice icon="shield" title={endTitle}>
        {answered && steadyFall}
        <span class="afterwards">At that price, everything is sold, and the strategy ends.</span>
      </Notice>
    );
  }
  const hasOwnStops = chart && setsStops(chart) && !trails(draft.strategy, draft.params); // dca's trail limits no loss
  if (stop === null && hasOwnStops) {
    return (
      <Notice icon="shield" title="The script sets its own stops">
        They rest at the exchange. A stop-loss in the settings also applies if it is higher.
      </Notice>
    );
  }
  if (stop === null) {
    return (
      <Notice tone="warn" icon="none" title="No stop-loss">
        Only the strategy limits a loss. It can lose its whole budget.
      </Notice>
    );
  }
  const most = ofAll(Number(stop));
  if (!answered) {
    return (
      <Notice icon="shield" title={title("stop-loss", most)}>
        {percent(stop)} of {slots > 1 ? "one symbol's share" : "the budget"} if all is invested, plus fees. A sudden
        fall can cost more.
        {afterwards}
      </Notice>
    );
  }
  return (
    <Notice icon="shield" title={`One stop-loss costs about ${known(loss)}`}>
      {steadyFall}
      {afterwards}
    </Notice>
  );
}
