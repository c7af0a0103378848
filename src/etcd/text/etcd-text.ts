// What the etcd planner found, as lines for a person.

import { unreachable } from "../../core/errors";
import { tableLines } from "../../core/table";
import { type NodeObservation, observedNode, valueIn } from "../../nodes/observation";
import type { EtcdAssessment } from "../assessment";
import type { EtcdDrift } from "../etcd-plan";
import { answered } from "../observation";

export function renderEtcdDrift(drift: EtcdDrift): string {
  switch (drift.kind) {
    case "etcd-member":
      return `${drift.node} etcd member ${drift.member}: ${drift.observed} => voting\n    ${drift.detail}`;
    case "etcd-stray-member":
      return `etcd lists member ${drift.member} (${drift.detail}), which is not declared`;
    case "etcd-retired-member":
      return `${drift.node} is retired, but ${drift.detail}`;
    case "etcd-peer-url":
      return `${drift.node} etcd: its peers look for it at ${drift.observed} => ${drift.desired}`;
    case "etcd-alarm":
      return `etcd: alarm ${drift.alarm} is active`;
    case "etcd-paused":
      return `${drift.node} etcd: nothing would start it again${drift.detail === "" ? "" : ` (${drift.detail})`}`;
    default:
      return unreachable(drift);
  }
}

/** Every endpoint's own status, one line a node, as `endpoint status` shows it; the leader is named in the last line. */
export function renderEndpoints(assessment: EtcdAssessment, observations: readonly NodeObservation[]): string {
  const rows = assessment.members.map((member) => {
    const etcd = valueIn(observedNode(observations, member.node)?.etcd);
    const status = answered(etcd?.status);
    const { memberId, version, raftTerm, revision } = status ?? {};
    const isLeader = status && member.isLeader;
    const hash = status && answered(etcd?.hash)?.hash;
    const said = [memberId, version, isLeader, raftTerm, revision, hash].map((value) => String(value ?? "-"));
    return [member.node, member.name, ...said, member.state];
  });
  const head = ["NODE", "MEMBER", "ID", "VERSION", "IS LEADER", "RAFT TERM", "REVISION", "HASH", "STATE"];
  const leader = assessment.members.find((member) => member.isLeader);
  const { summary } = assessment.clusterState;
  const last = `etcd is ${assessment.clusterState.kind}: ${summary}${leader === undefined ? "" : `, which is ${leader.node}`}`;
  return [...tableLines([head, ...rows]), last].join("\n");
}
