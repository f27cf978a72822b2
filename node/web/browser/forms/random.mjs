// A user who switches strategies and symbols and edits fields at random. After each action, the requests must equal the fields.

import { check, until } from "../lib.mjs";
import { within } from "../states/within.mjs";
import { benchOf, button, dialogOf, expected, field, latest, perpetuals, spot, withStrategies } from "./node.mjs";

const seed = Number(process.env.SEED ?? 1);

/** The setting of each field, by its label in lower case, where that is not its name with spaces. */
const names = {
  "lower price": "lower",
  "upper price": "upper",
  "buy now for the levels above": "buy_above",
  "fixed take-profit": "take_profit",
  "trailing distance": "trail",
  "first purchase ratio": "first_scale",
  "first sale ratio": "first_scale",
  "rsi above": "rsi_below",
  "rsi timeframe": "rsi_minutes",
  timeframe: "minutes",
  "first purchase": "first",
  "first sale": "first",
  "safety order size": "safety",
};

/** The settings that a request need not have, or that a form need not show, with these values. */
const usual = { pause: "10m", leverage: 1, first_scale: 1, rsi_period: 14, rsi_minutes: 15, width: 0.1, minutes: 15 };

/** The exits that the node refuses for a strategy, of those that the user types. */
const refused = {
  grid: ["stop_loss", "trailing_stop", "take_profit"],
  "grid in a basket": ["take_profit"],
  dca: ["take_profit"],
  "dca-short": ["take_profit"],
};

/** What the user types: the least value, and the size and the number of the steps above it. */
const inputs = {
  budget: [100, 50, 20],
  first: [20, 5, 10],
  safety: [20, 10, 10],
  stop_loss: [2, 1, 20],
  take_profit: [2, 1, 20],
  profit_target: [1, 1, 9],
  safety_orders: [1, 1, 8],
  volume_scale: [1, 0.25, 4],
  deviation: [1, 0.5, 4],
  rsi_below: [20, 5, 12],
  levels: [3, 1, 30],
  trailing_stop: [2, 1, 20],
  quantity: [100, 25, 16],
  price_paid: [0.3, 0.125, 4],
};

/** The prices that the user types begin with these values. A range is typed as a whole, so that it is valid. */
const prices = { lower: 0.2, upper: 0.6, stop_price: 0.1, take_profit_price: 0.9 };

/** Returns a user with a repeatable sequence of choices, who remembers the symbol for which each price was typed. */
function newUser() {
  let state = seed;
  const below = (n) => {
    state = (Math.imul(state, 1664525) + 1013904223) >>> 0;
    return Math.floor((state / 2 ** 32) * n);
  };
  return { below, pick: (all) => all[below(all.length)], symbolOfPrice: new Map(), log: [] };
}

/** Returns the number in the text of a request or a field, or else the text. */
function numberIn(text) {
  const plain = String(text).replace(/\s/g, "");
  if (/^(|0s|false)$/.test(plain)) return 0;
  const n = plain.endsWith("%") ? Number(plain.slice(0, -1)) / 100 : Number(plain);
  return Number.isNaN(n) ? plain : Number(n.toPrecision(10));
}

/** Returns the fields within an element, with the names and values of their settings. */
async function fieldsIn(root, strategy) {
  const all = await root.locator("input:not([type=range], [type=search]), select").evaluateAll((controls) =>
    controls.map((c) => ({
      label: (document.getElementById(c.getAttribute("aria-labelledby")) ?? c.labels[0]).textContent.trim(),
      text: c.type === "checkbox" ? String(Number(c.checked)) : c.value,
      percent: c.nextElementSibling?.textContent === "%",
      visible: c.checkVisibility(),
    })),
  );
  return all.map(({ label, text, percent, visible }) => {
    const isTarget = label === "Take-profit" && strategy.startsWith("dca");
    const name = isTarget ? "profit_target" : (names[label.toLowerCase()] ?? label.toLowerCase().replace(/[ -]/g, "_"));
    const value = numberIn(percent && text ? `${text}%` : text);
    return { label, name, visible, value: label === "RSI above" && value > 0 ? 100 - value : value };
  });
}

/** The fields that are no settings. */
const others = /^(name|start|store_trades.*|trailing_take_profit.*|slippage|first|safety|quantity|price_paid)$/;

