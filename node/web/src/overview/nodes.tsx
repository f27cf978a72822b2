// A card for each node, with its symbols. A symbol that moves slides to its new node.

import type { RefObject } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import type { ClusterNode } from "../api.gen";
import { dotOf, isUp, membersOf } from "../cluster/facts";
import { shortName } from "../prices";
import { symbolPath } from "../route";
import { moves } from "../store";
import { moveText } from "../takeover";
import { type Chip, chipsOf } from "./chips";
import { type Known, nodeNote } from "./verdict";

export function Nodes({ known }: { known: Known }) {
  const cards = useRef<HTMLDivElement>(null);
  useSlide(cards);
  return (
    <div class="nodes" ref={cards}>
      {membersOf(known.cluster).map((n) => (
        <Card key={n.name} node={n} known={known} />
      ))}
    </div>
  );
}

function Card({ node: n, known: k }: { node: ClusterNode; known: Known }) {
  const up = isUp(n, k.missing);
  const { chips, more } = chipsOf(n.name, k.cluster.quorum && n.state === "alive", k.symbols, moves.value);
  return (
    <div class={up ? "node" : "node failed"} data-node={n.name}>
      <div class="row">
        <i class={dotOf(n, k.cluster, k.missing)} />
        <b title={n.name}>{n.name}</b>
        <small class={up ? "end dim" : "end danger"}>{nodeNote(n, k)}</small>
      </div>
      <div class="chips">
        {chips.map((c) => (
          <SymbolChip key={c.symbol} {...c} />
        ))}
        {more > 0 && (
          <a class="chip more" href="#/cluster" aria-label={`+${more} more of ${n.name}`}>
            +{more}
          </a>
        )}
      </div>
    </div>
  );
}

function SymbolChip({ symbol, look }: Chip) {
  const [name, move] = [shortName(symbol), moves.value.get(symbol)];
  const title = look !== "" && move ? moveText(symbol, move) : look === "gone" ? `${symbol} is not traded` : symbol;
  return (
    <a class={`chip ${look}`} href={symbolPath(symbol)} title={title} data-symbol={symbol}>
      <span class={name.length > 4 ? "long" : undefined}>{name}</span>
    </a>
  );
}

/**
 * Lets a chip that has appeared in a card slide there: from where the symbol was, or else from the card of the node
 * that it comes from.
 */
function useSlide(cards: RefObject<HTMLElement | null>): void {
  const shown = useRef<Map<string, HTMLElement> | null>(null);
  const places = useRef(new Map<string, { left: number; top: number }>());
  useLayoutEffect(() => {
    const all = [...cards.current!.querySelectorAll<HTMLElement>("[data-symbol]")];
    const before = shown.current;
    shown.current = new Map();
    // A symbol is on two nodes after a failure. The chip that is not struck out comes last, and counts.
    for (const chip of all.sort((a, b) => Number(b.matches(".gone")) - Number(a.matches(".gone")))) {
      shown.current.set(chip.dataset.symbol!, chip);
    }
    for (const [symbol, chip] of shown.current) {
      const place = { left: chip.offsetLeft, top: chip.offsetTop };
      if (before && before.get(symbol) !== chip && !chip.matches(".gone")) {
        const from = before.has(symbol)
          ? places.current.get(symbol)
          : cardPlace(cards.current!, moves.peek().get(symbol)?.from);
        if (from) slide(chip, from.left - place.left, from.top - place.top);
      }
      places.current.set(symbol, place);
    }
  });
}

function cardPlace(cards: HTMLElement, node: string | undefined) {
  const chips = node && cards.querySelector<HTMLElement>(`[data-node="${CSS.escape(node)}"] .chips`);
  return chips ? { left: chips.offsetLeft, top: chips.offsetTop } : undefined;
}

/** Displaces a chip and lets it go. The style sheet has the transition, unless the user prefers no motion. */
function slide(chip: HTMLElement, x: number, y: number): void {
  chip.style.transition = "none";
  chip.style.translate = `${x}px ${y}px`;
  chip.getBoundingClientRect(); // applies the style
  chip.style.transition = chip.style.translate = "";
}
