// Assigns each drift of a control plane to the static pod, service, file, etcd member or node whose row shows it.

import { type Drift, differenceOf, type Plan } from "../../control-plane/control-plane-plan";
import { driftFinding } from "../../control-plane/plan/report/drift-finding";
import { unreachable } from "../../core/errors";
import { findingSentence } from "../../core/finding-text";
import type { JsonObject } from "../../core/json";
import type { PropertyChange } from "../../core/property-diff";
import { parsePath } from "../../core/property-path";
import { type DriftedPart, liveAndDeclared } from "../../runs/state/drifted-part";
import { fileDifferences } from "./file-drift";

/** Returns the drifted parts. The plan's secrets must already be masked. */
export function driftedParts({ drifts, differences }: Plan): readonly DriftedPart[] {
  return drifts.flatMap((drift) => {
    const { kind = "fault" } = differenceOf(drift, differences) ?? {};
    const label = kind === "fault" ? "" : ` (${kind.replace("-", " ")})`;
    return partsOf(drift).map((part) => ({ ...part, summary: `${part.summary}${label}` }));
  });
}

function partsOf(drift: Drift): readonly DriftedPart[] {
  const finding = driftFinding(drift);
  const described = { [finding.path ?? drift.kind]: findingSentence(finding) };
  const part = (type: DriftedPart["type"], name: string, summary: string, details: JsonObject = described) => [
    { type, name: name === "" ? drift.node : `${drift.node}/${name}`, summary, details },
  ];
  switch (drift.kind) {
    case "manifest-differs":
      return drift.changes.flatMap((change) =>
        part("StaticPod", drift.pod, summarize(change), {
          [labelOf(change)]: liveAndDeclared(change.observed, change.desired),
        }),
      );
    case "manifest-missing":
      return part("StaticPod", drift.pod, "no manifest");
    case "manifest-unreadable":
      return part("StaticPod", drift.pod, "unusable manifest");
    case "manifest-owner":
      return part("StaticPod", drift.pod, "~owner", { owner: liveAndDeclared(drift.observed, drift.desired) });
    case "manifest-stray":
      return part("StaticPod", drift.fileName, "stray file");
    case "pod-not-running":
      return part("StaticPod", drift.pod, drift.isUnready === true ? "not ready" : "not running");
    case "pod-outdated":
      return part("StaticPod", drift.pod, "runs an old manifest");
    case "mount-stale":
      return part("StaticPod", drift.pod, "mounts an old file");
    case "credentials-not-loaded":
      return part(drift.component === "kubelet" ? "Service" : "StaticPod", drift.component, "old credentials");
    case "restore-not-loaded":
      return part(drift.component === "kubelet" ? "Service" : "StaticPod", drift.component, "old cache");
    case "service-not-running":
      return part("Service", drift.service, drift.state, { state: liveAndDeclared(drift.state, "running") });
    case "service-not-enabled":
      return part("Service", drift.service, "not enabled");
    case "file-differs":
    case "file-attributes":
    case "file-missing":
    case "file-stray":
    case "file-pending":
      return fileDifferences(drift).map(({ summary, change }) => ({
        type: "File",
        name: `${drift.node}:${drift.path}`,
        summary,
        details:
          change === undefined ? described : { [labelOf(change)]: liveAndDeclared(change.observed, change.desired) },
      }));
    case "etcd-member":
      return part("EtcdMember", "", drift.observed, { state: liveAndDeclared(drift.observed, "voting") });
    case "etcd-peer-url":
      return part("EtcdMember", "", "~peerUrl", { peerUrl: liveAndDeclared(drift.observed, drift.desired) });
    case "etcd-stray-member":
      return [{ type: "EtcdMember", name: drift.member, summary: "not declared", details: described }];
    case "etcd-retired-member":
      return part("EtcdMember", "", "retired");
    case "etcd-alarm":
      return part("EtcdMember", "", drift.alarm);
    case "etcd-paused":
      return part("EtcdMember", "", "restart disabled");
    case "certificate":
      return part("Node", "", "certificates");
    case "node-unregistered":
      return part("Node", "", "not registered");
    case "api-check-failed":
      return part("Node", "", "API check failed", { [drift.check]: findingSentence(finding) });
    default:
      return unreachable(drift);
  }
}

/** Returns the changed field with Pulumi's sign for what `up` does to it, such as "~command". */
function summarize({ path, observed, desired }: PropertyChange): string {
  const parts = parsePath(path);
  const field = parts.findLast((part) => typeof part === "string") ?? "manifest";
  if (typeof parts.at(-1) === "number" || (observed !== undefined && desired !== undefined)) return `~${field}`;
  return `${observed === undefined ? "+" : "-"}${field}`;
}

/** An element that is removed from a list may have the index of a declared element that changes too. */
function labelOf({ path, desired }: PropertyChange): string {
  return desired === undefined ? `${path} (removed)` : path;
}
