// The dialogs to start, change and stop a basket.

import { useState } from "preact/hooks";
import * as api from "./api";
import type { Basket, BasketChange, Strategy } from "./api.gen";
import { changesOf, type Draft, draftOf, faultsOf, settingsOf } from "./draft";
import { assetsOf, isPerpetual } from "./format";
import { MoneyBadge } from "./frame/money";
import { hasWeights, kindOf } from "./portfolio/draft";
import { PortfolioForm } from "./portfolio/form";
import { BookFields, Loaded } from "./start/fields";
import { withMoney } from "./start/plan";
import { overview } from "./store";
import { confirm, DialogForm, Input, Notice, openDialog } from "./ui";

/** A basket that was tested in the workbench. */
interface Tested {
  strategy: Strategy;
  draft: Draft;
  symbols: string[];
  hold: number;
  /** Saves a draft of a script, and returns its version. */
  save?: () => Promise<string>;
}

/** Opens the form to change a basket and start it. Without a name, the form creates a new one. */
export function changeBasket(name?: string, tested?: Tested): void {
  openDialog(() => (
    <Loaded title={name ? `Settings for ${name}` : "Start a basket"} load={api.baskets}>
      {(all, strategies) => {
        const basket = all.find((b) => b.name === name);
        return basket && hasWeights(basket) ? (
          <PortfolioForm all={all} basket={basket} />
        ) : (
          <BasketForm all={all} strategies={tested ? [tested.strategy] : strategies} basket={basket} tested={tested} />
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
    text: "The basket stops buying it and closes its positions as planned. To undo this, change the symbols in the basket's settings.",
    action: "Exclude",
    run: async () => {
      await api.change(symbol, { book: name, trading: { status: "shutdown" } });
      return `${symbol} is excluded from basket ${name}`;
    },
  });
}

/** The text of the fields that only baskets have. */
type Rule = Record<"symbols" | "top" | "hold" | "quote" | "without", string>;

const ruleOf = (b?: Basket): Rule => ({
  symbols: b?.symbols?.filter((s) => !b.without.includes(s)).join(", ") ?? "",
  top: String(b?.top ?? 20),
  hold: String(b?.hold ?? 5),
  quote: b?.quote ?? "USDT",
  without: b?.without.join(", ") ?? "",
});

/** Returns the assets or symbols in a list as people type it. */
export const namesOf = (text: string) =>
  text
    .toUpperCase()
    .split(/[\s,;]+/)
    .filter(Boolean);

/** Returns the fields that differ, so that the form does not undo what others have changed meanwhile. */
function ruleChange(before: Rule, after: Rule): BasketChange {
  const symbols = namesOf(after.symbols);
  const all = {
    ...(symbols.length > 0 ? { symbols } : { top: Number(after.top), without: namesOf(after.without) }),
    hold: Number(after.hold),
    quote: after.quote.trim().toUpperCase(),
  };
  return Object.fromEntries(
    Object.entries(all).filter(([key]) => before[key as keyof Rule] !== after[key as keyof Rule]),
  );
}

export const countFault = (text: string) =>
  /^\s*[1-9]\d{0,5}\s*$/.test(text) ? "" : "Enter a whole number of 1 or more.";

function BasketForm({
  all,
  strategies,
  basket,
  tested,
}: {
  all: Basket[];
  strategies: Strategy[];
  basket: Basket | undefined;
  tested: Tested | undefined;
}) {
  const book = basket && { ...basket.book, budget: basket.budget };
  const [draft, setDraft] = useState<Draft>(
    () =>
      tested?.draft ?? draftOf(strategies.find((s) => s.name === (book?.strategy ?? "trend")) ?? strategies[0]!, book),
  );
  const [rule, setRule] = useState({
    ...ruleOf(basket),
    ...(tested && {
      symbols: tested.symbols.join(", "),
      hold: String(tested.hold),
      quote: assetsOf(tested.symbols[0]!)[1],
    }),
  });
  const [first = ""] = namesOf(rule.symbols);
  // A basket keeps its kind: it has a list, or chooses its symbols.
  const given = basket ? basket.symbols !== undefined : first !== "";
  const symbolsFault = given ? (first ? "" : "Enter at least one symbol.") : countFault(rule.top);
  const strategy = strategies.find((s) => s.name === draft.strategy)!;
  const taken = !basket && all.find((b) => b.name === draft.book);
  const nameFault =
    draft.book === ""
      ? "Enter a name."
      : taken
        ? `A ${kindOf(taken)} named ${draft.book} already exists: choose another name.`
        : "";
  const change = {
    // A new basket gets the quote asset and the slots that the form shows. The node's defaults depend on the account and the list.
    ...ruleChange(basket ? ruleOf(basket) : { ...ruleOf(), quote: "", ...(given && { hold: "" }) }, rule),
    trading: book ? changesOf(strategy, book, draft).trading : settingsOf(draft, first),
  };
  const on = basket?.status === "on";
  const field = (key: keyof Rule) => ({ value: rule[key], set: (text: string) => setRule({ ...rule, [key]: text }) });
  const members = (
    <>
      <h3>Which symbols</h3>
      {(given || !basket) && (
        <Input
          label="Symbol list"
          help={
            basket
              ? "A symbol that you remove keeps its position and its exits."
              : "Such as BTC, ETH, SOL. Leave it empty for the most active ones."
          }
          error={given ? symbolsFault : ""}
          {...field("symbols")}
        />
      )}
      {!given && (
        <Input
          label="Symbols"
          help="How many of the most active symbols."
          decimal
          error={symbolsFault}
          {...field("top")}
        />
      )}
      <Input
        label="Max positions"
        help="How many symbols can be held at once. Each gets an equal share of the budget."
        decimal
        error={countFault(rule.hold)}
        {...field("hold")}
      />
      <Input label="Quote asset" help="The currency of the symbols and the budget." {...field("quote")} />
      {!given && (
        <Input label="Exclude" help="Assets or symbols that it never buys, such as WBTC, PAXG." {...field("without")} />
      )}
      {tested?.save && <Notice>Starting also saves the draft as a new version.</Notice>}
      {on && !given && <Notice>Saving also selects the symbols again.</Notice>}
    </>
  );
  return (
    <DialogForm
      title={on ? `Settings for basket ${basket.name}` : basket ? `Start basket ${basket.name}` : "Start a basket"}
      action={on ? "Save" : withMoney("Start", overview.value?.account.money ?? "")}
      ready={faultsOf(strategy, draft).length === 0 && !nameFault && !symbolsFault && !countFault(rule.hold)}
      outlook={members}
      note={<MoneyBadge />}
      run={async () => {
        if (tested?.save) change.trading.strategy = await tested.save();
        const { warnings } = await api.startBasket(draft.book, change);
        return { text: `Basket ${draft.book} is ${given ? "trading" : "choosing its symbols"}`, warnings };
      }}
    >
      <BookFields
        strategies={strategies}
        draft={draft}
        set={setDraft}
        fixed={basket !== undefined}
        perpetual={isPerpetual(first)}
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
