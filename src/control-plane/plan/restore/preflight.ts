// Finds what would stop a restore after it has written a backup's files.

import { advice, quorate } from "../../../core/advice";
import type { Consents } from "../../../core/consent";
import { type EtcdNodeView, observedViews } from "../../../etcd/assessment";
import { viewOf } from "../../../etcd/plan/assess/views";
import { checkRestore } from "../../../etcd/plan/plan";
import { podNameOf } from "../../../etcd/runners";
import type { EtcdStep } from "../../../etcd/steps";
import { changeReasons } from "../../../nodes/change-reasons";
import { archiveObstacle } from "../../../nodes/host-obstacles";
import { observedNode, valueIn } from "../../../nodes/observation";
import { type BackupFiles, getsFile, type NodeFiles, replacesCa, replacesLoadedKey } from "../../backup-files";
import { aboutNode, type Blocker, type BlockerReason, type Plan } from "../../control-plane-plan";
import { isEtcdRenewal } from "../certificates";
import { etcdInputOf } from "../propose/etcd";
import { ignoredRestoreBlockers } from "../scope/leave-alone";
import type { RestoreInput } from "./request";

const accessReasons: readonly BlockerReason[] = [
  "node-unreachable",
  "node-locked",
  "observation-timeout",
  "shell-not-permitted",
];

/** The blockers that a node's files from the backup do not remove. */
const lastingReasons: readonly string[] = [
  ...accessReasons,
  "etcd-timeout",
  "etcd-restore-source",
  "certificates-clock",
  "address-not-changed",
];

/**
 * Returns the blockers that the files do not remove. No node may be changed while there is a `fatal` one. The `others` are about nodes
 * that the restore can do without. `plan` is the plan for the nodes with their current files.
 */
export function lastingBlockers(
  input: RestoreInput & { readonly consents: Consents },
  plan: Plan,
  files: readonly NodeFiles[],
  restores: boolean,
): { readonly fatal: readonly Blocker[]; readonly others: readonly Blocker[] } {
  const ofRestore = restores ? remainingRestoreBlockers(input, files) : [];
  const lasting = plan.blockers.filter((blocker) => isLasting(blocker, files));
  const replaces = files.some(({ replaced }) => replaced.length > 0);
  const replacesOn = (where: string) => files.some(({ node, replaced }) => node === where && replaced.length > 0);
  // Putting missing files back discards nothing.
  const isFatal = ({ reason, where }: Blocker): boolean =>
    // Files alone are replaced node by node, so that a third node that is down does not keep the other two from agreeing.
    (input.request === "files" ? replacesOn(where) : replaces) ||
    reason === "node-locked" ||
    (accessReasons.includes(reason) ? ofRestore.some((other) => other.where === where) : restores);
  const fatal = lasting.filter(isFatal);
  const isReported = ({ reason, where }: Blocker) =>
    fatal.some((other) => other.where === where && (other.reason === reason || accessReasons.includes(other.reason)));
  return {
    fatal: [...fatal, ...ofRestore.filter((blocker) => !isReported(blocker))],
    others: lasting.filter((blocker) => !isFatal(blocker) && accessReasons.includes(blocker.reason)),
  };
}

function isLasting({ reason, where, section }: Blocker, files: readonly NodeFiles[]): boolean {
  // The plan does not change a node whose CAs it cannot check, so the restore would stop half way.
  // guard: restore-with-unread-certificates
  if (reason === "observation-unknown" && (section === "certificates" || section === "host"))
    return section === "host" || files.some(({ replaced }) => replaced.length > 0);
  // Another node's files install no program, and do not rename the machine.
  if (reason === "machine-not-prepared" && files.some(({ node, lender }) => node === where && lender)) return true;
  if (reason === "revert-needs-consent") return false;
  const mayNeedSettings = reason === "machine-not-prepared" || Object.hasOwn(changeReasons, reason);
  return mayNeedSettings ? !getsFile(files, where, "settings") : lastingReasons.includes(reason);
}

/** Returns the restore's blockers that remain once the files are written. A plan omits them while members have certificate errors. */
function remainingRestoreBlockers(
  { controlPlane, observations, history, consents }: RestoreInput & { readonly consents: Consents },
  files: readonly NodeFiles[],
): readonly Blocker[] {
  const input = etcdInputOf(controlPlane, observations, history, () => []);
  if (input === undefined) return [];
  // A manifest is never taken from the backup, but a unit and its settings are.
  const isPod = podNameOf(input.etcd.runner) !== undefined;
  const afterFiles = (view: EtcdNodeView): EtcdNodeView => {
    // Another node's unit and settings are never used.
    const borrows = files.some(({ node, lender }) => node === view.node && lender !== undefined);
    if (view.kind !== "observed" || isPod || borrows || !getsFile(files, view.node, "settings")) return view;
    const { obstacle: _obstacle, ...definition } = view.etcd.definition;
    return { ...view, etcd: { ...view.etcd, definition, settings: { running: view.etcd.settings?.running } } };
  };
  const ofEtcd = checkRestore({ ...input, consents, views: input.views.map(afterFiles) }).filter(
    ({ reason, where }) => reason !== "etcd-certificates" || !getsFile(files, where, "certificate"),
  );
  return [...ignoredRestoreBlockers(controlPlane), ...ofEtcd];
}

// guard: restore-with-unread-files
export function unreadBlockers({ observations }: RestoreInput, { unread = {} }: BackupFiles): readonly Blocker[] {
  return Object.entries(unread).map(([node, why]): Blocker => {
    const obstacle = archiveObstacle(valueIn(observedNode(observations, node)?.host));
    return {
      reason: "restore-files-unread",
      where: node,
      ...aboutNode(node, `cannot compare its files with the backup: ${obstacle?.detail ?? why}`),
      nextStep: `${obstacle === undefined ? "fix the error" : "install the missing programs"}, then run the same command again; to restore only etcd's data, pass --files none`,
      nextActions: [{ kind: "fix-node", node, problem: "tools" }, { kind: "retry" }],
    };
  });
}

/** Refuses to replace the CA or the encryption keys under a member that works with them, unless the restore stops that member first. */
// guard: replace-ca-under-running-member
export function runningMemberBlockers(
  { observations }: RestoreInput,
  plan: Plan,
  files: readonly NodeFiles[],
  stops: readonly EtcdStep[],
): readonly Blocker[] {
  const renews = plan.steps.some(isEtcdRenewal);
  const running = observedViews(observations.map(viewOf))
    .filter(
      ({ node, etcd }) =>
        etcd.status.kind === "seen" && files.some((own) => own.node === node && replacesLoadedKey(own)),
    )
    .filter(({ node }) => !stops.some((step) => step.kind === "etcdStopMember" && step.node === node))
    .map(
      ({ node }): Blocker => ({
        reason: "restore-ca-in-use",
        where: node,
        ...aboutNode(
          node,
          `cannot replace ${files.some(replacesCa) ? "the CA: etcd is running with it" : "the encryption configuration: etcd is running with data that needs it"}, and the restore cannot stop that member yet`,
        ),
        nextStep: advice`${renews ? advice`renew etcd's certificates with ${quorate("up")}` : "fix any other blocker"}, or stop etcd on every node; then run the same command again`,
        nextActions: [{ kind: renews ? "up" : "retry" }],
      }),
    );
  return running.length === 0 ? [] : [...plan.blockers, ...running];
}
