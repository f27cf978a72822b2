// How much of the risk limits is used.

import type { AssetLimits, Limits } from "../api.gen";
import { add, multiply, sign } from "../decimal";
import type { AssetSum } from "./total";

export interface Use {
  name: string;
  asset: string;
  amount: string;
  /** What buy orders would add. */
  buying: string;
  /** 0 if there is none. */
  limit: string;
  /** Whether the amount is a loss. */
  loss: boolean;
}

const part = (u: Use) => (sign(u.limit) > 0 ? (Number(u.amount) + Number(u.buying)) / Number(u.limit) : -1);

/**
 * Returns the use of the three main limits, each for the asset that is nearest to it, or else for the first asset.
 * Without a limit of the budget, the strategies' budgets take its place.
 */
export function usesOf(assets: AssetSum[], limits: Limits): Use[] {
  if (assets.length === 0) return [];
  const nearest = (name: string, field: keyof AssetLimits, more: (a: AssetSum) => Partial<Use>) => {
    const uses = assets.map((a): Use => {
      const limit = limits.assets?.[a.asset]?.[field] ?? "0";
      return { name, asset: a.asset, amount: "0", buying: "0", loss: true, limit, ...more(a) };
    });
    return uses.reduce((a, b) => (part(b) > part(a) ? b : a));
  };
  const invested = nearest("Invested", "budget", (a) => ({ amount: a.invested, buying: a.buying, loss: false }));
  return [
    sign(invested.limit) > 0 ? invested : { ...invested, limit: add(assets[0]!.budget, assets[0]!.reinvested) },
    nearest("Loss today", "daily_loss", (a) => ({ amount: sign(a.day) < 0 ? multiply(a.day, "-1") : "0" })),
    nearest("Drawdown", "drawdown", (a) => ({ amount: a.drawdown })),
  ];
}
