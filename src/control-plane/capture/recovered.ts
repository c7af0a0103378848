// Compares the hosts of a recovered cluster with the stack that declared it before, so that a capture may replace the declaration.

import { isDeepStrictEqual } from "node:util";
import { idsOf } from "../../certificates/key-material";
import { advice, quorate } from "../../core/advice";
import { blockedError } from "../../core/errors";
import { objectAt } from "../../core/json";
import { hostOfUrl } from "../../core/url";
import { observedViews } from "../../etcd/assessment";
import { findAdoptions } from "../../etcd/plan/assess/adoptions";
import { viewOf } from "../../etcd/plan/assess/views";
import { servingClusters } from "../../etcd/plan/assess/votes";
import { assess } from "../../etcd/plan/plan";
import { type NodeObservation, observedNode } from "../../nodes/observation";
import { podChanges } from "../../nodes/plan/drift";
import type { ControlPlaneDeclaration } from "../declaration";
import { filesOfKind, knownCas } from "../plan/certificates/declared-credentials";
import { etcdInputOf } from "../plan/propose/etcd";
import { type CaptureHistory, objectToPodEdit } from "./edits";

export interface Recovered {
  readonly declared: ControlPlaneDeclaration;
  readonly history: CaptureHistory;
  /** The current hosts, with their pods and files. */
  readonly live: ControlPlaneDeclaration;
  readonly observations: readonly NodeObservation[];
}

/** @throws RecoveryError "blocked" if the hosts may be another cluster, or if their capture would discard an edit. */
export function refuseReplacement(recovered: Recovered, stack: string): void {
  const byForce = quorate("capture", "--force", "--stack", stack, "--inventory", "FILE");
  const [doubts, edits] = [identityDoubts(recovered), unappliedEdits(recovered)];
  // guard: update-hosts-of-other-cluster
  if (doubts.length > 0)
    throw blockedError(`these hosts may not be the cluster of stack ${stack}; nothing was written`, doubts, {
      hint: advice`check the stack and the hosts; to declare this cluster anyway, run ${byForce}, and accept the risks that ${quorate("up")} names`,
    });
  // guard: update-hosts-over-edit
  if (edits.length > 0)
    throw blockedError("the project has edits that `up` has not applied; nothing was written", edits, {
      hint: advice`undo these edits, run this command again, and repeat them; ${byForce} discards them`,
    });
}

/** Returns why the cluster is not known to be the declared one. Its identity is its CAs, its service account key and kube-system's UID. */
function identityDoubts({ declared, history, live, observations }: Recovered): readonly string[] {
  const keysOf = (controlPlane: ControlPlaneDeclaration) =>
    Object.keys(controlPlane.nodes).flatMap((node) =>
      filesOfKind(controlPlane, node, "key").map(([path, entry]) => ({ node, path, ids: idsOf(entry) })),
    );
  const signing = keysOf(declared).filter(({ path }) => path.endsWith("/sa.key"));
  const known = {
    ...Object.fromEntries(signing.map(({ path, ids }) => [path, ids])),
    ...knownCas(declared, history.lastAuthorities),
  };
  const found = keysOf(live);
  const keys = Object.entries(known).flatMap(([path, ids]) => {
    const copies = found.filter((copy) => copy.path === path);
    const others = copies.filter((copy) => !copy.ids.some((id) => ids.includes(id))).map(({ node }) => node);
    if (copies.length === 0) return `${path} is on no node`;
    return others.length === 0 ? [] : `${path} has another key on ${others.join(", ")}`;
  });
  const recorded = history.lastKubeSystem ?? declared.etcd?.identity?.split("+")[0];
  const [serving] = live.etcd === undefined ? [] : servingClusters(live.etcd, observedViews(observations.map(viewOf)));
  const uid = serving?.kubeSystem?.uid;
  return [
    ...(signing.length === 0 ? ["the stack does not declare the cluster's keys"] : keys),
    ...(recorded === undefined ? ["the stack has not recorded the UID of kube-system"] : []),
    ...(recorded !== undefined && uid !== recorded
      ? [`the UID of kube-system is ${uid ?? "unknown"}, not ${recorded}`]
      : []),
  ];
}

/** Returns the consent for the cluster's new ID. Any other adoption gives up data, so it stays the operator's decision. */
export function newClusterConsent({ history, live, observations }: Recovered): string | undefined {
  const input = etcdInputOf(live, observations, history, () => []);
  const risk = input && findAdoptions(assess(input).input).find(({ isServing }) => isServing)?.risk;
  return risk?.kind === "adopt-cluster" && risk.facts.discarded.length === 0
    ? input?.consents.name(risk).id
    : undefined;
}

/** Returns the edits in the project that `up` has not applied, and that the nodes do not have. */
function unappliedEdits({ declared, history, live, observations }: Recovered): readonly string[] {
  return Object.entries(declared.nodes).flatMap(([name, { staticPods, files = {} }]) => {
    const [node, now] = [observedNode(observations, name), live.nodes[name]];
    if (node === undefined || now === undefined) return [];
    const pods = Object.entries(staticPods).filter(([pod, wanted]) => {
      const running = now.staticPods[pod];
      if (running === undefined || podChanges(running, wanted).length === 0) return false;
      return objectToPodEdit(node, pod, running, wanted, history) !== undefined;
    });
    const applied = objectAt(history.lastDeclared, name, "files");
    const edited = Object.entries(files).filter(([path, file]) => {
      const contents = [objectAt(applied, path), now.files?.[path] ?? {}].map((other) => Reflect.get(other, "content"));
      return "content" in file && path in applied && !contents.some((text) => isDeepStrictEqual(text, file.content));
    });
    return [...pods, ...edited].map(([subject]) => `${name}: ${subject}`);
  });
}

/** Returns one line for each host that was added, removed or changed, and for each path that would no longer be declared. */
export function describeHostChanges({ declared, live }: Recovered): readonly string[] {
  const describe = ({ nodes, etcd }: ControlPlaneDeclaration, name: string): string => {
    const [access, member] = [nodes[name]?.access, etcd?.members[name]];
    const address = access?.kind === "ssh" ? access.host : hostOfUrl(member?.peerUrl ?? "");
    return access === undefined ? "none" : [address, member && `member ${member.name}`].filter(Boolean).join(", ");
  };
  const hosts = Object.keys({ ...declared.nodes, ...live.nodes }).flatMap((name) => {
    const [before, after] = [describe(declared, name), describe(live, name)];
    return before === after ? [] : `${name}: ${before} -> ${after}`;
  });
  const pathsOf = ({ nodes }: ControlPlaneDeclaration) =>
    new Set(Object.values(nodes).flatMap(({ files = {} }) => Object.keys(files)));
  const kept = pathsOf(live);
  return [...hosts, ...[...pathsOf(declared)].flatMap((path) => (kept.has(path) ? [] : `${path}: no longer declared`))];
}
