// Runs the checks of `doctor --preflight`: would the cluster survive a reboot, or the next upgrade?

import type { Finding } from "../../core/finding";
import { findingWithoutPasswords } from "../../core/password";
import type { NodeObservation, ObservedNode } from "../../nodes/observation";
import { type NodeFacts, nodeFacts } from "../node-facts";
import { checkCertificates } from "./certificates";
import { checkEncryptionKeys, checkEncryptionLoaded } from "./encryption";
import { checkEtcdBootstrap } from "./etcd-bootstrap";
import { checkEtcdQuota } from "./etcd-quota";
import { checkEtcdUpgrade } from "./etcd-upgrade";
import { checkFiles } from "./files";
import { checkImages } from "./images";
import { checkApiReferences, checkCgroups, checkKubeletSettings } from "./kubelet";
import { type NodeCheck, notChecked, notCheckedCode } from "./risk";
import { checkUnits } from "./units";
import { checkWebhooks } from "./webhooks";

const nodeChecks: readonly NodeCheck[] = [
  checkSections,
  checkUnits,
  checkKubeletSettings,
  checkCgroups,
  checkImages,
  checkFiles,
  checkCertificates,
  checkApiReferences,
  checkEncryptionKeys,
  checkEncryptionLoaded,
  checkEtcdBootstrap,
  checkEtcdUpgrade,
  checkEtcdQuota,
];

/** Returns the risks, faults first. The observations need diagnostics, including the `preflight` section. Passwords are masked. */
export function findRisks(observations: readonly NodeObservation[], manifestDirectory: string): readonly Finding[] {
  const nodes = observations
    .filter((observation) => observation.kind === "observed")
    .map((observation) => nodeFacts(observation, new Set(), manifestDirectory));
  const found = [
    ...nodes.flatMap((node) => nodeChecks.flatMap((check) => run(check, node, nodes))),
    ...checkWebhooks(nodes),
  ];
  const sorted = ["fault", "note"].flatMap((wanted) => found.filter(({ severity }) => severity === wanted));
  return sorted.map(findingWithoutPasswords);
}

/** Returns what a node's manifests and settings need at their next start and lack, and what could not be checked. */
export function findStartRisks(observation: ObservedNode, manifestDirectory: string): readonly Finding[] {
  const node = nodeFacts(observation, new Set(), manifestDirectory);
  return [checkSections, checkKubeletSettings, checkImages, checkFiles]
    .flatMap((check) => run(check, node, [node]))
    .filter(({ severity, code }) => severity === "fault" || code === notCheckedCode)
    .map(findingWithoutPasswords);
}

function run(check: NodeCheck, node: NodeFacts, nodes: readonly NodeFacts[]): readonly Finding[] {
  try {
    return check(node, nodes);
  } catch (error) {
    // Bad data from one node must not hide the other risks.
    return [notChecked(node.node, "a part of the node's diagnostics", (error as Error).message)];
  }
}

/** Reports the sections of the probe that could not be read. The other checks skip what depends on them. */
function checkSections({ node, seen }: NodeFacts): readonly Finding[] {
  const sections = {
    "units, swap, images and encryption keys": seen.clues?.preflight,
    "the static pods": seen.manifests,
    "the files that the manifests name": seen.clues?.files,
    "the certificates": seen.host.kind === "seen" ? seen.clues?.certificates : seen.host,
    "the flags of servers that are not static pods": seen.clues?.servers,
  };
  return Object.entries(sections)
    .filter(([, section]) => section?.kind !== "seen")
    .map(([what, section]) => notChecked(node, what, section?.kind === "unknown" ? section.reason : "not collected"));
}
