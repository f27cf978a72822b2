// A fake node, which sends the data that a test sets. The page itself is the real one.

import { grid } from "./grid.mjs";

const hour = 3_600_000_000;
const us = () => Date.now() * 1000;

const node = (name, more = {}) => ({
  name, state: "alive", role: "voter", version: "1.2.3", zone: "a", weight: 1, draining: false, address: "10.0.0.1:7946",
  peer: "10.0.0.1:7947", http: "127.0.0.1:1", since_us: us() - hour, uptime_seconds: 3725, active_symbols: 1, ...more,
});

const owned = (symbol, name, more = {}) => ({ symbol, node: name, epoch: 3, since_us: us() - hour, weight: 1, active: true, ...more });

const book = (strategy, status, more = {}) => ({
  book: strategy, strategy, status, budget: "1000", stop_loss: "0", trailing_stop: "0", take_profit: "0", max_age: "0s", pause: "10m", buy_timeout: "0s", ...more,
});

const settings = (symbol, status) => ({
  symbol, streaming: true, aggregating: true, collecting: { trade_events: true, orders: true, ohlc: true },
  books: [book("grid", "off", { params: { levels: "20" }, stop_loss: "0.05" }), book("naive", status)],
});

const strategies = [
  grid,
  { name: "naive", summary: "Buys a little below the price, and sells for a fixed profit", params: [
    { name: "chunks", help: "maximum number of open positions", unit: "count", default: "5", low: "1", high: "100" },
  ] },
  { name: "trend", summary: "Buys when the price rises", params: [
    { name: "minutes", help: "length of a candle", unit: "minutes", default: "15", low: "1", high: "1440" },
  ] },
];

const symbolStatus = (symbol, name, status = "on") => ({
  ...settings(symbol, status), node: name, lease_ms: 1150, tick_size: "0.0001", step_size: "0.1", parts: [], stream_connected: true, last_trade_id: 9, trades_published: 9,
  trades_backfilled: 0, trades_missing: 0, open_positions: 2, held: "0", invested: "0",
});

const order = (id, side, status, price, executed, minutes) => ({
  symbol: "XRPUSDT", order_id: id, client_order_id: `hh-${id}`, order_list_id: -1, side, type: "LIMIT", status, price, original_quantity: "232.1",
  executed_quantity: executed, quote_quantity: executed === "0" ? "0" : "100.01", time: us() - minutes * 60e6, update_time: us() - minutes * 60e6,
});

const position = (number, more) => ({
  symbol: "XRPUSDT", book: "naive", base_asset: "XRP", number, lot: number, bought: "0", cost: "0", sold: "0", income: "0", held: "0", start_time: us() - 540e6, held_since: 0, high: "0", ...more,
});

/** Returns the candles of a length up to the current one, whose prices swing around 0.43. */
function candlesOf(minutes, count) {
  const latest = Math.floor(us() / 60e6 / minutes);
  const at = (i) => 0.432 + 0.004 * Math.sin(i / 23) + 0.001 * Math.sin(i / 3);
  return Array.from({ length: count }, (_, n) => {
    const i = n - count + 1;
    const [open, close] = [at(i - 1), at(i)];
    const prices = { open, close, high: Math.max(open, close) + 0.0004, low: Math.min(open, close) - 0.0004 };
    return { symbol: "XRPUSDT", minutes, start_time: (latest + i) * minutes * 60e6, volume: "10", trades: 3, ...Object.fromEntries(Object.entries(prices).map(([k, v]) => [k, v.toFixed(4)])) };
  });
}

const profit = (symbol, more) => ({
  symbol, book: "naive", base_asset: symbol.slice(0, 3), quote_asset: symbol.slice(3), cycles: 1, counted: 1, won: 1, fees_paid: "0.5", profit: "0", profit_day: "0", profit_week: "0", realized: "0", budget: "1000",
  open_positions: 0, holding: 0, buy_orders: 0, buying: "0", held: "0", invested: "0", last_price: null, unrealized: "0", ...more,
});

const positionFill = (id, side, price, minutes, more) => ({
  symbol: "XRPUSDT", book: "naive", position: 1, client_order_id: `hh-${id}`, side, time_us: us() - minutes * 60e6, price, quantity: "232.1", base_asset: "XRP", quote_asset: "USDT", ...more,
});

