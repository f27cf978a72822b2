// The permission for orders with real money.

import { useState } from "preact/hooks";
import * as api from "../api";
import type { Account, DryRun } from "../api.gen";
import { linesOf } from "../effects";
import { MoneyBadge } from "../frame/money";
import { refresh } from "../store";
import { useLive } from "../subject";
import { Button, DialogForm, Input, Lines, Loading, Notice, openDialog, useAnswer } from "../ui";
import { reword } from "../wording";

/** A button, while the account has real money that is not allowed yet. */
export function AllowRealMoney({ account }: { account: Account }) {
  if (account.money !== "real" || account.real_money_allowed) return null;
  return (
    <div class="strip">
      <Button need="admin" onClick={() => openDialog(() => <AllowForm account={account} />)}>
        Allow real money
      </Button>
    </div>
  );
}

/** Reads a text file. Unlike `file.text()`, it follows a byte order mark, so it also reads the UTF-16 that PowerShell writes. */
const readText = (file: File) =>
  new Promise<string>((resolve, reject) => {
    const reader = new FileReader();
    reader.onload = () => resolve(reader.result as string);
    reader.onerror = () => reject(reader.error);
    reader.readAsText(file);
  });

/** Returns what the node needs of a report of "hedgehog exchange verify". */
async function readReport(file: File | undefined) {
  if (!file) return {};
  const text = await readText(file);
  if (text.includes("\0") || text.includes("\ufffd")) throw new Error(`${file.name} is not UTF-8: save it as UTF-8.`);
  try {
    const { account = "", result = "", safety_orders = "" } = JSON.parse(text);
    return { report_account: account, report_result: result, report_safety_orders: safety_orders };
  } catch {
    throw new Error(`${file.name} is no report in JSON.`);
  }
}

function AllowForm({ account }: { account: Account }) {
  const [typed, setTyped] = useState("");
  const [report, setReport] = useState<File>();
  const unverified = Boolean(account.unverified && !account.needs_report);
  const query = async () => ({ unverified, ...(await readReport(report)) });
  const forecast = useAnswer<DryRun | string>(
    () =>
      query()
        .then(api.forecastRealMoney)
        .catch((e: Error) => e.message),
    report,
    JSON.stringify(useLive("", api.versions)), // another tab can start a strategy
  );
  const lines = forecast !== null && typeof forecast !== "string" ? linesOf(forecast) : null;
  const allow = async () => {
    await api.allowRealMoney(await query());
    void refresh();
    return "Orders with real money are allowed";
  };
  return (
    <DialogForm
      title="Allow real money"
      action="Allow"
      kind="danger"
      ready={lines !== null && typed.trim().toUpperCase() === "REAL MONEY"}
      run={allow}
      note={<MoneyBadge />}
    >
      <p>
        Strategies and signals can then buy with account {account.id} at {account.exchange}.
      </p>
      {unverified && (
        <Notice tone="warn" title="Nobody has verified Hedgehog at this exchange yet">
          Two nodes might trade the same symbol, or a stop-loss might fail. By confirming, you accept that risk.
        </Notice>
      )}
      {account.needs_report && (
        <label>
          Report of <code>hedgehog exchange verify</code>{" "}
          <input type="file" onChange={(e) => setReport(e.currentTarget.files?.[0])} />
        </label>
      )}
      {forecast === null && <Loading />}
      {typeof forecast === "string" && <Notice tone="warn">{reword(forecast)}</Notice>}
      {lines !== null && lines.length > 0 && <Lines label="What this would do" lines={lines} />}
      <Input label="Type REAL MONEY to confirm" value={typed} set={setTyped} />
    </DialogForm>
  );
}