/** Checks that a request has the values of the fields, and no other unusual ones. It does not compare the ignored settings. */
function compare({ strategy, params, ...common }, fields, ignored = []) {
  const sent = { ...common, ...params };
  for (const name of new Set([...Object.keys(sent), ...fields.map((f) => f.name)])) {
    if (others.test(name) || ignored.includes(name)) continue;
    const value = name in sent ? numberIn(sent[name]) : (usual[name] ?? 0);
    const shown = fields.find((f) => f.name === name);
    if (shown) check(shown.value === value, `${name} is shown as ${shown.value}, and sent as ${value}`);
    const isUsual = value === (usual[name] ?? 0);
    const hasAmounts = name === "first_scale" && fields.some((f) => f.name === "first");
    check(isUsual || shown?.visible || hasAmounts, `${name} is sent as ${value}, and not visible`);
    check(isUsual || !refused[strategy]?.includes(name), `${strategy} has inherited the ${name} ${value}`);
  }
  const [first, safety] = ["first", "safety"].map((name) => fields.find((f) => f.name === name)?.value);
  if (first === undefined) return;
  const ratio = Number(params.first_scale ?? 1);
  let parts = ratio;
  for (let i = 0; i < Number(params.safety_orders); i++) parts += Number(params.volume_scale) ** i;
  const size = Number(common.budget) / parts;
  const isNear = Math.abs(size - safety) < 0.02 && Math.abs(ratio * size - first) < 0.02;
  check(isNear, `the amounts are shown as ${first} and ${safety}, and sent as ${ratio * size} and ${size}`);
}

function checkPrices(user, fields, symbol) {
  for (const { name, value } of fields.filter((f) => f.name in prices)) {
    const owner = user.symbolOfPrice.get(value) ?? symbol;
    check(owner === symbol, `${symbol} has the ${name} ${value}, which was typed for ${owner}`);
  }
}

/** Types a valid value into one of the visible fields within an element. */
async function edit(user, root, { strategy, symbol }) {
  const fields = (await fieldsIn(root, strategy)).filter((f) => f.visible);
  const editable = fields.filter((f) => f.name in inputs || f.name in prices || f.name === "leverage");
  if (editable.length === 0) return;
  const chosen = user.pick(editable);
  const range = fields.filter((f) => f.name === "lower" || f.name === "upper");
  const amounts = fields.filter((f) => f.name === "first" || f.name === "safety");
  for (const { name, label } of [range, amounts].find((pair) => pair.includes(chosen)) ?? [chosen]) {
    let value = 2 + user.below(4);
    if (name in inputs) value = inputs[name][0] + inputs[name][1] * user.below(inputs[name][2]);
    if (name in prices) {
      value = Number((prices[name] + (user.symbolOfPrice.size + 1) / 1e4 + 1e-6).toFixed(6));
      user.symbolOfPrice.set(value, symbol);
    }
    user.log.push(`${label} ${value}`);
    if (name === "leverage") await root.getByRole("combobox", { name: label }).selectOption(String(value));
    else await field(root, label).fill(String(value));
  }
}

const strategiesOf = (symbol) =>
  perpetuals.includes(symbol) ? ["dca", "dca-short", "trend"] : ["dca", "grid", "trend"];

/** Returns the strategy and the symbol that the buttons within an element name. */
async function subjectIn(root) {
  const named = (kind) => root.locator(`button[aria-label^="${kind}: "]`).first().getAttribute("aria-label");
  const [strategy, symbol] = [await named("Strategy"), await named("Symbol")].map((label) => label.split(": ")[1]);
  return { strategy, symbol };
}

async function switchTo(user, controls, kind, choices) {
  const choice = user.pick(choices);
  user.log.push(`${kind} ${choice}`);
  await controls[kind](choice);
}

/** Compares the dry run that a grid's preview comes from with the dialog. */
async function checkForecast(page, root, symbol) {
  await root.locator(".ladder polyline[points*=' ']").waitFor({ state: "attached" }); // it has the candles
  await root.locator(".levels[aria-busy=false]").waitFor();
  const request = (await page.requests()).findLast((r) => r.url().endsWith("/dry-run/symbols/start"));
  const { symbols, trading } = request.postDataJSON();
  check(`${symbols}` === symbol, `the preview is for ${symbols}`);
  compare(trading, await fieldsIn(root, "grid"));
}

