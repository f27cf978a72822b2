// Opens the form for one use of the user's coins.

import { startPortfolio } from "../portfolio/form";
import { startStrategy } from "../start/open";
import type { Handover, Use } from "./coins";

export function handOver(handover: Handover, use: Use): void {
  const owned = { handover, use, reopen: handOver };
  if (use === "portfolio") startPortfolio(owned);
  else startStrategy({ symbol: handover.symbol, owned });
}