/** Returns the last 24 hours of a symbol, whose prices swing like those of the candles. */
function tickerOf(symbol) {
  const sparkline = Array.from({ length: 49 }, (_, i) => 0.4321 + 0.004 * Math.sin((i - 48) / 5) + (i - 48) * 0.0001);
  return { symbol, price: "0.4321", day: { open: "0.4280", change: "0.0096", high: "0.4370", low: "0.4240", volume: "2670000", sparkline } };
}

const sent = (order, state) => ({ ...order, leg: 0, attempt: 1, state, send_by: order.time });

/** Returns the default state of a fake node, which a test can change at any time. */
export function world() {
  const orders = [order(3, "BUY", "NEW", "0.4310", "0", 1), order(2, "SELL", "FILLED", "0.4319", "232.1", 4), order(1, "BUY", "FILLED", "0.4307", "232.1", 9)];
  const closed = candlesOf(60, 301).slice(0, -1);
  return {
    session: { access: "open", role: "admin", name: "", tokens: false, node: "n1", version: "1.2.3" },
    tokens: {},
    cluster: { node: "n1", leader: "n1", term: 4, quorum: true, failure_tolerance: 1, nodes: [node("n1", { role: "leader" }), node("n2"), node("n3", { zone: "b" })] },
    symbols: [owned("BTCUSDT", "n1"), owned("XRPUSDT", "n2", { pin: "n2" }), owned("ETHUSDT", "n3", { next: "n1" }), owned("LTCUSDT", "")],
    status: {
      node: "n1", version: "1.2.3", uptime_seconds: 3725, active_symbols: 4,
      exchange: { name: "sim", url: "http://127.0.0.1:9090", ready: true, symbols: 4 },
      symbols: [symbolStatus("BTCUSDT", "n1"), symbolStatus("ETHUSDT", "n3", "shutdown"), symbolStatus("LTCUSDT", "", "off"), symbolStatus("XRPUSDT", "n2")],
    },
    overview: {
      account: {
        exchange: "binance", id: "35356478", money: "paper", real_money_allowed: false, halt: { level: "" },
        limits: { assets: { USDT: { budget: "5000", symbol_budget: "0", daily_loss: "100", drawdown: "0", reserve: "0" } }, brake: 20, positions: 50, orders_per_minute: 0, distance: "0.5", price_age: "5m" },
      },
      assets: [{ asset: "USDT", realized: "12345.7789", unrealized: "-50.07", today: "-1.2", day: "-1.2", fees: { BNB: "0.0123" }, invested: "1200.5", buying: "34.5", drawdown: "60", free: "812.25", positions: 7 }],
      protection: { none: 1, exchange: 5, node: 0, closing: 0, unprotected: 1 },
      issues: [
        { severity: "warning", kind: "order refused", symbol: "XRPUSDT", text: "XRPUSDT is not traded as planned: budget: 5000 USDT of 5000 are in use.", since_us: us() - hour },
        { severity: "notice", kind: "real money not allowed", text: "Orders with real money are not allowed yet: allow them with 'hedgehog trade allow-real-money'." },
      ],
    },
    equity: Array.from({ length: 300 }, (_, i) => ({ time_us: Math.floor(us() / 60e6 - 300 + i) * 60e6, asset: "USDT", realized: String(i * 41.3), unrealized: String(-i / 6 + 10 * Math.sin(i / 20)) })),
    missing: [],
    events: [
      { time_us: us() - 60e6, kind: "owner", node: "n2", symbol: "XRPUSDT", text: "moved here from n3 (epoch 3)" },
      { time_us: us() - 120e6, kind: "member", node: "n3", text: "is alive" },
      { time_us: us() - 130e6, kind: "leader", node: "n1", text: "leads term 4" },
    ],
    audit: [
      { number: 2, time_us: us() - 300e6, action: "halt", by: "@bob (Telegram)", lines: ['level halt, reason "<img src=x onerror=alert(1)>"'] },
      { number: 1, time_us: us() - 900e6, action: "trade settings", by: "alice (CLI)", lines: ["LTCUSDT grid: stop_loss 5% → 0%"], description: ["LTCUSDT grid: stop-loss 5% → 0%"] },
    ],
    tradingEvents: [{ time_us: us() - 600e6, kind: "finishing", symbol: "ETHUSDT", book: "naive" }],
    profits: [
      profit("BTCUSDT", { profit: "0.1", realized: "0.1", buy_orders: 2, buying: "34.5" }),
      profit("XRPUSDT", { cycles: 12, counted: 12, won: 11, profit: "12345.6789", realized: "12345.6789", profit_day: "0.2", profit_week: "-3.5", budget: "99000", holding: 1, buy_orders: 1, buying: "100.04", held: "100", invested: "43.5", last_price: "0.4321", unrealized: "-0.29" }),
    ],
    orders,
    positions: [
      position(3, { orders: [sent(orders[0], "open")] }),
      position(2, { orders: [sent({ ...orders[2], order_id: 4 }, "closed")], bought: "100", cost: "43.5", held: "100", unrealized: "-0.29", last_price: "0.4321", held_since: us() - 60e6, high: "0.4350", stop_price: "0.4133", target_price: "0.4420",
        protection: { state: "unprotected", reason: "no node", since_us: us() - 40e6 } }),
      position(1, { orders: [sent(orders[2], "closed"), sent(orders[1], "closed")], bought: "232.1", cost: "99.97", sold: "232.1", withdrawn: "20", income: "100.15", bought_at: "0.4307", sold_at: "0.4319", end_time: us() - 240e6, exit: "take_profit" }),
    ],
    fills: [{ symbol: "XRPUSDT", order_id: 2, trade_id: 2, side: "SELL", price: "0.4315", quantity: "50", commission: "0.021575", commission_asset: "USDT", maker: true, time: us() - 240e6 }],
    positionFills: [positionFill(4, "BUY", "0.4350", 1, { position: 2, quantity: "100" }), positionFill(2, "SELL", "0.4319", 4, { profit: "0.18", exit: "take_profit" }), positionFill(1, "BUY", "0.4307", 9)],
    balances: [{ asset: "USDT", free: "812.25", locked: "134.54", books: "0" }, { asset: "XRP", free: "12.5", locked: "100", books: "100" }],
    trades: [1, 2, 3].map((i) => ({ symbol: "XRPUSDT", trade_id: i, price: `0.432${i}`, quantity: "100.5", trade_time: us() - (4 - i) * 1e6, buyer_is_maker: i % 2 === 0, source: "live" })),
    settings: [...["BTCUSDT", "ETHUSDT", "LTCUSDT", "XRPUSDT"].map((s) => settings(s, "off")), { ...settings("XRPETH"), books: [] }],
    /** The prices of assets, by currency. */
    rates: { USDT: { USDT: "1", BNB: "600", ETH: "2000", XRP: "0.4321" }, EUR: { USDT: "0.8", BNB: "480" } },
    /** Returns the exchange's candles, or null if it does not answer. */
    exchangeCandles: candlesOf,
    indicators: [{ book: "naive", from_us: closed[0].start_time, minutes: 60, indicators: [
      { name: "low", price: true, lines: [closed.map((c) => c.low - 0.001)] }, { name: "RSI", price: false, lines: [closed.map((c, i) => (i < 14 ? null : 50 + (c.close - c.open) * 5e4))] },
    ] }],
    strategies,
    baskets: [],
    backtests: [{ id: "b1", symbol: "XRPUSDT", from_us: us() - 24 * hour, to_us: us(), created_us: us() - hour, state: "done", progress: 1, settings: book("naive", "off"), summary: { trades: 86_400, missing_trades: 0, orders: 30, cycles: 12, won: 11, profit: "1.25", profit_percent: "0.125", realized: "1.5", fees: "0.9", max_drawdown: "3.1", max_drawdown_percent: "0.31", buy_and_hold_percent: "-2.2", expectancy: "0.125", sharpe: null },
      result: { cycles: 12, won: 11, profit: "1.25", profit_share: "0.00125", fees: "0.9", max_drawdown_share: "0.0031", buy_and_hold_share: "-0.022", sharpe: null } }],
    report: "<!doctype html><html lang=en><title>Report</title><h1>Report</h1><p>12 cycles</p>",
    /** Returns the response to a request that changes something: [status, body]. */
    changes: () => [200, {}],
    changed: [],
    /** Returns the response to a dry run, or its promise. */
    dryRun: () => [200, { effects: { risky: false, books: [] } }],
    dryRuns: [],
    /** The paths of all GET requests. */
    asked: [],
    live: true,
    sockets: [],
  };
}

