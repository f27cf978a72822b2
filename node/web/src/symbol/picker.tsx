// The button that chooses one of the exchange's symbols.

import { useState } from "preact/hooks";
import * as api from "../api";
import type { Settings } from "../api.gen";
import { count } from "../format";
import { Icon, Loading, moveFocus, Popover, Search, SymbolName, useAnswer } from "../ui";
import "./symbol.css";

const listed = 50;

interface Props {
  choose: (s: Settings) => void;
  /** Reports whether a symbol is offered. By default all are. */
  offers?: ((symbol: string) => boolean) | undefined;
}

export function SymbolPicker(p: Props & { symbol: string; class: string }) {
  const button = (
    <>
      <SymbolName symbol={p.symbol} />
      <Icon name="down" class="dim end" />
    </>
  );
  return (
    <Popover label={`Symbol: ${p.symbol}`} class={p.class} button={button}>
      {(close) => (
        <Matches
          offers={p.offers}
          choose={(s) => {
            close();
            p.choose(s);
          }}
        />
      )}
    </Popover>
  );
}

function Matches({ choose, offers = () => true }: Props) {
  const [text, setText] = useState("");
  const all = useAnswer(api.settings);
  const sought = text.toUpperCase().replace(/[\s/_-]/g, ""); // BTC/USDT finds BTCUSDT
  const rank = (s: Settings) =>
    s.symbol === sought ? 0 : (s.symbol.startsWith(sought) ? 1 : 3) + (s.books.length > 0 ? 0 : 1);
  const found = (all ?? [])
    .filter((s) => offers(s.symbol) && s.symbol.replace(/[/_-]/g, "").includes(sought))
    .sort((a, b) => rank(a) - rank(b));
  const onKey = (e: KeyboardEvent) => {
    if (e.key.startsWith("Arrow")) moveFocus(e, "ArrowUp", "ArrowDown");
    if (e.key !== "Enter" || !(e.target instanceof HTMLInputElement)) return;
    e.preventDefault(); // or it submits the form around it
    if (found[0]) choose(found[0]);
  };
  return (
    // biome-ignore lint/a11y/noStaticElementInteractions: the keys are those of its controls
    <div class="picker" onKeyDown={onKey}>
      <Search label="Search for a symbol" value={text} set={setText} />
      {all === null && <Loading />}
      {found.slice(0, listed).map((s) => (
        <button key={s.symbol} type="button" class="row" onClick={() => choose(s)}>
          <SymbolName symbol={s.symbol} />
          <small class="dim end">{s.books.length > 0 && count(s.books.length, "strategy", "strategies")}</small>
        </button>
      ))}
      {all !== null && found.length === 0 && <small class="dim">No symbol found.</small>}
      {found.length > listed && <small class="dim">Search to see {found.length - listed} more.</small>}
    </div>
  );
}
