// What the user can do with a strategy of a symbol, as items of menus, and their confirmations.

import * as api from "../api";
import type { Book, Position } from "../api.gen";
import { changeBasket, leaveOut } from "../basketsettings";
import { compare, sum } from "../decimal";
import { count, isPerpetual } from "../format";
import { MoneyBadge } from "../frame/money";
import { holds } from "../orders";
import { isDCA } from "../ownparams";
import { statuses } from "../prices";
import { Proceeds } from "../proceeds";
import { strategyPath } from "../route";
import { showSignals } from "../signals/deals";
import { holdingsOf, useHoldings } from "../subject";
import { confirm, type MenuItem } from "../ui";
import { readDraft, readSetup, writeBook } from "../workbench/saved";
import { tab } from "../workbench/tab";
import { changeStrategy, startStrategy } from "./open";
import { byHand, groupOf, inPortfolio } from "./plan";

type Items = (MenuItem | false)[];

/** Returns the name of the action that closes a strategy's positions. */
export function closing(symbol: string, running: boolean): string {
  const verb = isPerpetual(symbol) ? "Close" : "Sell";
  return running ? `Stop and ${verb.toLowerCase()}` : verb;
}

/** Returns the texts that tell finishing a strategy from stopping it, alone or in a basket. */
export const endingOf = (strategy: string) =>
  isDCA(strategy)
    ? {
        finishHelp: "No new deals, keep safety orders",
        finish:
          "It starts no new deal. Open deals keep their safety orders, and run until they have closed as planned.",
        stopHelp: "Cancel safety orders, keep positions",
        stop: "It buys nothing more: safety orders and added orders are cancelled. Its positions keep their exit orders, stop-loss and other exits.",
      }
    : {
        finishHelp: "Stop entering, exit as planned",
        finish: "It stops entering, and runs until its positions have closed as planned.",
        stopHelp: "Cancel entries, keep positions",
        stop: "Its entry orders are cancelled. Its positions keep their exit orders, stop-loss and other exits. A script's exit and trail end, and signals no longer close them.",
      };

/** Returns the ways to stop a strategy that holds a number of positions. */
export function stopItems(symbol: string, { book, status, strategy }: Book, holding: number): Items {
  const running = status === "on" || status === "shutdown";
  return [
    status === "on" && {
      name: "Finish",
      help: endingOf(strategy).finishHelp,
      need: "trade",
      run: () => finish(symbol, book, strategy),
    },
    running && {
      name: "Stop now",
      help: endingOf(strategy).stopHelp,
      need: "trade",
      run: () => stop(symbol, book, strategy),
    },
    holding > 0 && {
      name: `${closing(symbol, running)}…`,
      help: `${closing(symbol, false)} ${count(holding, "position")} at the market price`,
      danger: true,
      need: "trade",
      run: () => stopAndSell(symbol, book),
    },
  ];
}

/** Returns all that can be done with a strategy that holds a number of positions. */
export function strategyItems(symbol: string, b: Book, holding: number): Items {
  if (b.basket) {
    return [
      { name: `${groupOf(b)} settings…`, need: "trade", run: () => changeBasket(b.book) },
      Boolean(b.signal) && {
        name: "Signals",
        help: "Start a deal, or get the webhook URL",
        run: () => showSignals(b.book),
      },
      b.status === "on" && !inPortfolio(b) && { name: "Exclude…", need: "trade", run: () => leaveOut(symbol, b.book) },
    ];
  }
  return [
    b.status !== "on" && { name: "Start…", need: "trade", run: () => startStrategy({ symbol, book: b.book }) },
    { name: "Settings…", need: "trade", run: () => changeStrategy(symbol, b.book) },
    !byHand(b) && { name: "Backtest", run: () => backtest(symbol, b) },
    ...stopItems(symbol, b, holding),
    b.status === "off" && { name: "Remove…", danger: true, need: "trade", run: () => remove(symbol, b.book) },
  ];
}

/** Opens a strategy in the workbench, with the symbol and its settings there, alone or in a basket. */
export function backtest(symbol: string, b: Book, basket?: { symbols: string[]; hold: number }): void {
  writeBook(b, { ...readSetup(), symbol, symbols: [], ...basket }, readDraft(b.strategy).source);
  tab.value = null;
  location.hash = strategyPath(b.strategy);
}

/** Returns the present status of a strategy. A symbol without a running one can be inactive. */
const statusOf = (symbol: string, book: string) =>
  statuses.value.get(symbol)?.books.find((b) => b.book === book)?.status ?? "off";

const runs = (symbol: string, book: string) => ["on", "shutdown"].includes(statusOf(symbol, book));

