// The dialogs to start, change and stop a basket.

import { useState } from "preact/hooks";
import * as api from "./api";
import { changesOf, draftOf, faultsOf, settingsOf, type Draft } from "./draft";
import { BookFields, Loaded } from "./start/fields";
import { moneyName } from "./store";
import { DialogForm, confirm, openDialog } from "./ui";
import type { Basket, BasketChange, Strategy } from "./api.gen";

/** Opens the form to change a basket and start it. Without a name, the form creates a new one. */
export function changeBasket(name?: string): void {
  openDialog(() => (
    <Loaded title="Basket" load={api.baskets}>
      {(all, strategies) => <BasketForm all={all} strategies={strategies} basket={all.find((b) => b.name === name)} />}
    </Loaded>
  ));
}

/** Asks for confirmation, and then stops a basket. */
export function stopBasket(name: string): void {
  confirm({
    title: `Stop basket ${name}?`,
    text: "It buys nothing more and sells what it holds as planned. When the last position has ended, it is off.",
    action: "Stop",
    run: async () => {
      await api.stopBasket(name);
      return `Basket ${name} buys nothing more`;
    },
  });
}

/** Asks for confirmation, and then shuts down the book of a basket in a symbol, which is no member from then on. */
export function leaveOut(symbol: string, name: string): void {
  confirm({
    title: `Leave ${symbol} out of basket ${name}?`,
    text: "The basket buys no more of it and sells what it holds as planned. To take it back, remove it from Without in the basket's settings.",
    action: "Leave out",
    run: async () => {
      await api.change(symbol, { book: name, trading: { status: "shutdown" } });
      return `${symbol} is left out of basket ${name}`;
    },
  });
}

const labels = {
  top: ["Members", "how many of the most active symbols"],
  hold: ["Places", "how many of them may be bought at a time; each gets an equal share of the budget"],
  quote: ["Quote asset", "of the members and the budget"],
  without: ["Without", "assets or symbols that are never members, such as WBTC, PAXG"],
} as const;

/** The text of the fields that only baskets have. */
type Rule = Record<keyof typeof labels, string>;

const ruleOf = (b?: Basket): Rule => ({ top: String(b?.top ?? 20), hold: String(b?.hold ?? 5), quote: b?.quote ?? "USDT", without: b?.without.join(", ") ?? "" });

/** Returns the fields that differ, so that the form does not undo what others have changed meanwhile. */
function ruleChange(before: Rule, after: Rule): BasketChange {
  const all = { top: Number(after.top), hold: Number(after.hold), quote: after.quote.trim().toUpperCase(), without: after.without.toUpperCase().split(/[\s,;]+/).filter(Boolean) };
  return Object.fromEntries(Object.entries(all).filter(([key]) => before[key as keyof Rule] !== after[key as keyof Rule]));
}

function BasketForm({ all, strategies, basket }: { all: Basket[]; strategies: Strategy[]; basket: Basket | undefined }) {
  const book = basket && { ...basket.book, budget: basket.budget };
  const [draft, setDraft] = useState<Draft>(() => draftOf(strategies.find((s) => s.name === (book?.strategy ?? "trend")) ?? strategies[0]!, book));
  const [rule, setRule] = useState(ruleOf(basket));
  const strategy = strategies.find((s) => s.name === draft.strategy)!;
  const faults = faultsOf(strategy, draft);
  for (const key of ["top", "hold"] as const) if (!/^\s*[1-9]\d{0,5}\s*$/.test(rule[key])) faults.push(`${labels[key][0]} "${rule[key]}": want a whole number from 1`);
  if (!basket && all.some((b) => b.name === draft.book)) faults.push(`There is a basket ${draft.book} already: choose another name`);
  const change = { ...ruleChange(ruleOf(basket), rule), trading: book ? changesOf(strategy, book, draft).trading : settingsOf(draft) };
  const on = basket?.status === "on";
  return (
    <DialogForm
      title={on ? `Settings of basket ${basket.name}` : basket ? `Start basket ${basket.name}` : "Start a basket"}
      action={on ? "Save" : "Start trading"}
      ready={faults.length === 0 && draft.book !== ""}
      run={async () => {
        await api.startBasket(draft.book, change);
        return `Basket ${draft.book} is choosing its members`;
      }}
    >
      <BookFields strategies={strategies} draft={draft} set={setDraft} fixed={basket !== undefined} />
      {(Object.keys(labels) as (keyof Rule)[]).map((key) => (
        <label class="field" key={key}>
          <span>{labels[key][0]} <small>{labels[key][1]}</small></span>
          <input autoComplete="off" value={rule[key]} onInput={(e) => setRule({ ...rule, [key]: e.currentTarget.value })} />
        </label>
      ))}
      {!basket && (
        <label class="field">
          <span>Name <small>of the basket and its books</small></span>
          <input autoComplete="off" value={draft.book} onInput={(e) => setDraft({ ...draft, book: e.currentTarget.value.trim() })} />
        </label>
      )}
      {faults.map((f) => <p class="error" key={f}>{f}</p>)}
      <p class="note">{on ? "Saving also chooses the members again." : <><b>{moneyName}:</b> this can lose money.</>}</p>
    </DialogForm>
  );
}
