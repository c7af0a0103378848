// Renders Quorate's own playbooks, and collects the shell scripts that they run.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { hasAddress } from "../derive/broken-hosts";
import type { DerivedInventory } from "../derive/derive";
import type { Situation } from "../derive/situation";
import type { PreparationStep } from "../preparation-step";
import type { ProgramLocation } from "../recovery";
import { eventsAdvice } from "../violation-codes";
import { resetGuard } from "./command";
import { renderInventoryTemplate, templateDirectory } from "./inventory";
import { fromProgram } from "./program-paths";
import { describeStep } from "./recovery-files";

/** Returns the playbooks, settings.yml and the scripts, by path. */
export function renderPlaybooks(
  situation: Situation,
  derived: DerivedInventory,
  preparation: readonly PreparationStep[],
): ReadonlyMap<string, string> {
  const { traits, renamed, hasQuorum } = situation;
  const { etcd, controlPlane, workers, nodes } = derived;
  const files = new Map(renderResetGuard(derived));
  const common = { ...traits, defaultsRole: `${rolesOf(situation)}/${traits.defaultsRole}` };
  const render = (name: string, view: object = {}) =>
    files.set(name, renderInventoryTemplate(`${name}.hbs`, { ...view, ...common }));
  render("preflight.yml", {
    hosts: [...new Set([...etcd, ...controlPlane, ...renamed.keys(), ...workers])],
    groups: [
      { group: "etcd", hosts: etcd },
      { group: traits.controlPlaneGroup, hosts: controlPlane },
      { group: "broken_etcd", hosts: [] },
      { group: traits.brokenControlPlaneGroup, hosts: [] },
    ],
    names: etcd.map((host) => ({ host, name: derived.names.after.get(host) ?? host })),
  });
  render("prepare.yml", { plays: playsOf(preparation, workers.length > 0 && !situation.isStacked) });
  for (const name of ["fetch-snapshot.yml", "upload-snapshot.yml"])
    if (files.get("prepare.yml")?.includes(name)) render(name);
  const first = { hosts: controlPlane.slice(0, 1) };
  render("finish.yml", { restores: !hasQuorum, etcd: { hosts: etcd.slice(0, 1) }, first });
  render("verify.yml", {
    etcd: { hosts: etcd },
    controlPlane: { hosts: controlPlane },
    nodes: { hosts: nodes },
    first,
  });
  const used = [...[...files.values()].join().matchAll(/quorate_scripts: \[(.*)\]/g)];
  for (const name of new Set(["common", ...used.flatMap(([, names = ""]) => names.split(", "))]))
    files.set(...copyOf(`scripts/${name}.sh`));
  return render("settings.yml", settingsOf(planOf(situation, derived), situation.request.program));
}

/** Returns the guard's playbook, plugin and script, by path. */
export function renderResetGuard({ etcd }: DerivedInventory): ReadonlyMap<string, string> {
  return new Map([
    [resetGuard, renderInventoryTemplate(`${resetGuard}.hbs`, { hosts: etcd.slice(0, 1) })],
    copyOf("action_plugins/command.py"),
    copyOf("scripts/guard-reset.sh"),
  ]);
}

function copyOf(path: string): [path: string, text: string] {
  return [path, readFileSync(join(templateDirectory, path), "utf8")];
}

function rolesOf({ request, tree }: Situation): string {
  return request.flavor === "taco" && tree.hasOwnRoles !== true ? "kubespray/roles" : "roles";
}

/** A path in the project is stored relative to the recovery directory, and Ansible makes it absolute. */
function settingsOf(plan: Readonly<Record<string, string>>, program: ProgramLocation | undefined) {
  const relative = (path = "") => {
    const inner = fromProgram(program, path);
    return inner === undefined ? "" : `${program?.fromOutput}/${inner}`;
  };
  const literals = Object.entries(plan).filter(([, value]) => relative(value) === "");
  return {
    plan: literals.map(([name, value]) => ({ name, value })),
    relativeSnapshot: relative(plan.SNAPSHOT),
    relativePki: relative(plan.PKI_BACKUP),
  };
}

