// The import of history from files.

import { useEffect, useRef, useState } from "preact/hooks";
import { call, data, query } from "../api";
import type { ImportedFile } from "../api.gen";
import { may } from "../store";
import { Button, Input } from "../ui";
import { zone } from "../zone";
import { whole } from "./words";

/** The flags of "hedgehog data import", which errors name, with an example of each. */
const flags = {
  symbol: "BTCUSDT",
  interval: "1h",
  timezone: zone,
  columns: "time,open,high,low,close,-,volume",
  dates: "day-first",
  decimal: "comma",
};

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
    if (file.size > maxFile) throw new Error("the file is larger than 1 GB: compress or split it");
    const r = await call<ImportedFile>(
      "POST",
      `/history/files${query({ ...options, timezone: options.timezone || zone, name: file.name })}`,
      file,
    ).then(data);
    const rows = r.rows > 0 ? `${r.content}: ${whole(r.rows)} rows, ${whole(r.written)} of them new` : "";
    return {
      file,
      text: [rows, r.error?.replace(`${file.name}: `, "") ?? r.note].filter(Boolean).join("; "),
      failed: !!r.error,
    };
  } catch (e) {
    return { file, text: (e as Error).message, failed: true };
  }
}

/** Imports files that the user chooses, or drops anywhere on the page. */
export function Files({ imported }: { imported: () => void }) {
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
      show({ file, text: "importing…" });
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
      <div class={`drop${dragging ? " over" : ""}`}>
        <input ref={chooser} type="file" multiple hidden onChange={(e) => choose(e.currentTarget)} />
        <Button need="trade" disabled={busy} onClick={() => chooser.current?.click()}>
          Choose files
        </Button>
        <span class="dim">or drop them onto the page: trades or candles as CSV, JSON, zip, feather or Parquet</span>
      </div>
      <ul class="uploads" aria-label="Files" aria-live="polite">
        {uploads.map((u) => (
          <li key={u.file.name} class={u.failed ? "danger" : "soft"}>
            <b>{u.file.name}</b> {u.text}
          </li>
        ))}
      </ul>
      <details open={failed.length > 0}>
        <summary class="soft">Options for ambiguous files</summary>
        <div class="options">
          {Object.entries(flags).map(([name, example]) => (
            <Input
              key={name}
              label={`--${name}`}
              value={options[name] ?? ""}
              placeholder={example}
              set={(text) => setOptions({ ...options, [name]: text.trim() })}
            />
          ))}
        </div>
      </details>
      {failed.length > 0 && (
        <div>
          <Button need="trade" disabled={busy} onClick={() => void send(failed)}>
            Import again
          </Button>
        </div>
      )}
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
    const done = new AbortController();
    for (const type of types) document.addEventListener(type, handle, { capture: true, signal: done.signal });
    return () => done.abort();
  }, []);
  return dragging;
}
