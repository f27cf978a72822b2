// The line above a symbol's chart: its price, its last 24 hours, the user's part in it, and the actions on it.

import { move } from "../cluster/actions";
import { sum } from "../decimal";
import { compact, isLong, isPerpetual, price, quantity } from "../format";
import { assets, statuses } from "../prices";
import { sumOf } from "../profit";
import { symbolPath } from "../route";
import { startStrategy } from "../start/open";
import { cluster, clustered, moves, symbols } from "../store";
import { Button, Change, Figure, Gain, Menu, type MenuItem, Nothing } from "../ui";
import { changeData } from "./data";
import { useDay } from "./day";
import type { Feed } from "./feed";
import { trade } from "./manual";
import { SymbolPicker } from "./picker";

export function Ticker({ feed, decimals }: { feed: Feed; decimals: number }) {
  const { symbol } = feed;
  const { last: known, day } = useDay(symbol);
  const last = feed.price ?? known;
  const [base, quote] = assets(symbol);
  const profits = feed.currentProfits;
  const owner = symbols.value?.find((s) => s.symbol === symbol);
  // The price can be newer than the figures of the day.
  const extreme = (of: string, beyond: number) => (last && Math.sign(Number(last) - Number(of)) === beyond ? last : of);
  const spot = !isPerpetual(symbol);
  const start = () => startStrategy({ symbol });
  const rare: (MenuItem | false)[] = [
    { name: "Recording…", help: "Keep its history for backtests", need: "trade", run: () => changeData(symbol) },
    clustered.value &&
      owner !== undefined && { name: "Move…", help: "To another node", need: "admin", run: () => move(owner) },
  ];
  return (
    <section class="panel ticker" aria-label="Price">
      <h1>
        <SymbolPicker symbol={symbol} class="row title" choose={(s) => location.assign(symbolPath(s.symbol))} />
      </h1>
      <p class="row last" data-price={last ?? ""}>
        {last ? <span class="price num">{price(last, decimals)}</span> : <span class="dim">No price yet</span>}
        {last && day && <Change fraction={Number(last) / Number(day.open) - 1} />}
      </p>
      <Menu
        label={`${spot ? "Buy, sell and more" : "Actions"} for ${symbol}`}
        class="button quiet square narrow"
        items={[
          { name: "Start a strategy…", need: "trade", run: start },
          spot && { name: "Buy…", need: "trade", run: () => trade(symbol, "BUY") },
          spot && { name: "Sell…", need: "trade", run: () => trade(symbol, "SELL") },
          ...rare,
        ]}
      />
      <dl class="figures small">
        {day && (
          <>
            <Figure name="24 h high">{price(extreme(day.high, 1), decimals)}</Figure>
            <Figure name="24 h low">{price(extreme(day.low, -1), decimals)}</Figure>
            {!isLong(decimals) && (
              <Figure name="24 h volume" class="wide roomy">
                {compact(Number(day.volume))} {base}
              </Figure>
            )}
          </>
        )}
        {profits.length > 0 && (
          <>
            <Figure name="Your profit">
              <Gain amount={sumOf(profits).profit} asset={quote} />
            </Figure>
            <Figure name={spot ? "You hold" : "Position"} class="wide">
              {quantity(sum(profits.map((p) => p.held)))} {!isLong(decimals) && base}
            </Figure>
          </>
        )}
        {clustered.value && (
          <Figure name="Traded by">
            <Owner symbol={symbol} />
          </Figure>
        )}
      </dl>
      <div class="row end wide">
        {spot && (
          <>
            <Button need="trade" label={`Buy ${symbol}`} onClick={() => trade(symbol, "BUY")}>
              Buy
            </Button>
            <Button need="trade" label={`Sell ${symbol}`} onClick={() => trade(symbol, "SELL")}>
              Sell
            </Button>
          </>
        )}
        <Button need="trade" kind="primary" icon="plus" onClick={start}>
          Start a strategy
        </Button>
        <Menu label={`More for ${symbol}`} items={rare} />
      </div>
    </section>
  );
}

function Owner({ symbol }: { symbol: string }) {
  if (symbols.value === null) return <Nothing />;
  const owner = symbols.value.find((s) => s.symbol === symbol);
  if (!owner?.node)
    return (
      <span class="sign dim">
        <i class="dot off" />
        No node
      </span>
    );
  if (statuses.value.get(symbol)?.halted)
    return (
      <span class="sign warn">
        <i class="dot off" />
        {owner.node}, halted
      </span>
    );
  const alive = cluster.value?.nodes.find((n) => n.name === owner.node)?.state === "alive";
  const from = moves.value.get(symbol)?.from;
  return (
    <span class="sign">
      <i class={alive ? "dot" : "dot failed"} />
      {owner.node}
      {owner.next ? (
        <span class="accent">moving to {owner.next}</span>
      ) : (
        from && <span class="accent wide">took over from {from}</span>
      )}
      {owner.pin && <span class="dim wide">{owner.pin === owner.node ? "pinned" : `pinned to ${owner.pin}`}</span>}
    </span>
  );
}
