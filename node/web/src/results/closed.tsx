// Closed positions with filters. The node applies them, so they also find positions beyond the latest.

import { useState } from "preact/hooks";
import * as api from "../api";
import { sentence } from "../format";
import { ClosedPositions } from "../positions";
import { Loading, Notice, Select } from "../ui";
import { useLoaded } from "../workbench/load";
import { reasons, whole } from "../workbench/words";

const [firstRows, mostRows] = [200, 5000];

interface Props {
  /** The part of the query that the user cannot change. */
  scope?: Record<string, string | number>;
  /** What the filters offer. The list is loaded again when their cycles change. */
  books: { symbol: string; book: string; cycles?: number }[];
}

export function FilteredClosed({ scope, books }: Props) {
  const [filter, setFilter] = useState({ book: "", symbol: "", exit: "" });
  const [limit, setLimit] = useState(firstRows);
  const query = { ...Object.fromEntries(Object.entries(filter).filter(([, value]) => value)), ...scope, limit };
  // A search by exit can read all positions, so it is not repeated after every sale.
  const cycles = filter.exit ? [] : books.map((b) => b.cycles);
  const { data, error } = useLoaded(JSON.stringify([query, cycles]), (signal) => api.closedPositions(query, signal), {
    again: () => (scope?.until_us ? 0 : 60_000),
  });
  const select = (label: string, field: keyof typeof filter, options: string[][]) =>
    options.length > 1 && (
      <Select label={label} value={filter[field]} set={(value) => setFilter({ ...filter, [field]: value })}>
        <option value="">All</option>
        {options.map(([value, name = value]) => (
          <option key={value} value={value}>
            {name}
          </option>
        ))}
      </Select>
    );
  const all = (field: "book" | "symbol") => [...new Set(books.map((b) => b[field]))].sort().map((name) => [name]);
  return (
    <>
      <div class="closed-filters">
        {select("Strategy", "book", all("book"))}
        {select("Symbol", "symbol", all("symbol"))}
        {select("Closed by", "exit", Object.entries(reasons))}
      </div>
      {error ? (
        <Notice tone="danger">{sentence(error)}</Notice>
      ) : data ? (
        <ClosedPositions positions={data} />
      ) : (
        <Loading />
      )}
      {data?.length === limit && (
        <p class="strip">
          The latest {whole(limit)}.
          {limit < mostRows && (
            <button type="button" class="link" onClick={() => setLimit(5 * limit)}>
              Show more
            </button>
          )}
        </p>
      )}
    </>
  );
}
