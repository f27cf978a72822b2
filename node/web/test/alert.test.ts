import { expect, test } from "vitest";
import { actionMessage, originOf, suitsTradingView } from "../src/signals/alert";

test.each([
  [" Bot.Example.com ", "https://bot.example.com"],
  ["http://bot.example.com/", "https://bot.example.com"],
  ["bot.example.com:8443", "https://bot.example.com:8443"],
  ["", null],
  ["bot example", null],
  ["bot.example.com/path", null],
  ["me@bot.example.com", null],
])("the host name %j has the origin %s", (host, want) => {
  expect(originOf(host)).toBe(want);
});

test("TradingView needs https on port 443", () => {
  const origins = ["https://a.example", "https://a.example:443", "https://a.example:8443", "http://a.example:443"];
  expect(origins.map(suitsTradingView)).toEqual([true, true, false, false]);
});

test("a minimum profit of 0 is sent, since it rules out a loss", () => {
  expect(JSON.parse(actionMessage("exit_long", "0")).min_profit).toBe("0%");
  expect(JSON.parse(actionMessage("exit_long"))).not.toHaveProperty("min_profit");
});
