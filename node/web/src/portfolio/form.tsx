// The dialog that starts or changes a portfolio, with its backtest beside it.

import { CrosshairMode, LineSeries, type UTCTimestamp } from "lightweight-charts";
import { useState } from "preact/hooks";
import * as api from "../api";
import type { Basket, WeightsPreview } from "../api.gen";
import { BasketDialog } from "../basketdialog";
import { plain, token, useChart } from "../chart";
import { leverage, percentHint } from "../draft";
import { useEntries } from "../form";
import { change, dayUS, fixed, rough, sentence } from "../format";
import { Loaded } from "../loaded";
import { coinsOf, type Owned } from "../own/coins";
import { CoinFields, includedText } from "../own/fields";
import { HandoverOutlook } from "../own/outlook";
import { assets } from "../prices";
import { freeToInvest } from "../profit";
import { availableText, FieldInput } from "../start/fields";
import { NoHistory, periodName, WhoseMoney } from "../start/outlook";
import { overview } from "../store";
import { useDay } from "../symbol/day";
import { Change, Input, Loading, Notice, openDialog, Select, useAnswer } from "../ui";
import { reword } from "../wording";
import { useLoaded } from "../workbench/load";
import { changeOf, type Draft, draftOf, faultsOf, hasPerpetuals, weightsHint } from "./draft";

const schedules = { never: "Never", day: "Daily", week: "Weekly", month: "Monthly", quarter: "Quarterly" };

/** Opens the form for a new portfolio, which can begin with the user's coins. */
export function startPortfolio(owned?: Owned): void {
  openDialog(() => (
    <Loaded title="Portfolio" load={api.baskets}>
      {(all) => <PortfolioForm all={all} basket={undefined} start owned={owned} />}
    </Loaded>
  ));
}

interface Props {
  all: Basket[];
  basket: Basket | undefined;
  start: boolean;
  owned?: Owned | undefined;
}

export function PortfolioForm({ all, basket, start, owned }: Props) {
  const [handover, setHandover] = useState(owned?.handover);
  const { last } = useDay(handover?.symbol ?? "");
  const [asset = "", ownQuote = ""] = handover ? assets(handover.symbol) : [];
  const [name, setName] = useState(basket?.name ?? "portfolio");
  const [draft, setDraft] = useEntries({
    ...draftOf(basket, overview.value?.account.limits, overview.value?.default_quote),
    // Any lower weight could sell coins, so it must be the user's choice.
    ...(handover && { budget: "", weights: `${asset}=100%`, quote: ownQuote }),
  });
  const faults = faultsOf(draft);
  const coins = handover && coinsOf(handover);
  const valid = Object.keys(faults).length === 0 && coins !== null;
  const change = {
    ...changeOf(draft, basket && draftOf(basket)),
    ...(coins && { own: { [asset]: coins }, request_id: handover.requestID }),
  };
  const taken = !basket && all.some((b) => b.name === name);
  const nameFault = name === "" ? "Enter a name." : taken ? `A portfolio or basket named ${name} already exists.` : "";
  const field = (key: keyof Draft) => ({
    value: draft[key],
    error: faults[key],
    set: (text: string) => setDraft({ [key]: text }),
  });
  const percentage = (key: "drift" | "stop") => ({
    ...field(key),
    unit: "%",
    decimal: true,
    hint: draft[key] === draftOf(basket)[key] ? "" : percentHint(draft[key]),
  });
  const quote = draft.quote.trim().toUpperCase();
  const free = freeToInvest(quote, overview.value, useAnswer(api.balances));
  return (
    <BasketDialog
      kind="portfolio"
      name={name}
      basket={basket}
      start={start}
      change={change}
      valid={valid && !nameFault}
      outlook={
        handover ? (
          <HandoverOutlook
            handover={handover}
            last={last}
            start={valid && !nameFault ? api.startBasket(name, change) : null}
            values={[name, change]}
          />
        ) : (
          <Outlook draft={draft} valid={valid} quote={quote} />
        )
      }
    >
      {handover && (
        <CoinFields
          handover={handover}
          set={setHandover}
          use="portfolio"
          choose={(use) => use !== "portfolio" && owned!.reopen(handover, use)}
          last={last}
        />
      )}
      {!basket && (
        <div class="fields">
          <Input label="Name" error={nameFault} value={name} set={(text) => setName(text.trim())} />
          {!handover && <Input label="Quote asset" {...field("quote")} />}
        </div>
      )}
      <Input
        label="Budget"
        help={`${handover ? includedText(handover, last) : "The initial investment."}${availableText(free, quote)}`}
        unit={quote}
        decimal
        {...field("budget")}
        {...(handover && draft.budget === "" && { error: "" })}
      />
      <Input
        label="Weights"
        help={
          basket
            ? "A change rebalances at once."
            : "The target allocation. The rest is cash. Perpetuals can be short: ETH.P=-40%."
        }
        hint={weightsHint(draft.weights)}
        {...field("weights")}
      />
      {hasPerpetuals(draft) ? (
        <FieldInput field={leverage} text={draft.leverage} set={field("leverage").set} />
      ) : (
        <>
          <h3>Rebalancing</h3>
          <div class="fields">
            <Input label="Drift" help="Allowed weight deviation." {...percentage("drift")} />
            <Select label="Schedule" help="At midnight UTC." {...field("every")}>
              {Object.entries(schedules).map(([period, label]) => (
                <option key={period} value={period}>
                  {label}
                </option>
              ))}
            </Select>
            <Input label="Deposit" help="Added on schedule." unit={quote} decimal {...field("add")} />
          </div>
        </>
      )}
      <h3>Exits and signals</h3>
      <div class="fields">
        <Input label="Stop-loss" help="Exits, and sets the weight to 0." {...percentage("stop")} />
        <Input label="Symbols" help="Others for signals, such as SOL, XRP." {...field("symbols")} />
      </div>
    </BasketDialog>
  );
}

