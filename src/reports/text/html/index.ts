// Renders reports as one self-contained HTML page without scripts, for light mode, dark mode, phones and print. Everything in a
// chart also appears as text.

import * as fs from "node:fs";
import * as path from "node:path";
import Handlebars from "handlebars";
import { packageRoot, packageVersion } from "../../../core/package-root";
import type { Report, ReportAuthor, ReportFigure, ReportHealth, ReportPlace } from "../../report";
import { localDateTimeText } from "../local-time";
import { clockText, type LogRow, logOf } from "./log";

const directory = path.join(packageRoot, "templates/reports");

/** Renders one or more reports, for example to compare two runs of a drill. `author` applies to reports that have no author. */
export function renderReport(reports: readonly Report[], author?: ReportAuthor): string {
  // The chart library takes a while to load, and most commands never draw.
  const charts = require("./report-charts") as typeof import("./report-charts");
  // Use a separate Handlebars instance, because this template must escape HTML and the templates for shell commands must not.
  const engine = Handlebars.create();
  engine.registerHelper("prose", withCodeSpans);
  const template = engine.compile(fs.readFileSync(path.join(directory, "report.html.hbs"), "utf8"), {
    strict: true,
    preventIndent: true,
  });
  return template({
    title: reports.map(({ title }) => title).join(" / "),
    style: fs.readFileSync(path.join(directory, "report.css"), "utf8"),
    reports: reports.map((report, index) => {
      const id = `r${index + 1}`;
      const log = logOf(report);
      const facts = [...report.facts, ...factsOf(report.author ?? author, headings[report.origin].begun)];
      const view = viewOf(
        withoutRepeats({ ...report, facts: index === 0 ? facts : report.facts }, reports.slice(0, index)),
        log,
      );
      return { ...view, id, charts: charts.drawTimeline(report, log, id) };
    }),
  });
}

/** Escapes a message, and shows the commands in its backticks as code. */
function withCodeSpans(text: string): Handlebars.SafeString {
  const parts = text.split(/`([^`]+)`/).map((part) => Handlebars.escapeExpression(part));
  return new Handlebars.SafeString(parts.map((part, index) => (index % 2 ? `<code>${part}</code>` : part)).join(""));
}

/** Removes content that an earlier report on the page already shows, such as advice that applies to both runs of a drill. */
function withoutRepeats(report: Report, earlier: readonly Report[]): Report {
  const shown = new Set(
    earlier.flatMap(({ facts, actions, notes, tables }) =>
      [facts, actions, notes, tables].flat().map((item) => JSON.stringify(item)),
    ),
  );
  const isNew = (item: object) => !shown.has(JSON.stringify(item));
  return {
    ...report,
    facts: report.facts.filter(isNew),
    actions: report.actions.filter(isNew),
    notes: report.notes.filter(isNew),
    tables: report.tables.filter(isNew),
  };
}

/** Commands with more lines than this are collapsed. */
const commandLinesShown = 6;

function viewOf(report: Report, log: readonly LogRow[]): object {
  const spans = report.lanes.flatMap((lane) => lane.spans);
  const isRun = report.origin === "up" || report.origin === "simulated-up";
  return {
    ...report,
    words: headings[report.origin],
    about: `${headings[report.origin].origin}${isRun ? "" : `: ${report.title}`}`,
    health: report.isGood ? "up" : "down",
    actions: report.actions.map((action) => ({ ...action, command: action.command ?? "" })),
    figures: report.figures.map((figure) => ({
      ...figure,
      health: figure.isMet ? "up" : "down",
      verdict: figure.isMet ? "met" : "missed",
      bar: barOf(figure),
    })),
    tallies: report.tallies.map(({ title, rows }) => {
      const most = Math.max(1, ...rows.map(({ count }) => count));
      return { title, rows: rows.map((row) => ({ ...row, percent: Math.round((row.count / most) * 100) })) };
    }),
    log: log.map((row) => {
      const command = row.command?.trim() ?? "";
      const lines = command.split("\n").length;
      const at = report.origin === "rehearsal" ? "" : clockText(report, row.atSeconds);
      return { ...row, at, mark: row.mark ?? "", command, isFolded: lines > commandLinesShown, lines };
    }),
    hasFaults: log.some(({ word }) => word === "fault"),
    legend: healths.filter((health) => spans.some((span) => span.health === health)),
    steady: report.lanes
      .filter((lane) => lane.spans.every(({ health }) => health === "up"))
      .map(({ name }) => name)
      .join(", "),
    topologies: report.topologies.map(({ caption, places }) => ({ caption, places: viewOfPlaces(places) })),
  };
}

const runHeadings = { begun: "Started", actions: "Remaining problems", log: "Timeline" } as const;
const headings = {
  doctor: { origin: "Node health check", begun: "Checked", actions: "Problems", log: "" },
  drill: {
    origin: "Simulated drill",
    begun: "Started",
    actions: "Recommended actions",
    log: "Timeline (simulated time)",
  },
  rehearsal: { origin: "Simulated rehearsal", begun: "Started", actions: "Safety rule violations", log: "Plan" },
  // Not labelled "real": older records do not say whether they were simulated, and a BOSH run may have used a simulated director.
  up: { origin: "Recorded run", ...runHeadings },
  "simulated-up": { origin: "Simulated run", ...runHeadings },
} as const;
const healths: readonly ReportHealth[] = ["down", "partial", "unknown", "up"];
// Symbols make the states distinguishable without colour.
const signs: Readonly<Record<ReportHealth, string>> = { up: "●", partial: "◐", down: "✕", unknown: "?" };

function factsOf(author: ReportAuthor | undefined, begun: string): Report["facts"] {
  if (author === undefined) return [{ name: "Version", value: `quorate ${packageVersion()}` }];
  return [
    { name: begun, value: localDateTimeText(author.atMs) },
    { name: "By", value: `${author.user} on ${author.host}` },
    { name: "Version", value: `quorate ${author.quorate}` },
  ];
}

/** Returns a duration and its objective, both as a percentage of the longer one. */
function barOf({ seconds, promisedSeconds }: ReportFigure): object | false {
  if (seconds === undefined || promisedSeconds === undefined) return false;
  const longest = Math.max(1, seconds, promisedSeconds);
  return {
    percent: Math.round((seconds / longest) * 100),
    promisedPercent: Math.round((promisedSeconds / longest) * 100),
  };
}

/** Groups places (zones, clusters or nodes) with identical items into one card. */
function viewOfPlaces(places: readonly ReportPlace[]): readonly object[] {
  const alike = new Map<string, ReportPlace[]>();
  for (const place of places) {
    const key = JSON.stringify(place.items);
    alike.set(key, [...(alike.get(key) ?? []), place]);
  }
  return [...alike.values()].map((group) => {
    const [{ items } = { items: [] }] = group;
    const up = items.filter(({ health }) => health === "up").length;
    const count = `${up}/${items.length} healthy${group.length > 1 ? " on each" : ""}`;
    return { name: group.map(({ name }) => name).join(", "), count, groups: groupsOf(items) };
  });
}

/** Groups items by health and detail, with the unhealthy ones first. */
function groupsOf(items: ReportPlace["items"]): readonly object[] {
  return healths.flatMap((health) => {
    const names = new Map<string, string[]>();
    for (const item of items.filter((candidate) => candidate.health === health)) {
      const detail = health === "up" ? "" : item.detail;
      names.set(detail, [...(names.get(detail) ?? []), item.name]);
    }
    return [...names].map(([detail, group]) => ({ health, sign: signs[health], names: group.join(", "), detail }));
  });
}
