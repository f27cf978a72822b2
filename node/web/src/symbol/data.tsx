// The dialog that changes which data of a symbol is streamed and stored.

import { useState } from "preact/hooks";
import * as api from "../api";
import type { Change, Settings } from "../api.gen";
import { Loaded } from "../start/fields";
import { Check, DialogForm, openDialog } from "../ui";

const switches = {
  streaming: "Stream trades from the exchange",
  aggregating: "Build candles",
  collect_trade_events: "Store trades",
  collect_orders: "Store orders",
  collect_ohlc: "Store candles",
};

export function changeData(symbol: string): void {
  openDialog(() => (
    <Loaded title={`Data of ${symbol}`} load={() => api.setting(symbol)}>
      {(s) => <DataForm settings={s} />}
    </Loaded>
  ));
}

function DataForm({ settings: s }: { settings: Settings }) {
  const [change, setChange] = useState<Change>({});
  const now = {
    streaming: s.streaming,
    aggregating: s.aggregating,
    collect_trade_events: s.collecting.trade_events,
    collect_orders: s.collecting.orders,
    collect_ohlc: s.collecting.ohlc,
    ...change,
  };
  return (
    <DialogForm
      title={`Data of ${s.symbol}`}
      action="Save"
      ready={Object.keys(change).length > 0}
      run={async () => {
        await api.change(s.symbol, change);
        return `The data settings of ${s.symbol} are saved`;
      }}
    >
      {(Object.keys(switches) as (keyof typeof switches)[]).map((key) => (
        <Check key={key} checked={now[key]} set={(on) => setChange({ ...change, [key]: on })}>
          {switches[key]}
        </Check>
      ))}
    </DialogForm>
  );
}