/** Adds profits in ETH to a world. One of its symbols has no price. */
export function addAsset(w) {
  w.overview.assets.push({ asset: "ETH", realized: "0.01", unrealized: "0", today: "0.002", day: "0.002", invested: "0.1", buying: "0", drawdown: "0", free: "1.5", positions: 1 });
  w.profits.push(profit("XRPETH", { realized: "0.01", budget: "0.5", holding: 1, held: "400", invested: "0.1", unrealized: null }));
}

/** Adds a basket whose places are all taken to a world. */
export function addBasket(w) {
  const member = (symbol, rank, state, more) => ({ symbol, rank, volume: String(9e8 / rank), state, positions: 0, used: "0", profit: "0", ...more });
  const members = [
    member("SOLUSDT", 1, "open", { positions: 1, used: "499.2", profit: "14.5" }),
    member("ADAUSDT", 2, "waiting"),
    member("DOTUSDT", 9, "leaving", { positions: 1, used: "500", profit: "-2", reason: "not among the top 2" }),
  ];
  const own = book("trend", "on", { basket: true, budget: "500" });
  w.baskets.push({
    name: "trend", status: "on", quote: "USDT", top: 2, without: ["WBTC"], hold: 2, open: 2, budget: "1000", used: "999.2", full: true, book: own,
    profit: "12.5", unrealized: "3", choosing: false, next_choice_us: us() + 30 * hour, members,
    others: [
      ...Array.from({ length: 12 }, (_, i) => ({ symbol: `S${i}USDT`, rank: 10 + i, volume: "1234567.891", reason: "not among the top 2" })),
      { symbol: "USDCUSDT", volume: "2000000000", reason: "price moved less than 2 % in 30 days" },
    ],
  });
  const symbols = members.map((m) => ({ ...symbolStatus(m.symbol, "n1"), books: [own] }));
  w.status.symbols.push(...symbols);
  w.settings.push(...symbols);
  w.profits.push(profit("SOLUSDT", { book: "trend", budget: "500", realized: "15.5" }), profit("DOTUSDT", { book: "trend", budget: "500", unrealized: "-2" }));
}

