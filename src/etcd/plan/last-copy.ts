// Advises on a cluster whose serving members all run on deleted files. Its data is gone as soon as they exit.

import { advice, quorate, scriptBelow } from "../../core/advice";
import { majorityOf } from "../../core/majority";
import type { EtcdBlocker } from "../etcd-plan";
import { etcdOf, keptMembers, type Planning, runsBesideCopy } from "../planning";
import { blocker, firstNode, type PlanPart, refuse } from "./plan-part";

/** A snapshot hangs, because it opens the database by its path again. etcd is frozen during the copy, so that no write tears it. */
const copyOpenDatabase = `for db in $(find /proc/[0-9]*/fd -lname '*/snap/db*' -perm -200 2>/dev/null); do
  pid=$(echo "$db" | cut -d/ -f3); copy=$(mktemp /root/etcd-XXXXXX.db)
  kill -STOP "$pid" && cat "$db" >"$copy" && echo "$copy: $(readlink "$db")"; kill -CONT "$pid"
done`;

/** Checks whether the current data is only in files that running members have lost. */
function isLastCopy(planning: Planning): boolean {
  const { members, quorum } = planning.assessment;
  if (quorum === undefined) {
    const all = members.map(({ node }) => etcdOf(planning, node)?.data);
    const mayHaveFiles = all.some((data) => data === undefined || ["present", "unknown"].includes(data.state));
    return !mayHaveFiles && all.some((data) => data?.isDeletedUnderProcess);
  }
  const wiped = members.filter(({ state }) => state === "wiped-running");
  const voters = quorum.members.filter(({ isLearner }) => !isLearner);
  return (
    wiped.length >= majorityOf(voters.length) && members.every((member) => !member.isCounted || wiped.includes(member))
  );
}

/** Puts the rescue before a plan's own refusals. If every kept member of a quorum has lost its files, nothing else helps. */
export function withLastCopyRescue<T extends PlanPart>(planning: Planning, part: T): T {
  if (!isLastCopy(planning)) return part;
  const isHopeless = keptMembers(planning).every(({ state }) => state === "wiped-running");
  if (isHopeless) return { ...part, ...refuse(lastCopyBlocker(planning)) };
  return part.blockers.length === 0 ? part : { ...part, blockers: [lastCopyBlocker(planning), ...part.blockers] };
}

function lastCopyBlocker(planning: Planning): EtcdBlocker {
  const restore = quorate("restore", "--snapshot", "FILE");
  const hasOtherFiles = planning.assessment.members.some(({ node }) => runsBesideCopy(etcdOf(planning, node)));
  const restart = hasOtherFiles
    ? "; if the data directory now has the data that you want, restart etcd after the copy instead"
    : "";
  const nextStep = advice`run these lines as root on one member now, copy the printed file to this machine, stop etcd on every member, and run ${restore}; files that were only renamed within one disk can be renamed back instead${restart}; if etcd has already exited, run ${quorate("preview")} again${scriptBelow(copyOpenDatabase)}`;
  const message = "every serving member's files were deleted or moved, so the data may be lost as soon as etcd exits";
  return {
    ...blocker("etcd-quorum-would-be-lost", firstNode(planning), message, nextStep),
    nextActions: [{ kind: "investigate" }],
  };
}
