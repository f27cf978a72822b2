// What the dialog of a portfolio shows: its weights against its shares, its signals, and the address for alerts.

import { useState } from "preact/hooks";
import * as api from "../api";
import type { Basket, BasketMember, SignalRecord, SignalSecret } from "../api.gen";
import { sign } from "../decimal";
import { assetsOf, fixed, money, percent, quantity, sentence, stamp } from "../format";
import { now, say } from "../store";
import { Button, Loading, Notice, SymbolName, Table } from "../ui";
import { useLoaded } from "../workbench/load";

const tones: Record<SignalRecord["fate"], string> = {
  accepted: "accent",
  done: "",
  superseded: "dim",
  unchanged: "dim",
  outdated: "dim",
  expired: "warn",
  refused: "danger",
};

const inPercent = (fraction = "0") => `${fixed(100 * Number(fraction), 1)}%`;

export function Portfolio({ basket: b, states }: { basket: Basket; states: Record<BasketMember["state"], string> }) {
  const signals = useLoaded(b.name, () => api.signals(b.name), { again: () => 2000 });
  const list = (amounts: Record<string, string>, format: (amount: string) => string) =>
    Object.entries(amounts)
      .map(([symbol, amount]) => `${assetsOf(symbol, b.quote)[0]}\u00a0${format(amount)}`)
      .join(", ");
  const request = (r: SignalRecord) => {
    const details = [
      r.keep ? `keep ${quantity(r.keep)}` : r.close_part && `close ${inPercent(r.close_part)}`,
      r.prev_market_position && `${r.prev_market_position} to ${r.market_position}`,
      r.own_stop && `stop ${quantity(r.own_stop)}`,
      r.own_target && `target ${quantity(r.own_target)}`,
    ];
    const subject = r.symbol ? assetsOf(r.symbol, b.quote)[0] : list(r.weights, inPercent) || "flat";
    return (
      <>
        {[subject, ...details].filter(Boolean).join(", ")}{" "}
        {r.ignored && <span class="warn">(ignored: {r.ignored.join(", ")})</span>}
      </>
    );
  };
  const weight = (m: BasketMember) => (
    <>
      {inPercent(m.weight)}
      {m.sold && <small class="dim"> ({inPercent(m.sold)} of it sold)</small>}
    </>
  );
  const fate = (r: SignalRecord) => (
    <>
      <b class={tones[r.fate]}>{r.fate}</b> {list(r.traded ?? {}, (q) => (sign(q) > 0 ? "+" : "") + quantity(q))}{" "}
      <span class="dim">{r.reason && sentence(r.reason)}</span>
    </>
  );
  return (
    <>
      <p class="soft">
        It is worth {money(b.value ?? "0", b.quote)} {b.quote}, of which {money(b.cash ?? "0", b.quote)} are cash.{" "}
        {b.drift && `It rebalances at a drift of ${percent(b.drift)}. `}
        {b.next_rebalance_us && `Next scheduled rebalance: ${stamp(b.next_rebalance_us, now.value)}.`}
      </p>
      <div class="panel candidates">
        <Table<BasketMember>
          caption={`Weights of ${b.name}`}
          dense
          rows={b.members}
          id={(m) => m.symbol}
          empty="No symbols"
          columns={[
            { head: "Symbol", main: true, cell: (m) => <SymbolName symbol={m.symbol} quote={b.quote} link /> },
            { head: "Weight", end: true, cell: weight },
            { head: "Share", end: true, class: "edge", cell: (m) => inPercent(m.share) },
            { head: "Held", end: true, wide: true, cell: (m) => quantity(m.held ?? "0") },
            { head: "State", wide: true, cell: (m) => (m.state === "open" ? "Held" : states[m.state]) },
          ]}
        />
      </div>
      <div class="panel candidates signals">
        <div class="head">
          <h3>Signals</h3>
        </div>
        {signals.data ? (
          <Table<SignalRecord>
            caption={`Signals of ${b.name}`}
            dense
            rows={signals.data}
            page={5}
            id={(r) => r.number}
            empty="No signals yet"
            columns={[
              { head: "Received", main: true, cell: (r) => stamp(r.received_us, now.value) },
              { head: "From", wide: true, cell: (r) => r.source.replace("_", " ") },
              { head: "Signal", class: "prose", cell: request },
              { head: "Status", class: "prose", cell: fate },
            ]}
          />
        ) : signals.error ? (
          <Notice tone="danger">{sentence(signals.error)}</Notice>
        ) : (
          <Loading />
        )}
      </div>
      <Alerts basket={b} />
    </>
  );
}

const message =
  '{"time": "{{timenow}}", "symbol": "{{ticker}}", "position": "{{strategy.market_position}}", "prev_market_position": "{{strategy.prev_market_position}}"}';

/** Makes a secret, and shows the address and the message for the alert of a charting service. */
function Alerts({ basket: b }: { basket: Basket }) {
  const [made, setMade] = useState<SignalSecret | null>(null);
  const [asking, setAsking] = useState(false);
  const [error, setError] = useState("");
  const make = () => {
    setAsking(false);
    setError("");
    api.newSecret(b.name).then(setMade, (e: Error) => setError(e.message));
  };
  if (made) {
    const port = made.port ?? "PORT";
    const address = `${made.tls ? "https" : "http"}://${location.hostname}:${port}/signals/${b.name}/${made.secret}`;
    return (
      <>
        <Copy label="Webhook URL" text={address} />
        <Copy label="Alert message" text={message} />
        <Notice tone={made.port ? "plain" : "warn"}>
          {!made.port && "This node has no webhook port: start it with --signal-http. "}
          The secret is shown only now. Use the host name at which the sender reaches this node, and check that your
          service's terms allow automated trading.
        </Notice>
      </>
    );
  }
  return (
    <>
      {asking && <Notice tone="warn">Alerts and programs that use the current secret will be rejected.</Notice>}
      {error && (
        <Notice tone="danger" alert>
          {error}
        </Notice>
      )}
      <div class="row">
        <Button need="admin" onClick={b.has_secret && !asking ? () => setAsking(true) : make}>
          {asking ? "Replace the secret" : "New webhook URL"}
        </Button>
      </div>
    </>
  );
}

function Copy({ label, text }: { label: string; text: string }) {
  // Without HTTPS, browsers have no clipboard. The field can then be selected.
  const copy = () =>
    navigator.clipboard.writeText(text).then(
      () => say("Copied"),
      () => say("Not copied: select the text"),
    );
  return (
    <div class="field">
      <span>{label}</span>
      <span class="input">
        <input aria-label={label} readOnly value={text} onFocus={(e) => e.currentTarget.select()} />
        {navigator.clipboard && (
          <Button small kind="quiet" label={`Copy the ${label.toLowerCase()}`} onClick={copy}>
            Copy
          </Button>
        )}
      </span>
    </div>
  );
}
