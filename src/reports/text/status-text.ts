// Renders the top of a result: whether the cluster serves, and one row for each node.

import { countText } from "../../core/count";
import type { ReportHealth } from "../report";
import type { ResultPart, RunResult } from "../run-result";
import { briefNames } from "./brief";
import { clusterDetail } from "./cluster-detail";
import { type Colour, type Screen, wrapped } from "./layout";
import { exitCodes } from "./verdict";

const colours: Readonly<Record<ReportHealth, Colour>> = {
  up: "green",
  partial: "yellow",
  down: "red",
  unknown: "magenta",
};
const marks: Readonly<Record<ReportHealth, string>> = { up: "ok", partial: "!", down: "!!", unknown: "?" };

const unconfirmed = "no fault found, but the run failed";

/** With up to this many nodes, every node gets a row. With more nodes, only the unhealthy nodes get a row. */
const rowsShown = 12;

/** In an outage, the rows of more nodes than this are merged. */
const briefRowsMax = 3;

export function renderStatus(result: RunResult, screen: Screen): readonly string[] {
  const { service, clusters, blockers } = result;
  // `doctor` does not look for drift.
  const well = result.command === "doctor" ? "no problem found" : "";
  const nodes = result.nodes.map((node) => ({ ...node, detail: node.detail || well }));
  const hasFailed = isUnexplainedFailure(result);
  const states = clusters.map((cluster) => ({ ...cluster, detail: clusterDetail(cluster, blockers) }));
  const isBrief = screen.isBrief === true;
  return [
    ...(service === undefined ? [] : wrapped("", service.summary, screen, colours[service.health])),
    ...(isBrief && nodes.length > (screen.alikeMax ?? briefRowsMax) ? renderCounts : renderParts)(
      nodes,
      hasFailed,
      screen,
    ),
    ...renderSkipped(result, screen),
    ...renderParts(states, hasFailed, screen),
    ...(isBrief ? [] : renderCertificates(nodes, screen)),
    ...renderBackup(result, screen),
  ];
}

/** Checks whether a run failed for a reason that the node rows do not show: there is an error message, or every node is healthy. */
function isUnexplainedFailure({ exitCode, messages, nodes }: RunResult): boolean {
  if (exitCode !== exitCodes.error) return false;
  return messages.some(({ severity }) => severity === "error") || nodes.every(({ health }) => health === "up");
}

/** Renders one row for all nodes with the same health. The findings say what is wrong with each. */
function renderCounts(parts: readonly ResultPart[], hasFailed: boolean, screen: Screen): readonly string[] {
  const rows = (["down", "partial", "unknown", "up"] as const).flatMap((health) => {
    const some = parts.filter((part) => part.health === health);
    const [detail = "", ...otherDetails] = new Set(some.map((part) => part.detail));
    const name = `${some.length} of ${parts.length}`;
    const names = health === "up" ? "" : briefNames(some.map((part) => part.name));
    const text = [otherDetails.length === 0 ? detail : "", names].filter(Boolean).join(": ");
    return some.length === 0 ? [] : { name, health, detail: text };
  });
  return renderParts(rows, hasFailed, screen);
}

/** Renders the status rows. After an error, no row says "ok" or "in sync", because the declaration may be only partly read or applied. */
function renderParts(parts: readonly ResultPart[], hasFailed: boolean, screen: Screen): readonly string[] {
  const unobserved = parts.filter(({ isUnobserved }) => isUnobserved === true);
  const listed = unobserved.length > rowsShown ? parts.filter(({ isUnobserved }) => isUnobserved !== true) : parts;
  const shown = listed.filter(({ health }) => parts.length <= rowsShown || health !== "up");
  const width = Math.max(0, ...shown.map(({ name }) => name.length));
  const rest = listed.length - shown.length;
  const others = countText(rest, "other");
  return [
    ...shown.flatMap(({ name, health, detail }) => {
      if (hasFailed && health === "up")
        return wrapped(`   -  ${name.padEnd(width)}  `, detail === "" ? unconfirmed : detail, screen, "dim");
      const head = `${marks[health].padStart(4)}  ${name.padEnd(width)}  `;
      return wrapped(head, detail === "" ? "in sync" : detail, screen, colours[health]);
    }),
    ...(rest === 0 ? [] : [hasFailed ? `   -  ${others}: ${unconfirmed}` : `  ok  ${others}`]),
    ...(listed === parts ? [] : wrapped("   ?  ", `${unobserved.length} not observed`, screen, colours.unknown)),
  ];
}

function renderSkipped({ skipped = [] }: RunResult, screen: Screen): readonly string[] {
  const width = Math.max(0, ...skipped.map(({ name }) => name.length));
  return skipped.flatMap(({ name, detail }) => wrapped(`   -  ${name.padEnd(width)}  `, detail, screen, "dim"));
}

/** Renders the next certificate expiry. Expired certificates are reported as findings instead. */
function renderCertificates(nodes: readonly ResultPart[], screen: Screen): readonly string[] {
  const ends = nodes.flatMap(({ name, certificatesDaysLeft: days }) => (days === undefined ? [] : [{ name, days }]));
  const [first] = ends.sort((a, b) => a.days - b.days);
  if (first === undefined || first.days < 1) return [];
  return wrapped(
    "      ",
    `the next certificate expires in ${countText(first.days, "day")}, on ${first.name}`,
    screen,
    "dim",
  );
}

function renderBackup({ backup }: RunResult, screen: Screen): readonly string[] {
  if (backup === undefined) return [];
  return wrapped("      ", `the newest backup is ${ageText(backup.ageSeconds)} old`, screen, "dim");
}

export function ageText(seconds: number): string {
  const hours = Math.floor(seconds / 3600);
  if (hours < 1) return "less than an hour";
  return hours < 48 ? countText(hours, "hour") : `${Math.floor(hours / 24)} days`;
}
