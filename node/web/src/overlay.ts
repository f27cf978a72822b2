// Draws the bot's fills, buy orders, targets and stops over the candles of a symbol.

import type { IChartApi, IPrimitivePaneView, ISeriesApi, ISeriesPrimitive, UTCTimestamp } from "lightweight-charts";
import { placeLabels, placeMarks } from "./layout";
import type { Bar, Level, Mark } from "./series";

export interface Shown {
  marks: Mark[];
  levels: Level[];
  /** back is the colour of the background. */
  colours: Record<Level["kind"] | "sell" | "back", string>;
}

/** In pixels: the width that a mark needs with its number, and the height of a label. */
const [markWidth, labelHeight] = [22, 17];

/** Labels have a price in charts that are at least so many pixels wide. */
const roomy = 520;

/** Returns the pixels that labels need to the right of the last candle, in a chart of a width. */
export const labelRoom = (width: number): number => (width >= roomy ? 160 : 88);

export class Overlay implements ISeriesPrimitive {
  bars: Bar[] = [];
  private shown: Shown | null = null;
  private redraw = () => {};
  private readonly views: IPrimitivePaneView[] = [{
    renderer: () => ({
      draw: (target) => target.useMediaCoordinateSpace(({ context, mediaSize }) => {
        if (!this.shown) return;
        context.font = `11px ${this.chart.options().layout.fontFamily}`;
        context.textBaseline = "middle";
        this.drawLevels(context, this.shown, mediaSize.width, mediaSize.height);
        this.drawMarks(context, this.shown);
      }),
    }),
  }];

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

  show(shown: Shown): void {
    this.shown = shown;
    this.redraw();
  }

  private drawMarks(ctx: CanvasRenderingContext2D, { marks, colours }: Shown): void {
    const scale = this.chart.timeScale();
    ctx.textAlign = "center";
    for (const m of placeMarks(marks, this.bars, markWidth / scale.options().barSpacing)) {
      const [x, edge] = [scale.timeToCoordinate(m.time as UTCTimestamp), this.series.priceToCoordinate(m.price)];
      if (x === null || edge === null) continue;
      const away = m.side === "BUY" ? 1 : -1;
      ctx.fillStyle = m.side === "BUY" ? colours.buy : colours.sell;
      ctx.beginPath();
      ctx.moveTo(x, edge + 4 * away);
      ctx.lineTo(x - 6, edge + 14 * away);
      ctx.lineTo(x + 6, edge + 14 * away);
      ctx.fill();
      if (m.count > 1) ctx.fillText(String(m.count), x, edge + 22 * away, markWidth - 2);
    }
  }

  private drawLevels(ctx: CanvasRenderingContext2D, { levels, colours }: Shown, width: number, height: number): void {
    const placed = levels.flatMap((l) => {
      const y = this.series.priceToCoordinate(l.price);
      return y === null ? [] : [{ ...l, y: Math.round(y) }];
    });
    ctx.setLineDash([3, 4]);
    ctx.lineWidth = 1;
    for (const { kind, y } of placed) {
      ctx.strokeStyle = colours[kind];
      ctx.beginPath();
      ctx.moveTo(0, y + 0.5);
      ctx.lineTo(width, y + 0.5);
      ctx.stroke();
    }
    ctx.setLineDash([]);
    ctx.textAlign = "right";
    for (const l of placeLabels(placed, labelHeight, height)) {
      const text = [l.beyond, l.kind, l.count > 1 && `×${l.count}`, width >= roomy && this.series.priceFormatter().format(l.price)].filter(Boolean).join(" ");
      const length = ctx.measureText(text).width + 8;
      ctx.fillStyle = colours[l.kind];
      ctx.fillRect(width - length - 2, l.y - labelHeight / 2 + 0.5, length, labelHeight - 1);
      ctx.fillStyle = colours.back;
      ctx.fillText(text, width - 6, l.y + 1);
    }
  }
}