/** Lets a node of a world fail. Its symbols move to another node, after a pause in milliseconds if that is measured. */
export function fail(w, name, to, pause_ms) {
  const takeover = { from: name, reason: "failure", time_us: us(), pause_ms };
  const moved = w.symbols.filter((s) => s.node === name);
  w.cluster = { ...w.cluster, nodes: w.cluster.nodes.map((n) => (n.name === name ? { ...n, state: "failed", since_us: us() } : n)) };
  w.symbols = w.symbols.map((s) => (s.node === name ? { ...s, node: to, epoch: s.epoch + 1, since_us: us() } : s));
  w.status = { ...w.status, symbols: w.status.symbols.map((s) => (s.node === name ? { ...s, node: to, takeover } : s)) };
  w.events = [
    ...moved.map((s) => ({ time_us: takeover.time_us, kind: "owner", node: to, symbol: s.symbol, text: `moved here from ${name} (epoch ${s.epoch + 1})` })),
    { time_us: takeover.time_us - 1e6, kind: "member", node: name, text: "has failed" },
  ];
}

/** Replaces the nodes and symbols of a world by five nodes and many symbols, each with a strategy and a position. */
export function enlarge(w, length = 400) {
  const names = Array.from({ length }, (_, i) => [`S${i}USDT`, `n${1 + (i % 5)}`]);
  w.cluster.nodes.push(node("n4"), node("n5"));
  w.symbols = names.map(([symbol, name]) => owned(symbol, name));
  w.status.symbols = names.map(([symbol, name]) => ({ ...symbolStatus(symbol, name), books: [book("naive", "on")], last_price: "0.4321" }));
  w.settings = w.status.symbols;
  w.profits = names.map(([symbol], i) => ({ ...w.profits[1], symbol, base_asset: `S${i}`, budget: "1000", realized: String(i) }));
  w.positions = names.map(([symbol], i) => ({ ...w.positions[1], symbol, base_asset: `S${i}`, protection: { state: "exchange" } }));
  w.overview.protection = { exchange: length };
  w.overview.issues = [];
}

