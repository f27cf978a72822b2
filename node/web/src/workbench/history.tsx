// The history that the node has of a symbol, and the two ways to get more: a download and files.

import { useEffect, useRef, useState } from "preact/hooks";
import { call, data, query } from "../api";
import { group } from "../decimal";
import { day, dayUS, lengthName } from "../format";
import { lengths } from "../series";
import { may } from "../store";
import { Button, Section, Table } from "../ui";
import { zone } from "../zone";
import type { Download, DownloadRequest, History as Stored, ImportedFile, StoredHistory } from "../api.gen";
import "./history.css";

const downloadPath = (symbol: string) => `/history/downloads/${encodeURIComponent(symbol)}`;

/** Returns what the node has of a symbol. */
export const storedHistory = (symbol: string) => call<Stored>("GET", "/history" + query({ symbol })).then(data);

/** A period in microseconds. A missing end, or 0, is no limit. */
export interface Period {
  from_us?: number;
  to_us?: number;
}

interface Props {
  symbol: string;
  /** The period to download. Without a start it is a year of candles, or a week of trades. */
  period: Period;
  /** The length of the candles that are needed, or 0 for trades. */
  minutes?: number;
  /** Called when the node has stored more. */
  onChange: () => void;
}

const kindName = (minutes = 0) => (minutes === 0 ? "trades" : `${lengthName(minutes)} candles`);
const number = (n: number) => group(String(n));

export function History({ symbol, period, minutes = 15, onChange }: Props) {
  const [stored, setStored] = useState<Stored | null>(null);
  const [download, setDownload] = useState<Download | null>(null);
  const [error, setError] = useState("");
  const [loads, setLoads] = useState(0);
  const [length, setLength] = useState(minutes);
  const changed = useRef(onChange);
  changed.current = onChange;
  const reload = () => {
    setLoads((n) => n + 1);
    changed.current();
  };
  const fail = (e: Error) => setError(e.message);

  useEffect(() => setLength(minutes), [minutes]);
  useEffect(() => {
    let current = true;
    storedHistory(symbol).then(
      (h) => {
        if (!current) return;
        setStored(h);
        setDownload(h.download ?? null);
        setError("");
      },
      (e: Error) => current && fail(e),
    );
    return () => {
      current = false;
    };
  }, [symbol, loads]);

  const latest = download?.symbol === symbol ? download : null;
  useEffect(() => {
    if (latest?.state !== "running") return;
    let current = true;
    const timer = setTimeout(async () => {
      const now = await call<Download>("GET", downloadPath(symbol)).then(data, () => null);
      if (current && now?.state === "running") setDownload(now);
      else if (current) reload(); // also tells why there was no answer
    }, 400);
    return () => {
      current = false;
      clearTimeout(timer);
    };
  }, [latest]);

  const now = Date.now() * 1000;
  const to = Math.min(period.to_us || now, now);
  const request: DownloadRequest = { symbol, minutes: length, from_us: period.from_us || to - (length === 0 ? 7 : 365) * dayUS, to_us: to };
  const start = () => {
    setError("");
    call<Download>("POST", "/history/downloads", request).then((a) => setDownload(a.data), fail);
  };
  const known = stored?.symbol === symbol ? stored : null;
  return (
    <Section title={`History of ${symbol}`}>
      <div class="history">
        <StoredTable symbol={symbol} rows={known?.stored} />
        {known?.listed === false && <p class="note">The exchange of this node does not list {symbol}, so its history can only come from files.</p>}
        {latest && <DownloadState download={latest} cancel={() => call("DELETE", downloadPath(symbol)).catch(fail)} />}
        {known?.listed && latest?.state !== "running" && (
          <div class="tools">
            <select aria-label="What to download" value={length} onChange={(e) => setLength(Number(e.currentTarget.value))}>
              {[...lengths, 0].map((m) => <option key={m} value={m}>{kindName(m)}</option>)}
            </select>
            <span>from {day(request.from_us)} to {day(to)}</span>
            <Button need="trade" kind={known.stored.length === 0 ? "primary" : "plain"} onClick={start}>Download</Button>
          </div>
        )}
        {error !== "" && <p class="error" role="alert">{error}</p>}
        <Files imported={reload} />
      </div>
    </Section>
  );
}

function StoredTable({ symbol, rows }: { symbol: string; rows: StoredHistory[] | undefined }) {
  return (
    <Table<StoredHistory>
      caption={`The history of ${symbol} on this node`}
      rows={rows ?? []}
      id={(r) => `${r.kind} ${r.minutes}`}
      empty={rows ? `This node has no history of ${symbol} yet.` : "Loading …"}
      columns={[
        { head: "Kind", main: true, cell: (r) => (r.kind === "aggTrades" ? "aggregate trades" : kindName(r.minutes)) },
        { head: "From", cell: (r) => day(r.from_us) },
        { head: "To", cell: (r) => day(r.to_us) },
        { head: "Stored", end: true, cell: (r) => number(r.count) },
        { head: "Missing", end: true, cell: (r) => number(r.missing) },
      ]}
    />
  );
}

