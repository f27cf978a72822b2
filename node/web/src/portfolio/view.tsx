// What the dialog of a portfolio shows: its weights against its shares, its signals, and the address for alerts.

import type { Basket, BasketMember, SignalRecord } from "../api.gen";
import { assetsOf, fixed, money, percent, quantity, stamp } from "../format";
import { memberState } from "../memberstates";
import { strategyMessage } from "../signals/alert";
import { byAsset, SignalList } from "../signals/list";
import { Copy, Webhook } from "../signals/webhook";
import { now } from "../store";
import { SymbolName, Table } from "../ui";

const inPercent = (fraction = "0") => `${fixed(100 * Number(fraction), 1)}%`;

export function Portfolio({ basket: b }: { basket: Basket }) {
  const request = (r: SignalRecord) => {
    const details = [
      r.keep ? `keep ${quantity(r.keep)}` : r.close_part && `close ${inPercent(r.close_part)}`,
      r.prev_market_position && `${r.prev_market_position} to ${r.market_position}`,
      r.own_stop && `stop ${quantity(r.own_stop)}`,
      r.own_target && `target ${quantity(r.own_target)}`,
    ];
    const subject = r.symbol ? assetsOf(r.symbol, b.quote)[0] : byAsset(r.weights, b.quote, inPercent) || "flat";
    return [subject, ...details].filter(Boolean).join(", ");
  };
  const weight = (m: BasketMember) => (
    <>
      {inPercent(m.weight)}
      {m.sold && <small class="dim"> ({inPercent(m.sold)} of it sold)</small>}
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
            { head: "State", wide: true, cell: (m) => (m.state === "open" ? "Held" : memberState(m)) },
          ]}
        />
      </div>
      <SignalList basket={b} describe={request} />
      <Webhook basket={b}>
        <Copy label="Alert message" text={strategyMessage} />
      </Webhook>
    </>
  );
}
