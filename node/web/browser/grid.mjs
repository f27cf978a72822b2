// The grid as a node describes it, for the tests with a fake node. gridstart.mjs compares it with a real one.

const param = (name, unit, value, low, high) => ({ name, help: "", unit, default: value, low, high });
const choice = (name, ...choices) => ({ ...param(name, "count", "0", "0", "1"), choices });

export const grid = {
  name: "grid",
  summary: "Buys at evenly spaced prices below the current one",
  params: [
    param("lower", "price", "0", "0", "1000000000"),
    param("upper", "price", "0", "0", "1000000000"),
    param("width", "fraction", "0.1", "0.001", "0.9"),
    param("levels", "count", "10", "2", "100"),
    choice("buy_above", "false", "true"),
    choice("spacing", "arithmetic", "geometric"),
    choice("trail_up", "false", "true"),
  ],
};

/** The grid on a perpetual, in both directions. */
export const perpetualGrids = ["grid-long", "grid-short"].map((name) => ({
  name,
  summary: "Adds to a position in a perpetual at each level of a range",
  params: [...grid.params.slice(0, 3), param("levels", "count", "10", "2", "50"), grid.params[5]],
  perpetuals: true,
  only_perpetuals: true,
}));
