import { expect, test } from "vitest";
import type { Book } from "../src/api.gen";
import { differences, distinct } from "../src/workbench/differences";

test("differences are the settings that are not the same in all books", () => {
  const book: Book = {
    book: "a",
    strategy: "grid",
    status: "on",
    budget: "1000",
    params: { levels: "20", width: "0.1" },
    stop_loss: "0",
    trailing_stop: "0",
    take_profit: "0",
    max_age: "0s",
    pause: "10m",
    buy_timeout: "0s",
  };
  expect(differences([book, { ...book, book: "b", status: "off" }])).toEqual([[], []]);
  expect(differences([book, { ...book, stop_loss: "0.05", params: { levels: "10", width: "0.1" } }])).toEqual([
    ["levels 20", "stop-loss 0%"],
    ["levels 10", "stop-loss 5%"],
  ]);
  expect(differences([book, { ...book, strategy: "trend", params: { fast: "9" } }])).toEqual([
    ["levels 20", "width 0.1"],
    ["fast 9"],
  ]);
});

test("compared backtests with the same name get different ones", () => {
  const names = ["cross", "grid", "cross"];
  expect(distinct(names, ["fast 5", "", "fast 6"])).toEqual(["cross (fast 5)", "grid", "cross (fast 6)"]);
  expect(distinct(names, ["", "", ""], ["May", "May", "June"])).toEqual(["cross (May)", "grid", "cross (June)"]);
  expect(distinct(names, ["", "", ""])).toEqual(["cross (1)", "grid", "cross (2)"]);
});
