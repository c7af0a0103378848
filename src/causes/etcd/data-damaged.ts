// Detects an etcd member that cannot read its data.

import { advice, quorate } from "../../core/advice";
import { dataFaultPattern, isEnvironmentFault } from "../../nodes/etcd/log";
import type { Cause } from "../cause";
import { dataDirectoryOf, isOnlyMember, matchExitError, memberOf } from "./member";

export const etcdDataDamaged: Cause = {
  code: "etcd-data-damaged",
  isOutsideFiles: true,
  explanation: {
    meaning: "An etcd member cannot start, because it cannot read its data.",
    cause: "A power loss, a failing disk, or files that were copied while etcd was running.",
    act: "If the other members have quorum, run `quorate up` to replace this member. The old data is kept. If it is the only member, recover its data with `quorate salvage`, or restore a backup.",
    avoid:
      "Do not delete files in `wal` or `snap` to make the member start: it would come back as a voter with outdated state.",
  },
  find: (node, peers) => {
    const error = matchExitError(node, dataFaultPattern);
    const logged = error === undefined || isEnvironmentFault(error.match.input) ? undefined : error;
    // Damaged files may leave only a stack trace in the log, so the probe also reads them itself.
    const { data, status } = memberOf(node) ?? {};
    const ofLog = status?.kind === "failed" && data?.logDamage ? `write-ahead log: ${data.logDamage}` : undefined;
    const damage = logged?.match[1] ?? data?.damage ?? ofLog;
    if (damage === undefined) return [];
    return [
      {
        about: "etcd",
        cause: `the etcd member's data is damaged: ${damage.slice(0, 200)}`,
        evidence: logged?.line ?? damage,
        nextStep: isOnlyMember(node, peers)
          ? advice`no other member has the data: in a project, ${quorate("preview")} prints the command that restores it; otherwise recover it with ${quorate("salvage")}, or restore a backup; delete nothing in ${dataDirectoryOf(node)}, because it is the only current copy`
          : "replace the member if the others have quorum, or else restore the cluster",
      },
    ];
  },
};
