// A member that cannot read its own data.

import { dataFaultPattern, isEnvironmentFault } from "../../nodes/etcd-log";
import type { Cause } from "../cause";
import { serversThatSay, unitsThatSay } from "../words";

export const etcdDataDamaged: Cause = {
  code: "etcd-data-damaged",
  explanation: {
    meaning: "A member of etcd does not start, because it cannot read its own data.",
    cause: "A loss of power, a failing disk, or files that were copied while etcd ran.",
    act: "While the other members have their quorum, replace this one: `quorate up` does it, and keeps the old data.",
    avoid:
      "Do not delete files below its `wal` or `snap` to make it start: it would come up with an older state and a vote.",
  },
  find: (node) => {
    const said = [
      ...serversThatSay(node, dataFaultPattern).filter(({ server }) => server.flag("listen-peer-urls") !== undefined),
      ...unitsThatSay(node, ["etcd"], dataFaultPattern),
    ].filter(({ line }) => !isEnvironmentFault(line));
    return said.slice(0, 1).map(({ match, line }) => ({
      about: "etcd",
      cause: `the data of this member of etcd is damaged: ${match[1]?.slice(0, 200)}`,
      evidence: line,
      nextStep: "replace the member if the others have a quorum, or else restore: `quorate preview` shows how",
    }));
  },
};
