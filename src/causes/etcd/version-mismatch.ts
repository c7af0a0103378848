// Detects an etcd version that cannot work with its data or with the other members.

import { minorsAhead, minorText, parseVersion, type Version } from "../../core/version";
import { answered } from "../../etcd/observation";
import type { Cause, CauseFinding } from "../cause";
import type { NodeFacts } from "../node-facts";
import { clusterIdOf, matchExitError, memberOf, settingsFileOf } from "./member";

// Source: etcd server/etcdserver/version/downgrade.go, server/etcdserver/bootstrap.go, server/storage/schema and server/storage/util.go.
const tooOld =
  /invalid downgrade|cannot be downgraded|cannot downgrade storage|version \\?"3\.\d+\.\d+\\?" is not supported/;
const rejectedByCluster = /incompatible with current running cluster/;
const unprepared = /illegal v2store content|disallowed custom content in v2store/;
const staleLearners = /too many learner members in cluster/;

export const etcdVersionMismatch: Cause = {
  code: "etcd-version-mismatch",
  explanation: {
    meaning: "An etcd member's version does not work with its data or with the other members.",
    cause: "An old manifest or package was put back after an upgrade, or an upgrade skipped a minor version.",
    act: "Run the minor version that the cluster has. Upgrade one minor version at a time, and finish it on all members before the next.",
    avoid: "Do not delete the data or restore a snapshot: the data is intact.",
  },
  find: (node, peers) => {
    const finding = failedStart(node, peers) ?? runningApart(node, peers);
    return finding === undefined ? [] : [{ about: "etcd", ...finding }];
  },
};

type Mismatch = Omit<CauseFinding, "about">;

function failedStart(node: NodeFacts, peers: readonly NodeFacts[]): Mismatch | undefined {
  const old = matchExitError(node, tooOld);
  if (old !== undefined) {
    const named = /(?:determined.cluster.version[":\\ ]+|version \\?")(\d+\.\d+)/.exec(old.match.input)?.[1];
    const needed = named ?? clusterVersionOf([node, ...peers]);
    return {
      cause: `etcd is older than its data${needed === undefined ? "" : `, which needs etcd ${needed}`}`,
      evidence: old.line,
      nextStep: adviseVersion(node, needed),
    };
  }
  const rejected = matchExitError(node, rejectedByCluster);
  if (rejected !== undefined)
    return {
      cause: "etcd cannot join, because its version is not compatible with the running members",
      evidence: rejected.line,
      nextStep: adviseVersion(node, clusterVersionOf(peers)),
    };
  const learners = matchExitError(node, staleLearners);
  const early = matchExitError(node, unprepared) ?? learners;
  if (early === undefined) return undefined;
  const preparation = /v2store/.test(early.line)
    ? "remove the v2 data (`etcdutl check v2store` finds it)"
    : "update all members to the newest patch release of that version";
  return {
    cause: "etcd was upgraded before its data was ready for the new version",
    evidence: early.line,
    nextStep: `${adviseVersion(node, clusterVersionOf([node, ...peers]))}; then ${preparation}, and upgrade one minor version at a time`,
  };
}

/** Reports the running member that is two or more minor versions away from most of its peers. One is normal during an upgrade. */
function runningApart(node: NodeFacts, peers: readonly NodeFacts[]): Mismatch | undefined {
  const own = serverVersionOf(node);
  if (own === undefined) return undefined;
  const others = peers
    .filter((peer) => clusterIdOf(peer) === clusterIdOf(node))
    .flatMap((peer) => {
      const version = serverVersionOf(peer);
      return version === undefined ? [] : [{ node: peer.node, version }];
    });
  const apart = others.filter(({ version }) => Math.abs(minorsAhead(own, version)) > 1);
  const [first] = apart;
  if (first === undefined) return undefined;
  // In a tie, the newer member is the one that skipped a version.
  const alike = 1 + others.length - apart.length;
  const isOdd = apart.length > alike || (apart.length === alike && minorsAhead(own, first.version) > 0);
  if (!isOdd) return undefined;
  return {
    cause: `etcd ${minorText(own)} runs with etcd ${minorText(first.version)} on ${first.node}, but members may differ by only one minor version`,
    evidence: others.map((peer) => `${peer.node}: ${peer.version.join(".")}`).join(", "),
    nextStep: adviseVersion(node, minorText(first.version)),
  };
}

function serverVersionOf(node: NodeFacts): Version | undefined {
  return parseVersion(answered(memberOf(node)?.status)?.version ?? node.clues.metrics?.values?.serverVersion ?? "");
}

/** Returns the first known cluster version, as major.minor. */
function clusterVersionOf(nodes: readonly NodeFacts[]): string | undefined {
  const texts = nodes.map((node) => node.clues.metrics?.values?.clusterVersion ?? memberOf(node)?.data.clusterVersion);
  const [version] = texts.map((text) => parseVersion(text ?? "")).filter((parsed) => parsed !== undefined);
  return version && minorText(version);
}

function adviseVersion(node: NodeFacts, minor: string | undefined): string {
  const version = minor === undefined ? "the etcd version that last ran here" : `etcd ${minor}`;
  if (node.pod("etcd") === undefined) return `install ${version} and restart etcd; keep its data`;
  const local = memberOf(node)?.data.images?.find((image) => new RegExp(`:v?${minor}\\.`).test(image));
  return `set the image in ${settingsFileOf(node)} to ${local ?? version}; keep etcd's data`;
}
