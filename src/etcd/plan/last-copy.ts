// Advises on a cluster whose serving members all run on deleted files. Its data is gone as soon as they exit.

import { advice, quorate, scriptBelow } from "../../core/advice";
import { majorityOf } from "../../core/majority";
import type { EtcdBlocker } from "../etcd-plan";
import type { QuorumPlanning } from "../planning";
import { blocker, firstNode } from "./plan-part";

/** A snapshot hangs, because it opens the database by its path again. etcd is frozen during the copy, so that no write tears it. */
const copyOpenDatabase = `for db in $(find /proc/[0-9]*/fd -lname '*/snap/db*' -perm -200 2>/dev/null); do
  pid=$(echo "$db" | cut -d/ -f3); copy=$(mktemp /root/etcd-XXXXXX.db)
  kill -STOP "$pid" && cat "$db" >"$copy" && echo "$copy: $(readlink "$db")"; kill -CONT "$pid"
done`;

/** Returns undefined if a serving member may still have its files. */
export function lastCopyBlocker(planning: QuorumPlanning): EtcdBlocker | undefined {
  const { members } = planning.assessment;
  const wiped = members.filter(({ state }) => state === "wiped-running");
  const voters = planning.quorum.members.filter(({ isLearner }) => !isLearner);
  if (wiped.length < majorityOf(voters.length) || members.some((member) => member.isCounted && !wiped.includes(member)))
    return undefined;
  const restore = quorate("restore", "--snapshot", "FILE", "--roll-back");
  const nextStep = advice`run these lines as root on one member now, copy the printed file to this machine, stop etcd on every member, and run ${restore}; files that were only renamed within one disk can be renamed back instead; if etcd has already exited, run ${quorate("preview")} again${scriptBelow(copyOpenDatabase)}`;
  const message = "every serving member's files were deleted or moved, so the data may be lost as soon as etcd exits";
  return {
    ...blocker("etcd-quorum-would-be-lost", firstNode(planning), message, nextStep),
    nextActions: [{ kind: "investigate" }],
  };
}
