// Refuses the revert of a working change that has a risk. The refusal holds that change alone.

import { advice, commandFor } from "../../../core/advice";
import type { Consents } from "../../../core/consent";
import type { Risk } from "../../../core/consent/risk";
import { countText } from "../../../core/count";
import type { PropertyChange } from "../../../core/property-diff";
import { apiResultsOf } from "../../../nodes/api/failures";
import type { ChangeBlocker } from "../../../nodes/change-reasons";
import { isFileDrift } from "../../../nodes/files/drift";
import { diffFile } from "../../../nodes/files/formats";
import { unreadFiles } from "../../../nodes/plan/file-drift";
import { isSameSetting } from "../../../nodes/plan/pod-diff";
import { fileFacts } from "../changes/applied-files";
import { declaredAt } from "../files/changes";
import { type FileNode, isWorking, memberOf } from "../files/components";
import { isShared } from "../gate/unproven";
import { type Difference, describeDifference } from "./difference";
import type { Stake } from "./stakes";

export interface RiskyChange {
  readonly change: PropertyChange;
  readonly stake: Exclude<Stake, "none">;
}

/** The worst comes first. */
const harms: Readonly<Record<RiskyChange["stake"], string>> = {
  access: "may weaken access control or auditing",
  pods: "may end running pods",
  unseen: "has an effect that `up` cannot check, and no working node has the declared value",
};

const namesMax = 3;

/** Checks whether another node works with the declared value of this setting today. */
export function isProvenByPeer(change: PropertyChange, difference: Difference, nodes: readonly FileNode[]): boolean {
  const { at, part, subject, readers } = difference;
  return nodes.some((peer) => {
    const hasFailedRequest = peer.drifts.some(({ kind }) => kind === "api-check-failed");
    const needed = readers.length > 0 ? readers : [memberOf(peer) ?? "kubelet"];
    if (peer === at || hasFailedRequest || !needed.every((reader) => isWorking(peer, reader))) return false;
    const drifts = peer.drifts.filter((drift) =>
      isFileDrift(drift)
        ? drift.kind !== "file-attributes" && drift.path === subject
        : "pod" in drift && drift.pod === subject,
    );
    const isLive = drifts.every(
      (drift) =>
        "changes" in drift && drift.changes.length > 0 && !drift.changes.some((other) => isSameSetting(other, change)),
    );
    if (!isLive) return false;
    if (part === "manifest")
      return (
        peer.node.manifests.kind === "seen" &&
        isShared(change, peer.declared.staticPods[subject], at.declared.staticPods[subject])
      );
    return runsSameFile(peer, change, difference);
  });
}

function runsSameFile(peer: FileNode, change: PropertyChange, { at, subject }: Difference): boolean {
  const [own, other] = [declaredAt(at, subject), declaredAt(peer, subject)];
  if (other === undefined || unreadFiles(peer.node, peer.declared).length > 0) return false;
  if (own?.kind === "shared" && other.kind === "shared") {
    // Open connections outlast a load balancer's address. Only a new request shows that it works.
    const isChecked = apiResultsOf(peer.node) !== undefined || !("kube-apiserver" in peer.declared.staticPods);
    return (
      isChecked &&
      Object.entries(own.entries).every(
        ([name, addresses]) => !change.path.includes(name) || String(other.entries[name]) === String(addresses),
      )
    );
  }
  if (own?.kind !== "configuration" || other.kind !== "configuration") return false;
  const difference = diffFile(subject, other.content ?? "", own.content ?? "");
  return (
    difference.kind === "equal" ||
    (difference.kind === "differs" && !difference.changes.some((their) => isSameSetting(their, change)))
  );
}

/** Returns undefined if the operator has accepted the risk. `differences` are one manifest or file, or all tighter modes of a node. */
// guard: revert-working-change
export function refuseRevert(
  differences: readonly [Difference, ...Difference[]],
  risky: readonly RiskyChange[],
  isDoubtful: boolean,
  consents: Consents,
): ChangeBlocker | undefined {
  const [{ at, part, subject, readers }] = differences;
  const where = at.node.node;
  const [, harm] = Object.entries(harms).find(([stake]) => risky.some((own) => own.stake === stake)) ?? [];
  const paths = differences.map((own) => own.subject);
  const what = describeDifference({ part, subject: paths.length === 1 ? subject : countText(paths.length, "file") });
  const settings = part === "attributes" ? paths : risky.map(({ change }) => change.flag ?? change.path);
  const named = part === "attributes" && paths.length === 1 ? "" : ` (${listText([...new Set(settings)])})`;
  const failure = isDoubtful ? `; ${readers.join(" or ")} fails, but no error names a setting` : "";
  const refusal: ChangeBlocker = {
    reason: "revert-needs-consent",
    where,
    message: `node ${where}: not reverting ${what}${named}: that ${harm}${failure}`,
    nextStep: isDoubtful
      ? advice`fix the cause of the error on the node, and run ${commandFor({ kind: "up" })}`
      : advice`to keep the change, run ${commandFor({ kind: "update-declaration" })}`,
  };
  const summary = `revert ${what}, which ${harm}`;
  const file = declaredAt(at, subject);
  const changed = differences.map((own) => `${own.subject} ${own.changedAtSeconds}`);
  const risk: Risk =
    part === "content" && file !== undefined
      ? { kind: "revert-file", where, facts: fileFacts(at.node, subject, file), summary }
      : { kind: "revert-change", where, facts: { changed }, summary };
  return consents.ask(refusal, risk);
}

function listText(items: readonly string[]): string {
  const more = items.length - namesMax;
  return `${items.slice(0, namesMax).join(", ")}${more > 0 ? ` and ${more} more` : ""}`;
}
