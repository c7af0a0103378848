// Renders a report's timeline as static SVG, so the page needs no script or chart library. Colours are the page's CSS variables,
// so one drawing works in light mode, dark mode and print.

import { CustomChart } from "echarts/charts";
import { GridComponent } from "echarts/components";
import * as echarts from "echarts/core";
import { SVGRenderer } from "echarts/renderers";
import type { Report } from "../../report";
import { clockText, type LogRow } from "./log";

echarts.use([CustomChart, GridComponent, SVGRenderer]);

// Sizes in SVG units, which the page scales to its width.
// "wide" is for large screens, "middle" for small screens and print, "narrow" for phones.
const sizes = [
  { size: "wide", width: 1040, labels: 150, letters: 22, tickUnits: 120 },
  { size: "middle", width: 700, labels: 130, letters: 19, tickUnits: 100 },
  { size: "narrow", width: 340, labels: 96, letters: 14, tickUnits: 76 },
] as const;
const rowUnits = 26;
const topUnits = 28;
const rightUnits = 40;
/** The width of a time such as 12:00:00 in a wide font, with a gap. */
const timeUnits = 64;
const text = { color: "var(--ink)", fontFamily: "inherit", fontSize: 12 };
const line = { lineStyle: { color: "var(--line)" } };

interface Drawing {
  readonly size: (typeof sizes)[number]["size"];
  readonly svg: string;
}

/**
 * Draws health over time, once for each screen size, with one row per service. Numbered markers above the rows refer to the entries
 * of `log`. Returns no drawing if every service stayed up. `id` prefixes all ids in the SVG.
 */
export function drawTimeline(report: Report, log: readonly LogRow[], id: string): readonly Drawing[] {
  const spans = report.lanes.flatMap((lane) => lane.spans);
  if (spans.every(({ health }) => health === "up")) return [];
  const marks = log.filter(({ mark }) => mark !== undefined);
  // Start at the first event, and skip the healthy time before it.
  const from = log[0]?.atSeconds ?? 0;
  const to = Math.max(from + 1, ...spans.map(({ toSeconds }) => toSeconds), ...marks.map(({ atSeconds }) => atSeconds));
  return sizes.map((layout) => ({
    size: layout.size,
    svg: draw(report, marks, { from, to }, layout, `${id}-${layout.size}`),
  }));
}

function draw(
  report: Report,
  marks: readonly LogRow[],
  { from, to }: { readonly from: number; readonly to: number },
  { width, labels, letters, tickUnits }: (typeof sizes)[number],
  id: string,
): string {
  const plotUnits = width - labels - rightUnits;
  const height = topUnits + report.lanes.length * rowUnits + 28;
  const chart = echarts.init(null, null, { renderer: "svg", ssr: true, width, height });
  const ticks = ticksBetween(from, to, (to - from) / plotUnits, tickUnits, report.startsAt);
  const flags = flagsOf(marks, (seconds) => ((seconds - from) / (to - from)) * plotUnits, width - labels);
  try {
    chart.setOption({
      animation: false,
      grid: { left: labels, right: rightUnits, top: topUnits, bottom: 28 },
      xAxis: {
        type: "value",
        min: from,
        max: to,
        axisLine: line,
        axisTick: { customValues: ticks, ...line },
        splitLine: { show: false },
        axisLabel: {
          ...text,
          customValues: ticks,
          formatter: (seconds: number) => {
            const time = clockText(report, seconds);
            return to - from > 600 ? time.replace(/:\d\d$/, "") : time;
          },
        },
      },
      yAxis: {
        type: "category",
        // Key rows by index, because two shortened names may be equal.
        data: report.lanes.map((_, row) => row),
        inverse: true,
        axisTick: { show: false },
        axisLine: line,
        axisLabel: {
          ...text,
          interval: 0,
          formatter: (row: string) => shorten(report.lanes[Number(row)]?.name ?? "", letters),
        },
      },
      series: [
        {
          type: "custom",
          silent: true,
          data: report.lanes.flatMap(({ spans }, row) =>
            spans.map(({ fromSeconds, toSeconds, health }) => ({
              value: [row, Math.max(from, fromSeconds), Math.max(from, toSeconds)],
              itemStyle: { color: `var(--${health})` },
            })),
          ),
          encode: { x: [1, 2], y: 0 },
          renderItem: drawSpan,
        },
        {
          type: "custom",
          silent: true,
          clip: false,
          data: flags.map(({ atSeconds }) => [0, atSeconds]),
          encode: { x: 1, y: 0 },
          renderItem: (params: { readonly dataIndex: number }, api: SpanApi) =>
            drawFlag(flags[params.dataIndex], api, report.lanes.length * rowUnits),
        },
      ],
    });
    // Remove the fixed size, because the page sets it. Screen readers treat the SVG as one image; the log has the same data as text.
    return (
      chart
        .renderToSVGString()
        .replace(/<svg width="\d+" height="\d+"/, "<svg")
        // Remove the hover styles. They are not needed, and their class names come from a process-wide counter, so they are not stable.
        .replace(/\sclass="[^"]*"/g, "")
        .replace(/<style[\s\S]*?<\/style>/g, "")
        // The library's ids also come from a process-wide counter, so replace them with stable ones.
        .replace(/\bzr\d+-/g, `${id}-`)
    );
  } finally {
    chart.dispose();
  }
}

