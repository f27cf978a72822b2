// Requests to the node's API.

import { signal } from "@preact/signals";
import type {
  Account,
  AssignRequest,
  AuditEntry,
  Balance,
  Basket,
  BasketChange,
  BasketSettings,
  BookIndicators,
  Candle,
  Change,
  ChangedDeal,
  DealRequest,
  Download,
  DownloadRequest,
  DrillRequest,
  DryRun,
  EquityPoint,
  Fill,
  Halt,
  History,
  HistoryGap,
  Limits,
  ManualOrder,
  Order,
  Overview,
  Plan,
  Position,
  PositionFill,
  PositionPreview,
  Profit,
  ProfitReport,
  Rates,
  Results,
  ResultsQuery,
  Session,
  Settings,
  Signal,
  SignalAnswer,
  SignalRecord,
  SignalSecret,
  StartedSymbols,
  StartRequest,
  StopPreview,
  StopPreviewRequest,
  Strategy,
  Ticker,
  TradeEvent,
  TradingEvent,
  WeightsPreview,
  WeightsPreviewRequest,
  Why,
} from "./api.gen";
import { phrases } from "./api.gen";
import { type Line, linesOf, positionLines, type Remarks, report } from "./effects";
import { parseJSON } from "./json";

/** A failed request, with the error message of the node. The status is 0 if there was no response. */
export class Refusal extends Error {
  constructor(
    readonly status: number,
    message: string,
  ) {
    super(message);
  }
}

/** A response, with the names of the nodes whose data is missing from it. */
export interface Answer<T> {
  data: T;
  missing: string[];
  /** The history that a list lacks. */
  gaps: HistoryGap[];
}

/** All addresses are relative to the page, which a proxy can serve in a sub-path. */
export const base = "api/v1";

/** The status with which the node refuses a change because what the user saw has changed. */
export const outdated = 412;

/** Reports whether a change that has failed may have been made: its answer is lost, or an earlier attempt has outdated it. */
export const mayBeDone = (error: unknown) =>
  !(error instanceof Refusal) || error.status < 400 || error.status >= 500 || error.status === outdated;

/** Counts the refusals of outdated changes. Whatever is shown is then read again. */
export const outdatings = signal(0);

async function send(
  method: string,
  path: string,
  body: unknown,
  signal: AbortSignal | null,
  seen = "",
): Promise<Response> {
  const headers: Record<string, string> = seen ? { "Hedgehog-Seen": seen } : {};
  const request: RequestInit = { method, credentials: "same-origin", signal, headers };
  if (body !== undefined) {
    request.body = body instanceof Blob ? body : JSON.stringify(body);
    headers["Content-Type"] = body instanceof Blob ? "application/octet-stream" : "application/json";
  }
  let response: Response;
  try {
    response = await fetch(base + path, request);
  } catch {
    throw new Refusal(0, "the node is not responding");
  }
  if (response.status === outdated) outdatings.value++;
  if (!response.ok) throw new Refusal(response.status, reason(response, await response.text()));
  return response;
}

export async function call<T>(
  method: string,
  path: string,
  body?: unknown,
  signal: AbortSignal | null = null,
  seen = "",
): Promise<Answer<T>> {
  const response = await send(method, path, body, signal, seen);
  const text = await response.text();
  const missing = response.headers.get("Hedgehog-Missing")?.split(",").filter(Boolean) ?? [];
  try {
    const gaps = JSON.parse(response.headers.get("Hedgehog-Gaps") ?? "[]") as HistoryGap[];
    return { data: (text === "" ? undefined : parseJSON(text)) as T, missing, gaps };
  } catch {
    throw new Refusal(response.status, "invalid response from the node");
  }
}

function reason(response: Response, text: string): string {
  try {
    const { error } = JSON.parse(text) as { error?: unknown };
    if (typeof error === "string" && error !== "") return error;
  } catch {
    // The response does not come from a node.
  }
  return `the node responded with ${response.status} ${response.statusText}`.trim();
}

export const query = (values: Record<string, string | number | boolean>) =>
  "?" + new URLSearchParams(Object.entries(values).map(([k, v]) => [k, String(v)]));

export const data = <T>(a: Answer<T>) => a.data;

/**
 * Makes a change, and shows the warnings and effects in its answer. Every change of trading goes through it. seen names what the
 * user saw of its subject.
 */
