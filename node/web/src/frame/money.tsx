// The badge that says whose money is traded.

import type { Account } from "../api.gen";
import { moneyLabel } from "../format";
import { overview } from "../store";
import { Badge } from "../ui";

const exchanges: Record<string, string> = { binance: "Binance", okx: "OKX" };

function detail(a: Account): string {
  return a.money === "simulated" ? "play money" : (exchanges[a.exchange] ?? a.exchange);
}

export function MoneyBadge() {
  const account = overview.value?.account;
  if (!account) return null;
  if (account.prices === "lively") {
    return (
      <Badge tone="warn">
        <span class="wide">Simulated prices · demo only</span>
        <span class="narrow">Demo</span>
      </Badge>
    );
  }
  return (
    <Badge tone={account.money === "real" ? "real" : account.money === "" ? "plain" : "accent"}>
      <span>
        {moneyLabel(account.money)}
        {detail(account) && <span class="wide"> · {detail(account)}</span>}
      </span>
    </Badge>
  );
}
