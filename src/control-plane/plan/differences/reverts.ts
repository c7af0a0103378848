// Tells ordinary drift from the working changes whose revert needs consent, and refuses those. The refusal holds that change alone.

import { advice, commandFor } from "../../../core/advice";
import type { Risk } from "../../../core/consent/risk";
import { countText } from "../../../core/count";
import type { PropertyChange } from "../../../core/property-diff";
import { apiResultsOf } from "../../../nodes/api/failures";
import type { ChangeBlocker } from "../../../nodes/change-reasons";
import { componentOfService } from "../../../nodes/declaration";
import { isFileDrift } from "../../../nodes/files/drift";
import { diffFile } from "../../../nodes/files/formats";
import { isUnitFile } from "../../../nodes/files/readers";
import { imageSetting, type LiveChange } from "../../../nodes/live-change";
import { isSameSetting } from "../../../nodes/plan/pod-diff";
import type { Objection } from "../change";
import { fileFacts } from "../changes/applied-files";
import { declaredAt } from "../files/changes";
import { type FileNode, hasUnreadFiles, isPod, isWorking, memberOf } from "../files/components";
import { isShared } from "../gate/unproven";
import { type Difference, describeDifference, isVersionChange, leavesOf, listDifferences } from "./difference";
import { lacksRights } from "./faults";
import { isOrdinary, isTuning } from "./ordinary";
import { keysOf } from "./setting";

const namesMax = 3;

/** Checks whether a change can be reverted without consent. `others` are the changes of its manifest that stay. */
export function isOrdinaryDrift(
  change: PropertyChange,
  difference: Difference,
  nodes: readonly FileNode[],
  others = difference.changes,
): boolean {
  const { at, part, subject, readers } = difference;
  if (part === "attributes") return !isTighter(change) && !(change.path === "owner" && hasOtherUser(at));
  if (part === "manifest" && isLostMount(change)) return true;
  const components = readers.map((reader) => (reader === memberOf(at) ? "etcd" : componentOfService(reader)));
  const holdsForAll = (test: (component: string, leaf: PropertyChange) => boolean): boolean =>
    components.length > 0 && leavesOf(change).every((leaf) => components.some((component) => test(component, leaf)));
  if (holdsForAll((component, leaf) => isOrdinary(component, leaf, others))) return true;
  const isHostsEntry = declaredAt(at, subject)?.kind === "shared";
  return (isHostsEntry || holdsForAll(isTuning)) && isProvenByPeer(change, difference, nodes);
}

/** Versions, the flags that stored data depends on, and the manifests captured from a broken cluster have rules of their own. */
export function hasOwnRule(
  change: PropertyChange,
  { at, subject }: Difference,
  guarded: readonly LiveChange[],
): boolean {
  const setting = change.flag ?? (change.path.endsWith(".image") ? imageSetting : undefined);
  return (
    isVersionChange(change) ||
    (at.declared.unverified !== undefined && isPod(at, subject) && isWorking(at, subject)) ||
    guarded.some((own) => own.node === at.node.node && own.pod === subject && own.setting === setting)
  );
}

/** A declared volume comes back with the settings that need it. */
function isLostMount({ path, observed }: PropertyChange): boolean {
  return /\.volume(s|Mounts)(\[\d+\])?$/.test(path) && observed === undefined;
}

/** A mode that takes a right away from the owner, such as the right to execute a program, is damage. */
function isTighter({ path, observed, desired }: PropertyChange): boolean {
  const isRoot = (owner: unknown): boolean => /^(root|0):/.test(String(owner));
  if (path === "owner") return isRoot(observed) && !isRoot(desired);
  return path === "mode" && !lacksRights(desired, observed, 0o7777) && !lacksRights(observed, desired, 0o500);
}

/** A program that now runs as another user may need the new owner of a file. */
function hasOtherUser(at: FileNode): boolean {
  const changes = listDifferences(at).flatMap((difference) => difference.changes.flatMap(leavesOf));
  return changes.some((change) => ["User", "Group", "runAsUser", "runAsGroup"].includes(keysOf(change).at(-1) ?? ""));
}

/** Checks whether another node works with the declared value of this setting today. */
function isProvenByPeer(change: PropertyChange, difference: Difference, nodes: readonly FileNode[]): boolean {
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
  if (other === undefined || hasUnreadFiles(peer)) return false;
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

/** `differences` are one manifest or file, or all tighter modes of a node. */
// guard: revert-working-change
export function refuseRevert(
  differences: readonly [Difference, ...Difference[]],
  risky: readonly PropertyChange[],
  { isDoubtful = false, lost }: { readonly isDoubtful?: boolean; readonly lost?: string | undefined } = {},
): Objection | undefined {
  const [{ at, part, subject, readers }] = differences;
  const where = at.node.node;
  const paths = differences.map((own) => own.subject);
  const what = describeDifference({ part, subject: paths.length === 1 ? subject : countText(paths.length, "file") });
  const settings = part === "attributes" ? paths : risky.map((change) => change.flag ?? change.path);
  const named = part === "attributes" && paths.length === 1 ? "" : ` (${listText([...new Set(settings)])})`;
  const why = lost === undefined ? ", but no error rejects a setting" : ` without ${lost}, which it has had before`;
  const failure = isDoubtful ? `; ${readers.join(" or ")} fails${why}` : "";
  const repair = lost === undefined ? "fix the cause of the error" : `bring back ${lost}`;
  const refusal: ChangeBlocker = {
    reason: "revert-needs-consent",
    where,
    message: `node ${where}: not reverting ${what}${named}: the change may be deliberate${failure}`,
    nextStep: isDoubtful
      ? advice`${repair} on the node, and run ${commandFor({ kind: "up" })}`
      : advice`to keep the change, ${loadFirst(differences[0])}run ${commandFor({ kind: "update-declaration" })}`,
  };
  const summary = `revert ${what}${named}, although the change may be deliberate`;
  const file = declaredAt(at, subject);
  const changed = differences.map((own) => `${own.subject} ${own.changedAtSeconds}`);
  const risk: Risk =
    part === "content" && file !== undefined
      ? { kind: "revert-file", where, facts: fileFacts(at.node, subject, file), summary }
      : { kind: "revert-change", where, facts: { changed }, summary };
  return { blocker: refusal, risk };
}

/** `capture --update` adopts a file only after its readers have loaded it. Only the kubelet restarts without a risk to votes or pods. */
function loadFirst({ at, subject, readers, isUntried }: Difference): string {
  if (isUntried !== true) return "";
  const names = readers.join(" and ");
  const reload = isUnitFile(subject) ? "systemctl daemon-reload && " : "";
  const restart = names === "kubelet" ? `run \`${reload}systemctl restart kubelet\`` : `restart ${names}`;
  return `${restart} on ${at.node.node}, then `;
}

function listText(items: readonly string[]): string {
  const more = items.length - namesMax;
  return `${items.slice(0, namesMax).join(", ")}${more > 0 ? ` and ${more} more` : ""}`;
}