async function post<T>(
  method: string,
  path: string,
  body?: unknown,
  seen = "",
  lines: (answer: T & Remarks) => Line[] = linesOf,
): Promise<T> {
  const answer = await call<T & Remarks & { failed?: Record<string, string> }>(method, path, body, null, seen).then(
    data,
    (e: Refusal) => {
      throw e.status === 0 ? new Refusal(0, `${e.message}, so it is unknown whether this was done`) : e;
    },
  );
  report(lines(answer));
  const [why] = Object.values(answer.failed ?? {});
  if (why) throw new Error(why);
  return answer;
}

/** A change whose effects the node can forecast. The form of a dialog sends it. */
export interface Proposal<T> {
  /** Never fails, and changes nothing. What it cannot find out is in effects.unknown, and a refusal is in failed. */
  forecast: () => Promise<DryRun>;
  commit: (accepted: DryRun | null, seen: string) => Promise<T>;
}

/** How long a change waits for its forecast, in milliseconds. The node itself gives up after five seconds. */
const forecastTimeout = 8000;

function proposal<T>(method: string, path: string, body?: unknown): Proposal<T> {
  const unknown = (e: Error): DryRun => {
    const refused = e instanceof Refusal && [400, 401, 403, 404, 409].includes(e.status);
    const note = `The effects on positions are unknown: ${e.message}`;
    return { effects: { risky: false, books: [], unknown: [note] }, ...(refused && { failed: { "": e.message } }) };
  };
  return {
    forecast: () =>
      call<DryRun>(method, `/dry-run${path}`, body, AbortSignal.timeout(forecastTimeout)).then(data, unknown),
    commit: (accepted, seen) => post<T>(method, path, body, seen, (answer) => linesOf(answer, accepted)),
  };
}

export const session = () => call<Session>("GET", "/session").then(data);
/** The session cookie is only for the page's path, since other paths of the host can be other nodes. */
const ownSession = () => "/session" + query({ path: new URL(".", location.href).pathname });
export const login = (token: string) => call<Session>("POST", ownSession(), { token }).then(data);
export const logout = () => call<Session | undefined>("DELETE", ownSession()).then(data);

export const liveURL = () => new URL(base + "/live", location.href).href.replace(/^http/, "ws");

export const overview = () => call<Overview>("GET", "/overview").then(data);
export const equity = (since: number) =>
  call<EquityPoint[]>("GET", `/equity${query({ since_us: since, sparse: true })}`).then(data);
export const balances = () => call<Balance[]>("GET", "/balances").then(data);
export const account = () => call<Account>("GET", "/account").then(data);
/** A halt waits for no forecast. */
export const halt = (level: Exclude<Halt["level"], "">) => post<Account>("POST", "/halt", { level });
export const resume = () => proposal<Account>("POST", "/halt", { level: "" });
type RealMoneyQuery = {
  unverified?: boolean;
  report_account?: string;
  report_result?: string;
  report_safety_orders?: string;
};
export const forecastRealMoney = (q: RealMoneyQuery) =>
  call<DryRun>("POST", `/dry-run/allow-real-money${query(q)}`, {}).then(data);
export const allowRealMoney = (q: RealMoneyQuery) =>
  call<Account>("POST", `/allow-real-money${query(q)}`, {}).then(data);
export const setLimits = (l: Limits) => proposal<Account>("PUT", "/limits", l);

/** Returns a random id for a request. crypto.randomUUID would need HTTPS. */
export const newRequestID = () =>
  Array.from(crypto.getRandomValues(new Uint32Array(4)), (n) => n.toString(36)).join("-");

export const placeOrder = (o: ManualOrder, id: string, seen: string) =>
  post<Position>("POST", "/orders", { ...o, request_id: id }, seen, positionLines);
export const cancelOrder = (symbol: string, id: string) =>
  post<Order>("POST", "/orders/cancel", { symbol, client_order_id: id });
export const positionID = (p: Position) => `${p.symbol}/${p.book}/${p.number}`;
/** Changes a position, unless it holds another quantity by now. */
function changePosition<T extends Position>(path: string, p: Position, change: object, lines = positionLines) {
  const { symbol, book, number } = p;
  return post<T>("POST", path, { symbol, book, number, ...change }, `${positionID(p)}=${p.held}`, lines);
}
export const closePosition = (p: Position, keep?: string) => changePosition("/positions/close", p, { keep });
export const setOwnExits = (p: Position, prices: Pick<Position, "own_stop" | "own_target">) =>
  changePosition("/positions/exits", p, prices);

