// Turns a drift into a finding. Doctor, previews, runbooks and reports all get their drift messages from here.

import { unreachable } from "../../../core/errors";
import { type Finding, type FindingDetails, fault } from "../../../core/finding";
import type { JsonValue } from "../../../core/json";
import type { PropertyChange } from "../../../core/property-diff";
import type { EtcdMemberState } from "../../../etcd/assessment";
import { componentOfService } from "../../../nodes/declaration";
import { describeManifestDrift } from "../../../nodes/drift";
import { describeFileDrift, type FileDrift, isFileDrift } from "../../../nodes/files/drift";
import type { Drift } from "../../control-plane-plan";

/** Completes the sentence "etcd member NAME ..." for each member state. */
const stateDescriptions: Readonly<Record<EtcdMemberState, string>> = {
  voting: "is a healthy voter",
  "half-seen": "was only partly observed",
  misrouted: "has an address at which a different member responds",
  moved: "is listed at a different address",
  learning: "is still a learner",
  "wiped-running": "is still running, but its data files are gone",
  behind: "is behind its peers",
  corrupt: "has different data from the majority",
  forked: "is serving a separate cluster",
  isolated: "is running but has no leader",
  stopped: "is stopped",
  starting: "is not responding yet",
  "crash-looping": "keeps crashing",
  "start-failed": "fails to start",
  "timed-out": "timed out",
  damaged: "has lost or unusable files",
  quarantined: "has bad data and must be replaced",
  empty: "has no data",
  stale: "has outdated data or data from another cluster",
  certificates: "cannot connect because of a certificate error",
  "tool-failure": "could not be queried",
  unreachable: "is unreachable",
  unknown: "is in an unknown state",
};

/** Longer values are truncated to this many characters. The detailed diff shows them in full. */
const valueCharactersMax = 160;

/** Returns the finding for a drift, without a next step. It lists at most `changesMax` changed properties of a manifest. */
export function driftFinding(drift: Drift, changesMax = 5): Finding {
  const finding = (cause: string, details: FindingDetails): Finding =>
    fault(drift.kind, drift.node, cause, { ...details, evidence: details.evidence || undefined });
  if (isFileDrift(drift)) return fileFinding(drift, changesMax);
  switch (drift.kind) {
    case "manifest-differs": {
      const { pod, changes, evidence } = drift;
      const variant = changes.map(({ path }) => path).join(",");
      return finding(`${pod}: ${renderChanges(changes, changesMax)}`, { about: pod, variant, evidence });
    }
    case "manifest-missing":
    case "manifest-unreadable":
      return finding(describeManifestDrift(drift), { about: drift.pod, evidence: drift.evidence });
    case "manifest-owner":
      return finding(`the ${drift.pod} manifest is owned by ${drift.observed} instead of ${drift.desired}`, {
        about: drift.pod,
        variant: drift.observed,
      });
    case "manifest-stray":
      return finding(`stray file ${JSON.stringify(drift.fileName)} in the manifest directory: ${drift.reason}`, {
        about: drift.fileName.replace(/\.ya?ml.*$/, ""),
        path: drift.fileName,
        variant: drift.fileName,
      });
    case "certificate":
      return finding(`${drift.path} ${drift.fault}`, { about: "host", path: drift.path, variant: drift.path });
    case "service-not-running":
      return finding(`${drift.service} ${drift.state === "failed" ? "has" : "is"} ${drift.state}`, {
        about: componentOfService(drift.service),
        variant: `${drift.service} ${drift.state}`,
        evidence: drift.detail,
      });
    case "service-not-enabled":
      return finding(`${drift.service} is not enabled, so it would not start after a reboot`, {
        about: componentOfService(drift.service),
        variant: drift.service,
      });
    case "pod-not-running":
      if (drift.isUnprobed === true)
        return finding(`${drift.pod} is running, but may not be ready`, { about: drift.pod, evidence: drift.reason });
      return finding(`${drift.pod} ${drift.isUnready === true ? "is not ready" : "is not running"}`, {
        about: drift.pod,
        variant: drift.isUnready === true ? "unready" : undefined,
        evidence: drift.reason,
      });
    case "pod-outdated":
      return finding(`${drift.pod} is not running its current manifest`, { about: drift.pod, evidence: drift.reason });
    case "mount-stale":
      return finding(`${drift.pod} still has the former ${drift.path} mounted`, {
        about: drift.pod,
        variant: drift.path,
      });
    case "api-check-failed":
      return finding(drift.problem, { about: drift.about, variant: drift.check, evidence: drift.detail });
    case "credentials-not-loaded":
      return finding(`${drift.component} has not loaded the new credentials in ${drift.kubeconfig}`, {
        about: drift.component,
        path: drift.kubeconfig,
        evidence: drift.detail,
      });
    case "restore-not-loaded":
      return finding(`${drift.component} has run since before etcd's data was replaced`, { about: drift.component });
    case "node-unregistered":
      return finding(drift.reason, { about: "kubelet" });
    case "etcd-member":
      return finding(`etcd member ${drift.member} ${stateDescriptions[drift.observed]} (${drift.observed})`, {
        about: "etcd",
        variant: drift.observed,
        evidence: drift.detail,
      });
    case "etcd-stray-member":
      return finding(`etcd lists member ${drift.member} (${drift.detail}), which is not declared`, {
        about: "etcd",
        variant: drift.member,
      });
    case "etcd-retired-member":
      return finding(`${drift.node} is retired, but ${drift.detail}`, { about: "etcd" });
    case "etcd-peer-url":
      return finding(`etcd: peer URL: ${drift.observed} => ${drift.desired}`, {
        about: "etcd",
        variant: drift.observed,
      });
    case "etcd-alarm":
      return finding(`etcd: alarm ${drift.alarm} is active`, { about: "etcd", variant: drift.alarm });
    case "etcd-paused":
      return finding("etcd: automatic restart is disabled", { about: "etcd", evidence: drift.detail });
    default:
      return unreachable(drift);
  }
}

function fileFinding(drift: FileDrift, changesMax: number): Finding {
  const { kind, node, path, readers, notLoadedBy = [] } = drift;
  const cause =
    kind === "file-differs" && drift.reason === undefined
      ? `${path}: ${renderChanges(drift.changes, changesMax)}`
      : describeFileDrift(drift);
  const names = notLoadedBy.join(" and ");
  const notLoaded = drift.isReloaded
    ? `${names} reloads this file, so the change may be in force already`
    : `${names} started before this change, and ${notLoadedBy.length === 1 ? "has" : "have"} not loaded it yet`;
  const keys = "changes" in drift ? drift.changes.map((change) => change.path) : [];
  return fault(kind, node, cause, {
    about: componentOfService(readers[0] ?? "host"),
    path,
    variant: [path, ...keys].join(","),
    evidence: notLoadedBy.length === 0 ? undefined : notLoaded,
  });
}

function renderChanges(changes: readonly PropertyChange[], changesMax: number): string {
  const lines = changes.slice(0, changesMax).map(renderChange);
  if (changes.length > changesMax) lines.push(`and ${changes.length - changesMax} more (use --diff to see all)`);
  return lines.join("\n");
}

/** Renders one property as `path: observed => desired`. */
export function renderChange(change: PropertyChange): string {
  return `${change.path}: ${renderValue(change.observed, "(not set)")} => ${renderValue(change.desired, "(not declared)")}`;
}

function renderValue(value: JsonValue | undefined, absent: string): string {
  if (value === undefined) return absent;
  const text = JSON.stringify(value);
  return text.length > valueCharactersMax ? `${text.slice(0, valueCharactersMax)}...` : text;
}
