// What the user can do with a basket or a portfolio, as items of menus, and their confirmations.

import * as api from "./api";
import type { Basket } from "./api.gen";
import { stoppedIn } from "./basketdraft";
import { changeBasket, startBasket } from "./basketsettings";
import { count, isPerpetual } from "./format";
import { MoneyBadge } from "./frame/money";
import { hasWeights, kindOf } from "./portfolio/draft";
import { Proceeds } from "./proceeds";
import { backtest, closing, endingOf } from "./start/actions";
import { status } from "./store";
import { useHoldings, useLive } from "./subject";
import { confirm, type MenuItem } from "./ui";

/** Returns all that can be done with a basket that holds a number of positions, as strategyItems does for one strategy. */
export function basketItems(b: Basket, holding: number): (MenuItem | false)[] {
  const symbols = b.symbols?.filter((s) => !b.without.includes(s)) ?? [];
  return [
    stoppedIn(b, status.value?.symbols).length > 0 && { name: "Start…", need: "trade", run: () => startBasket(b.name) },
    { name: "Settings…", need: "trade", run: () => changeBasket(b.name) },
    symbols.length > 0 && {
      name: "Backtest",
      run: () => backtest(symbols[0]!, { ...b.book, budget: b.budget }, { symbols, hold: b.hold }),
    },
    ...basketStopItems(b, holding),
    b.status === "off" && { name: "Remove…", danger: true, need: "trade", run: () => remove(b) },
  ];
}

const runs = (b: Basket) => b.status !== "off" && !b.stopped_now;

/** Returns why an action on a basket is no longer possible, or "". */
function useObstacle(clicked: Basket, isPossible: (b: Basket) => boolean, otherwise: string): string {
  const present = (useLive("", api.baskets) ?? [clicked]).find((b) => b.name === clicked.name);
  if (present && isPossible(present)) return "";
  return `The ${kindOf(clicked)} ${clicked.name} ${present ? otherwise : "has been removed"}.`;
}

/** Returns the ways to stop a basket that holds a number of positions. */
export function basketStopItems(b: Basket, holding: number): (MenuItem | false)[] {
  const running = runs(b);
  const symbol = b.members.find((m) => isPerpetual(m.symbol))?.symbol ?? "";
  return [
    b.status === "on" && {
      name: "Finish",
      help: hasWeights(b) ? "Stop entering, keep positions" : endingOf(b.book.strategy).finishHelp,
      need: "trade",
      run: () => finish(b),
    },
    running && {
      name: "Stop now",
      help: hasWeights(b) ? "Also ignore signals that sell" : endingOf(b.book.strategy).stopHelp,
      need: "trade",
      run: () => stop(b),
    },
    holding > 0 && {
      name: `${closing(symbol, running)}…`,
      help: `${closing(symbol, false)} ${count(holding, "position")} at the market price`,
      danger: true,
      need: "trade",
      run: () => sell(b, closing(symbol, running)),
    },
  ];
}

function finish(b: Basket): void {
  const { name } = b;
  confirm(() => ({
    title: `Finish ${kindOf(b)} ${name}?`,
    text: hasWeights(b)
      ? "It stops buying and keeps its positions. Exits, and signals that lower a weight, still sell."
      : endingOf(b.book.strategy).finish,
    action: "Finish",
    ended: useObstacle(b, (now) => now.status === "on", "is already stopped or finishing"),
    run: async (send) => {
      await send(hasWeights(b) ? api.stopBasket(name) : api.finishBasket(name));
      return `The ${kindOf(b)} ${name} is finishing`;
    },
  }));
}

function stop(b: Basket): void {
  confirm(() => ({
    title: `Stop ${kindOf(b)} ${b.name}?`,
    text: endingOf(b.book.strategy).stop,
    action: "Stop",
    danger: true,
    ended: useObstacle(b, runs, "is already stopped"),
    run: async (send) => {
      await send(api.stopBasketNow(b.name, false));
      return `The ${kindOf(b)} ${b.name} is stopping`;
    },
  }));
}

function sell(b: Basket, action: string): void {
  confirm(() => {
    const held = useHoldings({ book: b.name });
    return {
      title: `${action} ${kindOf(b)} ${b.name}?`,
      text: `Its orders are cancelled, and all its positions are closed at the market price.${hasWeights(b) ? " Its weights become 0." : ""}`,
      detail: <Proceeds of={held?.positions ?? []} />,
      action,
      danger: true,
      note: <MoneyBadge />,
      ready: held !== null,
      seen: held?.seen,
      run: async (send) => {
        await send(api.stopBasketNow(b.name, true));
        return `The ${kindOf(b)} ${b.name} is stopped, and closes its positions`;
      },
    };
  });
}

function remove(b: Basket): void {
  confirm(() => ({
    title: `Remove ${kindOf(b)} ${b.name}?`,
    text: `Its settings${kindOf(b) !== "basket" ? ", webhook URL and list of signals" : ""} are deleted. Its orders and profits stay in the history.`,
    action: "Remove",
    danger: true,
    ended: useObstacle(b, (now) => now.status === "off", "runs again"),
    run: async () => {
      await api.removeBasket(b.name);
      return `The ${kindOf(b)} ${b.name} is removed`;
    },
  }));
}
