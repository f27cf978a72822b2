// What all charts have in common.

import { createChart, TickMarkType, type IChartApi, type Time } from "lightweight-charts";
import { clock, day, moment } from "./format";

/** Returns the current value of a colour variable of the style sheet, which depends on the theme. */
export function colour(element: HTMLElement, name: string): string {
  const probe = document.createElement("span");
  probe.style.color = `var(--${name})`;
  element.append(probe);
  const found = getComputedStyle(probe).color;
  probe.remove();
  return found;
}

/** Labels the time axis in the page's time zone. The library's own labels are in UTC. */
function tickLabel(time: Time, type: TickMarkType): string {
  const us = (time as number) * 1_000_000;
  switch (type) {
    case TickMarkType.Year:
      return day(us).slice(0, 4);
    case TickMarkType.Month:
      return day(us).slice(0, 7);
    case TickMarkType.DayOfMonth:
      return day(us).slice(5);
    default:
      return clock(us).slice(0, 5);
  }
}

/** Creates a chart that fills the element. */
export function newChart(element: HTMLElement): IChartApi {
  return createChart(element, {
    autoSize: true,
    layout: { attributionLogo: false, fontFamily: getComputedStyle(element).fontFamily, fontSize: 11 },
    rightPriceScale: { borderVisible: false, entireTextOnly: true, scaleMargins: { top: 0.12, bottom: 0.12 } },
    timeScale: { borderVisible: false, timeVisible: true, rightOffset: 4, minBarSpacing: 0.01, tickMarkFormatter: tickLabel },
    localization: { timeFormatter: (t: Time) => moment((t as number) * 1_000_000) },
    handleScale: { axisPressedMouseMove: true },
  });
}

/** Applies the colours of the page's current theme to a chart. */
export function paint(chart: IChartApi, element: HTMLElement): void {
  const line = colour(element, "line");
  chart.applyOptions({
    layout: { background: { color: "transparent" }, textColor: colour(element, "quiet") },
    grid: { vertLines: { color: line }, horzLines: { color: line } },
  });
}
