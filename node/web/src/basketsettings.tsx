// The dialogs to start, change and stop a basket.

import { useState } from "preact/hooks";
import * as api from "./api";
import type { Basket, BasketChange, Strategy } from "./api.gen";
import { changesOf, type Draft, draftOf, faultsOf, settingsOf } from "./draft";
import { MoneyBadge } from "./frame/money";
import { hasWeights, kindOf } from "./portfolio/draft";
import { PortfolioForm } from "./portfolio/form";
import { BookFields, Loaded } from "./start/fields";
import { withMoney } from "./start/plan";
import { overview } from "./store";
import { confirm, DialogForm, Input, Notice, openDialog } from "./ui";

/** Opens the form to change a basket and start it. Without a name, the form creates a new one. */
export function changeBasket(name?: string): void {
  openDialog(() => (
    <Loaded title={name ? `Settings for ${name}` : "Start a basket"} load={api.baskets}>
      {(all, strategies) => {
        const basket = all.find((b) => b.name === name);
        return basket && hasWeights(basket) ? (
          <PortfolioForm all={all} basket={basket} />
        ) : (
          <BasketForm all={all} strategies={strategies} basket={basket} />
        );
      }}
    </Loaded>
  ));
}

/** Asks for confirmation, and then lets a basket finish. */
export function stopBasket(b: Basket): void {
  const { name } = b;
  confirm({
    title: `Finish ${kindOf(b)} ${name}?`,
    text: hasWeights(b)
      ? "It stops buying and keeps its positions. Exits, and signals that lower a weight, still sell."
      : "It stops buying, and runs until its positions have closed as planned.",
    action: "Finish",
    run: async () => {
      await api.stopBasket(name);
      return `The ${kindOf(b)} ${name} is finishing`;
    },
  });
}

/** Asks for confirmation, and then shuts down the book of a basket in a symbol, which is no member from then on. */
export function leaveOut(symbol: string, name: string): void {
  confirm({
    title: `Exclude ${symbol} from basket ${name}?`,
    text: "The basket stops buying it and closes its positions as planned. To undo this, remove it from Exclude in the basket's settings.",
    action: "Exclude",
    run: async () => {
      await api.change(symbol, { book: name, trading: { status: "shutdown" } });
      return `${symbol} is excluded from basket ${name}`;
    },
  });
}

/** The text of the fields that only baskets have. */
type Rule = Record<"top" | "hold" | "quote" | "without", string>;

const ruleOf = (b?: Basket): Rule => ({
  top: String(b?.top ?? 20),
  hold: String(b?.hold ?? 5),
  quote: b?.quote ?? "USDT",
  without: b?.without.join(", ") ?? "",
});

/** Returns the fields that differ, so that the form does not undo what others have changed meanwhile. */
function ruleChange(before: Rule, after: Rule): BasketChange {
  const all = {
    top: Number(after.top),
    hold: Number(after.hold),
    quote: after.quote.trim().toUpperCase(),
    without: after.without
      .toUpperCase()
      .split(/[\s,;]+/)
      .filter(Boolean),
  };
  return Object.fromEntries(
    Object.entries(all).filter(([key]) => before[key as keyof Rule] !== after[key as keyof Rule]),
  );
}

const countFault = (text: string) => (/^\s*[1-9]\d{0,5}\s*$/.test(text) ? "" : "Enter a whole number of 1 or more.");

function BasketForm({
  all,
  strategies,
  basket,
}: {
  all: Basket[];
  strategies: Strategy[];
  basket: Basket | undefined;
}) {
  const book = basket && { ...basket.book, budget: basket.budget };
  const [draft, setDraft] = useState<Draft>(() =>
    draftOf(strategies.find((s) => s.name === (book?.strategy ?? "trend")) ?? strategies[0]!, book),
  );
  const [rule, setRule] = useState(ruleOf(basket));
  const strategy = strategies.find((s) => s.name === draft.strategy)!;
  const taken = !basket && all.find((b) => b.name === draft.book);
  const nameFault =
    draft.book === ""
      ? "Enter a name."
      : taken
        ? `A ${kindOf(taken)} named ${draft.book} already exists: choose another name.`
        : "";
  const change = {
    // A new basket gets the quote asset that the form shows. The node's default depends on the account.
    ...ruleChange(basket ? ruleOf(basket) : { ...ruleOf(), quote: "" }, rule),
    trading: book ? changesOf(strategy, book, draft).trading : settingsOf(draft),
  };
  const on = basket?.status === "on";
  const field = (key: keyof Rule) => ({ value: rule[key], set: (text: string) => setRule({ ...rule, [key]: text }) });
  const members = (
    <>
      <h3>Which symbols</h3>
      <Input
        label="Symbols"
        help="How many of the most active symbols."
        decimal
        error={countFault(rule.top)}
        {...field("top")}
      />
      <Input
        label="Max positions"
        help="How many symbols can be held at once. Each gets an equal share of the budget."
        decimal
        error={countFault(rule.hold)}
        {...field("hold")}
      />
      <Input label="Quote asset" help="The currency of the symbols and the budget." {...field("quote")} />
      <Input label="Exclude" help="Assets or symbols that it never buys, such as WBTC, PAXG." {...field("without")} />
      {on && <Notice>Saving also selects the symbols again.</Notice>}
    </>
  );
  return (
    <DialogForm
      title={on ? `Settings for basket ${basket.name}` : basket ? `Start basket ${basket.name}` : "Start a basket"}
      action={on ? "Save" : withMoney("Start", overview.value?.account.money ?? "")}
      ready={faultsOf(strategy, draft).length === 0 && !nameFault && !countFault(rule.top) && !countFault(rule.hold)}
      outlook={members}
      note={<MoneyBadge />}
      run={async () => {
        const { warnings } = await api.startBasket(draft.book, change);
        return { text: `Basket ${draft.book} is choosing its symbols`, warnings };
      }}
    >
      <BookFields
        strategies={strategies}
        draft={draft}
        set={setDraft}
        fixed={basket !== undefined}
        quote={rule.quote.trim().toUpperCase()}
        beside={
          !basket && (
            <Input
              label="Name"
              help="Identifies the basket."
              error={nameFault}
              value={draft.book}
              set={(name) => setDraft({ ...draft, book: name.trim() })}
            />
          )
        }
      />
    </DialogForm>
  );
}
