// dca as a node describes it, for the tests with a fake node. firststart.mjs compares it with a real one.

const param = (name, unit, value, low, high) => ({ name, help: "", unit, default: value, low, high });

export const dca = {
  name: "dca",
  summary: "Buys more while the price falls",
  params: [
    param("safety_orders", "count", "5", "1", "30"),
    param("deviation", "fraction", "0.01", "0.001", "0.5"),
    param("step_scale", "number", "1.5", "0.5", "5"),
    param("volume_scale", "number", "1.5", "1", "5"),
    param("profit_target", "fraction", "0.01", "0.001", "1"),
    param("trail", "fraction", "0", "0", "0.2"),
    param("first_scale", "number", "1", "0.1", "20"),
    param("rsi_below", "number", "0", "0", "100"),
    param("rsi_period", "count", "14", "2", "100"),
    param("rsi_minutes", "minutes", "15", "1", "1440"),
  ],
};
