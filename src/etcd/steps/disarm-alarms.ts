// Disarms all alarms.

import type { Planning } from "../planning";
import { askCluster } from "../world/request";
import { verifyWithEtcdctl } from "./guidance";
import { disturbsSettings, type EtcdStepKind, keepVotes, stepOn } from "./step-kind";

export function disarmAlarms(planning: Planning, node: string, reason: string) {
  return stepOn("etcdDisarmAlarms", planning, node, "alarms", reason);
}

export const disarmingAlarms: EtcdStepKind<ReturnType<typeof disarmAlarms>, "disarmEtcdAlarms"> = {
  kind: "etcdDisarmAlarms",
  effects: ["disarmEtcdAlarms"],
  needs: ["hash"],
  disturbs: disturbsSettings,
  describe: () => "disarm the alarms",
  variables: () => ({}),
  guide: (step) => ({
    title: "Disarm the alarms",
    expected: "The alarms that were disarmed.",
    verification: verifyWithEtcdctl(step, "alarm list", "nothing"),
    stop: "Stop if an alarm comes back: the database is still at its quota.",
  }),
  votesAfter: keepVotes,
  needsTools: true,
  // In the simulation, a member that is over its quota raises the alarm again at the next write; see ../world/raft.ts.
  act: (world, { node }) => askCluster(world, node, () => ({ alarms: [] })),
};