/** Answers a window's API requests with the data of a world. */
export async function play(page, w) {
  await page.route("**/api/v1/**", async (route) => {
    const request = route.request();
    const path = new URL(request.url()).pathname.replace("/api/v1", "");
    const answer = (json, status = 200, headers = {}) => route.fulfill({ status, json, headers });
    if (path === "/session") {
      if (request.method() === "DELETE") w.session = { ...w.session, access: "none", role: "none", name: "" };
      if (request.method() === "POST") {
        const found = w.tokens[request.postDataJSON().token];
        if (!found) return answer({ error: "no such token" }, 401);
        w.session = { ...w.session, access: "session", ...found };
      }
      return answer(w.session);
    }
    if (path.startsWith("/dry-run/")) {
      w.dryRuns.push(path);
      const [status, body] = await w.dryRun();
      return answer(body, status);
    }
    if (path === "/halt") {
      w.overview.account.halt = { ...request.postDataJSON(), by: "anna" };
      return answer(w.overview.account);
    }
    if (request.method() !== "GET") {
      w.changed.push([request.method(), path, request.postDataJSON()]);
      if (path === "/scripts/check") return answer({ findings: [], summary: "", params: [], minutes: 15 });
      const [status, body] = w.changes(request.method(), path, request.postDataJSON());
      return answer(body, status);
    }
    w.asked.push(path);
    if (path === "/backtests/b1/report") return route.fulfill({ body: w.report, contentType: "text/html" });
    if (path.startsWith("/symbols/")) return answer(w.settings.find((s) => path.endsWith(s.symbol)) ?? { error: "unknown" });
    const { symbol, currency, minutes, limit, all, closed, since_us, search, id } = Object.fromEntries(new URL(request.url()).searchParams);
    if (search) return answer(w.found?.[`${path} ${search}`] ?? []);
    if (path === "/profit/results") return answer(w.results ?? { kind: "strategy", notes: [], warnings: [] });
    if (path === "/audit") return answer(w.audit);
    if (path === "/exchange/rates") return answer({ currency, prices: w.rates[currency], currencies: Object.keys(w.rates) });
    if (path === "/exchange/candles") {
      const candles = w.exchangeCandles(Number(minutes), Number(limit));
      return candles ? answer(candles) : answer({ error: "the exchange has not sent the candles" }, 503);
    }
    if (path === "/candles") return answer(candlesOf(Number(minutes), 4).slice(0, -1));
    if (path === "/exchange/tickers") return answer(w.status.symbols.map((s) => tickerOf(s.symbol)));
    if (path === "/versions") return answer({});
    if (path === "/positions" && id) return answer(w.positions.filter((p) => `${p.symbol}/${p.book}/${p.number}` === id));
    if (path === "/positions") return answer(w.positions.filter((p) => all === "true" || Boolean(p.end_time) === (closed === "true")));
    if (path === "/positions/preview") return answer({});
    if (path === "/equity") return answer(w.equity.filter((p) => p.time_us >= Number(since_us)));
    if (path === "/why") return answer(w.why ?? { time_us: 0, books: [] });
    if (/^\/baskets\/.*\/signals$/.test(path)) return answer(w.signals);
    if (path === "/indicators") return answer(w.indicators);
    const answers = {
      "/symbols": w.settings, "/strategies": w.strategies, "/orders": w.orders, "/fills": w.fills, "/positions/fills": w.positionFills, "/trades": w.trades,
      "/profit": symbol ? w.profits.filter((p) => p.symbol === symbol) : w.profits, "/backtests": w.backtests,
      ...Object.fromEntries(w.backtests.map((b) => [`/backtests/${b.id}`, b])), "/scripts/examples": [{ name: "cross", summary: "Follows two averages", source: "warmup = 9" }],
      "/history": { symbol, listed: true, stored: w.stored ?? [], download: w.download && { symbol, ...w.download } }, "/scripts/reference": [],
      "/trading/events": w.tradingEvents, "/overview": w.overview, "/balances": w.balances, "/baskets": w.baskets,
      "/profit/report": w.profitReport, "/account": { ...w.overview.account, fees: { maker: "0.001", taker: "0.001" } },
    };
    return path in answers ? answer(answers[path]) : answer({ error: "no such address" }, 404);
  });
  await page.routeWebSocket("**/api/v1/live", (socket) => {
    if (!w.live) {
      socket.close({ code: 1011 });
      return;
    }
    w.sockets.push(socket);
    socket.onMessage((text) => {
      const { watch } = JSON.parse(text);
      socket.send(JSON.stringify({ kind: "watching", data: watch }));
    });
    tell(w, socket);
  });
}

/** Sends the current state to the page, as a real node does regularly. */
export function tell(w, socket = w.sockets.at(-1)) {
  const frames = [
    { kind: "cluster", data: w.cluster },
    { kind: "symbols", data: w.symbols },
    { kind: "status", data: w.status, missing: w.missing },
    { kind: "events", data: w.events },
    { kind: "beat", time_us: us() },
  ];
  for (const f of frames) socket.send(JSON.stringify(f));
}

export function say(w, frame) {
  w.sockets.at(-1).send(JSON.stringify(frame));
}
