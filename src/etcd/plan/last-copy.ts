// Rescues the data of a cluster whose members all run on deleted files. It is gone as soon as they exit.

import { advice, commandFor, quorate } from "../../core/advice";
import { observedViews } from "../assessment";
import { keptMembers, type QuorumPlanning } from "../planning";
import { collectSnapshot } from "../steps/collect-snapshot";
import { blocker, firstNode, type PlanPart } from "./plan-part";
import { saveOnOneOf } from "./preserve";
import { snapshotsOnNodes } from "./restore/sources";

/** An older snapshot is from before this outage. */
const ageSecondsMax = 300;

/** Saves a snapshot and copies it to this machine, then advises its restore. Returns undefined if a member may still have its files. */
// guard: lose-last-running-copy
export function rescueLastCopy(planning: QuorumPlanning): PlanPart | undefined {
  const members = keptMembers(planning);
  if (members.length === 0 || members.some(({ state }) => state !== "wiped-running")) return undefined;
  const { views, history } = planning.input;
  const nowSeconds = Math.min(...observedViews(views).map(({ timeSeconds }) => timeSeconds));
  const isRecent = ({ takenAtSeconds }: { readonly takenAtSeconds: number }): boolean =>
    Math.abs(nowSeconds - takenAtSeconds) <= ageSecondsMax;
  const message = "every member's files were deleted, so the data is lost as soon as etcd exits";
  const refusal = (nextStep: Parameters<typeof blocker>[3]) =>
    blocker("etcd-quorum-would-be-lost", firstNode(planning), message, nextStep);

  const [stored] = history.backups.filter(isRecent).toSorted((a, b) => b.revision - a.revision);
  if (stored !== undefined) {
    const restore = commandFor({ kind: "restore", source: { kind: "snapshot", file: stored.file }, rollBack: true });
    return { steps: [], blockers: [refusal(advice`run ${restore} to restore revision ${stored.revision}`)] };
  }
  const reason = "only the running members still have the data";
  const { backup, onNode } =
    snapshotsOnNodes(planning, planning.quorum.clusterId).find(({ backup }) => isRecent(backup)) ?? {};
  const { steps, blockers } =
    backup === undefined || onNode === undefined
      ? saveOnOneOf(planning, members, reason)
      : {
          steps: [
            collectSnapshot(
              planning,
              onNode.node,
              { path: onNode.path, sha256: backup.sha256, localFile: backup.file },
              reason,
            ),
          ],
          blockers: [],
        };
  return { steps, blockers: [...blockers, refusal(advice`run ${quorate("up", "--yes")} now, to save a snapshot`)] };
}
