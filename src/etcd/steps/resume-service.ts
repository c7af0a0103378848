// Re-enables automatic restarts of a running member, after an earlier step turned them off in systemd or monit.

import { noOutputExpected, stopOnError } from "../../core/step-kind";
import { type Planning, settingsOf } from "../planning";
import { verifyEndpointStatus } from "./guidance";
import { changeOwnNode, disturbsSettings, type EtcdStepKind, keepVotes, stepOn } from "./step-kind";

export function resumeService(planning: Planning, node: string, reason: string) {
  return stepOn("etcdResumeService", planning, node, settingsOf(planning, node).name, reason);
}

export const resumingService: EtcdStepKind<ReturnType<typeof resumeService>, "resumeEtcdService"> = {
  kind: "etcdResumeService",
  effects: ["resumeEtcdService"],
  needs: ["data", "service", "definition"],
  disturbs: disturbsSettings,
  describe: () => "re-enable automatic restarts of etcd",
  variables: () => ({}),
  guide: (step) => ({
    title: "Re-enable automatic restarts of etcd",
    expected: noOutputExpected,
    verification: verifyEndpointStatus(step),
    stop: stopOnError,
  }),
  votesAfter: keepVotes,
  isHarmless: () => true,
  act: changeOwnNode(() => ({ isPaused: false })),
};
