// Advises on a cluster whose members all run on deleted files. Its data is gone as soon as they exit.

import { advice, quorate, scriptBelow } from "../../core/advice";
import type { EtcdBlocker } from "../etcd-plan";
import { keptMembers, type QuorumPlanning } from "../planning";
import { blocker, firstNode } from "./plan-part";

/** A snapshot hangs, because it opens the database by its path again. etcd is frozen during the copy, so that no write tears it. */
const copyOpenDatabase = [
  "db=$(find /proc/[0-9]*/fd -lname '*/snap/db (deleted)' 2>/dev/null | head -n 1); pid=$(echo \"$db\" | cut -d/ -f3)",
  'kill -STOP "$pid" && (umask 077; set -C; cat "$db" >/var/tmp/etcd-rescued.db); kill -CONT "$pid"',
].join("\n");

/** Returns undefined if a member may still have its files. */
export function lastCopyBlocker(planning: QuorumPlanning): EtcdBlocker | undefined {
  const members = keptMembers(planning);
  if (members.length === 0 || members.some(({ state }) => state !== "wiped-running")) return undefined;
  const restore = quorate("restore", "--snapshot", "etcd-rescued.db", "--roll-back");
  const nextStep = advice`run these lines as root on one member now, copy the file to this machine, stop etcd on every member, and run ${restore}; if it is too late, run ${quorate("restore", "--roll-back")} for the newest backup${scriptBelow(copyOpenDatabase)}`;
  const message = "every member's files were deleted, so the data is lost as soon as etcd exits";
  return {
    ...blocker("etcd-quorum-would-be-lost", firstNode(planning), message, nextStep),
    nextActions: [{ kind: "investigate" }],
  };
}