/** Presses Start, and compares the request with the dialog. The node refuses the forecast, so the dialog stays open. */
async function checkStart(page, w, user, strategy) {
  const { root, start } = dialogOf(page);
  const symbol = (await root.getByRole("button", { name: /^Symbol: / }).getAttribute("aria-label")).split(": ")[1];
  if (strategy === "grid") await checkForecast(page, root, symbol);
  w.dryRun = () => [200, { effects: { risky: false, books: [] }, failed: { [symbol]: "not now" } }];
  const [request] = await Promise.all([page.waitForRequest("**/dry-run/symbols/start"), start.click()]);
  const { symbols, trading } = request.postDataJSON();
  const fields = await fieldsIn(root, strategy);
  check(`${symbols} ${trading.strategy}` === `${symbol} ${strategy}`, `it starts ${trading.strategy} on ${symbols}`);
  compare(trading, fields);
  checkPrices(user, fields, symbol);
  return { fields, trading };
}

/** Waits until the latest request to a path is for a subject, and has the values of the fields. */
const follows = (w, path, subject, fields, ignored) =>
  until(`${path} to follow the fields`, () => {
    const { symbol, trading, settings = trading } = latest(w, path);
    check(symbol === subject.symbol && settings.strategy === subject.strategy, `it is for ${symbol}`);
    compare(settings, fields, ignored);
    return true;
  });

/** Lets a user act, and adds the actions to an error. */
async function walk(go) {
  const user = newUser();
  try {
    await go(user);
  } catch (e) {
    throw new Error(`${e.message}\nwith seed ${seed}, after: ${user.log.join(", ")}`);
  }
}

async function useStartForm(page, w, user) {
  const dialog = dialogOf(page);
  await page.getByRole("button", { name: "Start a strategy" }).first().click();
  await field(dialog.root, "Budget").fill("1000");
  let trading;
  for (let step = 0; step < 24; step++) {
    const before = await subjectIn(dialog.root);
    const action = user.below(10);
    if (action < 4) await switchTo(user, dialog, "strategy", strategiesOf(before.symbol));
    else if (action < 8) await switchTo(user, dialog, "symbol", [...spot, ...perpetuals]);
    else if (!(await field(dialog.root, "Max age").isVisible())) await dialog.root.getByText("More settings").click();
    const subject = await subjectIn(dialog.root);
    await checkStart(page, w, user, subject.strategy);
    for (let i = 0; i < 2; i++) await edit(user, dialog.root, subject);
    const sent = await checkStart(page, w, user, subject.strategy);
    trading = sent.trading;
    // The backtest begins at another price, so it has other prices, and the levels that are suggested for them.
    await follows(w, "/previews", subject, sent.fields, [...Object.keys(prices), "levels"]);
    const hasPreview = subject.strategy !== "trend";
    if (hasPreview) await follows(w, "/previews/stop", subject, sent.fields);
  }
  w.dryRun = () => [200, { effects: { risky: false, books: [] } }];
  await dialog.start.click();
  await dialog.root.waitFor({ state: "detached" });
  const started = JSON.stringify(latest(w, "/symbols/start").trading);
  check(started === JSON.stringify(trading), `it starts ${started}, after a forecast of ${JSON.stringify(trading)}`);
}

/** Presses Start, and returns the path and the body of the request. The node refuses the forecast, so the dialog stays open. */
async function tryStart(page, w) {
  const { root, start } = dialogOf(page);
  w.dryRun = () => [200, { effects: { risky: false, books: [] }, failed: { "": "not now" } }];
  await start.click();
  await root.getByRole("alert").getByText("Not now").waitFor();
  await start.waitFor();
  const request = (await page.requests()).findLast((r) => /\/dry-run\/.*\/start$/.test(r.url()));
  return { path: request.url().split("/dry-run")[1], ...request.postDataJSON() };
}

async function useSignals(page, w, user) {
  const dialog = dialogOf(page);
  const when = dialog.root.getByRole("combobox", { name: "Start" });
  await page.getByRole("button", { name: "Start a strategy" }).first().click();
  await field(dialog.root, "Budget").fill("1000");
  await dialog.root.getByText("More settings").click();
  for (let step = 0; step < 12; step++) {
    await switchTo(user, dialog, "strategy", ["dca", "grid", "trend"]);
    const subject = await subjectIn(dialog.root);
    await edit(user, dialog.root, subject);
    const choices = await when.locator("option").allTextContents();
    await switchTo(user, { start: (label) => when.selectOption({ label }) }, "start", choices);
    await edit(user, dialog.root, subject);
    const { path, symbols, on_signal = false, trading } = await tryStart(page, w);
    const waits = (await when.inputValue()).startsWith("signal");
    check(on_signal === waits && path.startsWith("/baskets/") === waits, `it sends ${path}, on_signal ${on_signal}`);
    check(`${symbols}` === subject.symbol, `it starts ${symbols}`);
    const strategy = waits && trading.strategy === "grid" ? "grid in a basket" : trading.strategy;
    check(trading.strategy === subject.strategy, `it starts ${trading.strategy}`);
    compare({ ...trading, strategy }, await fieldsIn(dialog.root, subject.strategy));
  }
}

