// What a plan has found, for people: each thing once, and before what follows from it.

import type { Finding } from "../../core/finding";
import type { EtcdMemberState } from "../../etcd/assessment";
import { renderEtcdDrift } from "../../etcd/text/etcd-text";
import { describeManifestDrift } from "../../nodes/drift";
import type { Drift, Plan } from "../control-plane-plan";
import { renderChange } from "./plan-text";

/** A service that stands still explains the pods under it, a manifest its own pod. */
const order: readonly Drift["kind"][] = [
  "certificate",
  "service-not-running",
  "manifest-stray",
  "manifest-unreadable",
  "manifest-missing",
  "manifest-differs",
  "manifest-owner",
  "etcd-alarm",
  "etcd-peer-url",
  "etcd-stray-member",
  "etcd-retired-member",
  "etcd-member",
  "etcd-paused",
  "pod-not-running",
  "pod-outdated",
  "node-unregistered",
];

/** What is so of a member that does not vote. */
const stateWords: Readonly<Record<EtcdMemberState, string>> = {
  voting: "votes",
  "half-seen": "was seen only in part",
  misrouted: "is not the one that answers at its address",
  moved: "is listed at another address",
  learning: "does not vote yet",
  "wiped-running": "runs on, and its files are gone",
  behind: "holds less than its peers",
  corrupt: "holds other data than the majority",
  forked: "serves a cluster of its own",
  isolated: "runs and sees no leader",
  stopped: "is stopped",
  starting: "does not answer yet",
  "crash-looping": "does not stay up",
  "start-failed": "fails to start",
  "timed-out": "timed out",
  damaged: "has lost some of its files",
  quarantined: "is to be replaced, as its data was found bad",
  empty: "has no data",
  stale: "has data of another cluster or time",
  certificates: "is kept out by its certificates",
  "tool-failure": "could not be asked",
  unreachable: "cannot be reached",
  unknown: "is in a state that is not known",
};

/** So many properties of one manifest are spelt out; a diff shows them all. */
const changesShown = 5;

/** Everything that is not as declared, then what is worth knowing beside it. */
export function findingsOf({
  drifts,
  problems,
  notes,
}: Pick<Plan, "drifts" | "problems" | "notes">): readonly Finding[] {
  const rank = (drift: Drift) => order.indexOf(drift.kind);
  const faults = [...drifts]
    .sort((a, b) => rank(a) - rank(b))
    .map((drift): Finding => {
      const own = problems.find(({ node, subject }) => "pod" in drift && drift.pod === subject && drift.node === node);
      const nextStep = own === undefined || own.isRetried === true ? {} : { nextStep: unmended };
      return { severity: "fault", where: drift.node, ...describeDrift(drift), ...nextStep };
    });
  const told = new Set(drifts.flatMap((drift) => ("pod" in drift ? `${drift.node} ${drift.pod}` : [])));
  return [
    ...faults,
    ...problems
      .filter(({ node, subject }) => !told.has(`${node} ${subject}`))
      .map(({ node, message }): Finding => ({ severity: "fault", where: node, cause: message, nextStep: unmended })),
    ...notes.map(({ node, text, command }): Finding => {
      const nextStep = command === undefined ? {} : { nextStep: command };
      return { severity: "note", where: node, cause: text, ...nextStep };
    }),
  ];
}

const unmended = "its manifest is as declared, so that no step mends it: go by what the container says";

function describeDrift(drift: Drift): Pick<Finding, "cause" | "evidence"> {
  switch (drift.kind) {
    case "manifest-differs": {
      const { pod, changes, evidence } = drift;
      const more = changes.length - changesShown;
      const lines = changes.slice(0, changesShown).map(renderChange);
      const rest = more > 0 ? [`and ${more} more, which --diff shows`] : [];
      return withEvidence(`${pod}: ${[...lines, ...rest].join("\n")}`, evidence);
    }
    case "manifest-missing":
    case "manifest-unreadable":
      return withEvidence(describeManifestDrift(drift), drift.evidence);
    case "manifest-owner":
      return { cause: `the manifest of ${drift.pod} belongs to ${drift.observed}, not to ${drift.desired}` };
    case "manifest-stray":
      return { cause: `${JSON.stringify(drift.fileName)} lies in the manifest directory: ${drift.reason}` };
    case "certificate":
      return { cause: `${drift.path} ${drift.fault}` };
    case "service-not-running":
      return withEvidence(`${drift.service} is ${drift.state}`, drift.detail);
    case "pod-not-running":
      return withEvidence(`${drift.pod} ${drift.isUnready === true ? "is not ready" : "does not run"}`, drift.reason);
    case "node-unregistered":
      return { cause: drift.reason };
    case "pod-outdated":
      return withEvidence(`${drift.pod} does not follow its manifest`, drift.reason);
    case "etcd-member":
      return withEvidence(
        `etcd member ${drift.member} ${stateWords[drift.observed]} (${drift.observed})`,
        drift.detail,
      );
    default:
      return { cause: renderEtcdDrift(drift) };
  }
}

function withEvidence(cause: string, evidence: string | undefined): Pick<Finding, "cause" | "evidence"> {
  return evidence === undefined || evidence === "" ? { cause } : { cause, evidence };
}
