// The dialog with the balances of the account, and the money in each quote asset.

import * as api from "../api";
import type { Balance } from "../api.gen";
import { MoneyBadge } from "../frame/money";
import { type Column, DialogForm, Gain, Loading, Money, Notice, openDialog, Table, useAnswer } from "../ui";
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

function Balances() {
  const balances = useAnswer(() => api.balances().catch((e: Error) => e.message));
  const traded = assets.value ?? [];
  return (
    <DialogForm title="Balances" note={<MoneyBadge />}>
      {balances === null ? (
        <Loading />
      ) : typeof balances === "string" ? (
        <Notice tone="danger" alert>
          {balances}
        </Notice>
      ) : (
        <div class="panel">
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
            ]}
          />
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
