// Tells the owner of a stack that some nodes have no declared files.

import type { Plan } from "../../control-plane/control-plane-plan";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import { advice, quorate } from "../../core/advice";
import { note } from "../../core/finding";

/** Leaves out the nodes on which `capture --update` finds no files: simulated ones, and those that BOSH manages. */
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
