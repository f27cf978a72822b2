// The figures of profit and investment: the total of the overview, and what a symbol's view has in common with it.

import { useState } from "preact/hooks";
import type { ComponentChildren } from "preact";
import * as api from "./api";
import { sign } from "./decimal";
import { money, share } from "./format";
import { totalOf, type AssetSum, type Sum } from "./profit";
import { now } from "./store";
import { Figure, Gain, Money, Section, Table, useAnswer } from "./ui";
import type { Rates } from "./api.gen";

/** A profit with its asset, and in percent of the budget if there is one. */
export function Return({ sum: { profit, budget }, asset }: { sum: Pick<Sum, "profit" | "budget">; asset: string }) {
  const s = sign(profit);
  return (
    <>
      <Gain amount={profit} asset={asset} unit />
      {sign(budget) > 0 && (
        <>
          {" "}
          <span class={`share ${s > 0 ? "gain" : s < 0 ? "loss" : ""}`} title={`of ${money(budget, asset)} ${asset}`}>{share(profit, budget)}</span>
        </>
      )}
    </>
  );
}

/** The whole profit with its parts. children follow the name. */
export function ProfitFigure({ sum: s, asset, children }: { sum: Sum; asset: string; children?: ComponentChildren }) {
  return (
    <div class="figure total">
      <dt>Profit {children}</dt>
      <dd data-profit><Return sum={s} asset={asset} /></dd>
      <dd class="parts">
        <span><Gain amount={s.realized} asset={asset} /> realized</span>
        <span><Gain amount={s.unrealized} asset={asset} /> unrealized</span>
        {sign(s.feesValue) !== 0 && <span><Gain amount={`-${s.feesValue}`} asset={asset} /> fees in other assets</span>}
        {sign(s.budget) > 0 && <span class="unit">budget <Money amount={s.budget} asset={asset} /></span>}
      </dd>
      {s.unpriced.length > 0 && <dd class="lacking">No price of {s.unpriced.join(", ")}: its positions count at their cost.</dd>}
      {s.unpricedFees.length > 0 && <dd class="lacking">Not included: fees of {s.unpricedFees.join(" and ")}.</dd>}
    </div>
  );
}

/** The positions that hold something and the buy orders that wait, each with their amount. */
export function OpenFigures({ sum: s, asset }: { sum: Sum; asset: string }) {
  return (
    <>
      <Figure name="Open positions">{s.holding}<small><Money amount={s.invested} asset={asset} unit /> invested</small></Figure>
      <Figure name="Waiting buy orders">{s.buyOrders}<small>for <Money amount={s.buying} asset={asset} unit /></small></Figure>
    </>
  );
}

const currencyKey = "hedgehog-currency";

/** Returns the currency that the user has chosen, or else one of the assets. */
function useCurrency(assets: string[]): [string, (currency: string) => void] {
  const [chosen, setChosen] = useState(() => {
    try {
      return localStorage.getItem(currencyKey);
    } catch {
      return null; // the browser allows no storage for this page
    }
  });
  const choose = (currency: string) => {
    setChosen(currency);
    try {
      localStorage.setItem(currencyKey, currency);
    } catch {
      // Without storage, the choice lasts until the view is left.
    }
  };
  return [chosen ?? (assets.includes("USDT") ? "USDT" : assets[0]!), choose];
}

/** How often the rates are loaded, in milliseconds. */
const ratesPause = 30_000;

/** The money in all assets as one total, in a currency that the user chooses. There is at least one asset. */
export function Totals({ assets }: { assets: AssetSum[] }) {
  const names = assets.map((a) => a.asset).sort();
  const [currency, choose] = useCurrency(names);
  const none: Rates = { currency, prices: {}, currencies: [] };
  const rates = useAnswer(() => api.rates(currency).catch(() => none), currency, names.join(), Math.floor(now.value / ratesPause));
  const loaded = rates?.currency === currency;
  const t = totalOf(assets, currency, loaded ? rates.prices : {});
  return (
    <>
      <dl class="figures" aria-label={`Money in ${currency}`}>
        <ProfitFigure sum={t} asset={currency}>
          in{" "}
          <select aria-label="Currency of the total" value={currency} onChange={(e) => choose(e.currentTarget.value)}>
            {[...new Set([currency, ...names, ...(rates?.currencies ?? [])])].sort().map((c) => <option key={c}>{c}</option>)}
          </select>
        </ProfitFigure>
        <Figure name="Today (UTC)"><Return sum={{ profit: t.day, budget: t.budget }} asset={currency} /></Figure>
        <OpenFigures sum={t} asset={currency} />
        {t.free !== undefined && <Figure name="Free on the account"><Money amount={t.free} asset={currency} unit /></Figure>}
      </dl>
      {t.without.length > 0 && (
        <p class="lacking">Not in the total: {t.without.join(", ")}. {loaded ? `The exchange has given no price in ${currency}.` : "Loading the prices …"}</p>
      )}
      {(names.join() !== currency || assets.some((a) => a.fees.length > 0)) && <Assets assets={assets} />}
    </>
  );
}

/** The money in each quote asset, without conversion. */
function Assets({ assets }: { assets: AssetSum[] }) {
  const fees = (a: AssetSum) => a.fees.map(([asset, amount]) => <div key={asset}><Money amount={amount} asset={asset} unit /></div>);
  return (
    <Section title="By asset">
      <Table<AssetSum>
        caption="The money in each quote asset"
        rows={assets}
        id={(a) => a.asset}
        empty=""
        columns={[
          { head: "Asset", main: true, cell: (a) => a.asset },
          { head: "Profit", end: true, long: true, cell: (a) => <Return sum={a} asset={a.asset} /> },
          { head: "Today", end: true, cell: (a) => <Gain amount={a.day} asset={a.asset} /> },
          { head: "Invested", end: true, cell: (a) => <Money amount={a.invested} asset={a.asset} /> },
          { head: "In buy orders", end: true, wide: true, cell: (a) => <Money amount={a.buying} asset={a.asset} /> },
          { head: "Free", end: true, wide: true, cell: (a) => (a.free === undefined ? "–" : <Money amount={a.free} asset={a.asset} />) },
          ...(assets.some((a) => a.fees.length > 0) ? [{ head: "Fees in other assets", end: true, long: true, cell: (a: AssetSum) => (a.fees.length > 0 ? fees(a) : "–") }] : []),
        ]}
      />
    </Section>
  );
}
