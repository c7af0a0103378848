// Renders the probe, a read-only script for one node. It has one section per topic, such as manifests or services. The sections run in
// parallel, each with its own timeout.

import { limits } from "../../core/limits";
import { journalTimeoutMarker, timeoutMarker } from "../../core/probe-output";
import { defaultProbeTimeoutSeconds, scaleLimit } from "../../core/probe-timeout";
import { renderTemplate } from "../../core/template";
import { smallDatabaseBytes } from "../../etcd/database-size";
import type { EtcdInstallation } from "../../etcd/installation";
import { etcdDataDirectories, etcdSections, etcdWalDirectory } from "../../etcd/probe/script";
import { pausedDirectoryOf, stagedFilePrefix } from "../../nodes/declaration";
import {
  type DiagnosticName,
  diagnosticNames,
  diagnosticSectionName,
  diagnosticTimeouts,
} from "../../nodes/diagnostics";
import { undeclaredInputs } from "../../nodes/files/inputs";
import { containersIn, podIdentity } from "../../nodes/pod";
import { apiReferences } from "../../nodes/pod-references";
import { serviceQueries } from "../../nodes/probe/services";
import { restoreRecordFile } from "../../nodes/restore-record";
import { type ControlPlaneDeclaration, canBeSetUp, observesCertificates, probeTimeoutOf } from "../declaration";
import { checkedMove } from "../plan/machines/moved-machine";
import type { ExtraSections } from "../sections";
import { credentialVariables } from "./credentials";
import { declaredFilesSections } from "./files";
import { etcdDiagnosticVariables, installationSections } from "./installation";
import { renderRequest, renderSessionStart, type SectionScript, SentTexts } from "./session-script";

/** Larger manifests are not read. kubeadm's manifests are 2 to 5 KB. */
const manifestBytesMax = limits.manifestBytes.max;
/** The containers section starts no new query after this many seconds. */
const patienceSeconds = 12;

/** Timeout of each node section, in seconds. A healthy node responds in under a second. The margin is for overloaded nodes. */
const deadlines = { host: 10, manifests: 10, containers: 25, services: 20, residue: 10 } as const;
const machineDeadlines = { equipment: 15, registration: 10 } as const;

/** Renders a script that probes one declared node once, without a session. `boundary` must be random for every run. `withClues` adds the diagnostics sections. */
export function renderProbe(
  controlPlane: ControlPlaneDeclaration,
  node: string,
  boundary: string,
  withClues = false,
  timeoutSeconds = probeTimeoutOf(controlPlane),
): string {
  const sections = probeSections(controlPlane, node, { withClues }, timeoutSeconds);
  return renderSessionStart() + renderRequest(new SentTexts().sectionCommands({ sections }), boundary, 0);
}

/**
 * Renders the sections of one declared node. `isLeaderless` shortens the request to the kubelet,
 * which must ask the API server to authorize it. Without an etcd leader, the API server hangs.
 * `found` is the etcd that this observation has found so far. Some sections depend on it.
 */
export function probeSections(
  controlPlane: ControlPlaneDeclaration,
  node: string,
  extra: ExtraSections,
  timeoutSeconds: number,
  isLeaderless = false,
  found?: EtcdInstallation,
): readonly SectionScript[] {
  const declared = controlPlane.nodes[node];
  const pods = Object.values(declared?.staticPods ?? {});
  const namespaces = [...new Set(["kube-system", ...pods.map((pod) => podIdentity(pod).namespace)])].sort();
  const variables = {
    manifestDirectory: controlPlane.manifestDirectory,
    archiveDirectory: controlPlane.archiveDirectory,
    pausedDirectory: pausedDirectoryOf(controlPlane),
    stagedFilePrefix,
    restoreRecordFile,
    manifestBytesMax,
    smallDatabaseBytes,
    patienceSeconds: scaleLimit(patienceSeconds, timeoutSeconds),
    timeoutMarker,
    connectTimeout: `${scaleLimit(2, timeoutSeconds)}s`,
    requestSeconds: scaleLimit(isLeaderless ? 1 : 5, timeoutSeconds),
    moves: [checkedMove(controlPlane, node) ?? []].flat(),
    apiServerImages: containersIn(declared?.staticPods["kube-apiserver"] ?? {})
      .slice(0, 1)
      .map(({ image }) => ({ image, manifest: `${controlPlane.manifestDirectory}/kube-apiserver.yaml` })),
    hasApiReferences: pods.some((pod) => apiReferences(pod).length > 0),
    digestSalt: extra.digestSalt ?? "",
    credentials: credentialVariables(controlPlane, node, extra.withFileSearch),
    inputs: undeclaredInputs(declared ?? { staticPods: {} }),
    namespaces,
    containerFilter: containerFilter(namespaces),
    managers: serviceQueries(declared?.services ?? {}),
    ...etcdDiagnosticVariables(found),
    dataDirectories: etcdDataDirectories(controlPlane, node).concat(etcdWalDirectory(controlPlane, node) ?? []),
  };
  const own = { ...deadlines, ...(canBeSetUp(controlPlane, node) ? machineDeadlines : {}) };
  const sections = Object.entries(own).map(([name, deadlineSeconds]) => ({
    name,
    deadlineSeconds,
    text: renderTemplate(`nodes/probe/${name}`, variables),
  }));
  const asked = requestedDiagnostics(observesCertificates(controlPlane, node), extra).filter(
    (name) => name !== "metrics" || found?.files !== undefined,
  );
  const search =
    extra.withClues || extra.withInstallation || extra.withFileSearch
      ? installationSections(controlPlane, node, found)
      : [];
  const all = [
    ...sections,
    ...etcdSections(controlPlane, node, timeoutSeconds),
    ...search,
    ...declaredFilesSections(controlPlane, node),
    ...clueSections(variables, asked),
  ];
  return withTimeouts(all, timeoutSeconds);
}

/** Scales the timeouts of sections, and of the commands in them, by the probe timeout. */
export function withTimeouts(all: readonly SectionScript[], timeoutSeconds: number): readonly SectionScript[] {
  const scaling = renderTemplate("core/parts/timeout", {
    timeoutSeconds,
    defaultProbeTimeoutSeconds,
    timeoutMarker,
    journalTimeoutMarker,
  });
  return all.map(({ name, deadlineSeconds, text }) => ({
    name,
    deadlineSeconds: scaleLimit(deadlineSeconds, timeoutSeconds),
    text: /\btimeout [0-9]/.test(text) ? `${scaling}\n${text}` : text,
  }));
}

function requestedDiagnostics(withCertificates: boolean, extra: ExtraSections): readonly DiagnosticName[] {
  if (extra.withClues !== true) return withCertificates || extra.withFileSearch ? ["certificates"] : [];
  return diagnosticNames.filter((name) => name !== "preflight" || extra.withPreflight === true);
}

function clueSections(variables: object, names: readonly DiagnosticName[]) {
  return names.map((name) => ({
    name: diagnosticSectionName(name),
    deadlineSeconds: diagnosticTimeouts[name],
    text: renderTemplate(`nodes/diagnostics/${name}`, variables),
  }));
}

function containerFilter(namespaces: readonly string[]): string {
  const pattern = namespaces.map((name) => name.replaceAll(".", "[.]")).join("|");
  return `labels."io.cri-containerd.kind"==container,labels."io.kubernetes.pod.namespace"~="^(${pattern})$"`;
}