export type Versions = Record<string, string>;
export const versions = () => call<Versions>("GET", "/versions").then(data);
export const settings = () => call<Settings[]>("GET", "/symbols").then(data);
export const setting = (symbol: string) => call<Settings>("GET", `/symbols/${encodeURIComponent(symbol)}`).then(data);
export const change = (symbol: string, what: Change) =>
  proposal<Settings>("PATCH", `/symbols/${encodeURIComponent(symbol)}`, what);
/** Stops a strategy, or all of a symbol. A sale follows, so it waits for no forecast, and warnings about held coins do not apply. */
export async function stopForSale(symbol: string, book?: string): Promise<void> {
  const path = `/symbols/${encodeURIComponent(symbol)}?no_effects=true`;
  const { warnings = [] } = data(await call<Settings>("PATCH", path, { book, trading: { status: "stopping" } }));
  report(linesOf({ warnings: warnings.filter((text) => text.includes(phrases.canStillChoose)) }));
}
export const start = (symbol: string, what: Omit<StartRequest, "symbols">) =>
  proposal<StartedSymbols>("POST", "/symbols/start", { symbols: [symbol], ...what });
export const strategies = () => call<Strategy[]>("GET", "/strategies").then(data);

export const history = (symbol: string) => call<History>("GET", `/history${query({ symbol })}`).then(data);
export const download = (r: DownloadRequest) => call<Download>("POST", "/history/downloads", r).then(data);

export const why = (name: string) => call<Why>("GET", `/why${query({ name })}`).then(data);
export const baskets = () => call<Basket[]>("GET", "/baskets").then(data);
export const startBasket = (name: string, what: BasketChange) =>
  proposal<Basket>("POST", `/baskets/${encodeURIComponent(name)}/start`, what);
export const changeBasket = (name: string, what: BasketSettings) =>
  proposal<Basket>("PATCH", `/baskets/${encodeURIComponent(name)}`, what);
export const finishBasket = (name: string) => proposal<Basket>("POST", `/baskets/${encodeURIComponent(name)}/finish`);
export const stopBasket = (name: string) => proposal<Basket>("POST", `/baskets/${encodeURIComponent(name)}/stop`);
export const stopBasketNow = (name: string, sell: boolean) =>
  proposal<Basket>("POST", `/baskets/${encodeURIComponent(name)}/stop-now`, { sell });
export const removeBasket = (name: string) => call<unknown>("DELETE", `/baskets/${encodeURIComponent(name)}`);
export const signals = (name: string) =>
  call<SignalRecord[]>("GET", `/baskets/${encodeURIComponent(name)}/signals`).then(data);
export const sendSignal = (name: string, signal: Signal) =>
  post<SignalAnswer>("POST", `/baskets/${encodeURIComponent(name)}/signals`, signal);
export const newSecret = (name: string) =>
  call<SignalSecret>("POST", `/baskets/${encodeURIComponent(name)}/secret`).then(data);
export const previewStop = (r: StopPreviewRequest, signal: AbortSignal) =>
  call<StopPreview>("POST", "/previews/stop", r, signal).then(data);
export const previewWeights = (r: WeightsPreviewRequest, signal: AbortSignal) =>
  call<WeightsPreview>("POST", "/previews/weights", r, signal).then(data);

export const orders = (symbol: string, limit: number) => call<Order[]>("GET", "/orders" + query({ symbol, limit }));
export const fills = (symbol: string, limit: number) => call<Fill[]>("GET", "/fills" + query({ symbol, limit }));
/** With all, it includes the 200 that have ended last. */
export const positions = (symbol: string, all: boolean) =>
  call<Position[]>("GET", `/positions${query({ symbol, all, limit: 200 })}`);
/** Returns a position that is open or has ended. */
export const position = async (p: Position): Promise<Position | undefined> =>
  data(await call<Position[]>("GET", `/positions${query({ id: positionID(p) })}`))[0];
export const previewPosition = ({ symbol, book, number }: Position) =>
  call<PositionPreview>("GET", `/positions/preview${query({ symbol, book, number })}`).then(data);
type DealChange = Pick<DealRequest, "spend" | "price" | "request_id">;
export const changeDeal = (p: Position, change: DealChange) =>
  changePosition<ChangedDeal>("/positions/deal", p, change, linesOf);
export const previewDeal = ({ symbol, book, number }: Position, change: DealChange, signal: AbortSignal) =>
  call<ChangedDeal>("POST", "/previews/deal", { symbol, book, number, ...change }, signal).then(data);
