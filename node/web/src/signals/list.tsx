// The signals that a portfolio or a basket has received.

import type { ComponentChildren } from "preact";
import * as api from "../api";
import type { Basket, SignalRecord } from "../api.gen";
import { sign } from "../decimal";
import { assetsOf, quantity, sentence, stamp } from "../format";
import { now } from "../store";
import { Loading, Notice, Table } from "../ui";
import { reword } from "../wording";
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

/** Returns amounts by symbol as a text such as "BTC 60%, ETH 40%". */
export const byAsset = (amounts: Record<string, string>, quote: string, format: (amount: string) => string) =>
  Object.entries(amounts)
    .map(([symbol, amount]) => `${assetsOf(symbol, quote)[0]}\u00a0${format(amount)}`)
    .join(", ");

/** describe returns what a signal asks for. */
export function SignalList({
  basket: b,
  describe,
}: {
  basket: Basket;
  describe: (r: SignalRecord) => ComponentChildren;
}) {
  const signals = useLoaded(b.name, () => api.signals(b.name), { again: () => 2000 });
  const request = (r: SignalRecord) => (
    <>
      {describe(r)} {r.ignored && <span class="warn">(ignored: {r.ignored.join(", ")})</span>}
    </>
  );
  const statusCell = (r: SignalRecord) => (
    <>
      <b class={tones[r.fate]}>{r.fate}</b>{" "}
      {byAsset(r.traded ?? {}, b.quote, (q) => (sign(q) > 0 ? "+" : "") + quantity(q))}{" "}
      <span class="dim">{r.reason && sentence(reword(r.reason))}</span>
    </>
  );
  return (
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
            { head: "Status", class: "prose", cell: statusCell },
          ]}
        />
      ) : signals.error ? (
        <Notice tone="danger">{sentence(signals.error)}</Notice>
      ) : (
        <Loading />
      )}
    </div>
  );
}
