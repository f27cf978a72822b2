// The script of the strategy on the bench, with the result of its check and the reference.

import { useState } from "preact/hooks";
import type { ScriptCheck, ScriptHelp, Strategy } from "../api.gen";
import { count, sentence } from "../format";
import { lazy } from "../lazy";
import { strategyPath } from "../route";
import { may } from "../store";
import { Icon, Popover, Scroll, Search } from "../ui";
import { reword } from "../wording";
import { nameFault, versions } from "./catalog";
import { ExampleLinks } from "./chooser";
import { useLoaded } from "./load";
import * as requests from "./requests";
import { drafts, writeDraft } from "./saved";
import type { Trial } from "./trial";
import { settingName } from "./words";

export const Editor = lazy(() => import("./editor").then((m) => m.Editor));

export function Script({ trial: t }: { trial: Trial }) {
  const names = useLoaded("", requests.reference, { again: (data) => (data ? 0 : 5000) }).data ?? [];
  return (
    <>
      {t.source === undefined ? (
        <About strategy={t.strategy} />
      ) : (
        <Editor
          source={t.source}
          onChange={may("trade") ? t.setSource : undefined}
          findings={t.findings}
          names={names}
        />
      )}
      <div class="strip links">
        <Verdict trial={t} />
        <Popover label="Reference" class="link end" button="Reference">
          {() => <Reference names={names} />}
        </Popover>
        <Popover label="Examples" class="link" button="Examples">
          {(close) => <ExampleLinks close={close} />}
        </Popover>
      </div>
    </>
  );
}

function Verdict({ trial: t }: { trial: Trial }) {
  if (t.source === undefined) return <span class="dim">A built-in strategy has no script</span>;
  if (!t.runs) return may("trade") ? null : <span class="dim">Read only</span>;
  if (t.check.error) {
    return (
      <>
        <span class="cut danger" role="alert" title={t.check.error}>
          Not checked: {t.check.error}
        </span>
        <button type="button" class="link fixed" onClick={t.check.reload}>
          Try again
        </button>
      </>
    );
  }
  if (t.check.busy) return <span class="dim">Checking…</span>;
  const check = t.check.data;
  if (check?.converted)
    return (
      <button type="button" class="link fixed" onClick={() => openConverted(t, check)}>
        Convert from freqtrade
      </button>
    );
  const errors = t.findings.filter((f) => f.severity === "error").length;
  if (errors > 0)
    return (
      <span class="sign danger">
        <Icon name="warn" />
        {count(errors, "error")}
      </span>
    );
  if (t.findings.length > 0)
    return (
      <span class="sign warn">
        <Icon name="warn" />
        {count(t.findings.length, "warning")}
      </span>
    );
  return (
    <span class="sign">
      <Icon name="check" class="up" />
      No errors
    </span>
  );
}

/** Opens a converted script as a draft with its own name and settings. Exits that were set for other strategies would override its own. */
function openConverted(t: Trial, { converted = "", converted_name = "", converted_settings }: ScriptCheck): void {
  const { budget, reinvest } = t.market.setup.common;
  t.market.set({ common: { ...(budget && { budget }), ...(reinvest && { reinvest }), ...converted_settings } });
  const short = converted_name.slice(0, 28); // leaves room for a number
  const base = nameFault(short) ? "converted" : short;
  let name = base;
  for (let n = 2; name !== t.name && (versions(name).length > 0 || drafts().includes(name)); n++) name = `${base}-${n}`;
  if (name !== t.name && writeDraft(name, { source: converted, params: {} })) {
    writeDraft(t.id, { params: {} });
    location.hash = strategyPath(name);
  } else {
    t.resetParams();
    t.setSource(converted);
  }
}

/** What a built-in strategy and its parameters do. */
function About({ strategy: s }: { strategy: Strategy }) {
  return (
    <Scroll label={`About ${s.name}`} class="padded">
      <p>{sentence(s.summary)}</p>
      <dl class="terms">
        {s.params.map((p) => (
          <div key={p.name}>
            <dt>
              <code class="accent">{settingName(p.name, s.name)}</code>
            </dt>
            <dd>{sentence(reword(p.help))}</dd>
          </div>
        ))}
      </dl>
    </Scroll>
  );
}

function Reference({ names }: { names: ScriptHelp[] }) {
  const [search, setSearch] = useState("");
  const found = names.filter((n) => `${n.signature} ${n.text}`.toLowerCase().includes(search.trim().toLowerCase()));
  return (
    <div class="reference">
      <Search label="Search the reference" value={search} set={setSearch} />
      <Scroll label="Functions and values">
        {found.length === 0 ? (
          <p class="empty dim">Nothing matches.</p>
        ) : (
          <dl class="terms">
            {found.map((n) => (
              <div key={n.name}>
                <dt>
                  <code class="accent">{n.signature}</code>
                </dt>
                <dd>{n.text}</dd>
              </div>
            ))}
          </dl>
        )}
      </Scroll>
      <small class="dim">Ctrl-Space completes, Ctrl-F finds, and Escape and then Tab leaves the editor.</small>
    </div>
  );
}
