// Draws the trades on the price chart: fills at their prices, stops, and the candles at which the chosen trade was decided.

import type { IChartApi, IPrimitivePaneView, ISeriesApi, ISeriesPrimitive, Logical } from "lightweight-charts";
import type { Trade } from "./trades";
import type { BacktestChart } from "../api.gen";

export type Colours = Record<"buy" | "sell" | "good" | "bad" | "text" | "panel" | "flash", string>;

/** Returns the index of the candle that contains a time. */
export const indexAt = (c: BacktestChart["candles"], us: number) => Math.floor((us - c.from_us) / (c.minutes * 60_000_000));

export class Marks implements ISeriesPrimitive {
  private shown: { data: BacktestChart; selected: Trade | null; colours: Colours } | null = null;
  private redraw = () => {};
  private readonly views = [this.view("bottom", (ctx, height) => this.drawDecisions(ctx, height)), this.view("normal", (ctx) => this.drawTrades(ctx))];

  constructor(
    private readonly chart: IChartApi,
    private readonly series: ISeriesApi<"Candlestick">,
  ) {}

  attached({ requestUpdate }: { requestUpdate: () => void }): void {
    this.redraw = requestUpdate;
  }

  paneViews(): IPrimitivePaneView[] {
    return this.views;
  }

  show(data: BacktestChart, selected: Trade | null, colours: Colours): void {
    this.shown = { data, selected, colours };
    this.redraw();
  }

  /** Returns the trade with the fill that is nearest to a point, if there is one within reach of a finger. */
  tradeAt(x: number, y: number): Trade | null {
    let [best, reach]: [Trade | null, number] = [null, 24];
    for (const t of this.visible(this.shown!.data.trades)) {
      for (const f of t.fills) {
        const distance = Math.hypot(this.x(f.time_us) - x, this.y(f.price) - y);
        if (distance < reach) [best, reach] = [t, distance];
      }
    }
    return best;
  }

  private view(layer: "bottom" | "normal", draw: (ctx: CanvasRenderingContext2D, height: number) => void): IPrimitivePaneView {
    return {
      zOrder: () => layer,
      renderer: () => this.shown && { draw: (target) => target.useMediaCoordinateSpace(({ context, mediaSize }) => draw(context, mediaSize.height)) },
    };
  }

  private x(us: number): number {
    return this.chart.timeScale().logicalToCoordinate(indexAt(this.shown!.data.candles, us) as Logical) ?? 0;
  }

  private y(price: number): number {
    return this.series.priceToCoordinate(price) ?? 0;
  }

  private visible(trades: Trade[]): Trade[] {
    const { candles } = this.shown!.data;
    const range = this.chart.timeScale().getVisibleLogicalRange();
    return range ? trades.filter((t) => indexAt(candles, t.entry_time) <= range.to && (t.open || indexAt(candles, t.exit_time) >= range.from)) : [];
  }

  private drawDecisions(ctx: CanvasRenderingContext2D, height: number): void {
    const { selected, colours } = this.shown!;
    const width = Math.max(4, this.chart.timeScale().options().barSpacing);
    ctx.fillStyle = colours.flash;
    for (const d of [selected?.entry, selected?.exit]) {
      if (d) ctx.fillRect(this.x(d.candle?.start_us ?? d.time_us) - width / 2, 0, width, height);
    }
  }

  private drawTrades(ctx: CanvasRenderingContext2D): void {
    const { data, selected, colours } = this.shown!;
    const trades = this.visible(data.trades);
    const crowded = trades.length > 100;
    for (const t of trades) {
      if (!crowded || t === selected) this.drawLines(ctx, t);
      for (const f of t.fills) {
        const [x, y, size] = [this.x(f.time_us), this.y(f.price), t === selected ? 8 : crowded ? 2.5 : 6];
        const base = y + (f.side === "BUY" ? 1.7 : -1.7) * size; // the tip is at the price
        path(ctx, [[x, y], [x - size, base], [x + size, base], [x, y]]);
        ctx.fillStyle = f.side === "BUY" ? colours.buy : colours.sell;
        ctx.fill();
        if (!crowded) stroke(ctx, colours.panel);
      }
    }
    for (const f of this.visible(data.live?.trades ?? []).flatMap((t) => t.fills)) {
      ctx.beginPath();
      ctx.arc(this.x(f.time_us), this.y(f.price), 5, 0, 2 * Math.PI);
      stroke(ctx, colours.text);
    }
  }

  /** Connects the entry of a trade with its exit, and draws its stop as steps. */
  private drawLines(ctx: CanvasRenderingContext2D, t: Trade): void {
    const { data: { result }, colours } = this.shown!;
    const end = this.x(t.open ? result.to : t.exit_time);
    path(ctx, [[this.x(t.entry_time), this.y(Number(t.entry_price))], [end, this.y(Number(t.open ? result.last_price : t.exit_price))]]);
    stroke(ctx, Number(t.profit) < 0 ? colours.bad : colours.good, [2, 3]);
    const steps = (t.stops ?? []).flatMap((s, i, all): Point[] => {
      const next = all[i + 1];
      return [[this.x(s.time_us), this.y(s.price)], [next ? this.x(next.time_us) : end, this.y(s.price)]];
    });
    path(ctx, steps);
    stroke(ctx, colours.bad);
  }
}

type Point = [x: number, y: number];

function path(ctx: CanvasRenderingContext2D, points: Point[]): void {
  ctx.beginPath();
  for (const [x, y] of points) ctx.lineTo(x, y);
}

function stroke(ctx: CanvasRenderingContext2D, colour: string, dashes: number[] = []): void {
  ctx.strokeStyle = colour;
  ctx.lineWidth = 1.25;
  ctx.setLineDash(dashes);
  ctx.stroke();
}