/** Returns the plan as shell variables. Broken hosts have the names of their replacements. */
function planOf(situation: Situation, derived: DerivedInventory): Readonly<Record<string, string>> {
  const { request, renamed, hasQuorum, isStacked, isRestoredFirst, variables } = situation;
  const current = (hosts: readonly string[]): string => hosts.map((host) => renamed.get(host) ?? host).join(" ");
  const replaced = (hosts: readonly string[]): string => hosts.filter((host) => renamed.has(host)).join(" ");
  return {
    ETCD_HOSTS: derived.etcd.join(" "),
    CONTROL_PLANE_HOSTS: derived.controlPlane.join(" "),
    WORKERS: derived.workers.join(" "),
    BROKEN_ETCD: current(situation.brokenEtcd),
    BROKEN_CONTROL_PLANE: current(situation.brokenControlPlane),
    REPLACED_HOSTS: [...renamed.keys()].join(" "),
    SUCCESSORS: [...renamed].map((pair) => pair.join("=")).join(" "),
    SUCCEEDED_HOSTS: replaced(
      request.replacements.flatMap(({ oldHost, address }) => (hasAddress(variables, oldHost, address) ? oldHost : [])),
    ),
    REPLACED_ETCD: replaced(situation.etcdHosts),
    REPLACED_CONTROL_PLANE: replaced(situation.controlPlaneHosts),
    MEMBER_NAMES: [...derived.names.before].map(([host, name]) => `${host}=${name}`).join(" "),
    STACKED: isStacked ? "yes" : "no",
    RESTORE_FIRST: isRestoredFirst ? "yes" : "no",
    RESTORES: hasQuorum ? "no" : "yes",
    SNAPSHOT: !hasQuorum && request.source.kind === "snapshot" ? request.source.path : "",
    PKI_BACKUP: request.pkiBackup ?? "",
    FOLLOW_UP: request.withFollowUp ? "yes" : "no",
    KUBESPRAY_ROLES: rolesOf(situation),
    DEFAULTS_ROLE: situation.traits.defaultsRole,
    EVENTS_ADVICE: eventsAdvice,
    // Makes the files of a second recovery differ, so that KubesprayRecovery runs it.
    EARLIER_RECOVERIES: String(request.attempt ?? 0),
  };
}

/** Returns one play for each kind of step. */
function playsOf(preparation: readonly PreparationStep[], hasWorkerKeys: boolean): readonly object[] {
  const firstOfKind = preparation.filter((step, index) => preparation[index - 1]?.kind !== step.kind);
  const hasRemoval = preparation.some(({ kind }) => kind === "removeMember" || kind === "restore");
  return firstOfKind.map((step) => {
    const steps = preparation.filter(({ kind }) => kind === step.kind);
    const is = (kind: PreparationStep["kind"]): boolean => step.kind === kind;
    return {
      text: steps.map(describeStep).join("; "),
      hosts: [...new Set(steps.flatMap(hostsOf))],
      is: {
        preserve: is("preserve"),
        cacheFacts: is("cacheFacts"),
        installEtcd: is("installEtcd"),
        placeKeys: is("placeEtcdCa") || is("placeKubernetesPki"),
        placeWorkerKeys: is("placeEtcdCa") && hasWorkerKeys,
        stageRestore: is("stageRestore"),
        stopAndArchive: is("stopAndArchive"),
        resetControlPlane: is("resetControlPlane"),
        restore: is("restore"),
        // Any resumed recovery may have to remove a member that was added but never started.
        removeMember: is("removeMember") || is("restore") || (is("deleteCertificates") && !hasRemoval),
        deleteCertificates: is("deleteCertificates"),
        deleteNodes: is("deleteNodes"),
        repointEndpoint: is("repointEndpoint"),
      },
      set: is("placeEtcdCa") ? "etcd" : "kubernetes",
      withSnapshot: step.kind === "preserve" && step.withSnapshot,
      values: valuesOf(step),
    };
  });
}

function hostsOf(step: PreparationStep): readonly string[] {
  if ("hosts" in step) return step.hosts;
  if ("host" in step) return [step.host];
  return ["via" in step ? step.via : step.on];
}

function valuesOf(step: PreparationStep): Readonly<Record<string, string>> {
  if (step.kind === "preserve") return { WITH_SNAPSHOT: step.withSnapshot ? "yes" : "no" };
  return step.kind === "deleteCertificates" ? { OF: step.of.join(" ") } : {};
}
