// Tells the owner of a control plane what its declaration does not protect.

import { isSettled, type Plan } from "../../control-plane/control-plane-plan";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import { advice, quorate } from "../../core/advice";
import { note } from "../../core/finding";
import { type JsonObject, stringsAt } from "../../core/json";
import { knownFields } from "../../core/known-fields";
import type { ResourceContext } from "../resource";

const gaps = {
  files: { effect: "lost keys, units and settings are not restored", input: 'quorate.withFiles("files", nodes)' },
  certificates: { effect: "certificates are not renewed", input: "certificates: {}" },
  backups: { effect: "no backup store is declared", input: "backupPolicy" },
} as const;

type Gap = keyof typeof gaps;

/**
 * Adds a note about what a hand-written program leaves out, unless the state shows that its owner has been told. The note waits until
 * an outage is over. Returns the plan, and the output that records the note.
 */
export function noteUnprotected(
  plan: Plan,
  controlPlane: ControlPlaneDeclaration,
  { recorded, audience }: ResourceContext,
  isHealthy: boolean,
): { readonly plan: Plan; readonly told: JsonObject } {
  const known = stringsAt(recorded, "unprotected");
  if (audience?.isHandWritten !== true || !isHealthy || !isSettled(plan))
    return { plan, told: knownFields({ unprotected: known }) };
  const unprotected = gapsOf(controlPlane);
  if (unprotected.every((gap) => known?.includes(gap))) return { plan, told: { unprotected } };
  const cause = `not protected by this program: ${unprotected.map((gap) => gaps[gap].effect).join("; ")}`;
  const inputs = unprotected.map((gap) => `\`${gaps[gap].input}\``).join(", ");
  const told = note("not-protected", "", cause, { nextStep: `add ${inputs}; see docs/how-to/own-program.md` });
  return { plan: { ...plan, notes: [...plan.notes, told] }, told: { unprotected } };
}

function gapsOf({ nodes, etcd, certificates, backupPolicy }: ControlPlaneDeclaration): readonly Gap[] {
  // BOSH owns the files and certificates of its jobs.
  const own = Object.values(nodes).filter(({ access }) => access.kind !== "bosh" && etcd?.runner.kind !== "monit");
  const isMissing: Record<Gap, boolean> = {
    files: own.some(({ files }) => files === undefined),
    certificates: own.length > 0 && certificates === undefined,
    backups: backupPolicy === undefined,
  };
  return (Object.keys(gaps) as Gap[]).filter((gap) => isMissing[gap]);
}

/** Leaves out the nodes on which `capture --update` finds no files: simulated nodes and BOSH VMs. */
export function noteUndeclaredFiles(plan: Plan, { nodes, etcd }: ControlPlaneDeclaration): Plan {
  const names = Object.entries(nodes)
    .filter(([, { files, access }]) => files === undefined && (access.kind === "ssh" || access.kind === "local"))
    .filter(([, { services }]) => etcd?.runner.kind === "systemd" || services.kubelet?.manager === "systemd")
    .map(([name]) => name);
  const [first] = names;
  if (first === undefined) return plan;
  const cause = `no files are declared for ${names.join(", ")}, so changes to settings, units and keys are not shown as drift`;
  const nextStep = advice`run ${quorate("capture", "--update")} while the cluster is healthy`;
  return { ...plan, notes: [...plan.notes, note("files-not-declared", first, cause, { nextStep })] };
}
