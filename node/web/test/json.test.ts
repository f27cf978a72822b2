import { expect, test } from "vitest";
import { parseJSON } from "../src/json";

test("long order ids are not rounded", () => {
  const text = '[{"order_id":1152921504606855168},{"order_id":1152921504606855169},{"order_id":7,"time":1760000000000000}]';
  expect(parseJSON(text)).toEqual([{ order_id: "1152921504606855168" }, { order_id: "1152921504606855169" }, { order_id: 7, time: 1760000000000000 }]);
});
