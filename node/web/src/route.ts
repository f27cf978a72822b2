// The current view, which is stored in the fragment of the URL.

export type Route =
  | { view: "overview" }
  | { view: "cluster" }
  | { view: "symbol"; symbol: string }
  | { view: "symbols" }
  | { view: "activity" }
  | { view: "reports" }
  | { view: "results"; book: string; symbol: string | undefined }
  | { view: "strategies" }
  | { view: "strategy"; id: string }
  | { view: "backtests" }
  | { view: "backtest"; id: string }
  | { view: "nowhere"; hash: string };

export function parseRoute(hash: string): Route {
  const [first = "", second, ...more] = hash
    .replace(/^#?\/?/, "")
    .split("/")
    .map(decode);
  if (first === "reports" && second && more.length < 2)
    return { view: "results", book: second, symbol: more[0] || undefined };
  if (more.length > 0) return { view: "nowhere", hash };
  if (second) {
    if (first === "symbols") return { view: "symbol", symbol: second };
    if (first === "strategies") return { view: "strategy", id: second };
    if (first === "backtests") return { view: "backtest", id: second };
    return { view: "nowhere", hash };
  }
  switch (first) {
    case "":
      return { view: "overview" };
    case "events":
      return { view: "activity" };
    case "workbench":
      return { view: "strategies" };
    case "cluster":
    case "symbols":
    case "activity":
    case "reports":
    case "strategies":
    case "backtests":
      return { view: first };
    default:
      return { view: "nowhere", hash };
  }
}

function decode(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

export function symbolPath(symbol: string): string {
  return `#/symbols/${encodeURIComponent(symbol)}`;
}

export function strategyPath(id: string): string {
  return `#/strategies/${encodeURIComponent(id).replace("%40", "@")}`;
}

/** Returns the address of a strategy's results. A basket or a portfolio needs no symbol. */
export function resultsPath(book: string, symbol?: string): string {
  return `#/reports/${encodeURIComponent(book)}${symbol ? `/${encodeURIComponent(symbol)}` : ""}`;
}

/** Returns the address of a backtest, or of the comparison of several. */
export function backtestPath(...ids: string[]): string {
  return `#/backtests/${ids.map(encodeURIComponent).join(",")}`;
}

/** Returns the name of a view for the title of the window. */
export function titleOf(r: Route, clustered: boolean): string {
  switch (r.view) {
    case "cluster":
      return clustered ? "Cluster" : "Server";
    case "symbol":
      return r.symbol;
    case "results":
      return `Results of ${r.book}`;
    case "strategy":
      return r.id;
    case "strategies":
      return "Workbench";
    case "backtest":
      return "Backtest";
    case "nowhere":
      return "No such page";
    default:
      return r.view[0]!.toUpperCase() + r.view.slice(1);
  }
}

/** Returns the address of the current view on the page of another node. http is the address of its API. */
export const pageOf = (http: string) => (http.includes("://") ? http : `${location.protocol}//${http}`) + location.hash;