interface SpanApi {
  value(dimension: number): number;
  coord(data: readonly number[]): readonly number[];
  visual(key: string): string;
}

function drawSpan(_: unknown, api: SpanApi): object {
  const row = api.value(0);
  const [left = 0, middle = 0] = api.coord([api.value(1), row]);
  const [right = 0] = api.coord([api.value(2), row]);
  const height = 16;
  // The minimum width keeps a very short span visible.
  const shape = { x: left, y: middle - height / 2, width: Math.max(2, right - left), height };
  return { type: "rect", shape, style: { fill: api.visual("color") } };
}

/** The marker for one log row, or for several rows that are too close to draw separately. */
interface Flag {
  readonly atSeconds: number;
  readonly text: string;
  readonly width: number;
  readonly isFault: boolean;
  /** The event's text, shortened to fit. Empty if the marker covers several rows. */
  readonly name: string;
}

/** Groups log rows into markers. `unitsAt` maps a time to its position on the axis; `endUnits` is the right edge of the drawing. */
function flagsOf(marks: readonly LogRow[], unitsAt: (seconds: number) => number, endUnits: number): readonly Flag[] {
  const groups: LogRow[][] = [];
  for (const row of marks) {
    const last = groups.at(-1);
    const [first = row] = last ?? [];
    if (last !== undefined && unitsAt(row.atSeconds) <= unitsAt(first.atSeconds) + widthOf(last) + 1) last.push(row);
    else groups.push([row]);
  }
  return groups.flatMap((rows, index) => {
    const [first] = rows;
    if (first === undefined) return [];
    const next = groups[index + 1]?.[0];
    const width = widthOf(rows);
    const space = (next === undefined ? endUnits : unitsAt(next.atSeconds)) - unitsAt(first.atSeconds) - width - 10;
    const letters = Math.floor(space / 6.5);
    const name = rows.length > 1 || letters < 8 ? "" : shorten(first.title || first.text, letters);
    const isFault = rows.some(({ word }) => word === "fault");
    return [{ atSeconds: first.atSeconds, text: numbersOf(rows), width, isFault, name }];
  });
}

function numbersOf(rows: readonly LogRow[]): string {
  const [first, last] = [rows[0]?.mark, rows.at(-1)?.mark];
  return first === last ? String(first) : `${first}-${last}`;
}

function widthOf(rows: readonly LogRow[]): number {
  return 8 + 7 * numbersOf(rows).length;
}

function drawFlag(flag: Flag | undefined, api: SpanApi, lanesUnits: number): object {
  const [x = 0] = api.coord([api.value(1), 0]);
  if (flag === undefined) return { type: "group", children: [] };
  const fill = flag.isFault ? "var(--down)" : "var(--ink)";
  const top = topUnits - 22;
  const pole = { x1: x, y1: top, x2: x, y2: topUnits + lanesUnits };
  const cloth = { x, y: top, width: flag.width, height: 16, r: [0, 3, 3, 0] };
  const label = { x: x + flag.width / 2, y: top + 8, text: flag.text, align: "center", verticalAlign: "middle" };
  return {
    type: "group",
    children: [
      { type: "line", shape: pole, style: { stroke: fill, lineWidth: 1 } },
      { type: "rect", shape: cloth, style: { fill } },
      { type: "text", style: { ...label, fill: "var(--card)", fontFamily: "inherit", fontSize: 11, fontWeight: 600 } },
      {
        type: "text",
        style: {
          x: x + flag.width + 5,
          y: top + 8,
          text: flag.name,
          verticalAlign: "middle",
          fill: "var(--ink)",
          fontFamily: "inherit",
          fontSize: 11,
        },
      },
    ],
  };
}

function shorten(name: string, lettersMax: number): string {
  const plain = name.replace(/\p{Cc}/gu, " ");
  return plain.length <= lettersMax ? plain : `${plain.slice(0, lettersMax - 1)}…`;
}

const intervals = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 14_400, 43_200, 86_400];

/** Returns the axis ticks: `from`, followed by round clock times. `tickUnits` is the least distance between those. */
function ticksBetween(
  from: number,
  to: number,
  secondsPerUnit: number,
  tickUnits: number,
  startsAt: string | undefined,
): readonly number[] {
  const apart = tickUnits * secondsPerUnit;
  const interval = intervals.find((seconds) => seconds >= apart) ?? Math.ceil(apart / 86_400) * 86_400;
  const [hours = 0, minutes = 0, seconds = 0] = (startsAt ?? "0").split(":").map(Number);
  const clock = hours * 3600 + minutes * 60 + seconds;
  const first = Math.ceil((clock + from + timeUnits * secondsPerUnit) / interval) * interval - clock;
  const ticks = [from];
  for (let tick = first; tick <= to; tick += interval) ticks.push(tick);
  return ticks;
}
