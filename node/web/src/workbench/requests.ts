// The workbench's requests to the node.

import { base, call, data } from "../api";
import type {
  Backtest,
  BacktestChart,
  BacktestRequest,
  BacktestResult,
  Download,
  Example,
  ScriptCheck,
  ScriptHelp,
  Strategy,
} from "../api.gen";
import { withWholeSummary } from "./whole";

const strategyAt = (id: string) => `/strategies/${encodeURIComponent(id)}`;
const backtestAt = (id: string) => `/backtests/${encodeURIComponent(id)}`;
const downloadAt = (symbol: string) => `/history/downloads/${encodeURIComponent(symbol)}`;

export const strategy = (id: string) => call<Strategy>("GET", strategyAt(id)).then(data);
export const addStrategy = (name: string, source: string) =>
  call<Strategy>("POST", "/strategies", { name, source }).then(data);
export const removeStrategy = (id: string) => call<unknown>("DELETE", strategyAt(id));

export const examples = () => call<Example[]>("GET", "/scripts/examples").then(data);
export const reference = () => call<ScriptHelp[]>("GET", "/scripts/reference").then(data);
export const check = (source: string, signal: AbortSignal, params?: Record<string, string>) =>
  call<ScriptCheck>("POST", "/scripts/check", { source, params }, signal).then(data);
export const preview = (r: BacktestRequest, signal: AbortSignal) =>
  call<BacktestChart>("POST", "/previews", r, signal).then(data);

export const downloadState = (symbol: string) => call<Download>("GET", downloadAt(symbol)).then(data);
export const cancelDownload = (symbol: string) => call<unknown>("DELETE", downloadAt(symbol));

export const backtests = () =>
  call<Backtest[]>("GET", "/backtests").then((answer) => data(answer).map(withWholeSummary));
export const backtest = (id: string) => call<BacktestResult>("GET", backtestAt(id)).then(data).then(withWholeSummary);
export const startBacktest = (r: BacktestRequest) => call<Backtest>("POST", "/backtests", r).then(data);
export const removeBacktest = (id: string) => call<unknown>("DELETE", backtestAt(id));
export const backtestChart = (id: string) => call<BacktestChart>("GET", `${backtestAt(id)}/chart`).then(data);
export const reportPath = (id: string) => `${base}${backtestAt(id)}/report`;
