// A risk is a harm that a step may do, and that the operator may accept. Its ID covers its facts and its scope, so a consent ends when they change.

import { z } from "zod";
import type { DiscardDetails, RestoreRiskFacts } from "./restore-facts";

/** A file as it is on the node. `from` identifies its content, and confirms no secret. */
interface FileFacts {
  readonly path: string;
  readonly from: string;
  readonly changedAt: number | undefined;
}

/** Kind of risk -> its facts. They must stay the same while the step waits, and contain no secret. See `outage` in the table. */
interface RiskFacts extends RestoreRiskFacts {
  /** `incarnation` identifies the process, VM or data as it is now, such as a container ID. */
  "no-reason": { readonly subject: string; readonly incarnation: string };
  "several-down": {
    readonly cluster: string;
    readonly members: readonly string[];
    /** The nodes that have yet to join. Each is down for a moment while it does. */
    readonly joining?: readonly string[];
    /** Tells this outage from a later one of the same members. */
    readonly outage: string;
    /** Set if the members are down because the run has restored or adopted this cluster. */
    readonly follows?: "restore" | "adoption" | undefined;
  };
  "defeated-remedy": { readonly code: string; readonly vms: readonly string[] };
  "failed-trial": { readonly vmCid: string | undefined };
  /** A reboot changes no ID of its VM, so `lastRepairId` tells this outage from a later one. */
  "needed-vote": { readonly incarnation: string; readonly lastRepairId: number | undefined };
  "unexplained-stop": { readonly taskIds: readonly number[] };
  /** `known` lists the cluster IDs and revisions that etcd had reached. The live revision would change with every write. */
  "backup-of-older-data": { readonly known: readonly string[] };
  "adopt-cluster": AdoptedCluster;
  "adopt-emptied": AdoptedCluster;
  "adopt-revision": AdoptedCluster;
  "keep-cluster": AdoptedCluster;
  "adopt-keys": { readonly keyIds: readonly string[]; readonly recorded: readonly string[] };
  "replace-member": { readonly memberId: string; readonly revision: number | undefined };
  "former-host": {
    readonly subject: string;
    readonly hosts: readonly string[];
    readonly members: readonly string[];
    readonly changedAt: number | undefined;
  };
  /** `isTaken`: a machine without etcd answers at the former address. */
  "former-address": { readonly from: string; readonly to: string; readonly isTaken: boolean };
  "last-copy": { readonly subject: string; readonly incarnation: string };
  "data-switch": { readonly from: string; readonly to: string; readonly changedAt: number | undefined };
  "unproven-manifest": { readonly pod: string; readonly incarnation: string; readonly triedOn: string };
  unverified: { readonly subject: string; readonly incarnation: string };
  "rejected-file": { readonly path: string; readonly triedAt: number; readonly lastApiServer: string | undefined };
  "restart-without-peers": { readonly path: string; readonly peer: string; readonly incarnation: string };
  "untested-edit": FileFacts & { readonly edit: string };
  "revert-setting": {
    readonly pod: string;
    readonly from: string;
    readonly to: string;
    readonly changedAt: number | undefined;
  };
  "guessed-setting": { readonly subject: string; readonly value: string };
  "revert-file": FileFacts;
  /** Each manifest or file, with the time of its last change. */
  "revert-change": { readonly changed: readonly string[] };
  "overwrite-key": FileFacts;
  /** A setting and no outage, so the ID stays the same, and a scheduled backup can keep it. */
  "sudo-log": Record<never, never>;
}

interface AdoptedCluster {
  readonly clusterId: string;
  /** The name that no emptied cluster shares, such as the UID of kube-system. */
  readonly name: string | undefined;
  /** The cluster and the revision in the stack's state. */
  readonly recorded: string;
  /** The IDs of the other clusters on the nodes. */
  readonly discarded: readonly string[];
}

export type RiskKind = keyof RiskFacts;

export type Risk<Kind extends RiskKind = RiskKind> = {
  [Own in Kind]: {
    readonly kind: Own;
    /** The affected node or instance. Empty for the whole cluster. */
    readonly where: string;
    readonly facts: RiskFacts[Own];
    readonly details?: Own extends "discard-data" ? DiscardDetails : never;
    /** What the operator accepts, as an imperative: "restart the last working kube-apiserver, on cp-0". It is not part of the ID. */
    readonly summary: string;
  };
}[Kind];

export const namedRiskSchema = z.object({
  id: z
    .string()
    .describe(
      "The value for `--accept` and `accept`. It changes with the cluster, the outage and the facts of the risk.",
    ),
  kind: z.string().describe("The stable name of the kind of risk, such as last-copy."),
  where: z.string().describe("The affected node or instance. Empty for the whole cluster."),
  summary: z.string().describe("What a consent allows."),
});

/** A risk as it is printed and recorded. */
export type NamedRisk = Readonly<z.infer<typeof namedRiskSchema>>;

export const acceptedRiskSchema = namedRiskSchema.extend({
  by: z.string().describe("`accept` for an ID, or the option that requested the outcome, such as --roll-back."),
});

export type AcceptedRisk = Readonly<z.infer<typeof acceptedRiskSchema>>;

export const acceptSchema = z
  .array(z.string())
  .optional()
  .describe("The IDs of the risks that `up` may take, as its refusals print them. Default: none.");

export function severalDownRisk(facts: RiskFacts["several-down"]): Risk {
  const summary = `repair one member at a time, although several have failed: ${facts.members.join(", ")}`;
  return { kind: "several-down", where: "", facts, summary };
}
