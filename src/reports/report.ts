// The data of a report on a real run, a drill (a simulated outage) or a rehearsal (a simulation of a plan with injected faults).
// src/reports/text/html/index.ts renders it as HTML.

import { z } from "zod";
import type { EtcdMemberState } from "../etcd/assessment";

export const healthSchema = z.enum(["up", "partial", "down", "unknown"]);

export type ReportHealth = z.infer<typeof healthSchema>;

/** The health of each etcd member state. The type makes the compiler require an entry for every new state. */
const healthOfMembers: Readonly<Record<EtcdMemberState, ReportHealth>> = {
  voting: "up",
  "half-seen": "partial",
  learning: "partial",
  starting: "partial",
  "wiped-running": "partial",
  misrouted: "unknown",
  moved: "unknown",
  "timed-out": "unknown",
  "tool-failure": "unknown",
  unreachable: "unknown",
  unknown: "unknown",
  certificates: "down",
  behind: "down",
  corrupt: "down",
  forked: "down",
  isolated: "down",
  stopped: "down",
  "crash-looping": "down",
  "start-failed": "down",
  damaged: "down",
  quarantined: "down",
  empty: "down",
  stale: "down",
};

export function memberHealth(condition: EtcdMemberState): ReportHealth {
  return healthOfMembers[condition];
}

export const placeSchema = z.object({
  name: z.string(),
  items: z
    .array(
      z.object({
        name: z.string(),
        health: healthSchema,
        detail: z.string(),
        summary: z.string().optional().describe("A short status, shown after the name instead of the health."),
      }),
    )
    .readonly(),
});

/** A named group of items, such as a zone, a cluster or a node. */
export type ReportPlace = Readonly<z.infer<typeof placeSchema>>;

/** The state of all zones, clusters or nodes at one point in time. */
export interface ReportTopology {
  /** Such as "right after the fault". */
  readonly caption: string;
  readonly places: readonly ReportPlace[];
}

/** One row of the timeline: the health of a service or node over time. */
export interface ReportLane<Health extends ReportHealth = ReportHealth> {
  readonly name: string;
  /** In time order. */
  readonly spans: readonly {
    readonly fromSeconds: number;
    readonly toSeconds: number;
    readonly health: Health;
    readonly why: string;
  }[];
}

/** A notable event that is neither a step nor a change of health. */
export interface ReportEvent {
  readonly atSeconds: number;
  /** One word, such as "fault", "alert" or "given" (an event that a drill's scenario states instead of simulating it). */
  readonly kind: string;
  readonly text: string;
  /** The `why` of the timeline span that this event starts. Set only if `text` already explains the span. The log then omits that `why`. */
  readonly cause?: string | undefined;
}

export interface ReportStep {
  readonly title: string;
  /** Why the step is taken. */
  readonly reason?: string | undefined;
  /** True if the title already names `where`. */
  readonly isPlaceInTitle?: boolean;
  /** The node or deployment. Empty if the step has no specific target. */
  readonly where: string;
  /** The command that ran or would run, if the step has one. May have several lines. */
  readonly command: string | undefined;
  readonly outcome: "done" | "failed" | "refused" | "running" | "planned";
  readonly atSeconds: number | undefined;
  readonly seconds: number | undefined;
  readonly message: string;
}

/** Something that the operator must do, or must know before acting. A text field without a value is an empty string. */
export interface ReportAction {
  /** Where or when the action applies, such as a node's name or "power is back". */
  readonly title: string;
  readonly what: string;
  readonly why: string;
  readonly command: string | undefined;
  /** The stable code of a refusal. */
  readonly reason: string;
  /** The events that led to the problem, in order. */
  readonly story: readonly string[];
}

/** A measured value and its objective. */
export interface ReportFigure {
  readonly name: string;
  readonly value: string;
  readonly promised: string;
  readonly isMet: boolean;
  readonly detail: string;
  /** The value and the objective in seconds. If both are set, they are drawn as a bar. */
  readonly seconds: number | undefined;
  readonly promisedSeconds: number | undefined;
}

export interface ReportTable {
  readonly title: string;
  readonly columns: readonly string[];
  readonly rows: readonly (readonly string[])[];
  /** Notes shown below the table. */
  readonly notes: readonly string[];
  /** True for a reference table, which is collapsed by default. */
  readonly isFolded: boolean;
}

/** Counts by outcome. */
export interface ReportTally {
  readonly title: string;
  readonly rows: readonly { readonly name: string; readonly count: number; readonly health: ReportHealth }[];
}

/** Who started a run, when, and with which version. */
export interface ReportAuthor {
  readonly user: string;
  /** The machine that ran quorate. */
  readonly host: string;
  /** The quorate version. */
  readonly quorate: string;
  /** The wall-clock start time. */
  readonly atMs: number;
}

export interface Report {
  readonly origin: "doctor" | "drill" | "rehearsal" | "up" | "simulated-up";
  /** The subject of the report. */
  readonly title: string;
  /** The outcome in one sentence. */
  readonly summary: string;
  /** True if no problem remains at the end. */
  readonly isGood: boolean;
  /** Identifying details, such as the cluster. */
  readonly facts: readonly { readonly name: string; readonly value: string }[];
  /** Undefined if the run was started just for this report. The author is then the user who renders the report. */
  readonly author: ReportAuthor | undefined;
  /** The time of day at second 0. If undefined, times are shown as offsets from zero. */
  readonly startsAt: string | undefined;
  readonly seconds: number;
  /** The most urgent first. */
  readonly actions: readonly ReportAction[];
  readonly figures: readonly ReportFigure[];
  readonly tallies: readonly ReportTally[];
  readonly lanes: readonly ReportLane[];
  readonly events: readonly ReportEvent[];
  readonly steps: readonly ReportStep[];
  readonly topologies: readonly ReportTopology[];
  readonly tables: readonly ReportTable[];
  /** Sections of text, such as assumptions, each with a heading. */
  readonly notes: readonly { readonly title: string; readonly lines: readonly string[] }[];
}
