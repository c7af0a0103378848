// Renders recover.sh and PROOF.md, and describes a recovery for the operator.

import { dirname, isAbsolute } from "node:path";
import { countText } from "../../core/count";
import { unreachable } from "../../core/errors";
import { mapStrings } from "../../core/json";
import type { ChosenProcedure } from "../derive/procedure";
import type { Situation } from "../derive/situation";
import { inventoryFileName } from "../inventory";
import type { PreparationStep } from "../preparation-step";
import { ansibleBoundOf, describeAnsibleBound } from "../read/ansible-bound";
import { tagOf } from "../read/kubespray-version";
import type { Procedure, Proof } from "../recovery";
import type { RecoveryCommand } from "./command";
import { renderInventoryTemplate } from "./inventory";
import { pathWord, withRelativePaths } from "./program-paths";
import { afterFirstRestore } from "./survivors";

/** Describes a step for the operator. */
export function describeStep(step: PreparationStep): string {
  switch (step.kind) {
    case "preserve":
      return step.withSnapshot
        ? `Save an etcd snapshot and the certificates from ${step.host} to the controller (preserved/)`
        : `Save the certificates from ${step.host} to the controller (preserved/)`;
    case "stopAndArchive":
      return `Stop etcd on ${step.host} and move its data directory aside${step.isOptional ? ", if the host is reachable" : ""}`;
    case "removeMember": {
      const id = step.memberId === undefined ? "" : ` (${step.memberId})`;
      return `Remove member ${step.memberName}${id} via ${step.via}, unless the member is healthy`;
    }
    case "deleteCertificates":
      return `On ${step.on}, move aside only the etcd certificates of ${step.of.join(", ")}`;
    case "placeEtcdCa":
      return `Ensure that the etcd CA certificate and key are on ${step.on}`;
    case "placeKubernetesPki":
      return `Ensure that the Kubernetes CAs and keys are on ${step.on}`;
    case "cacheFacts":
      return `Gather the facts that --limit needs from ${countText(step.hosts.length, "worker")}`;
    case "installEtcd":
      return `Install etcd's programs on ${step.on}, if they are missing`;
    case "stageRestore":
      return `Restore the data into a new directory on ${step.on}, with a new cluster token and a bumped revision`;
    case "restore":
      return `On ${step.on}, move the old data aside and start the restored single-member cluster (${step.memberName})`;
    case "resetControlPlane":
      return `Stop the kubelet and the control plane on ${step.hosts.join(", ")}, and move kubeadm's files aside`;
    case "deleteNodes":
      return "Save the labels and taints of the hosts that join again or are replaced, and delete their Node objects";
    case "repointEndpoint": {
      const restart = step.withRestart ? `, and restart the control plane on ${step.hosts.join(", ")}` : "";
      return `Point kubeconfigs and ConfigMaps that name a lost host to ${step.hosts[0]}${restart}`;
    }
    default:
      return unreachable(step);
  }
}

/** Renders recover.sh. */
export function renderRecover(
  situation: Situation,
  chosen: ChosenProcedure,
  command: RecoveryCommand,
  remaining: readonly string[],
): string {
  const { request, tree, hasQuorum } = situation;
  const word = (path: string | undefined) => (path === undefined ? "" : pathWord(request.program, path));
  return renderInventoryTemplate("recover.sh.hbs", {
    program: request.program?.fromOutput ?? "",
    programs: request.ansible === undefined ? "" : dirname(request.ansible),
    title: `Recovery: ${describeProcedure(chosen.procedure)}.`,
    directory: word(tree.directory),
    bound: ansibleBoundOf(tree),
    ansibleRule: describeAnsibleBound(tree),
    snapshot: !hasQuorum && request.source.kind === "snapshot" ? word(request.source.path) : "",
    pkiBackup: word(request.pkiBackup),
    remaining: remaining.map((text) => withRelativePaths(request.program, text)),
    ownFiles: ownFiles(situation, command)
      .filter(({ path }) => isAbsolute(path))
      .map(({ name, path }) => ({ name, path: word(path) })),
    prepareCommand: command.preparation,
    command: command.inScript,
    playbooks: command.playbooks,
    followUp: request.withFollowUp ? command.followUp : "",
  });
}

/** Returns the recovery files that the commands refer to, each with the path used in the command. */
function ownFiles({ request, site }: Situation, { variables }: RecoveryCommand) {
  const inventory = { name: inventoryFileName(site.inventory.format), path: request.inventoryAs };
  return variables.length === 0
    ? [inventory]
    : [inventory, { name: "recovery-vars.yml", path: request.recoveryVarsAs }];
}

const procedureDescriptions: Readonly<Record<Procedure["kind"], string>> = {
  "control-plane-only": "etcd is healthy, so only control-plane nodes are rebuilt",
  "replace-members": "etcd has quorum, so the broken members are replaced",
  "restore-by-quorate": "quorum is lost, so quorate restores one etcd member and the playbook adds the others",
  "restore-then-join":
    "quorum is lost, so `quorate restore` rebuilds etcd on the survivors, and the other hosts join it",
  "broken-groups": "kubespray's own role recovers the hosts in its broken groups",
};

/** Returns a one-line description of the procedure. */
export function describeProcedure({ kind }: Procedure): string {
  return procedureDescriptions[kind];
}

/** Returns the lines that say what the rules did not check. */
export function describeCoverage({ liveChecks, notChecked }: Proof): readonly string[] {
  if (liveChecks.length === 0) return notChecked;
  return [
    "Still to check on the live hosts (recover.sh does this first; --preflight does only this):",
    ...liveChecks.map((text) => `  - ${text}`),
    "Not checked:",
    ...notChecked.map((text) => `  - ${text}`),
  ];
}

/** Renders PROOF.md. */
export function renderProof(situation: Situation, proof: Proof, command: RecoveryCommand, restoreCommand = ""): string {
  const { procedure } = proof;
  const { program } = situation.request;
  const view = {
    program: program?.fromOutput ?? "",
    procedure: describeProcedure(procedure),
    procedureBecause: procedure.kind === "restore-by-quorate" ? procedure.because : "",
    original: situation.site.inventory.path,
    version: tagOf(situation.tree),
    restoreCommand,
    afterFirstRestore,
    command: command.playbook,
    rules: proof.rules,
    liveChecks: proof.liveChecks,
    notChecked: proof.notChecked,
    preparation: proof.preparation.map((step, index) => ({ number: index + 1, text: `${describeStep(step)}.` })),
    changes: proof.changes.map((change) => ({
      ...change,
      before: change.before ?? "not set",
      after: change.after ?? "not set",
    })),
    notes: proof.notes,
    followUp: proof.followUp,
  };
  return renderInventoryTemplate(
    procedure.kind === "broken-groups" ? "PROOF-broken-groups.md.hbs" : "PROOF.md.hbs",
    mapStrings(view, (text) => withRelativePaths(program, text)) as object,
  );
}
