// `quorate retire NODE...`: moves nodes from `quorate:nodes` and `quorate:etcd.members` to `quorate:etcd.retired`.

import { inputError } from "../../core/errors";
import { type JsonValue, textAt, valueAt } from "../../core/json";
import { quoteWord } from "../../core/quote";
import { retireMember } from "../../etcd/change-members";
import type { AccessDeclaration } from "../../nodes/declaration";
import type { StackEdit } from "./stack-edit";

export interface RetireOptions {
  readonly gone?: boolean;
  readonly peerUrl?: string;
}

/** Retires the nodes in the stack config file. Returns the operator's next steps. */
export function retireNodes(edit: StackEdit, nodes: readonly string[], options: RetireOptions): readonly string[] {
  if (options.peerUrl !== undefined && nodes.length > 1)
    throw inputError("--peer-url identifies a single member, but several nodes were given", {
      hint: "retire them one by one",
    });
  for (const node of nodes) retireOne(edit, node, options);
  const etcd = edit.etcd();
  const left = Object.keys(etcd.members).length;
  const names = nodes.map(quoteWord).join(" ");
  return [
    ...(left % 2 === 0
      ? [`add a node with \`quorate add-node\`: ${left} members tolerate no more failures than ${left - 1}`]
      : []),
    `remove ${nodes.join(", ")} from the API server load balancer`,
    ...(etcd.runner.kind === "monit" || options.peerUrl !== undefined
      ? []
      : [
          `drain any remaining workloads if the API server works, and after \`up\` run \`kubectl delete node ${names}\``,
        ]),
  ];
}

function retireOne(edit: StackEdit, node: string, { gone = false, peerUrl }: RetireOptions): void {
  const before = edit.etcd();
  const declared = edit.read("nodes", node);
  const access = gone ? undefined : (valueAt(declared, "access") as AccessDeclaration | undefined);
  const listed = peerUrl === undefined ? undefined : { name: node, peerUrl };
  const after = retireMember(before, node, { access, listed });
  if (after.restore === undefined) edit.remove("etcd", ["restore"]);
  if (after.retired === before.retired) {
    if (gone) edit.remove("etcd", ["retired", node, "access"]);
    return;
  }
  if (declared === undefined && Object.hasOwn(before.members, node))
    throw inputError(`${node} not found under quorate:nodes in the stack config file`, {
      hint: "if the nodes come from an inventory or fleet.yaml, edit that file instead",
    });
  if (!gone && isBoshInstance(declared))
    throw inputError(`${node} is a BOSH instance, and the director would start its etcd again`, {
      hint: "lower the instance count of its group and run `bosh deploy` (TKGI: change the plan and upgrade the cluster); once its VM is deleted, run this command with --gone",
    });
  edit.add("etcd", ["retired", node], after.retired?.[node] ?? {});
  edit.remove("etcd", ["members", node]);
  edit.remove("nodes", [node]);
}

/** Returns whether an entry of `quorate:nodes` is reached through a BOSH director. */
export function isBoshInstance(node: JsonValue | undefined): boolean {
  return valueAt(node, "instance") !== undefined || textAt(node, "access", "kind") === "bosh";
}