async function useCoins(page, w, user) {
  const { root } = dialogOf(page);
  const uses = { "Hold with exits": "manual", dca: "dca", grid: "grid" };
  w.balances = [{ asset: "XRP", free: "500", locked: "0", books: "0" }];
  await button(page, "Use my coins").click();
  await button(root, "Use these coins: XRP").click();
  await button(root, "dca").click();
  await field(root, "Budget").fill("1000");
  const ids = new Set();
  for (let step = 0; step < 12; step++) {
    await switchTo(user, { use: (name) => button(root, name).click() }, "use", Object.keys(uses));
    const strategy = uses[await root.locator(".segments [aria-pressed=true]").textContent()];
    for (let i = 0; i < 2; i++) await edit(user, root, { strategy, symbol: "XRPUSDT" });
    const { own, request_id, trading } = await tryStart(page, w);
    const fields = await fieldsIn(root, strategy);
    const shown = ["quantity", "price_paid"].map((name) => fields.find((f) => f.name === name).value);
    check(`${shown}` === `${[own.quantity, own.price ?? 0].map(Number)}`, `${shown} is sent as ${JSON.stringify(own)}`);
    check(trading.strategy === strategy, `it starts ${trading.strategy}`);
    compare(trading, fields, strategy === "manual" ? ["budget"] : []); // holding spends nothing
    ids.add(request_id);
  }
  check(ids.size === 1, `one handover has ${ids.size} ids`);
}

async function useWorkbench(page, w, user) {
  const [bench, dialog] = [benchOf(page), dialogOf(page)];
  const [sliders, exits] = [page.locator(".sliders"), page.locator("[popover] .form")];
  await button(page, `Symbol: ${spot[0]}`).waitFor(); // the node's first
  for (let step = 0; step < 24; step++) {
    const before = await subjectIn(page);
    const action = user.below(10);
    const symbols = [...spot, ...perpetuals].filter((s) => strategiesOf(s).includes(before.strategy));
    if (action < 4) await switchTo(user, bench, "strategy", strategiesOf(before.symbol));
    else if (action < 9) await switchTo(user, bench, "symbol", symbols);
    else await page.reload();
    const subject = await subjectIn(page);
    await edit(user, sliders, subject);
    await page.getByRole("button", { name: "Change the budget" }).click();
    await exits.waitFor();
    await edit(user, exits, subject);
    const fields = [...(await fieldsIn(sliders, subject.strategy)), ...(await fieldsIn(exits, subject.strategy))];
    await page.keyboard.press("Escape");
    checkPrices(user, fields, subject.symbol);
    await follows(w, "/previews", subject, fields);
    if (step % 3 > 0) continue;
    await button(page, "Start…").click();
    await dialog.start.waitFor();
    compare((await checkStart(page, w, user, subject.strategy)).trading, fields);
    const choices = [...spot, ...perpetuals].filter((s) => strategiesOf(s).includes(subject.strategy));
    await switchTo(user, dialog, "symbol", choices);
    await checkStart(page, w, user, subject.strategy);
    await button(dialog.root, "Cancel").click();
  }
}

export const steps = [
  [
    "the start form sends its fields, whatever is switched",
    () => within(withStrategies, (page, w) => walk((user) => useStartForm(page, w, user)), { expected }),
  ],
  [
    "the start form sends its fields, with or without a signal",
    () => within(withStrategies, (page, w) => walk((user) => useSignals(page, w, user)), { expected }),
  ],
  [
    "the form for own coins sends its fields, whatever they are used for",
    () => within(withStrategies, (page, w) => walk((user) => useCoins(page, w, user)), { expected }),
  ],
  [
    "the workbench tests and starts its fields, whatever is switched",
    () =>
      within(withStrategies, (page, w) => walk((user) => useWorkbench(page, w, user)), {
        at: "#/strategies/grid",
        expected,
      }),
  ],
];
