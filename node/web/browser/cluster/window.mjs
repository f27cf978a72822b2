// The window that the steps with a real cluster share.

import { check, launch, open, until } from "../lib.mjs";

export const { nodes, proxy, off, control } = JSON.parse(process.argv[2]);
export let url = `${nodes.n1}/`;

export const browser = await launch();
// The browser logs requests that the test expects to fail.
export const { page, context, problems } = await open(browser, {
  url,
  expected: [
    /ERR_CONNECTION_REFUSED|WebSocket connection to .* failed|ERR_EMPTY_RESPONSE|status of 40[019]|status of 50[23]/,
    new RegExp(`another host: ${proxy}`),
  ],
});

export async function command(path) {
  const response = await fetch(control + path, { method: "POST" });
  const text = await response.text();
  check(response.ok, `${path}: ${text}`);
  return text;
}

/** Makes go open the page through the proxy. */
export function useProxy() {
  url = proxy;
}

export const go = (hash) => page.goto(url + hash);
export const dialog = page.getByRole("dialog");
export const answer = (path) => page.evaluate(async (p) => (await fetch(`api/v1${p}`)).json(), path);
export const ownedBy = async (node) =>
  (await answer("/cluster/symbols")).filter((s) => s.node === node).map((s) => s.symbol);

export const post = (path, body) =>
  page.evaluate(
    async ([p, b]) => {
      const request = { method: "POST", body: JSON.stringify(b), headers: { "Content-Type": "application/json" } };
      const response = await fetch(`api/v1${p}`, request);
      if (!response.ok) throw new Error(await response.text());
      return response.json();
    },
    [path, body],
  );

/** Buys at the market price through the API, and returns the position. Steps cannot count on naive to hold something. */
export async function buy(symbol) {
  let position;
  // The first order is refused until the new strategy manual has seen a trade.
  await until("the order to be placed", async () => {
    position = await post("/orders", { symbol, side: "BUY", quantity: "0", spend: "50", price: "0" });
    return true;
  });
  return position;
}
