// Keeps etcd from starting: moves its manifest out of the manifest directory, blocks its systemd unit or runs `monit unmonitor`. Under
// systemd or monit, a running etcd keeps running. A static pod stops, because its manifest is gone.

import { noOutputExpected } from "../../core/step-kind";
import { type Planning, settingsOf } from "../planning";
import { pausedFields } from "../world/boot";
import { verifyStopped } from "./guidance";
import { manifestLocationOf } from "./manifests";
import { changeOwnNode, disturbsVote, type EtcdStepKind, loseOwnVote, stepOn } from "./step-kind";

export function pauseMember(planning: Planning, node: string, reason: string) {
  const base = stepOn("etcdPauseMember", planning, node, settingsOf(planning, node).name, reason);
  return { ...base, place: manifestLocationOf(planning.input) };
}

export const pausingMember: EtcdStepKind<ReturnType<typeof pauseMember>, "pauseEtcdMember"> = {
  kind: "etcdPauseMember",
  effects: ["pauseEtcdMember"],
  needs: ["data", "service", "definition"],
  disturbs: disturbsVote,
  describe: ({ place }) =>
    place === undefined ? "keep etcd from starting" : `move ${place.fileName} out of the manifest directory`,
  variables: () => ({}),
  guide: (step) => ({
    title: "Keep etcd from starting",
    expected: noOutputExpected,
    verification: verifyStopped(step, "nothing, even if the kubelet or the service manager is running"),
    stop: "Stop if etcd is running.",
  }),
  votesAfter: loseOwnVote,
  act: changeOwnNode((node, _step, _effect, world) => pausedFields(world, node)),
  moveManifests: ({ place }) => place && [{ kind: "pause", place }],
};
