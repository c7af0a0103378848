// `npm run bench:page -- FILE...`: the figures of docs/performance.md and its charts, from what `npm run bench -- --json` has printed. Of a
// benchmark that several files have, the last counts.

import { ok } from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import * as echarts from "echarts";
import { type BenchReport, type Curve, type Findings, figureRows, type Table } from "./figure";

const page = join(__dirname, "../docs/performance.md");
const mark = "<!-- What follows is written by `npm run bench:page`. -->";
const panel = { width: 460, height: 290 };
/** Okabe and Ito's, which the colour-blind tell apart. */
const color = ["#0072b2", "#d55e00", "#009e73", "#cc79a7"];

function markdownTable([head = [], ...rows]: Table["rows"]): string {
  return [head, head.map(() => "---"), ...rows].map((row) => `| ${row.join(" | ")} |`).join("\n");
}

function section({ name, figures, tables, skipped, error }: Findings): readonly string[] {
  return [
    `### ${name}`,
    markdownTable(figureRows(figures)).replaceAll("| missed |", "| **missed** |"),
    ...tables.flatMap(({ title, rows }) => [`${title}:`, markdownTable(rows)]),
    ...skipped.map((why) => `Skipped: ${why}.`),
    ...(error === undefined ? [] : ["This benchmark came to no end."]),
  ];
}

/** Two in a row. Axes begin at zero, so that what grows in proportion is a straight line. */
function drawCurves(curves: readonly Curve[]): string {
  const size = { width: 2 * panel.width, height: Math.ceil(curves.length / 2) * panel.height };
  const chart = echarts.init(null, null, { renderer: "svg", ssr: true, ...size });
  const at = (index: number, left: number, top: number) => ({
    left: (index % 2) * panel.width + left,
    top: (index >> 1) * panel.height + top,
  });
  const axis = (name: string, gridIndex: number, nameGap: number) =>
    ({ type: "value", name, gridIndex, nameLocation: "middle", nameGap }) as const;
  chart.setOption({
    animation: false,
    backgroundColor: "#fff",
    title: curves.map(({ title }, index) => ({ text: title, textStyle: { fontSize: 15 }, ...at(index, 62, 10) })),
    grid: curves.map((_, index) => ({ ...at(index, 70, 46), width: panel.width - 175, height: panel.height - 100 })),
    xAxis: curves.map(({ x }, index) => ({ ...axis(x, index, 26), splitNumber: 4 })),
    yAxis: curves.map(({ y }, index) => axis(y, index, 50)),
    series: curves.flatMap(({ lines }, index) =>
      Object.entries(lines).map(([name, points], line) => ({
        type: "line",
        data: points.map((point) => [...point]),
        xAxisIndex: index,
        yAxisIndex: index,
        color: color[line],
        endLabel: { show: true, formatter: name, color: color[line] },
        labelLayout: { moveOverlap: "shiftY" },
      })),
    ),
  });
  const svg = chart.renderToSVGString();
  chart.dispose();
  return `${svg}\n`;
}

const reports = process.argv.slice(2).map((file) => JSON.parse(readFileSync(file, "utf8")) as BenchReport);
const last = reports.at(-1);
ok(last, "name a file that `npm run --silent bench -- --json > FILE` has written");
ok(
  reports.every(({ machine }) => machine === last.machine),
  "the files are of different machines",
);
const all = [...new Map(reports.flatMap(({ benchmarks }) => benchmarks).map((one) => [one.name, one])).values()];
const versions = [...new Set(all.flatMap((one) => Object.entries(one.versions).map((pair) => pair.join(" "))))];
const parts = [
  `${readFileSync(page, "utf8").split(mark)[0]}${mark}`,
  `Measured on ${[...new Set(reports.map(({ date }) => date))].sort().join(" and ")}: ${[last.machine, ...versions].join(", ")}.`,
  "![Time by nodes, resources, hosts, members and VMs; memory by the size of the database](performance.svg)",
  ...all.flatMap(section),
];
writeFileSync(page, `${parts.join("\n\n")}\n`);
writeFileSync(page.replace(/md$/, "svg"), drawCurves(all.flatMap(({ curves }) => curves)));
