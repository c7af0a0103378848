// Refuses a restore if the voters that it would not stop could keep a quorum of their own.

import { majorityOf } from "../../../core/majority";
import { includesUrl } from "../../../core/url";
import { describeVoter, findMembership, isRetiredVoter, undeclaredVoters } from "../../../etcd/plan/assess/voters";
import { isEtcdStep } from "../../../etcd/steps";
import type { Blocker, Plan } from "../../control-plane-plan";
import { noHold, type PlanHold } from "../holds/hold";
import { etcdInputOf } from "../propose/etcd";
import type { RestoreFacts } from "./rules";

const consent = ["etcd", "restore", "otherCluster"];

// guard: restore-beside-undeclared-quorum
export function holdBesideUndeclaredQuorum({ steps }: Plan, facts: RestoreFacts): PlanHold {
  const { controlPlane, observations, history, restores, needless, request } = facts;
  const isPlanned = steps.some((step) => isEtcdStep(step) || step.kind === "deliverPki");
  if (!restores || needless !== undefined || !isPlanned) return noHold;
  const input = etcdInputOf(controlPlane, observations, history, () => []);
  if (input === undefined || input.etcd.restore?.otherCluster === true) return noHold;
  const { etcd, views } = input;
  const membership = findMembership(etcd, views, input.history);
  const isDeclared = request === undefined;
  // An operator who removes a recorded member from the declaration, and declares a restore, has given that member up.
  const givenUp = isDeclared ? history.lastPeerUrls : undefined;
  const others = undeclaredVoters(etcd, views, membership)
    .filter((voter) => !isRetiredVoter(etcd, voter))
    .filter(({ peerUrls }) => !givenUp?.some((url) => includesUrl(peerUrls, url)));
  if (others.length < majorityOf(membership.voters.length)) return noHold;
  const confirm = isDeclared ? `set \`${consent.join(".")}\` to true` : "pass --other-cluster";
  const blocker: Blocker = {
    reason: "restore-other-cluster",
    where: "",
    message: `most of etcd's voters are not declared, and may still be running: ${others.map(describeVoter).join("; ")}`,
    nextStep: `declare their nodes; if those machines are gone for good, ${confirm}`,
    nextActions: [
      isDeclared
        ? { kind: "edit-declaration", edits: [{ path: consent, value: true }] }
        : { kind: "restore", source: { kind: "same" }, otherCluster: true },
    ],
  };
  return { steps, blockers: [blocker] };
}
