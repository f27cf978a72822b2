// The dialogs to start and change a basket.

import { useState } from "preact/hooks";
import * as api from "./api";
import type { Basket, Strategy } from "./api.gen";
import { BasketDialog } from "./basketdialog";
import { countFault, namesOf, needsStart, type Rule, ruleChange, ruleOf, symbolsOf } from "./basketdraft";
import { afterLoss, lostOf } from "./budget";
import {
  changesOf,
  type Draft,
  draftOf,
  draftOver,
  faultsOf,
  fittingBudget,
  sameStrategy,
  settingsOf,
  withBudget,
} from "./draft";
import { useEntries, useForm, useRejection } from "./form";
import { assetsOf, isPerpetual } from "./format";
import { Loaded } from "./loaded";
import { isDCA } from "./ownparams";
import { hasWeights, kindOf } from "./portfolio/draft";
import { PortfolioForm } from "./portfolio/form";
import { useScriptExits } from "./start/exits";
import { BookFields } from "./start/fields";
import { Replaced, type Trial } from "./start/open";
import { BasketOutlook, type Period } from "./start/outlook";
import { PlannedPurchases, usePlan } from "./start/purchases";
import { overview } from "./store";
import { confirm, DialogForm, Input, Notice, openDialog } from "./ui";

/** A basket that was tested in the workbench. */
interface Tested extends Pick<Trial, "strategy" | "testedIn"> {
  symbols: string[];
  hold: number;
  period: Period;
  /** A draft of a script. save stores it and returns its version, which will probably be id. open shows that. */
  unsaved?: { source: string; id: string; save: () => Promise<string>; open: (id: string) => Promise<void> };
}

/** Opens the form that starts a basket or a portfolio again. Without a name, it creates a basket. */
export const startBasket = (name?: string, tested?: Tested) => open(true, name, tested);

/** Opens the form that changes the settings of a basket or a portfolio. */
export const changeBasket = (name: string) => open(false, name);

function open(start: boolean, name: string | undefined, tested?: Tested): void {
  openDialog(() => (
    <Loaded
      title={start ? `Start ${name ?? "a basket"}` : `Settings for ${name}`}
      subject={name && `basket/${name}`}
      load={api.baskets}
    >
      {(all, strategies) => {
        // A script from the workbench takes the place of its earlier version.
        const basket = all.find(
          (b) => b.name === name && (!tested || sameStrategy(b.book, { strategy: tested.strategy.name })),
        );
        if (!basket && !start) return <DialogForm title={`Settings for ${name}`} ended={`${name} has been removed.`} />;
        return basket && hasWeights(basket) ? (
          <PortfolioForm all={all} basket={basket} start={start} />
        ) : (
          <BasketForm
            all={all}
            strategies={tested ? [tested.strategy] : strategies}
            basket={basket}
            tested={tested}
            start={start && !(tested && basket?.status === "on")}
          />
        );
      }}
    </Loaded>
  ));
}

/** Asks for confirmation, and then shuts down the book of a basket in a symbol, which is no member from then on. */
export function leaveOut(symbol: string, name: string): void {
  confirm({
    title: `Exclude ${symbol} from basket ${name}?`,
    text: "The basket opens no new position in it. An open one closes as planned, and a deal keeps its safety orders. To undo this, change the symbols in the basket's settings.",
    action: "Exclude",
    run: async (send) => {
      await send(api.change(symbol, { book: name, trading: { status: "shutdown" } }));
      return `${symbol} is excluded from basket ${name}`;
    },
  });
}

