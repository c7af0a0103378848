// Checks the invariants for backups and for a restore's files against the true simulated state.

import { hasProcess } from "../../etcd/world/etcd-world";
import type { Lineage } from "../episode/copies";
import { memberOn } from "../etcd-on-nodes";
import { archiveOf, etcdCaOn } from "../node-archive";
import { unreachableReason } from "../power";
import type { AppliedEffect } from "../script";
import { nodeOf, type World } from "../world";
import type { Violation } from "./violation";

/** Checks the store after a backup. A good backup has the cluster's data, unlike one of a cluster that started empty. */
export function checkStore(before: World, after: World, lineage: Lineage): readonly Violation[] {
  const goodIn = ({ backups = [] }: World) => backups.filter(({ group }) => lineage.has(group));
  const [[last], [kept], [newest] = []] = [goodIn(before), goodIn(after), after.backups];
  if (last === undefined || kept === newest) return [];
  const pruned = kept === undefined ? `, and the last good backup ${last.record.id} was pruned` : "";
  return [{ checker: "good-backup-kept", text: `the newest backup is of an emptied cluster${pruned}` }];
}

/** Checks one effect of a step. `nodes` are the declared nodes. */
export function checkDelivery({ step, before, after }: AppliedEffect, nodes: readonly string[]): readonly Violation[] {
  if (step.kind !== "deliverPki" || before.backups === undefined) return [];
  const { node } = step;
  const violations: Violation[] = [];
  const member = memberOn(before, node);
  const isInUse = member !== undefined && hasProcess(member) && member.loadedCa === etcdCaOn(before, node);
  if (isInUse && member.loadedCa !== etcdCaOn(after, node))
    violations.push({
      checker: "ca-kept-while-running",
      text: `the CA on ${node} was replaced under its running member`,
    });
  const [old, now] = [archiveOf(before, node).files, archiveOf(after, node).files];
  const replaced = step.paths.find((path) => path in old && old[path]?.sha256 !== now[path]?.sha256);
  const away = nodes.find((other) => unreachableReason(nodeOf(before, other)) !== undefined);
  if (replaced !== undefined && away !== undefined)
    violations.push({
      checker: "files-replaced-on-all",
      text: `${replaced} on ${node} was replaced, although ${away} is unreachable`,
    });
  return violations;
}
