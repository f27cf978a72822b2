// The strategies of a symbol, each with its state, money, settings and buttons.

import * as api from "../api";
import type { Book, Position, Profit, Strategy, Why } from "../api.gen";
import { hasMargin } from "../atrisk";
import { changeBasket } from "../basketsettings";
import { budgetText } from "../budget";
import { sign } from "../decimal";
import { fixed, gain, isPerpetual, nothing, rough, sentence, share } from "../format";
import { holds } from "../orders";
import { isGrid } from "../ownparams";
import { assets, pauseOf, statuses } from "../prices";
import { gridProfitOf, sumOf } from "../profit";
import { rangeText } from "../results/grid";
import { backtest, stopItems, strategyItems } from "../start/actions";
import { changeStrategy, startStrategy } from "../start/open";
import { budgetOfBook, byHand, groupOf, inPortfolio, strategyOf } from "../start/plan";
import { Badge, Button, Empty, Gain, Icon, Loading, Menu, Meter, State, useAnswer } from "../ui";
import { AtRisk, useWhy, WhyLine } from "../why";
import type { Feed } from "./feed";
import { protectedLots, settingsText, stopText } from "./words";

export function Strategies({ feed, books }: { feed: Feed; books: Book[] }) {
  const { symbol } = feed;
  const all = useAnswer(api.strategies, books.map((b) => b.strategy).join());
  const why = useWhy(books.length > 0 ? symbol : undefined);
  if (!feed.loaded.value && feed.error.value === "") return <Loading />;
  if (books.length === 0) {
    return (
      <Empty title="No strategy trades this symbol yet">
        <Button
          need="trade"
          icon="plus"
          label={`Start a strategy on ${symbol}`}
          onClick={() => startStrategy({ symbol })}
        >
          Start a strategy
        </Button>
      </Empty>
    );
  }
  const held = [...feed.positions.value.values()].filter(holds);
  const profits = feed.currentProfits;
  return (
    <>
      {books.map((b) => (
        <Card
          key={b.book}
          symbol={symbol}
          book={b}
          why={why}
          strategy={strategyOf(b, all ?? [])}
          profit={profits.find((p) => p.book === b.book)}
          held={held.filter((p) => p.book === b.book)}
        />
      ))}
      {statuses.value.get(symbol)?.waiting?.map((text) => (
        <p key={text} class="book dim">
          <small>{text}</small>
        </p>
      ))}
    </>
  );
}

interface CardProps {
  symbol: string;
  book: Book;
  why: Why | string | null;
  strategy: Strategy;
  profit: Profit | undefined;
  /** Its positions that hold something. */
  held: Position[];
}

function Card({ symbol, book: b, why, strategy, profit: p, held }: CardProps) {
  const quote = assets(symbol)[1];
  const total = p && sumOf([p]);
  const budget = p?.present_budget ?? budgetOfBook(b);
  const part = (amount = "0") => Number(amount) / Number(budget);
  const settings = inPortfolio(b) ? "" : settingsText(b, strategy);
  const grid = isGrid(b.strategy) && p && gridProfitOf(p);
  const range = isGrid(b.strategy) && rangeText(symbol, b);
  const stop = stopText(b, held, isPerpetual(symbol));
  return (
    <article class="book" aria-label={b.book}>
      <div class="row">
        <h3 title={b.book}>{b.book}</h3>
        <small>
          <State status={b.status} holding={held.length} pausedUntil={pauseOf(symbol, b.book)} />
        </small>
        {b.basket && <Badge>{groupOf(b)}</Badge>}
        {total && (
          <span class="row end">
            <Gain amount={total.profit} asset={quote} />
            {!byHand(b) && sign(total.budget) > 0 && (
              <small class="num dim">{share(total.profit, total.budget, 1)}</small>
            )}
          </span>
        )}
      </div>
      {b.reason && <small class="warn">{sentence(b.reason)}</small>}
      {!byHand(b) && <WhyLine why={why} symbol={symbol} book={b.book} />}
      <div class="limits">
        <span class="dim">Invested</span>
        {sign(budgetOfBook(b)) > 0 ? <Meter used={part(p?.invested)} pending={part(p?.buying)} /> : <span />}
        <span class="num">
          {rough(p?.invested ?? "0", quote)}{" "}
          {sign(budgetOfBook(b)) > 0 && <span class="dim">of {rough(budget, quote)}</span>}
        </span>
      </div>
      <dl class="pairs small">
        {settings && (
          <>
            <dt>Settings</dt>
            <dd title={settings}>{settings}</dd>
          </>
        )}
        {range && (
          <>
            <dt>Range</dt>
            <dd>{range}</dd>
          </>
        )}
        {grid && (
          <>
            <dt>Grid profit</dt>
            <dd>{grid.profit ? gain(grid.profit, quote) : nothing}</dd>
            <dt>Unrealized</dt>
            <dd>{grid.unrealized ? gain(grid.unrealized, quote) : nothing}</dd>
          </>
        )}
        {isPerpetual(symbol) && (
          <>
            <dt>Funding</dt>
            <dd>{gain(p?.funding ?? "0", quote)}</dd>
            <dt>Leverage</dt>
            <dd>{b.leverage ?? 1}×</dd>
          </>
        )}
        {p?.present_budget && (
          <>
            <dt>Budget</dt>
            <dd>
              {budgetText(b.budget, p.present_budget, quote)}
              {b.reinvest && ", reinvesting"}
            </dd>
          </>
        )}
        {held.filter(hasMargin).map((position) => (
          <AtRisk key={position.number} of={position} />
        ))}
        <dt>Stop-loss</dt>
        <dd class={stop.tone}>{stop.text}</dd>
        {p && p.counted > 0 && (
          <>
            <dt>Won</dt>
            <dd title={`Realized: ${gain(p.profit_day, quote)} in 24 hours, ${gain(p.profit_week, quote)} in 7 days`}>
              {fixed(p.won, 0)} of {fixed(p.counted, 0)}
            </dd>
          </>
        )}
      </dl>
      {b.strategy === "grid" && held.length > 0 && <small class="dim">{protectedLots(held, true)}</small>}
      <Buttons symbol={symbol} book={b} holding={held.length} />
    </article>
  );
}

function Buttons({ symbol, book: b, holding }: { symbol: string; book: Book; holding: number }) {
  const settings = () => (b.basket ? changeBasket(b.book) : changeStrategy(symbol, b.book));
  return (
    <div class="row">
      <Button small need="trade" label={`Settings for ${b.book}`} onClick={settings}>
        Settings
      </Button>
      {!byHand(b) && !inPortfolio(b) && (
        <Button small label={`Backtest ${b.book}`} onClick={() => backtest(symbol, b)}>
          Backtest
        </Button>
      )}
      <span class="end" />
      {!b.basket && b.status !== "on" && (
        <Button small need="trade" label={`Start ${b.book}`} onClick={() => startStrategy({ symbol, book: b.book })}>
          Start
        </Button>
      )}
      {!b.basket && b.status === "on" ? (
        <Menu
          label={`Stop ${b.book}`}
          class="button small"
          button={
            <>
              Stop
              <Icon name="down" />
            </>
          }
          items={stopItems(symbol, b, holding)}
        />
      ) : (
        <Menu
          label={`More for ${b.book}`}
          class="button quiet square small"
          items={strategyItems(symbol, b, holding)}
        />
      )}
    </div>
  );
}
