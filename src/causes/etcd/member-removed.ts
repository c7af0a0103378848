// Detects an etcd member that was removed from its cluster.

import type { Cause } from "../cause";
import { matchServerErrors, matchUnitErrors } from "../log-search";
import { memberOf } from "./member";

const rejection =
  /(the member has been permanently removed from the cluster|member [0-9a-f]+ has already been bootstrapped|request cluster ID mismatch|cluster ID mismatch|member count is unequal)/i;

export const etcdMemberRemoved: Cause = {
  code: "etcd-member-removed",
  explanation: {
    meaning: "An etcd member cannot start, because the cluster no longer lists it or expects a different identity.",
    cause: "The member was removed with `member remove`, or its data was deleted and it started as a new member.",
    act: "Add it again as a new member with an empty data directory. `quorate up` does this in the right order.",
    avoid: "Do not start it with `--initial-cluster-state=new`: it would create a separate cluster.",
  },
  find(node) {
    // A job's log keeps the errors from before the member joined again.
    const isServing = memberOf(node)?.read.kind === "seen";
    const logged = isServing ? [] : matchUnitErrors(node, ["etcd"], rejection);
    return [...matchServerErrors(node, rejection), ...logged].slice(0, 1).map(({ match, line }) => ({
      about: "etcd",
      cause: `the etcd cluster rejects this member: ${match[1]}`,
      evidence: line,
      nextStep: "add it again as a new member",
    }));
  },
};
