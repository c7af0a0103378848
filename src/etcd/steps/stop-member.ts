// Stops a member and keeps it from restarting.

import { noOutputExpected } from "../../core/step-kind";
import { type Planning, settingsOf } from "../planning";
import { endProcess, pausedFields } from "../world/boot";
import { hasProcess } from "../world/etcd-world";
import { verifyStopped } from "./guidance";
import { manifestLocationOf } from "./manifests";
import { changeOwnNode, disturbsVote, type EtcdStepKind, loseOwnVote, stepOn } from "./step-kind";

/**
 * How long to wait for etcd to stop. etcd itself exits in seconds. But the kubelet checks manifests only every 20 s, and then allows a
 * static pod 30 s to exit. Source: lab runs, in which stopping took up to 31 s.
 */
const timeoutSeconds = 60;

export function stopMember(planning: Planning, node: string, reason: string) {
  const base = stepOn("etcdStopMember", planning, node, settingsOf(planning, node).name, reason);
  return { ...base, place: manifestLocationOf(planning.input), timeoutSeconds };
}

type StopMemberStep = ReturnType<typeof stopMember> & { readonly isPermanent?: true };

/** Stops a retired member. A unit or static pod also stays stopped after a reboot; monit may start its job again. */
export function stopMemberPermanently(planning: Planning, node: string, reason: string): StopMemberStep {
  return { ...stopMember(planning, node, reason), isPermanent: true };
}

export const stoppingMember: EtcdStepKind<StopMemberStep, "pauseEtcdService" | "stopEtcdService"> = {
  kind: "etcdStopMember",
  effects: ["pauseEtcdService", "stopEtcdService"],
  needs: ["data", "service", "definition"],
  disturbs: disturbsVote,
  describe: ({ isPermanent }) => `stop etcd and keep it from restarting${isPermanent ? " (the node is retired)" : ""}`,
  variables: ({ timeoutSeconds, isPermanent = false }) => ({ timeoutSeconds, isPermanent }),
  guide: (step) => ({
    title: `Stop member ${step.at.name}`,
    namedMember: step.at.name,
    expected: noOutputExpected,
    verification: verifyStopped(step, "nothing"),
    stop: "Stop if etcd is still running: never move the data of a running member.",
  }),
  votesAfter: loseOwnVote,
  restsOn: { noLeader: true },
  act: changeOwnNode((node, { isPermanent }, effect, world) => {
    if (effect === "pauseEtcdService")
      return { ...pausedFields(world, node), ...(isPermanent ? { isDisabled: true } : {}) };
    return hasProcess(node) ? endProcess(undefined) : {};
  }),
  moveManifests: ({ place }, effect) => {
    if (effect === "stopEtcdService") return [{ kind: "end", program: "etcd" }];
    return place && [{ kind: "pause", place }];
  },
};
