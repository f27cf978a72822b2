// The URL and the messages for the alerts of a charting service.

import type { SignalSecret } from "../api.gen";

const opening = '"time": "{{timenow}}", "symbol": "{{ticker}}"';

/** The message of a strategy's alert, which both enters and exits. */
export const strategyMessage =
  '{"time": "{{timenow}}", "symbol": "{{ticker}}", "position": "{{strategy.market_position}}", "prev_market_position": "{{strategy.prev_market_position}}"}';

/** Returns the message of an alert with one action. minProfit is in percent. */
export const actionMessage = (action: string, minProfit?: string) =>
  `{${opening}, "action": "${action}"${minProfit === undefined ? "" : `, "min_profit": "${minProfit}%"`}}`;

/**
 * Returns the origin for a public host name, or null if the text is none. It is always encrypted, since the URL has the secret.
 * A pasted URL counts as its host.
 */
export function originOf(host: string): string | null {
  const url = URL.parse(`https://${host.trim().replace(/^https?:\/\//i, "")}`);
  const isHost = url !== null && url.href === `${url.origin}/` && /^[a-z\d.-]+$/.test(url.hostname);
  return isHost ? url.origin : null;
}

/** Returns the origin at which a node itself takes signals, if its host is that of the page. */
export const directOrigin = (s: SignalSecret, host: string) =>
  `${s.tls ? "https" : "http"}://${host}:${s.port ?? "PORT"}`;

/** Reports whether TradingView sends to an origin, and keeps the secret on its way. */
export const suitsTradingView = (origin: string) => /^https:\/\/[^:]+(:443)?$/.test(origin);
