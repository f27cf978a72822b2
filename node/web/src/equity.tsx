// The chart of profit over time.

import { useEffect, useRef, useState } from "preact/hooks";
import { BaselineSeries, type IChartApi, type ISeriesApi, type UTCTimestamp } from "lightweight-charts";
import * as api from "./api";
import { colour, newChart, paint } from "./chart";
import { add } from "./decimal";
import { theme } from "./theme";
import { Choice, Section } from "./ui";
import type { EquityPoint } from "./api.gen";

const ranges = [1, 7, 30, 365] as const; // days

/** Shows the profit over time in an asset that the user chooses, including unrealized profit. */
export function Equity({ assets, withFees }: { assets: string[]; withFees: string[] }) {
  const [days, setDays] = useState<(typeof ranges)[number]>(7);
  const [chosen, setAsset] = useState("");
  const [points, setPoints] = useState<EquityPoint[]>([]);
  const asset = assets.includes(chosen) ? chosen : (assets[0] ?? "");
  useEffect(() => {
    let current = true;
    const read = () =>
      api.equity((Date.now() - days * 86_400_000) * 1000).then(
        (p) => current && setPoints(p),
        () => undefined, // the banner shows that the node does not answer
      );
    void read();
    const timer = setInterval(read, 60_000); // the node records a point each minute
    return () => {
      current = false;
      clearInterval(timer);
    };
  }, [days]);
  const own = points.filter((p) => p.asset === asset);
  return (
    <Section
      title={`Profit over time, in ${asset}${withFees.includes(asset) ? ", before fees in other assets" : ""}`}
      extra={
        <span class="badges">
          {assets.length > 1 && <Choice legend="Asset" options={assets} name={(a) => a} chosen={asset} choose={setAsset} />}
          <Choice legend="Time range" options={ranges} name={(d) => (d === 365 ? "1 year" : d === 1 ? "1 day" : `${d} days`)} chosen={days} choose={setDays} />
        </span>
      }
    >
      {own.length < 2 ? <p class="empty">The chart appears after two minutes of trading.</p> : <EquityChart asset={asset} points={own} />}
    </Section>
  );
}

function EquityChart({ asset, points }: { asset: string; points: EquityPoint[] }) {
  const place = useRef<HTMLDivElement>(null);
  const parts = useRef<{ chart: IChartApi; series: ISeriesApi<"Baseline"> } | null>(null);
  const look = theme.value;
  useEffect(() => {
    const chart = newChart(place.current!);
    chart.applyOptions({ timeScale: { rightOffset: 0, fixLeftEdge: true, fixRightEdge: true }, handleScroll: { vertTouchDrag: false } });
    parts.current = { chart, series: chart.addSeries(BaselineSeries, { baseValue: { type: "price", price: 0 }, lineWidth: 2, priceLineVisible: false, lastValueVisible: false }) };
    return () => chart.remove();
  }, []);
  useEffect(() => {
    const { chart, series } = parts.current!;
    const [good, bad] = [colour(place.current!, "good"), colour(place.current!, "bad")];
    paint(chart, place.current!);
    series.applyOptions({
      topLineColor: good, topFillColor1: "transparent", topFillColor2: "transparent",
      bottomLineColor: bad, bottomFillColor1: "transparent", bottomFillColor2: "transparent",
    });
  }, [look]);
  useEffect(() => {
    const { chart, series } = parts.current!;
    series.setData(points.map((p) => ({ time: (p.time_us / 1_000_000) as UTCTimestamp, value: Number(add(p.realized, p.unrealized)) })));
    chart.timeScale().fitContent();
  }, [points]);
  return <div ref={place} class="chart equity" role="img" aria-label={`Profit over time in ${asset}`} />;
}
