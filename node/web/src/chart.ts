// What all charts have in common. Their colours are the tokens of the style sheet.

import {
  CrosshairMode,
  createChart,
  type IChartApi,
  type ISeriesApi,
  type PriceFormatCustom,
  type SeriesType,
  TickMarkType,
  type Time,
} from "lightweight-charts";
import type { RefObject } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { date, day, fixed, minute, moment, signed } from "./format";
import { theme } from "./theme";

/** Returns a colour of the style sheet in the current theme. */
export function token(name: string, alpha = 1): string {
  const probe = document.body.appendChild(document.createElement("i"));
  probe.style.color = `var(--${name})`;
  const [r, g, b] = getComputedStyle(probe).color.match(/[\d.]+/g) ?? [];
  probe.remove();
  return `rgba(${r}, ${g}, ${b}, ${alpha})`;
}

/** Reports whether the window is as narrow as a phone. */
export const onPhone = () => innerWidth <= 700;

/** The options of a series without a price line and labels. */
export const plain = {
  priceLineVisible: false,
  lastValueVisible: false,
  crosshairMarkerVisible: false,
  lineWidth: 1,
} as const;

/** Returns the format of an axis with the given decimal places. */
export function axisFormat(decimals: number, withSign = false): PriceFormatCustom {
  return {
    type: "custom",
    minMove: 10 ** -decimals,
    base: 10 ** decimals, // the chart fails unless it is a power of ten, and 1 / 1e-9 is none
    formatter: (v: number) => (withSign ? signed : fixed)(v, decimals),
  };
}

/** Labels the time axis in the page's time zone. The library's own labels are in UTC. */
function tickLabel(time: Time, type: TickMarkType): string {
  const us = (time as number) * 1_000_000;
  switch (type) {
    case TickMarkType.Year:
      return day(us).slice(0, 4);
    case TickMarkType.Month:
      return date(us, us / 1000).slice(-3);
    case TickMarkType.DayOfMonth:
      return date(us, us / 1000);
    default:
      return minute(us);
  }
}

/** Creates a chart that fills the element. */
function newChart(element: HTMLElement): IChartApi {
  const hair = { color: token("field"), labelBackgroundColor: token("chosen") };
  return createChart(element, {
    autoSize: true,
    // The footer has the attribution.
    layout: {
      background: { color: "transparent" },
      fontFamily: getComputedStyle(element).fontFamily,
      fontSize: 11,
      textColor: token("text-3"),
      panes: { separatorColor: token("line") },
      attributionLogo: false,
    },
    grid: { vertLines: { visible: false }, horzLines: { color: token("grid") } },
    rightPriceScale: {
      borderVisible: false,
      scaleMargins: { top: 0.1, bottom: 0.06 },
      entireTextOnly: true,
      tickMarkDensity: 4,
    },
    timeScale: {
      borderVisible: false,
      timeVisible: true,
      minBarSpacing: 0.01,
      allowBoldLabels: false,
      lockVisibleTimeRangeOnResize: true,
      tickMarkFormatter: tickLabel,
    },
    crosshair: { mode: CrosshairMode.Normal, vertLine: hair, horzLine: hair },
    localization: { timeFormatter: (t: Time) => moment((t as number) * 1_000_000) },
    handleScroll: { vertTouchDrag: false }, // or a phone cannot scroll past the chart
  });
}

/**
 * Returns the ref for the element of a chart. The chart is created and passed to build, which may return a
 * function that cleans up. That is repeated when the theme or a value in "on" changes.
 */
export function useChart(build: (chart: IChartApi) => unknown, ...on: unknown[]): RefObject<HTMLDivElement | null> {
  const element = useRef<HTMLDivElement>(null);
  // biome-ignore lint/correctness/useExhaustiveDependencies: the caller names them
  useEffect(() => {
    if (!element.current) return;
    const chart = newChart(element.current);
    const cleanUp = build(chart);
    return () => {
      if (typeof cleanUp === "function") cleanUp();
      chart.remove();
    };
  }, [theme.value, ...on]);
  return element;
}

/** Draws on the pane of a series whenever the chart is painted. Coordinates are in CSS pixels. */
export function overlay(
  series: ISeriesApi<SeriesType>,
  zOrder: "bottom" | "normal" | "top",
  draw: (c: CanvasRenderingContext2D, size: { width: number; height: number }) => void,
): void {
  series.attachPrimitive({
    paneViews: () => [
      {
        zOrder: () => zOrder,
        renderer: () => ({
          draw: (target) => target.useMediaCoordinateSpace(({ context, mediaSize }) => draw(context, mediaSize)),
        }),
      },
    ],
  });
}
