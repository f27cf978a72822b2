// Tables, which can be sorted, and render only the visible rows of a long list.

import type { ComponentChildren, RefObject } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { Button } from "./controls";
import { Scroll } from "./panel";

export interface Column<T> {
  /** The name of the column, which no other column of the table has. It is empty for the column of actions. */
  head: string;
  /** What the head shows in place of the name. */
  title?: ComponentChildren;
  cell: (row: T) => ComponentChildren;
  /** Aligns the column to the right, for numbers. */
  end?: boolean;
  /** Hides the column on narrow screens. */
  wide?: boolean;
  /** Leaves the column out. */
  absent?: boolean;
  /** More classes of its cells: narrow, roomy, apart, edge. */
  class?: string;
  /** Makes the cells of the column row headers. */
  main?: boolean;
  /** The value to sort by. Columns without it cannot be sorted. */
  sort?: (row: T) => string | number;
}

interface TableProps<T> {
  caption: string;
  columns: Column<T>[];
  /** The rows, all of the same height. */
  rows: T[];
  id: (row: T) => string | number;
  empty: ComponentChildren;
  /** Returns the classes of a row, such as "chosen". */
  mark?: (row: T) => string;
  /** Called on a click in a row. For the keyboard, a cell needs a link or a button that does the same. */
  choose?: (row: T, click: Event) => void;
  dense?: boolean;
  /** The number of rows to show until the user asks for all. */
  page?: number;
}

/** Returns the rows sorted by a column, without changing the original. */
export function sorted<T>(rows: T[], value: (row: T) => string | number, down: boolean): T[] {
  const keyed = rows.map((row) => ({ row, key: value(row) }));
  keyed.sort((a, b) => (a.key < b.key ? -1 : a.key > b.key ? 1 : 0) * (down ? -1 : 1));
  return keyed.map(({ row }) => row);
}

/** The number of rows that a long list renders. They are higher than most windows. */
const rendered = 80;
/** The rendered rows begin at a multiple of step, at least that many rows above the window. */
const step = 10;

/** Returns which rows of a list to render, and the height of one in pixels. */
function useVisible(body: RefObject<HTMLElement | null>, length: number): { from: number; to: number; height: number } {
  const [first, setFirst] = useState(0);
  const [height, setHeight] = useState(0);
  useLayoutEffect(() => {
    if (length <= rendered) return;
    const measure = () => {
      const row = body.current?.querySelector(":scope > :not(.spacer)")?.getBoundingClientRect().height;
      if (!row) return;
      setHeight(row);
      setFirst((Math.floor(-body.current!.getBoundingClientRect().top / row / step) - 1) * step);
    };
    measure();
    const done = new AbortController();
    for (const type of ["scroll", "resize"])
      addEventListener(type, measure, { capture: true, passive: true, signal: done.signal });
    return () => done.abort();
  }, [body, length]);
  const from = Math.max(0, Math.min(first, length - rendered));
  return { from, to: Math.min(length, from + rendered), height };
}

function classOf<T>(c: Column<T>): string {
  return [c.end && "r", c.wide && "wide", c.head === "" && "actions", c.class].filter(Boolean).join(" ");
}

/** Shows on phones, which hide scrollbars, that the parent element has more rows below. */
function ScrollHint() {
  const end = useRef<HTMLDivElement>(null);
  const [more, setMore] = useState(false);
  useLayoutEffect(() => {
    if (!end.current) return undefined;
    const observer = new IntersectionObserver((entries) => setMore(!entries.at(-1)?.isIntersecting), {
      root: end.current.parentElement,
      rootMargin: "8px 100%",
    });
    observer.observe(end.current);
    return () => observer.disconnect();
  }, []);
  return (
    <>
      <div ref={end} />
      {more && (
        <div class="scroll-hint narrow" aria-hidden="true">
          <span>Scroll for more ↓</span>
        </div>
      )}
    </>
  );
}

/** A table that fills the rest of its panel and scrolls in it. */
export function Table<T>({ caption, rows, id, empty, mark, choose, dense, page = Infinity, ...p }: TableProps<T>) {
  const columns = p.columns.filter((c) => !c.absent);
  const [by, setBy] = useState<{ head: string; down: boolean } | null>(null);
  const [all, setAll] = useState(false);
  const body = useRef<HTMLTableSectionElement>(null);
  const length = all ? rows.length : Math.min(rows.length, page);
  const { from, to, height } = useVisible(body, length);
  if (rows.length === 0) return typeof empty === "string" ? <p class="empty dim">{empty}</p> : empty;
  const value = columns.find((c) => c.head === by?.head)?.sort;
  const inOrder = by && value ? sorted(rows, value, by.down) : rows;
  // The first click on a column of numbers sorts the largest first.
  const sortBy = (c: Column<T>) => setBy({ head: c.head, down: by?.head === c.head ? !by.down : c.end === true });
  const direction = (c: Column<T>) => (by?.head !== c.head ? undefined : by.down ? "descending" : "ascending");
  const spacer = (n: number) =>
    n > 0 && (
      // biome-ignore lint/a11y/noAriaHiddenOnFocusable: a row takes no focus
      <tr class="spacer" aria-hidden="true">
        <td style={{ "--height": `${n * height}px` }} />
      </tr>
    );
  return (
    <Scroll label={caption} class={length > 20 ? "long" : ""}>
      <table class={dense ? "table dense" : "table"} aria-label={caption} aria-rowcount={length + 1}>
        <thead>
          <tr aria-rowindex={1}>
            {columns.map((c) => {
              const title = c.title ?? (c.head || <span class="unseen">Actions</span>);
              return (
                <th key={c.head} scope="col" class={classOf(c)} aria-sort={direction(c)}>
                  {c.sort ? (
                    <button type="button" onClick={() => sortBy(c)}>
                      {title}
                    </button>
                  ) : (
                    title
                  )}
                </th>
              );
            })}
          </tr>
        </thead>
        <tbody ref={body}>
          {spacer(from)}
          {inOrder.slice(from, to).map((row, i) => (
            <tr
              key={id(row)}
              class={mark?.(row)}
              aria-rowindex={from + i + 2}
              onClick={choose && ((e) => choose(row, e))}
            >
              {columns.map((c) =>
                c.main ? (
                  <th key={c.head} scope="row" class={classOf(c)}>
                    {c.cell(row)}
                  </th>
                ) : (
                  <td key={c.head} class={classOf(c)}>
                    {c.cell(row)}
                  </td>
                ),
              )}
            </tr>
          ))}
          {spacer(length - to)}
        </tbody>
      </table>
      <ScrollHint />
      {length < rows.length && (
        <div class="strip">
          <Button small kind="quiet" onClick={() => setAll(true)}>
            Show all {rows.length}
          </Button>
        </div>
      )}
    </Scroll>
  );
}