export const openPositions = () => call<Position[]>("GET", "/positions").then(data);
export const unansweredPositions = () => call<Position[]>("GET", "/positions?unanswered=true").then(data);
export const closedPositions = (filter: Record<string, string | number>, signal: AbortSignal) =>
  call<Position[]>("GET", `/positions${query({ closed: true, ...filter })}`, undefined, signal).then(data);
export const lastClosedPosition = (symbol: string, book: string) =>
  call<Position[]>("GET", `/positions${query({ symbol, book, closed: true, limit: 1 })}`).then(data);
export const tradingEvents = (limit: number) =>
  call<TradingEvent[]>("GET", `/trading/events${query({ limit })}`).then(data);
export const positionFills = (limit: number, search = "", signal: AbortSignal | null = null) =>
  call<PositionFill[]>("GET", `/positions/fills${query({ limit, search })}`, undefined, signal).then(data);
export const auditLog = (limit: number, search: string, kind: string, signal: AbortSignal | null = null) =>
  call<AuditEntry[]>("GET", `/audit${query({ limit, search, kind })}`, undefined, signal).then(data);
export const trades = (symbol: string, limit: number) =>
  call<TradeEvent[]>("GET", `/trades${query({ symbol, limit })}`);
export const candles = (symbol: string, minutes: number, limit: number) =>
  call<Candle[]>("GET", "/candles" + query({ symbol, minutes, limit }));
export const exchangeCandles = (symbol: string, minutes: number, limit: number, before_us = 0) =>
  call<Candle[]>("GET", `/exchange/candles${query({ symbol, minutes, limit, ...(before_us && { before_us }) })}`).then(
    data,
  );
export const indicators = (symbol: string) =>
  call<BookIndicators[]>("GET", `/indicators${query({ symbol, limit: 500 })}`).then(data);

export const tickers = () => call<Ticker[]>("GET", "/exchange/tickers").then(data);
export const rates = (currency: string) => call<Rates>("GET", "/exchange/rates" + query({ currency })).then(data);
export const allRates = (currency: string) =>
  call<Rates>("GET", `/exchange/rates${query({ currency, all: true })}`).then(data);
export const profits = () => call<Profit[]>("GET", "/profit").then(data);
export const profitsOf = (symbol: string) => call<Profit[]>("GET", "/profit" + query({ symbol })).then(data);

/** A period in microseconds. 0 means no limit. */
export type Period = { from_us: number; to_us: number };
export const profitReport = (q: Period & { by?: string; timezone: string }, signal: AbortSignal) =>
  call<ProfitReport>("GET", `/profit/report${query(q)}`, undefined, signal).then(data);
export const results = (q: ResultsQuery, signal: AbortSignal) =>
  call<Results>("GET", `/profit/results${query({ ...q })}`, undefined, signal).then(data);
export const compareResults = (q: ResultsQuery, signal: AbortSignal) =>
  call<Results>("POST", "/previews/live", q, signal).then(data);

/** Fetches a file with fills. Its warnings include the gaps. */
export async function exportFills(period: Period, format: string, signal: AbortSignal) {
  const response = await send(
    "GET",
    `/export${query({ kind: "fills", ...period, format, allow_gaps: true })}`,
    undefined,
    signal,
  );
  const list = <T>(header: string): T[] => JSON.parse(response.headers.get(header) ?? "[]");
  const content = await response.blob();
  const start = await content.slice(0, 4096).text();
  return {
    name: response.headers.get("Content-Disposition")?.match(/filename="?([^";]+)/)?.[1] ?? "fills.csv",
    content,
    onlyHeader: !start.trim().includes("\n"),
    warnings: [...list<HistoryGap>("Hedgehog-Gaps").map((gap) => gap.text), ...list<string>("Hedgehog-Warnings")],
  };
}

export const assign = (r: AssignRequest) => proposal<Plan>("POST", "/cluster/assign", r);
export const planAssignment = (r: AssignRequest) =>
  call<Plan>("POST", "/cluster/assign", { ...r, dry_run: true }).then(data);
export const pin = (symbol: string, node: string, dryRun: boolean) =>
  call<Plan>("POST", "/cluster/pin", { symbols: [symbol], node, dry_run: dryRun }).then(data);
export const changeNode = (what: "drain" | "undrain" | "remove" | "transfer-leader", node: string, dryRun: boolean) =>
  call<Plan>("POST", `/cluster/${what}`, { node, dry_run: dryRun }).then(data);
export const drill = (r: DrillRequest) => call<Plan>("POST", "/drill", r).then(data);
export const rebalance = (dryRun: boolean) =>
  call<Plan>("POST", "/cluster/rebalance" + query({ dry_run: dryRun })).then(data);