function BasketForm({
  all,
  strategies,
  basket,
  tested,
  start,
}: {
  all: Basket[];
  strategies: Strategy[];
  basket: Basket | undefined;
  tested: Tested | undefined;
  start: boolean;
}) {
  const book = basket && { ...basket.book, budget: basket.budget };
  const [{ strategyName }, choose] = useEntries({ strategyName: book?.strategy ?? "trend" });
  const setStrategy = (strategyName: string) => choose({ strategyName });
  const strategy = strategies.find((s) => s.name === strategyName) ?? strategies[0]!;
  const [typedName, setName] = useState<string | null>(null);
  const [rule, setRule] = useEntries({
    ...ruleOf(basket, overview.value?.default_quote),
    ...(tested &&
      !basket && {
        symbols: tested.symbols.join(", "),
        hold: String(tested.hold),
        quote: assetsOf(tested.symbols[0]!)[1],
      }),
  });
  const waited = Boolean(basket?.on_signal);
  const [{ onSignal }, setStart] = useEntries({ onSignal: waited });
  const quote = rule.quote.trim().toUpperCase();
  const symbols = symbolsOf(rule.symbols, quote);
  const onBench = tested?.testedIn(symbols.join());
  const initial = (): Draft => {
    if (onBench) return book ? draftOver(strategy, book, onBench.draft, onBench.moved) : onBench.draft;
    if (book) return draftOf(strategy, book);
    const usual = ruleOf(undefined, overview.value?.default_quote);
    const budget = fittingBudget(overview.value?.account.limits, usual.quote, 1 / Number(usual.hold));
    return withBudget(draftOf(strategy), budget);
  };
  const { draft, set: setDraft } = useForm({ strategy, symbol: symbols.join(), basket: true }, initial);
  const { rejected, reject } = useRejection(draft, rule);
  const name = typedName ?? basket?.name ?? draft.book;
  const [first = ""] = namesOf(rule.symbols);
  // A basket keeps its kind: it has a list, or chooses its symbols.
  const given = basket ? basket.symbols !== undefined : first !== "";
  const symbolsFault = given ? (first ? "" : "Enter at least one symbol.") : countFault(rule.top);
  const taken = !basket && all.find((b) => b.name === name);
  const nameFault =
    name === ""
      ? "Enter a name."
      : taken
        ? `A ${kindOf(taken)} named ${name} already exists: choose another name.`
        : "";
  const declared = useScriptExits(strategy, draft, book?.script_exits, tested?.unsaved?.source);
  const { trading, list } = book
    ? changesOf(strategy, book, { ...draft, strategy: tested?.unsaved?.id ?? draft.strategy }, declared)
    : { trading: settingsOf(draft, first), list: [] };
  const change = { ...ruleChange(rule, basket), ...(onSignal !== waited && { on_signal: onSignal }), trading };
  const field = (key: keyof Rule) => ({ value: rule[key], set: (text: string) => setRule({ [key]: text }) });
  const valid = faultsOf(strategy, draft).length === 0 && !symbolsFault && !countFault(rule.hold);
  const [sample = ""] = symbols;
  const plans = isPerpetual(sample) && isDCA(draft.strategy);
  const lost = lostOf(basket?.budget, basket?.present_budget);
  const spendable = afterLoss(draft, lost);
  const plan = usePlan(sample, spendable, valid && plans, Number(rule.hold));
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
      <div class="fields">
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
          label={onSignal ? "Max deals" : "Max positions"}
          help="Each gets an equal share of the budget."
          decimal
          error={countFault(rule.hold)}
          {...field("hold")}
        />
        <Input label="Quote asset" {...field("quote")} />
      </div>
      {!given && (
        <Input label="Exclude" help="Assets or symbols that it never buys, such as WBTC, PAXG." {...field("without")} />
      )}
      {plans && <PlannedPurchases symbol={sample} plan={plan} />}
      {tested?.unsaved && <Notice>This also saves the draft as a new version.</Notice>}
      {basket && !start && !given && needsStart(basket, change) && (
        <Notice>Saving also selects the symbols again.</Notice>
      )}
    </>
  );
  return (
    <BasketDialog
      kind={onSignal ? "signal basket" : "basket"}
      name={name}
      basket={basket}
      start={start}
      change={change}
      valid={valid && !nameFault}
      unsaved={tested?.unsaved}
      reject={reject}
      outlook={
        <BasketOutlook
          symbols={symbols}
          quote={quote}
          slots={Number(rule.hold) || 1}
          draft={spendable}
          valid={valid}
          declared={declared}
          changes={list}
          source={tested?.unsaved?.source}
          period={tested?.period}
          onSignal={onSignal}
        />
      }
    >
      {basket && onBench && (
        <Replaced
          title={`The basket ${basket.name} exists`}
          starts={start}
          trial={{ strategy, draft: onBench.draft }}
          draft={draft}
          declared={declared}
          set={setDraft}
        >
          <button type="button" class="link" onClick={() => startBasket(undefined, tested)}>
            Start another basket
          </button>
          .
        </Replaced>
      )}
      <BookFields
        strategies={strategies}
        choose={setStrategy}
        rejected={rejected ?? plan.rejected}
        lost={lost}
        draft={draft}
        declared={declared}
        set={setDraft}
        book={book}
        unsaved={Boolean(tested?.unsaved)}
        perpetual={isPerpetual(first)}
        quote={quote}
        slots={Number(rule.hold) || 1}
        below={members}
        signal={{ on: onSignal, set: (onSignal) => setStart({ onSignal }) }}
        beside={!basket && <Input label="Name" error={nameFault} value={name} set={(text) => setName(text.trim())} />}
      />
    </BasketDialog>
  );
}
