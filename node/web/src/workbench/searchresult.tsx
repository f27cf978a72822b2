// The result of a search: its verdict, reasons for doubt, heat maps in sample and out of sample, and the best trials.

import { useState } from "preact/hooks";
import {
  phrases,
  type SearchResult,
  type SearchSample,
  type SearchTrial,
  type TrialFigures,
  type VariedSetting,
} from "../api.gen";
import { compare, sign } from "../decimal";
import { type Field, numberOf, shown } from "../draft";
import type { Line } from "../effects";
import { change, fixed, nothing, signed } from "../format";
import { Badge, Button, Figure, Lines, Notice, Scroll, Select, Table } from "../ui";
import { reword } from "../wording";
import { brief, isGenerated } from "./caveats";
import { Flaws, Invalid } from "./figures";
import { grid } from "./searchplan";
import { breakEven, periodText, settingName } from "./words";

interface Props {
  result: SearchResult;
  strategy: string;
  fields: Field[];
  /** Returns the text that a setting has now. */
  present: (name: string) => string;
  use: (values: Record<string, string>) => void;
}

type Part = "in_sample" | "out_of_sample";

/** A loss is red. A profit is green only if it is better than that of the current settings. */
function Profit({ percent, better = false }: { percent: string; better?: boolean }) {
  return <span class={sign(percent) < 0 ? "down" : better ? "up" : "num"}>{change(Number(percent) / 100)}</span>;
}

/** Reports whether a trial has made more than the current settings in a part of the period. */
const beats = (t: SearchTrial, base: SearchTrial | undefined, part: Part) =>
  base !== undefined && !base[part].flaws && compare(t[part].profit_percent, base[part].profit_percent) > 0;

const tones = { better: "good", worse: "warn", same: "plain", unknown: "plain" } as const;

/** Returns a warning of the node as a line. Those that say nothing against the best settings are notes. */
function lineOf(warning: string): Line {
  const isNote = warning.startsWith(phrases.leftOut) || warning.includes(phrases.estimatedFrom);
  return { kind: isNote ? "note" : "warning", text: brief(reword(warning)) };
}

