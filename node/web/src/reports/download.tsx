// The dialog that downloads the fills of a period.

import { useState } from "preact/hooks";
import * as api from "../api";
import { sentence } from "../format";
import { DialogForm, Loading, Notice, Select } from "../ui";
import { useOutcome } from "./outcome";

/** Has the browser save a file. */
export function save(name: string, content: Blob): void {
  const href = URL.createObjectURL(content);
  Object.assign(document.createElement("a"), { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}

/** Shows the warnings of the file before the user can save it. */
export function FillsDialog({ period, label }: { period: api.Period; label: string }) {
  const [format, setFormat] = useState("koinly");
  const { answer: file, error } = useOutcome((signal) => api.exportFills(period, format, signal), format);
  const run = async () => {
    save(file!.name, file!.content);
    return `Saved ${file!.name}.`;
  };
  const action = file?.warnings.length ? "Download anyway" : "Download";
  return (
    <DialogForm title="Download fills" action={action} ready={file !== undefined} run={run}>
      <Select label="Format" value={format} set={setFormat} help={label}>
        <option value="koinly">Koinly</option>
        <option value="cointracking">CoinTracking</option>
        <option value="csv">Plain CSV</option>
      </Select>
      {format !== "csv" && (
        <Notice>
          No file has been imported into this program yet, so check the balances that it shows. If it also reads your
          exchange account, it may count trades twice.
        </Notice>
      )}
      {!file && !error && <Loading />}
      {(error ? [error] : file?.warnings)?.map((text) => (
        <Notice key={text} tone={error ? "danger" : "warn"} alert>
          {sentence(text)}
        </Notice>
      ))}
    </DialogForm>
  );
}
