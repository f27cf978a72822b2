// The dialog with the balances of the account, and the money in each quote asset.

import * as api from "../api";
import type { Balance } from "../api.gen";
import { sign } from "../decimal";
import { MoneyBadge } from "../frame/money";
import { availableIn, type Handover, symbolFor } from "../own/coins";
import { handOver } from "../own/open";
import { overview } from "../store";
import { Button, type Column, DialogForm, Gain, Loading, Money, Notice, openDialog, Table, useAnswer } from "../ui";
import { assets } from "./data";
import type { AssetSum } from "./total";

export function showBalances(): void {
  openDialog(Balances);
}

const margin: Column<Balance> = {
  head: "Margin",
  end: true,
  cell: (b) => <Money amount={b.margin ?? "0"} asset={b.asset} />,
};

const offer = (coins: Omit<Handover, "price" | "requestID">) =>
  handOver({ ...coins, price: "", requestID: api.newRequestID() }, "manual");

function Balances() {
  const balances = useAnswer(() => api.balances().catch((e: Error) => e.message));
  const traded = assets.value ?? [];
  const symbols = useAnswer(api.settings) ?? [];
  const quote = overview.value?.default_quote ?? "USDT";
  const playSymbol = overview.value?.account.money === "paper" && symbolFor("BTC", symbols, quote);
  // A phone has no room for a column of buttons, so they stand below the table, with the names of their assets.
  const use = (b: Balance, text?: string) => {
    const [available, symbol] = [availableIn(b), symbolFor(b.asset, symbols, quote)];
    if (!symbol || sign(available) === 0) return null;
    return (
      <Button
        key={b.asset}
        small
        need="trade"
        label={text ?? `Use these coins: ${b.asset}`}
        onClick={() => offer({ symbol, available, quantity: available })}
      >
        {text ?? "Use these coins"}
      </Button>
    );
  };
  return (
    <DialogForm title="Balances" note={<MoneyBadge />}>
      {balances === null ? (
        <Loading />
      ) : typeof balances === "string" ? (
        <Notice tone="danger" alert>
          {balances}
        </Notice>
      ) : (
        <div class="panel balances">
          <Table<Balance>
            caption="Account balances"
            dense
            rows={balances}
            id={(b) => b.asset}
            empty="The account is empty."
            columns={[
              { head: "Asset", main: true, cell: (b) => <b>{b.asset}</b> },
              { head: "Free", end: true, cell: (b) => <Money amount={b.free} asset={b.asset} /> },
              { head: "In orders", end: true, cell: (b) => <Money amount={b.locked} asset={b.asset} /> },
              { head: "In positions", end: true, cell: (b) => <Money amount={b.books} asset={b.asset} /> },
              ...(balances.some((b) => b.margin) ? [margin] : []),
              { head: "", end: true, wide: true, cell: (b) => use(b) },
            ]}
          />
        </div>
      )}
      {Array.isArray(balances) && (
        <div class="row narrow offers">{balances.map((b) => use(b, `Use your ${b.asset}`))}</div>
      )}
      {playSymbol && (
        <div class="row">
          <Button need="trade" onClick={() => offer({ symbol: playSymbol, quantity: "" })}>
            Use play coins
          </Button>
          <small class="dim wraps">Try a strategy on coins that you own elsewhere.</small>
        </div>
      )}
      {traded.length > 0 && (
        <>
          <h3>
            By quote asset <small>not converted</small>
          </h3>
          <div class="panel">
            <Table<AssetSum>
              caption="Totals by quote asset"
              dense
              rows={traded}
              id={(a) => a.asset}
              empty=""
              columns={[
                { head: "Asset", main: true, cell: (a) => <b>{a.asset}</b> },
                { head: "Profit", end: true, cell: (a) => <Gain amount={a.profit} asset={a.asset} /> },
                { head: "Today (UTC)", end: true, cell: (a) => <Gain amount={a.today} asset={a.asset} /> },
                { head: "Invested", end: true, cell: (a) => <Money amount={a.invested} asset={a.asset} /> },
                { head: "Buying", end: true, wide: true, cell: (a) => <Money amount={a.buying} asset={a.asset} /> },
              ]}
            />
          </div>
        </>
      )}
    </DialogForm>
  );
}
