// Draws the positions on the price chart: fills at their prices, and the time and the stops of the chosen one.

import type { IChartApi, IPrimitivePaneView, ISeriesApi, ISeriesPrimitive, Logical } from "lightweight-charts";
import type { BacktestChart, ChartTrade } from "../api.gen";
import { token } from "../chart";
import { indexAt } from "./series";

export class Marks implements ISeriesPrimitive {
  private shown: { data: BacktestChart; selected: ChartTrade | null } | null = null;
  private readonly colours = {
    buy: token("accent"),
    sell: token("text"),
    line: token("text-2"),
    stop: token("warn"),
    panel: token("panel"),
    band: token("accent", 0.07),
  };
  private redraw = () => {};
  private readonly views = [
    this.view("bottom", (ctx, height) => this.drawChosen(ctx, height)),
    this.view("top", (ctx) => this.drawPositions(ctx)),
  ];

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

  show(data: BacktestChart, selected: ChartTrade | null): void {
    this.shown = { data, selected };
    this.redraw();
  }

  /** Returns the position with the fill that is nearest to a point, if there is one within reach of a finger. */
  positionAt(x: number, y: number): ChartTrade | null {
    let [best, reach]: [ChartTrade | null, number] = [null, 24];
    for (const t of this.visible(this.shown!.data.trades)) {
      for (const f of t.fills) {
        const distance = Math.hypot(this.x(f.time_us) - x, this.y(f.price) - y);
        if (distance < reach) [best, reach] = [t, distance];
      }
    }
    return best;
  }

  private view(
    layer: "bottom" | "top",
    draw: (ctx: CanvasRenderingContext2D, height: number) => void,
  ): IPrimitivePaneView {
    return {
      zOrder: () => layer,
      renderer: () =>
        this.shown && {
          draw: (target) => target.useMediaCoordinateSpace(({ context, mediaSize }) => draw(context, mediaSize.height)),
        },
    };
  }

  private x(us: number): number {
    return this.chart.timeScale().logicalToCoordinate(indexAt(this.shown!.data.candles, us) as Logical) ?? 0;
  }

  private y(price: number): number {
    return this.series.priceToCoordinate(price) ?? 0;
  }

  private visible(trades: ChartTrade[]): ChartTrade[] {
    const { candles } = this.shown!.data;
    const range = this.chart.timeScale().getVisibleLogicalRange();
    return range
      ? trades.filter(
          (t) => indexAt(candles, t.entry_time) <= range.to && (t.open || indexAt(candles, t.exit_time) >= range.from),
        )
      : [];
  }

  private end(t: ChartTrade): number {
    return this.x(t.open ? this.shown!.data.result.to : t.exit_time);
  }

  /** Shades the time from the candle at which the chosen position was decided to its sale, and draws its stop as steps. */
  private drawChosen(ctx: CanvasRenderingContext2D, height: number): void {
    const t = this.shown!.selected;
    if (!t) return;
    const [from, end] = [this.x(t.entry?.candle?.start_us ?? t.entry_time), this.end(t)];
    ctx.fillStyle = this.colours.band;
    ctx.fillRect(from, 0, Math.max(4, end - from), height);
    const steps = (t.stops ?? []).flatMap((s, i, all): Point[] => {
      const next = all[i + 1];
      return [
        [this.x(s.time_us), this.y(s.price)],
        [next ? this.x(next.time_us) : end, this.y(s.price)],
      ];
    });
    path(ctx, steps);
    stroke(ctx, this.colours.stop, 1, [3, 3]);
  }

  private drawPositions(ctx: CanvasRenderingContext2D): void {
    const { data, selected } = this.shown!;
    const { colours } = this;
    const positions = this.visible(data.trades);
    const crowded = positions.length > 100;
    for (const t of positions) {
      const small = crowded && t !== selected;
      if (!small) {
        const exit = Number(t.open ? data.result.last_price : t.exit_price);
        path(ctx, [
          [this.x(t.entry_time), this.y(Number(t.entry_price))],
          [this.end(t), this.y(exit)],
        ]);
        stroke(ctx, colours.line, 1, [2, 3]);
      }
      for (const f of t.fills) {
        const [x, y, size] = [this.x(f.time_us), this.y(f.price), small ? 2.5 : 5];
        const base = y + (f.side === "BUY" ? 1.6 : -1.6) * size; // the tip is at the price
        path(ctx, [
          [x, y],
          [x - size, base],
          [x + size, base],
          [x, y],
        ]);
        if (!small) stroke(ctx, colours.panel, 3);
        ctx.fillStyle = f.side === "BUY" ? colours.buy : colours.sell;
        ctx.fill();
      }
    }
    for (const f of this.visible(data.live?.trades ?? []).flatMap((t) => t.fills)) {
      ctx.beginPath();
      ctx.arc(this.x(f.time_us), this.y(f.price), 5, 0, 2 * Math.PI);
      stroke(ctx, colours.sell, 1.25);
    }
  }
}

type Point = [x: number, y: number];

function path(ctx: CanvasRenderingContext2D, points: Point[]): void {
  ctx.beginPath();
  for (const [x, y] of points) ctx.lineTo(x, y);
}

function stroke(ctx: CanvasRenderingContext2D, colour: string, width: number, dashes: number[] = []): void {
  ctx.strokeStyle = colour;
  ctx.lineWidth = width;
  ctx.lineJoin = "round";
  ctx.setLineDash(dashes);
  ctx.stroke();
}