/** The number of days that the backtest covers, if the node has them. */
const testDays = 365;

function Outlook({ draft, valid, quote }: { draft: Draft; valid: boolean; quote: string }) {
  const request = valid && draft.weights.trim() !== "" ? changeOf(draft) : null;
  const test = useLoaded(
    request && JSON.stringify(request),
    (signal) => api.previewWeights({ ...request, from_us: Date.now() * 1000 - testDays * dayUS }, signal),
    { pause: 300, again: (p) => (p?.missing ? 2000 : 0) },
  );
  const result = test.error || draft.weights.trim() === "" ? null : test.data;
  return (
    <>
      <WhoseMoney />
      <h3>
        With these settings{" "}
        <span class="count">{result && !result.missing && periodName(result.from_us, result.to_us)}</span>
      </h3>
      {result?.missing ? (
        <Download key={result.missing} symbol={result.missing} />
      ) : result ? (
        <Backtest result={result} quote={quote} old={test.busy || !valid} />
      ) : test.error ? (
        <Notice title="No backtest">{sentence(reword(test.error))}</Notice>
      ) : request ? (
        <Loading />
      ) : (
        <Notice title="No backtest">It needs weights. To test past signals, use hedgehog backtest --signals.</Notice>
      )}
    </>
  );
}

function Download({ symbol }: { symbol: string }) {
  const history = useLoaded(symbol, () => api.history(symbol), {
    again: (h) => (h?.download?.state === "running" ? 500 : 0),
  });
  if (!history.data) return <Loading />;
  return <NoHistory history={history.data} minutes={60} days={testDays} changed={history.reload} />;
}

function Backtest({ result: r, quote, old }: { result: WeightsPreview; quote: string; old: boolean }) {
  const place = useChart((c) => {
    c.applyOptions({
      rightPriceScale: { visible: false },
      timeScale: { visible: false, minBarSpacing: 0.01 },
      grid: { horzLines: { visible: false } },
      crosshair: { mode: CrosshairMode.Hidden },
      handleScroll: false,
      handleScale: false,
    });
    const values = r.curve.map((p) => ({ time: (p.time_us / 1e6) as UTCTimestamp, value: p.value }));
    c.addSeries(LineSeries, { ...plain, color: token(Number(r.profit) < 0 ? "down" : "up") }).setData(values);
    c.timeScale().fitContent();
  }, r);
  const warnings = r.notes.filter((note) => note.startsWith("Warning"));
  const notes = r.notes.filter((note) => !warnings.includes(note));
  return (
    <div class="backtest" aria-busy={old}>
      {warnings.length > 0 && <small class="warn">{reword(warnings.join(" "))}</small>}
      <div class="chart">
        <div ref={place} data-chart role="img" aria-label="Portfolio value over time" />
      </div>
      <dl class="pairs">
        <dt>Deposited</dt>
        <dd>
          {rough(r.put_in, quote)} {quote}
        </dd>
        <dt>Profit after fees</dt>
        <dd>
          <Change fraction={Number(r.profit_share)} decimals={1} />
        </dd>
        <dt>Buy and hold</dt>
        <dd>{change(Number(r.buy_and_hold_share), 1)}</dd>
        <dt>Max drawdown</dt>
        <dd>{fixed(100 * Number(r.max_drawdown_share), 1)}%</dd>
        <dt>Orders</dt>
        <dd>{fixed(r.orders, 0)}</dd>
      </dl>
      <small class="dim">{notes.join(" ") || "A backtest. Past results do not guarantee a profit."}</small>
    </div>
  );
}