function DownloadState({ download: d, cancel }: { download: Download; cancel: () => void }) {
  const rows = `${number(d.written)} new ${kindName(d.minutes)}`;
  if (d.state === "running") {
    return (
      <div class="tools">
        <progress value={d.progress} max={1} aria-label={`Download of ${d.symbol}`} />
        <span>{Math.floor(d.progress * 100)}&nbsp;%, {rows}{d.waiting && `; ${d.waiting}`}</span>
        <Button small need="trade" label="Cancel the download" onClick={cancel}>Cancel</Button>
      </div>
    );
  }
  return (
    <div role="status">
      {d.state === "failed" ? <p class="error">The download failed after {rows}: {d.error}</p> : <p>{d.state === "done" ? "Downloaded" : "Canceled after"} {rows}.</p>}
      {d.notes?.map((note) => <p key={note} class="note">Note: {note}</p>)}
    </div>
  );
}

/** The flags of "hedgehog data import", which errors name, with an example of each. */
const flags = { symbol: "BTCUSDT", interval: "1h", timezone: zone, columns: "time,open,high,low,close,-,volume", dates: "day-first", decimal: "comma" };

const maxFile = 2 ** 30;

/** A file with what became of it. */
interface Upload {
  file: File;
  text: string;
  failed?: boolean;
}

async function upload(file: File, options: Record<string, string>): Promise<Upload> {
  try {
    // Browsers do not show the answer if the node refuses a file before its end.
    if (file.size > maxFile) throw new Error("the file is larger than 1 GB: compress or divide it");
    const r = await call<ImportedFile>("POST", "/history/files" + query({ ...options, timezone: options.timezone || zone, name: file.name }), file).then(data);
    const rows = r.rows > 0 ? `${r.content}: ${number(r.rows)} rows, ${number(r.written)} of them new` : "";
    return { file, text: [rows, r.error?.replace(`${file.name}: `, "") ?? r.note].filter(Boolean).join("; "), failed: !!r.error };
  } catch (e) {
    return { file, text: (e as Error).message, failed: true };
  }
}

/** Imports files that the user chooses, or drops anywhere on the page. */
function Files({ imported }: { imported: () => void }) {
  const [uploads, setUploads] = useState<Upload[]>([]);
  const [options, setOptions] = useState<Record<string, string>>({});
  const [busy, setBusy] = useState(false);
  const chooser = useRef<HTMLInputElement>(null);
  const send = async (all: File[]) => {
    const files = all.filter((f) => !f.name.endsWith(".CHECKSUM"));
    if (busy || files.length === 0) return;
    const show = (u: Upload) => setUploads((list) => list.map((other) => (other.file === u.file ? u : other)));
    setBusy(true);
    setUploads(files.map((file) => ({ file, text: "waiting" })));
    for (const file of files) {
      show({ file, text: "importing …" });
      show(await upload(file, options));
    }
    setBusy(false);
    imported();
  };
  const dragging = useDrop(may("trade") ? send : null);
  const failed = uploads.filter((u) => u.failed).map((u) => u.file);
  const choose = (input: HTMLInputElement) => {
    void send([...(input.files ?? [])]);
    input.value = ""; // so that the same file can be chosen again
  };
  return (
    <>
      <div class={`tools history-drop${dragging ? " over" : ""}`}>
        <input ref={chooser} type="file" multiple hidden onChange={(e) => choose(e.currentTarget)} />
        <Button need="trade" disabled={busy} onClick={() => chooser.current?.click()}>Choose files</Button>
        <span>or drop them onto the page: trades or candles as CSV, JSON, zip, feather or Parquet</span>
      </div>
      <ul class="history-files" aria-label="Files" aria-live="polite">
        {uploads.map((u, i) => <li key={i} class={u.failed ? "error" : ""}><b>{u.file.name}</b> {u.text}</li>)}
      </ul>
      <details open={failed.length > 0}>
        <summary>If a file can be read in two ways</summary>
        <div class="pair">
          {Object.entries(flags).map(([name, example]) => (
            <label key={name} class="field">
              <span>--{name}</span>
              <input value={options[name] ?? ""} placeholder={example} onInput={(e) => setOptions({ ...options, [name]: e.currentTarget.value.trim() })} />
            </label>
          ))}
        </div>
      </details>
      {failed.length > 0 && <div><Button need="trade" disabled={busy} onClick={() => void send(failed)}>Import again</Button></div>}
    </>
  );
}

/** Passes files that are dropped on the page to take, and returns whether some are dragged over it. */
function useDrop(take: ((files: File[]) => void) | null): boolean {
  const [dragging, setDragging] = useState(false);
  const latest = useRef(take);
  latest.current = take;
  useEffect(() => {
    const handle = (e: DragEvent) => {
      const files = e.dataTransfer?.types.includes("Files") && latest.current !== null;
      setDragging(!!files && e.type === "dragover");
      if (!files || e.type === "dragleave") return;
      // Neither the browser nor the editor is to open the file.
      e.preventDefault();
      e.stopPropagation();
      if (e.type === "drop") latest.current?.([...e.dataTransfer!.files]);
    };
    const types = ["dragover", "dragleave", "drop"] as const;
    for (const type of types) document.addEventListener(type, handle, true);
    return () => types.forEach((type) => document.removeEventListener(type, handle, true));
  }, []);
  return dragging;
}