function finish(symbol: string, book: string, strategy: string): void {
  confirm(() => ({
    title: `Finish ${book} on ${symbol}?`,
    text: endingOf(strategy).finish,
    action: "Finish",
    ended: statusOf(symbol, book) !== "on" && `${book} is already stopped or finishing.`,
    run: async (send) => {
      await send(api.change(symbol, { book, trading: { status: "shutdown" } }));
      return `${book} on ${symbol} is finishing`;
    },
  }));
}

function stop(symbol: string, book: string, strategy: string): void {
  confirm(() => ({
    title: `Stop ${book} on ${symbol}?`,
    text: endingOf(strategy).stop,
    action: "Stop",
    danger: true,
    ended: !runs(symbol, book) && `${book} is already stopped.`,
    run: async (send) => {
      await send(api.change(symbol, { book, trading: { status: "stopping" } }));
      return `${book} on ${symbol} is stopping`;
    },
  }));
}

function stopAndSell(symbol: string, book: string): void {
  const verb = closing(symbol, false);
  confirm(() => {
    const [held, running] = [useHoldings({ symbol, book }), runs(symbol, book)];
    return {
      title: running
        ? `Stop ${book} on ${symbol} and ${verb.toLowerCase()}?`
        : `${verb} what ${book} holds on ${symbol}?`,
      text: "Its orders are cancelled, and all its positions are closed at the market price.",
      detail: <Proceeds of={held?.positions ?? []} />,
      action: closing(symbol, running),
      danger: true,
      note: <MoneyBadge />,
      ready: held !== null,
      ended: !running && held?.positions.length === 0 && `${book} is stopped, and holds nothing.`,
      run: async () => {
        if (running) await api.stopForSale(symbol, book);
        return `${book} on ${symbol} ${verb.toLowerCase()}s ${await closeStopped(held!.positions, symbol, book)}`;
      },
    };
  });
}

/** Asks for confirmation, and then stops all strategies of a symbol and sells its positions, as trade stop --sell does. */
export function stopAllAndSell(symbol: string): void {
  confirm(() => {
    const held = useHoldings({ symbol });
    return {
      title: `Stop all strategies on ${symbol} and sell?`,
      text: "Their orders are cancelled, and all positions in this symbol are sold at the market price, manual ones too. Baskets and portfolios stop trading it as well.",
      detail: <Proceeds of={held?.positions ?? []} />,
      action: "Stop and sell",
      danger: true,
      note: <MoneyBadge />,
      ready: held !== null,
      run: async () => {
        await api.stopForSale(symbol);
        return `${symbol} is stopped, and sells ${await closeStopped(held!.positions, symbol)}`;
      },
    };
  });
}

/** How long a sale waits for the entry orders to be cancelled, in milliseconds. */
const stopTimeout = 10_000;

/**
 * Closes the positions of a stopping strategy, or of all in the symbol, and returns how many: "2 positions". It first waits
 * for the entry orders to be cancelled. If the positions then hold more than those that were shown, it sells nothing.
 */
async function closeStopped(shown: Position[], symbol: string, book?: string): Promise<string> {
  const meant = (of: { book: string }) => book === undefined || of.book === book;
  const stopping = async () => (await api.setting(symbol)).books.some((b) => meant(b) && b.status === "stopping");
  const failures: string[] = [];
  for (const end = Date.now() + stopTimeout; failures.length === 0 && (await stopping());) {
    if (Date.now() > end) failures.push("entry orders may still be open");
    else await new Promise((resolve) => setTimeout(resolve, 200));
  }
  const held = holdingsOf((await api.positions(symbol, false)).data, { symbol, book });
  const total = (of: Position[]) => sum(of.map((p) => p.held));
  if (compare(total(held.positions), total(shown)) > 0) {
    api.outdatings.value++;
    throw new Error("Buying has stopped, but the quantity has grown meanwhile, so nothing was sold.");
  }
  for (const p of held.positions) {
    await api.closePosition(p).catch(async (e: Error) => {
      const present = await api.position(p).catch(() => p); // its own exit may have closed it
      if (holds(present ?? p)) failures.push(`${p.book} #${p.number}: ${e.message}`);
    });
  }
  if (failures.length > 0) throw new Error(`Not everything is closed: ${failures.join("; ")}`);
  return count(held.positions.length, "position");
}

function remove(symbol: string, book: string): void {
  confirm({
    title: `Remove ${book} from ${symbol}?`,
    text: "Its settings are deleted. Its orders and profits stay in the history.",
    action: "Remove",
    danger: true,
    run: async (send) => {
      await send(api.change(symbol, { book, remove_book: true }));
      return `${book} is removed from ${symbol}`;
    },
  });
}
