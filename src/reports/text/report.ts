// Reports as one page: self-contained, without a script, readable in light, dark, on a phone and on paper. Everything that a
// chart shows is there as text too.

import * as fs from "node:fs";
import * as path from "node:path";
import Handlebars from "handlebars";
import { countText } from "../../core/count";
import { packageFolder, packageVersion } from "../../core/package-folder";
import type { Report, ReportAuthor, ReportFigure, ReportHealth, ReportPlace } from "../report";
import { localMomentText } from "./local-time";
import { clockText, type LogRow, logOf } from "./report-log";

const folder = path.join(packageFolder, "templates/reports");

/** The page of one or more reports, such as the two designs of a comparison. `author`: who makes it, for what was done for it. */
export function renderReport(reports: readonly Report[], author?: ReportAuthor): string {
  // The chart library takes a while to load, and most commands never draw.
  const charts = require("./report-charts") as typeof import("./report-charts");
  // HTML is escaped, unlike in the templates of commands: an own instance, so that neither can turn the other's switch.
  const engine = Handlebars.create();
  const template = engine.compile(fs.readFileSync(path.join(folder, "report.html.hbs"), "utf8"), {
    strict: true,
    preventIndent: true,
  });
  return template({
    title: reports.map(({ title }) => title).join(" / "),
    style: fs.readFileSync(path.join(folder, "report.css"), "utf8"),
    reports: reports.map((report, index) => {
      const id = `r${index + 1}`;
      const log = logOf(report);
      const facts = [...report.facts, ...factsOf(report.author ?? author, words[report.origin].begun)];
      const view = viewOf(
        withoutRepeats({ ...report, facts: index === 0 ? facts : report.facts }, reports.slice(0, index)),
        log,
      );
      return { ...view, id, charts: charts.drawTimeline(report, log, id) };
    }),
  });
}

/** A report without what the page says of one before it, such as the advice for both designs. */
function withoutRepeats(report: Report, earlier: readonly Report[]): Report {
  const said = new Set(
    earlier.flatMap(({ facts, actions, notes, tables }) =>
      [facts, actions, notes, tables].flat().map((one) => JSON.stringify(one)),
    ),
  );
  const isNew = (one: object) => !said.has(JSON.stringify(one));
  return {
    ...report,
    facts: report.facts.filter(isNew),
    actions: report.actions.filter(isNew),
    notes: report.notes.filter(isNew),
    tables: report.tables.filter(isNew),
  };
}

/** More lines than these are opened on demand. */
const commandLinesShown = 6;

function viewOf(report: Report, log: readonly LogRow[]): object {
  const spans = report.lanes.flatMap((lane) => lane.spans);
  const isRun = report.origin === "up" || report.origin === "simulated-up";
  return {
    ...report,
    words: words[report.origin],
    about: `${words[report.origin].origin}${isRun ? "" : `: ${report.title}`}`,
    health: report.isGood ? "up" : "down",
    actions: report.actions.map((action) => ({ ...action, command: action.command ?? "" })),
    figures: report.figures.map((figure) => ({
      ...figure,
      health: figure.isMet ? "up" : "down",
      verdict: figure.isMet ? "kept" : "missed",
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

const runWords = { begun: "Begun", actions: "What is left to do", log: "What happened" } as const;
const words = {
  doctor: { origin: "A look at the nodes", begun: "Looked", actions: "What is wrong", log: "" },
  drill: {
    origin: "A drill in the simulator",
    begun: "Played",
    actions: "What to do when",
    log: "What happened, by the drill's own clock",
  },
  rehearsal: { origin: "A rehearsal in the simulator", begun: "Played", actions: "What breaks", log: "The plan" },
  // Not called real: an older record does not say, and a director may be the one that a drill serves.
  up: { origin: "A recorded run", ...runWords },
  "simulated-up": { origin: "A simulated run", ...runWords },
} as const;
const healths: readonly ReportHealth[] = ["down", "partial", "unknown", "up"];
// Told apart without colour.
const signs: Readonly<Record<ReportHealth, string>> = { up: "●", partial: "◐", down: "✕", unknown: "?" };

function factsOf(author: ReportAuthor | undefined, begun: string): Report["facts"] {
  if (author === undefined) return [{ name: "Version", value: `quorate ${packageVersion()}` }];
  return [
    { name: begun, value: localMomentText(author.atMs) },
    { name: "By", value: `${author.user} on ${author.host}` },
    { name: "Version", value: `quorate ${author.quorate}` },
  ];
}

/** A duration and where its promise ends, both in percent of the longer one. */
function barOf({ seconds, promisedSeconds }: ReportFigure): object | false {
  if (seconds === undefined || promisedSeconds === undefined) return false;
  const longest = Math.max(1, seconds, promisedSeconds);
  return {
    percent: Math.round((seconds / longest) * 100),
    promisedPercent: Math.round((promisedSeconds / longest) * 100),
  };
}

/** Places that are alike share a card. */
function viewOfPlaces(places: readonly ReportPlace[]): readonly object[] {
  const alike = new Map<string, ReportPlace[]>();
  for (const place of places) {
    const key = JSON.stringify(place.items);
    alike.set(key, [...(alike.get(key) ?? []), place]);
  }
  return [...alike.values()].map((group) => {
    const [{ items } = { items: [] }] = group;
    const well = items.filter(({ health }) => health === "up").length;
    const count = `${well} of ${countText(items.length, "part")} up${group.length > 1 ? ", each" : ""}`;
    return { name: group.map(({ name }) => name).join(", "), count, groups: groupsOf(items) };
  });
}

/** Parts in the same state for the same reason; what is wrong comes first. */
function groupsOf(items: ReportPlace["items"]): readonly object[] {
  return healths.flatMap((health) => {
    const names = new Map<string, string[]>();
    for (const item of items.filter((one) => one.health === health)) {
      const detail = health === "up" ? "" : item.detail;
      names.set(detail, [...(names.get(detail) ?? []), item.name]);
    }
    return [...names].map(([detail, own]) => ({ health, sign: signs[health], names: own.join(", "), detail }));
  });
}
