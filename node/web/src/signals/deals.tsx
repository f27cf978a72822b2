// What the dialog of a basket that waits for signals shows: the alert that starts its deals, its pairs, and its signals.

import { useRef, useState } from "preact/hooks";
import * as api from "../api";
import type { Basket, BasketMember, SignalRecord } from "../api.gen";
import { trim } from "../decimal";
import { numberOf } from "../draft";
import { assetsOf, count, money, nothing, percent, sentence } from "../format";
import { memberState } from "../memberstates";
import { baskets } from "../overview/data";
import { isShortDCA } from "../ownparams";
import { overview, say } from "../store";
import { Button, Choice, DialogForm, Input, Loading, Notice, openDialog, SymbolName, Table } from "../ui";
import { reword } from "../wording";
import { actionMessage, strategyMessage } from "./alert";
import { SignalList } from "./list";
import { Copy, Webhook } from "./webhook";

/** Opens the dialog. fresh says that the user has just made the basket wait for signals. */
export function showSignals(name: string, fresh = false): void {
  let isKnown = false; // the list of baskets can be older than the start
  openDialog(() => {
    const b = baskets.value?.find((other) => other.name === name && other.on_signal);
    isKnown ||= Boolean(b);
    return (
      <DialogForm title={`Signal basket ${name}`} ended={isKnown && !b && `${name} no longer waits for signals.`}>
        {b ? <Deals basket={b} fresh={fresh} /> : <Loading />}
      </DialogForm>
    );
  });
}

const directionOf = (b: Basket) => (isShortDCA(b.book.strategy) ? "short" : "long");

export function Deals({ basket: b, fresh }: { basket: Basket; fresh: boolean }) {
  const state = (m: BasketMember) => (
    <>
      {memberState(m)} <span class="dim">{m.state !== "ready" && m.reason && reword(m.reason)}</span>
    </>
  );
  const [failure, setFailure] = useState("");
  return (
    <>
      <p class="soft">
        Each entry signal starts one deal of {b.book.strategy}, for at most {money(b.book.budget, b.quote)} {b.quote}.{" "}
        Open now: {b.open} of {count(b.hold, "deal")}.
      </p>
      <Webhook basket={b} atOnce={fresh}>
        <Message direction={directionOf(b)} />
      </Webhook>
      <div class="panel candidates">
        <Table<BasketMember>
          caption={`Pairs of ${b.name}`}
          dense
          rows={b.members}
          page={5}
          id={(m) => m.symbol}
          empty="No pairs"
          columns={[
            { head: "Pair", main: true, cell: (m) => <SymbolName symbol={m.symbol} quote={b.quote} link /> },
            { head: "State", class: "prose", cell: state },
            {
              head: "",
              end: true,
              cell: (m) => awaitsSignal(b, m) && <StartDeal basket={b} symbol={m.symbol} report={setFailure} />,
            },
          ]}
        />
      </div>
      {failure && (
        <Notice tone="danger" alert>
          {failure}
        </Notice>
      )}
      <SignalList basket={b} describe={(r) => requestOf(r, b.quote)} />
    </>
  );
}

const awaitsSignal = (b: Basket, m: BasketMember) => b.status === "on" && m.state === "ready" && m.signal === "wait";

/** Returns what a signal asks for, such as "BTC: exit, with a profit of at least 1%". */
function requestOf(r: SignalRecord, quote: string): string {
  const [symbol = ""] = [...Object.keys(r.weights), r.symbol];
  const action = r.action ? `: ${r.action.replace("_", " ")}` : "";
  const least = r.min_profit === undefined ? "" : `, with a profit of at least ${percent(r.min_profit)}`;
  return symbol ? assetsOf(symbol, quote)[0] + action + least : nothing;
}

/** Sends an entry signal. With real money, it takes a second click. report gets why no deal starts, or "". */
function StartDeal({
  basket: b,
  symbol,
  report,
}: {
  basket: Basket;
  symbol: string;
  report: (failure: string) => void;
}) {
  const [stage, setStage] = useState<"idle" | "asking" | "sending">("idle");
  // After a lost answer, the next click repeats the id, and so cannot start a second deal.
  const requestID = useRef(api.newRequestID());
  const send = async () => {
    setStage("sending");
    report("");
    try {
      const answer = await api.sendSignal(b.name, { symbol, position: directionOf(b), request_id: requestID.current });
      requestID.current = api.newRequestID();
      if (answer.fate === "accepted" || answer.fate === "done") say(`${b.name} starts a deal in ${symbol}`);
      else report(sentence(`no deal starts: ${reword(answer.reason ?? answer.fate)}`));
    } catch (e) {
      if (!api.mayBeDone(e)) requestID.current = api.newRequestID();
      report(sentence(reword((e as Error).message)));
    }
    setStage("idle");
  };
  const mayBeReal = ["real", ""].includes(overview.value?.account.money ?? "");
  const name = stage === "asking" ? "Use real money" : "Start a deal";
  return (
    <Button
      small
      need="trade"
      kind={stage === "asking" ? "primary danger" : "plain"}
      label={`${name} in ${symbol}`}
      disabled={stage === "sending"}
      onClick={mayBeReal && stage === "idle" ? () => setStage("asking") : send}
    >
      {name}
    </Button>
  );
}

const purposes = { entry: "Start a deal", exit: "Close a deal", strategy: "Follow a strategy" };

type Purpose = keyof typeof purposes;

const helps: Record<Purpose, string> = {
  entry: "Paste it as the alert's message. The chart must show one of the pairs below.",
  exit: "For a second alert, with the same URL. It closes the deal at the market price.",
  strategy: "For the alert of a TradingView strategy. Its exits close the deal, also at a loss.",
};

function Message({ direction }: { direction: string }) {
  const [purpose, setPurpose] = useState<Purpose>("entry");
  const [typed, setTyped] = useState("");
  const least = typed.trim() === "" ? undefined : numberOf(`${typed.replace("%", "").trim()}%`, true);
  const isWrong = least === null || Math.abs(Number(least ?? 0)) >= 1;
  const messages: Record<Purpose, string> = {
    entry: actionMessage(`enter_${direction}`),
    exit: isWrong ? "" : actionMessage(`exit_${direction}`, least && trim((Number(least) * 100).toFixed(8))),
    strategy: strategyMessage,
  };
  return (
    <>
      <div class="field">
        <span>The alert should</span>
        <Choice
          legend="The alert should"
          class="boxed"
          options={Object.keys(purposes) as Purpose[]}
          name={(p) => purposes[p]}
          chosen={purpose}
          choose={setPurpose}
        />
      </div>
      {purpose === "exit" && (
        <div class="webhook">
          <Input
            label="Minimum profit"
            unit="%"
            decimal
            placeholder="None"
            help="With less, the deal stays open. Without it, the alert also closes at a loss."
            error={isWrong ? "Enter a percentage below 100, or leave it empty." : ""}
            value={typed}
            set={setTyped}
          />
        </div>
      )}
      <Copy label="Alert message" text={messages[purpose]} help={helps[purpose]} />
    </>
  );
}
