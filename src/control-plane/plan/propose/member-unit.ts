// Checks that systemd starts a declared etcd member at boot. The member's unit is not among the node's declared services.

import { type Finding, note } from "../../../core/finding";
import { quoteWord } from "../../../core/quote";
import { resolveMember } from "../../../etcd/settings";
import type { NodeDrift } from "../../../nodes/drift";
import { withoutUnitSuffix } from "../../../nodes/files/readers";
import { type ObservedNode, valueIn } from "../../../nodes/observation";
import type { ControlPlaneDeclaration } from "../../declaration";

interface MemberUnitCheck {
  readonly drifts: readonly NodeDrift[];
  readonly notes: readonly Finding[];
}

/** A node without declared files gets only a note, because nothing in its declaration describes the unit. */
export function checkMemberUnit({ etcd, nodes }: ControlPlaneDeclaration, observed: ObservedNode): MemberUnitCheck {
  const { node } = observed;
  const runner = etcd && Object.hasOwn(etcd.members, node) ? resolveMember(etcd, node)?.runner : undefined;
  const atBoot = valueIn(observed.etcd)?.service.atBoot;
  const none = { drifts: [], notes: [] };
  if (runner?.kind !== "systemd" || (atBoot !== "disabled" && atBoot !== "unknown")) return none;
  const service = runner.unit;
  const { services = {}, files } = nodes[node] ?? {};
  if (Object.keys(services).map(withoutUnitSuffix).includes(withoutUnitSuffix(service))) return none;
  if (atBoot === "disabled" && files !== undefined)
    return { ...none, drifts: [{ kind: "service-not-enabled", node, service, isOfMember: true }] };
  const [kind, cause] =
    atBoot === "disabled"
      ? ["service-not-enabled", `${service} is not enabled, so it would not start after a reboot`]
      : ["boot-not-checked", `${service} is not enabled: could not check whether another unit starts it at boot`];
  const nextStep = `while its member is a healthy voter, run \`systemctl enable ${quoteWord(service)}\``;
  return { ...none, notes: [note(kind, node, cause, { nextStep })] };
}
