// Renders the files that accompany the recovery inventory: prepare.yml, verify.yml, recover.sh and PROOF.md.

import { createHash } from "node:crypto";
import { dirname, isAbsolute } from "node:path";
import { unreachable } from "../../core/errors";
import { knownFields } from "../../core/known-fields";
import type { DerivedInventory } from "../derive/derive";
import { type ChosenProcedure, certificateFilesOf } from "../derive/procedure";
import type { Situation } from "../derive/situation";
import { inventoryFileName } from "../inventory";
import { ansibleBoundOf, describeAnsibleBound } from "../read/ansible-bound";
import { versionCheckPlaybook } from "../read/kubespray-tree";
import { tagOf } from "../read/kubespray-version";
import type { PreparationStep, Procedure, Proof } from "../recovery";
import type { RecoveryCommand } from "./command";
import { renderInventoryTemplate } from "./inventory";

/** Renders prepare.yml. */
export function renderPrepare(
  situation: Situation,
  derived: DerivedInventory,
  preparation: readonly PreparationStep[],
): string {
  const { traits, request } = situation;
  const groups = [
    { group: "etcd", hosts: derived.etcd },
    { group: traits.controlPlaneGroup, hosts: derived.controlPlane },
    { group: "broken_etcd", hosts: derived.brokenEtcd },
    { group: traits.brokenControlPlaneGroup, hosts: derived.brokenControlPlane },
  ];
  const names = derived.etcd.map((host) => ({ host, name: derived.names.after.get(host) ?? host }));
  // This ID names the directory /var/lib/quorate/<id>, where prepare.yml records completed steps so that a rerun skips them.
  // Do not change the hash input: existing recovery directories contain IDs that were computed this way.
  const id = createHash("sha256")
    .update(JSON.stringify([groups, names, preparation, ...(request.attempt ? [request.attempt] : [])]))
    .digest("hex")
    .slice(0, 12);
  return renderInventoryTemplate("prepare.yml.hbs", {
    id,
    groups,
    names,
    etcdctl: etcdctlVersionCheck(situation, derived),
    steps: mergedSteps(preparation).map(playView),
  });
}

/**
 * Returns the play that checks the etcdctl version, or "" if none is needed. kubespray parses etcdctl's output if [broken_etcd] is not
 * empty, and the output depends on the version. If quorate did not observe the version, prepare.yml must check it before kubespray runs.
 */
function etcdctlVersionCheck({ isEtcdObserved, etcdMinor, brokenEtcd }: Situation, derived: DerivedInventory) {
  const [first] = derived.etcd;
  if (isEtcdObserved || first === undefined || derived.brokenEtcd.length === 0 || brokenEtcd.includes(first)) return "";
  const wanted = `etcdctl version: 3.${etcdMinor}.`;
  return { text: `Check that etcdctl is version 3.${etcdMinor}`, hosts: [first], wanted };
}

const noStep = {
  preserve: false,
  stopAndArchive: false,
  removeMember: false,
  deleteCertificates: false,
  placeEtcdCa: false,
  placeKubernetesPki: false,
  restore: false,
};

/** A step, and the hosts that run it in parallel. */
interface Play {
  readonly step: PreparationStep;
  readonly hosts: string[];
}

/** Merges consecutive stop steps into one play, because they do not depend on each other. */
function mergedSteps(preparation: readonly PreparationStep[]): readonly Play[] {
  const plays: Play[] = [];
  for (const step of preparation) {
    const host = hostOfStep(step);
    const last = plays.at(-1);
    const isStop = last?.step.kind === "stopAndArchive" && step.kind === "stopAndArchive";
    if (isStop && last.step.isOptional === step.isOptional) last.hosts.push(host);
    else plays.push({ step, hosts: [host] });
  }
  return plays;
}

function hostOfStep(step: PreparationStep): string {
  if ("host" in step) return step.host;
  return "via" in step ? step.via : step.on;
}

function playView({ step, hosts }: Play): object {
  const isStop = step.kind === "stopAndArchive";
  return {
    memberId: "",
    backup: "",
    snapshot: "preserved/etcd-snapshot.db",
    ...knownFields(step),
    files: step.kind === "deleteCertificates" ? step.of.flatMap(certificateFilesOf).join(" ") : "",
    is: { ...noStep, [step.kind]: true, optional: isStop && step.isOptional },
    text: isStop ? `Stop etcd on ${hosts.join(", ")} and move the data directory aside` : describeStep(step),
    hosts,
  };
}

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
      return `Ensure that the cluster certificates are in /etc/kubernetes/ssl on ${step.on}${step.backup === undefined ? " (restore them manually from your backup)" : ""}`;
    case "restore":
      return `Restore a single-member cluster (${step.memberName}) on ${step.on}, with a new cluster token and a bumped revision`;
    default:
      return unreachable(step);
  }
}

/** Renders verify.yml. */
export function renderVerify(derived: DerivedInventory): string {
  const { etcd, controlPlane, names } = derived;
  const members = etcd.map((host) => `${names.after.get(host) ?? host} started`).sort();
  return renderInventoryTemplate("verify.yml.hbs", { etcd, first: etcd.slice(0, 1), controlPlane, members });
}

/** Renders recover.sh. */
export function renderRecover(
  situation: Situation,
  chosen: ChosenProcedure,
  command: RecoveryCommand,
  preparation: readonly PreparationStep[],
): string {
  const { request, tree } = situation;
  const pkiSteps = preparation.filter((step) => step.kind === "placeEtcdCa" || step.kind === "placeKubernetesPki");
  return renderInventoryTemplate("recover.sh.hbs", {
    programs: request.ansible === undefined ? "" : dirname(request.ansible),
    title: `Recovery: ${describeProcedure(chosen.procedure)}.`,
    directory: tree.directory ?? "",
    bound: ansibleBoundOf(tree) ?? "",
    versionCheck: request.flavor === "taco" ? `kubespray/${versionCheckPlaybook}` : versionCheckPlaybook,
    ansibleRule: describeAnsibleBound(tree),
    snapshot: request.source.kind === "snapshot" ? request.source.path : "",
    pkiBackup: pkiSteps.map((step) => step.backup).find((path) => path !== undefined) ?? "",
    needsClusterKey: pkiSteps.some((step) => step.kind === "placeKubernetesPki"),
    ownFiles: ownFiles(situation, command).filter(({ path }) => isAbsolute(path)),
    prepareCommand: command.preparation,
    command: command.playbook,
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
  "restore-by-playbook": "quorum is lost, so the playbook restores one etcd member and adds the others",
  "restore-by-quorate": "quorum is lost, so quorate restores one etcd member and the playbook adds the others",
};

/** Returns a one-line description of the procedure. */
export function describeProcedure({ kind }: Procedure): string {
  return procedureDescriptions[kind];
}

/** Renders PROOF.md. */
export function renderProof(situation: Situation, proof: Proof, command: RecoveryCommand): string {
  const { procedure } = proof;
  return renderInventoryTemplate("PROOF.md.hbs", {
    procedure: describeProcedure(procedure),
    procedureBecause: procedure.kind === "restore-by-quorate" ? procedure.because : "",
    original: situation.site.inventory.path,
    version: tagOf(situation.tree),
    command: command.playbook,
    rules: proof.rules,
    preparation: proof.preparation.map((step, index) => ({ number: index + 1, text: `${describeStep(step)}.` })),
    changes: proof.changes.map((change) => ({
      ...change,
      before: change.before ?? "not set",
      after: change.after ?? "not set",
    })),
    notes: proof.notes,
    followUp: proof.followUp,
  });
}
