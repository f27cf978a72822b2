// The steps of the overview, with a real cluster.

import { sound } from "../lib.mjs";
import { go, page } from "./window.mjs";

export const steps = [
  [
    "the overview shows the kind of money and the profit",
    async () => {
      await go("#/");
      await page.getByText("Simulated").waitFor();
      await page.getByLabel("Money in USDT").waitFor();
      await sound(page, "overview");
    },
  ],
];