export function Outcome({ result: r, strategy, fields, present, use }: Props) {
  const [axes, setAxes] = useState([0, 1]);
  if (r.flaws) {
    return (
      <div class="padded">
        <Flaws flaws={r.flaws} title="The best settings have an invalid result" />
      </div>
    );
  }
  const text = (name: string, value: string) => {
    const field = fields.find((f) => f.name === name);
    return field ? shown(field, value) : value;
  };
  const describe = (t: SearchTrial) =>
    r.varied.map((v) => `${settingName(v.name, strategy)} ${text(v.name, t.values[v.name]!)}`).join(", ");
  const applied = (t: SearchTrial) =>
    r.varied.every((v) => compare(numberOf(present(v.name), true) ?? "0", t.values[v.name]!) === 0);
  const [x, y] = [r.varied[axes[0]!]!, r.varied[axes[1]!]];
  const base = r.trials.find((t) => t.base);
  const map = { strategy, x, y, base, cells: grid(r.trials, x, y), text, describe, applied, use };
  const ranked = r.trials.map((t, i) => ({ ...t, rank: i + 1 }));
  const axis = (n: number, name: string) => (
    <Select label={name} value={String(axes[n])} set={(to) => setAxes(exchanged(axes, n, Number(to)))}>
      {r.varied.map((v, i) => (
        <option key={v.name} value={i}>
          {settingName(v.name, strategy)}
        </option>
      ))}
    </Select>
  );
  const best = r.trials[0]!;
  const generated = r.warnings.find(isGenerated);
  const lines = r.warnings.filter((w) => w !== generated).map(lineOf);
  const warnings = lines.filter((l) => l.kind === "warning");
  const notes = lines.filter((l) => l.kind === "note");
  const better = r.comparison === "better";
  const profit = (t: SearchTrial, part: Part) => {
    const { flaws, profit_percent } = t[part];
    return flaws ? (
      <Invalid flaws={flaws} />
    ) : (
      <Profit percent={profit_percent} better={part === "out_of_sample" && beats(t, base, part)} />
    );
  };
  return (
    <Scroll label="Optimization result" class="found">
      <div role="status">
        <div class="padded verdict">
          <Notice tone={tones[r.comparison]} title={r.verdict} />
        </div>
        <p class="strip best">
          <b>Best: {describe(best)}</b>
          <Button small onClick={() => use(best.values)}>
            {applied(best) ? "Applied" : "Apply"}
          </Button>
        </p>
        <dl class="figures">
          <Figure name="The best settings, in sample" class="lead">
            <Profit percent={best.in_sample.profit_percent} />
          </Figure>
          <Figure name="Out of sample (unseen data)" class="lead">
            <Profit percent={best.out_of_sample.profit_percent} better={better} />
          </Figure>
          {base && base !== best && <Figure name="Original, out of sample">{profit(base, "out_of_sample")}</Figure>}
          {best.out_of_sample.break_even_slippage && (
            <Figure name="Break-even slippage">{breakEven(best.out_of_sample.break_even_slippage)}</Figure>
          )}
          {r.luck !== undefined && <Figure name="Chance of luck">{fixed(100 * r.luck, 1)}%</Figure>}
          <Figure name="Trials">{r.trials.length}</Figure>
        </dl>
      </div>
      <div class="padded">
        {generated && <Notice title={generated} />}
        {warnings.length > 0 && <Lines label="Warnings" lines={warnings} />}
        {r.varied.length > 2 && (
          <div class="line">
            {axis(0, "Columns")}
            {axis(1, "Rows")}
          </div>
        )}
        <div class="heat-maps">
          <HeatMap key={`in ${axes}`} {...map} part="in_sample" title="In sample" sample={r.in_sample} />
          <HeatMap key={`out ${axes}`} {...map} part="out_of_sample" title="Out of sample" sample={r.out_of_sample} />
        </div>
        <small class="dim">
          Cells show the profit in percent of the budget
          {r.varied.length > 2 && ", for the other settings that are best in sample"}. Green ones beat the original
          settings out of sample. A click, or the arrow keys and Enter, apply one. Trust a region that is good in both
          maps, not a single cell.
        </small>
        {notes.length > 0 && <Lines label="Notes" lines={notes} />}
      </div>
      <Table
        caption="Trials, the best in sample first"
        rows={ranked}
        id={(t) => t.rank}
        empty=""
        page={5}
        columns={[
          { head: "Rank", wide: true, cell: (t) => t.rank, sort: (t) => t.rank },
          {
            head: "Settings",
            main: true,
            class: "wrap",
            cell: (t) => (
              <>
                {describe(t)} {t.base && <Badge>Original settings</Badge>}
              </>
            ),
          },
          { head: "In sample", end: true, cell: (t) => profit(t, "in_sample") },
          { head: "Out of sample", end: true, cell: (t) => profit(t, "out_of_sample") },
          {
            head: "Drawdown in, out",
            end: true,
            wide: true,
            cell: (t) => both(t, (f) => `${fixed(Number(f.max_drawdown_percent), 1)}%`),
          },
          {
            head: "Positions in, out",
            end: true,
            wide: true,
            cell: (t) => both(t, (f) => String(f.cycles)),
          },
          {
            head: "",
            end: true,
            cell: (t) => (
              <Button
                small
                kind="quiet"
                label={`${applied(t) ? "Applied:" : "Apply"} ${describe(t)}`}
                onClick={() => use(t.values)}
              >
                {applied(t) ? "Applied" : "Apply"}
              </Button>
            ),
          },
        ]}
      />
    </Scroll>
  );
}

/** Returns a figure of a trial in sample and out of sample. */
const both = (t: SearchTrial, text: (f: TrialFigures) => string) =>
  [t.in_sample, t.out_of_sample].map((f) => (f.flaws ? nothing : text(f))).join(", ");

/** Returns the two axes with another setting at one of them. If the other axis has that setting, they change places. */
const exchanged = (axes: number[], n: number, setting: number) =>
  axes.map((old, i) => (i === n ? setting : old === setting ? axes[n]! : old));

