// The steps of the overview, with a fake node.

import { addAsset, addBasket } from "../fake.mjs";
import { check, phone, sound } from "../lib.mjs";
import { fits, url, within } from "./within.mjs";

export const steps = [
  fits("overview", "#/", "Profit over time", { chart: true }),
  [
    "risk limits are changed in a form",
    () =>
      within(
        (w) => {
          w.changes = () => [200, w.overview.account];
        },
        async (page, w) => {
          await page.getByRole("button", { name: "Risk limits" }).click();
          const dialog = page.getByRole("dialog");
          await dialog.getByLabel(/^Reserve/).fill("much");
          check(await dialog.getByRole("button", { name: "Save" }).isDisabled(), "a wrong limit can be sent");
          await dialog.getByLabel(/^Reserve/).fill("200");
          await sound(page, "limits");
          await dialog.getByRole("button", { name: "Save" }).click();
          await dialog.waitFor({ state: "detached" });
          const [method, path, { assets, positions, distance }] = w.changed.at(-1);
          check(
            method === "PUT" &&
              path === "/limits" &&
              assets.USDT.reserve === "200" &&
              assets.USDT.budget === "5000" &&
              positions === 50 &&
              distance === "0.5",
            JSON.stringify(w.changed.at(-1)),
          );
        },
      ),
  ],
  [
    "the total is in the chosen currency, at the prices of the rows, and names what has no price",
    () =>
      within(
        addAsset,
        async (page) => {
          const total = page.locator("[data-profit]");
          // 12345.7789 − 0.29, not the overview's − 50.07; 0.01 ETH; less 0.0123 BNB. The budgets are 100,000 USDT and 0.5 ETH.
          await total.getByText("+12\u202f358.11 USDT").waitFor();
          await total.getByText("+12.24\u00a0%").waitFor();
          await page
            .getByRole("row", { name: /^XRPUSDT/ })
            .getByText("+12\u202f345.39 USDT")
            .waitFor();
          await page.getByText("No price of XRPETH").waitFor();
          check(
            /Open positions\s+2\s.*Waiting buy orders\s+3\s/s.test(await page.getByLabel("Money in USDT").innerText()),
            "positions and buy orders are not apart",
          );
          await page.getByLabel("Currency of the total").selectOption("EUR");
          await page.reload();
          await total.getByText("+9\u202f870.49 EUR").waitFor();
          await page.getByText("Not in the total: ETH. The exchange has given no price in EUR.").waitFor();
          await sound(page, "two assets");
          await page.goto(url + "#/symbols/XRPUSDT");
          await total.getByText("+12\u202f345.41 USDT").waitFor(); // at the latest trade, like its position
          await page.getByRole("table", { name: "Positions" }).getByText("−0.27 USDT").waitFor();
        },
        { size: phone },
      ),
  ],
  [
    "a position without protection and a halt are problems from the beginning",
    () =>
      within(
        (w) => {
          w.overview.issues = [];
        },
        async (page, w) => {
          await page.getByRole("heading", { name: "Unprotected positions: 1" }).waitFor();
          await page
            .getByText("Positions: 1 UNPROTECTED, 5 protected by the exchange, 1 without a stop-loss")
            .waitFor();
          await sound(page, "unprotected");
          w.overview.protection.unprotected = 0;
          await page.reload();
          await page.getByRole("heading", { name: "No problems" }).waitFor();
          await page.getByRole("button", { name: "Halt trading" }).click();
          await page.getByRole("heading", { name: "Trading is halted", exact: true }).waitFor();
        },
      ),
  ],
  [
    "a basket is one row, which opens to its members and to why others are not in",
    () =>
      within(addBasket, async (page) => {
        const row = page.locator(".basket > summary");
        const text = await row.innerText();
        check(/trend.*2 of 2.*999\.20 of 1.000\.00.*\+13\.50.*\+1\.35\s%.*\d\d:\d\d/s.test(text), text);
        await page.getByText(/Baskets trade 3\smore symbols/).waitFor();
        check((await page.getByRole("link", { name: "ADAUSDT" }).count()) === 0, "a member is in the table of symbols");
        await row.click();
        const members = page.getByRole("table", { name: "Members of trend" });
        await members.locator(".badge.plain", { hasText: "waits for a place" }).waitFor();
        await members.getByRole("row", { name: /9 DOTUSDT.*leaving not among the top 2/ }).waitFor();
        await page.getByText("why they are not in").click();
        await page.getByLabel("Search the other symbols").fill("usdc/usdt");
        await page.getByText("price moved less than 2 %").waitFor();
        await page.setViewportSize(phone);
        await sound(page, "an open basket on a phone");
        await page.getByLabel("Search for a symbol").fill("ada");
        await page
          .getByRole("table", { name: "Symbols", exact: true })
          .getByRole("link", { name: "ADAUSDT" })
          .waitFor();
      }),
  ],
  [
    "a basket is started, stopped, and changed from the view of a member",
    () =>
      within(addBasket, async (page, w) => {
        const dialog = page.getByRole("dialog");
        const submit = async (name) => {
          await dialog.getByRole("button", { name, exact: true }).click();
          await dialog.waitFor({ state: "detached" });
          return w.changed.at(-1);
        };
        await page.getByRole("button", { name: "Start a basket" }).click();
        await dialog.getByText("There is a basket trend already").waitFor();
        await dialog.getByLabel(/^Name/).fill("wide");
        await dialog.getByLabel(/^Members/).fill("50");
        const [, path, body] = await submit("Start trading");
        check(
          path === "/baskets/wide/start" &&
            body.top === 50 &&
            body.trading.strategy === "trend" &&
            body.trading.budget === "1000",
          `${path} ${JSON.stringify(body)}`,
        );
        await page.locator(".basket > summary").click();
        await page.getByRole("button", { name: "Stop basket trend" }).click();
        check((await submit("Stop"))[1] === "/baskets/trend/stop", "the basket is not stopped");
        await page.getByRole("link", { name: "ADAUSDT" }).click();
        await page.getByRole("button", { name: "Basket settings" }).click();
        check(
          (await dialog.getByLabel(/^Budget/).inputValue()) === "1000",
          "the budget is not that of the whole basket",
        );
        await dialog.getByLabel(/^Without/).fill("WBTC, paxg");
        const change = JSON.stringify(await submit("Save"));
        check(change === '["POST","/baskets/trend/start",{"without":["WBTC","PAXG"],"trading":{}}]', change);
      }),
  ],
];