interface MapProps {
  strategy: string;
  title: string;
  part: Part;
  base: SearchTrial | undefined;
  sample: SearchSample;
  x: VariedSetting;
  y: VariedSetting | undefined;
  cells: (SearchTrial | undefined)[][];
  text: (name: string, value: string) => string;
  describe: (t: SearchTrial) => string;
  applied: (t: SearchTrial) => boolean;
  use: (values: Record<string, string>) => void;
}

const moves: Record<string, [number, number]> = {
  ArrowUp: [-1, 0],
  ArrowDown: [1, 0],
  ArrowLeft: [0, -1],
  ArrowRight: [0, 1],
  Home: [0, -Infinity],
  End: [0, Infinity],
};

/** A table of profits. Each cell has its number with a sign, and the colours are those of Profit. The table is one stop of the tab key. */
function HeatMap({ strategy, title, part, base, sample, x, y, cells, text, describe, applied, use }: MapProps) {
  const [[row, column], setFocus] = useState([0, 0] as [number, number]);
  const sizes = cells.flat().flatMap((t) => (t && !t[part].flaws ? [Math.abs(Number(t[part].profit_percent))] : []));
  const [smallest, largest] = [Math.min(...sizes), Math.max(...sizes)];
  const places = largest >= 100 ? 0 : largest >= 1 ? 1 : 2;
  const move = (e: KeyboardEvent) => {
    const by = moves[e.key];
    if (!by) return;
    e.preventDefault();
    const within = (n: number, count: number) => Math.max(0, Math.min(n, count - 1));
    const to = within(row + by[0], cells.length) * x.values.length + within(column + by[1], x.values.length);
    (e.currentTarget as HTMLElement).querySelectorAll("button")[to]?.focus();
  };
  const cell = (t: SearchTrial | undefined, i: number, j: number) => {
    const focus = {
      type: "button" as const,
      tabIndex: i === row && j === column ? 0 : -1,
      onFocus: () => setFocus([i, j]),
    };
    if (!t || t[part].flaws)
      return (
        <button {...focus} aria-disabled="true" aria-label={t ? "invalid" : "not tried"}>
          ·
        </button>
      );
    const profit = t[part].profit_percent;
    const size = (Math.abs(Number(profit)) - smallest) / (largest - smallest || 1);
    const hue = sign(profit) < 0 ? "lost" : part === "out_of_sample" && beats(t, base, part) ? "won" : "";
    const shade = `${hue} shade-${1 + Math.round(3 * size)}`;
    const label = `${signed(Number(profit), places)}% with ${describe(t)}`;
    return (
      <button
        {...focus}
        class={shade}
        aria-pressed={applied(t)}
        aria-label={label}
        title={label}
        onClick={() => use(t.values)}
      >
        {signed(Number(profit), places)}
      </button>
    );
  };
  return (
    <div class="heat-map">
      <p>
        <b>{title}</b>{" "}
        <small class="dim">
          {periodText(sample.from_us, sample.to_us - 1)} · buy and hold <Profit percent={sample.buy_and_hold_percent} />
        </small>
      </p>
      <div>
        {/* biome-ignore lint/a11y/noNoninteractiveElementToInteractiveRole: the arrow keys move between its cells */}
        <table role="grid" aria-label={`${title}: profit by ${x.name}${y ? ` and ${y.name}` : ""}`} onKeyDown={move}>
          <thead>
            <tr>
              <th scope="col">
                {y && (
                  <>
                    {settingName(y.name, strategy)}&nbsp;↓
                    <br />
                  </>
                )}
                {settingName(x.name, strategy)}&nbsp;→
              </th>
              {x.values.map((v) => (
                <th key={v} scope="col">
                  {text(x.name, v)}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {cells.map((trials, i) => (
              <tr key={y?.values[i]}>
                <th scope="row">{y ? text(y.name, y.values[i]!) : "profit"}</th>
                {trials.map((t, j) => (
                  <td key={x.values[j]}>{cell(t, i, j)}</td>
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      </div>
    </div>
  );
}
