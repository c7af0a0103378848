// Renders a step's preconditions as shell commands that run at the start of the step's script.

import { writeMessage } from "../../core/protobuf";
import { renderTemplate } from "../../core/template";
import { walDirectoryOf } from "../directories";
import { etcdctlCommand } from "../etcdctl-command";
import type { EtcdDataIdentity } from "../observation";
import type { EtcdVotersCondition, StepCondition } from "../step-condition";
import { etcdToolVariables } from "./variables";

/** Prefixes a step's commands with the checks for its preconditions. */
export function withCondition(
  node: string,
  condition: StepCondition | undefined,
  commands: string,
  timeoutSeconds?: number,
): string {
  const { data, voters, leaderless } = condition ?? {};
  if (data === undefined && voters === undefined && leaderless === undefined) return commands;
  const localMember = voters?.at ?? leaderless;
  const files = data?.kind === "paused" ? undefined : data;
  const directory = files?.directory ?? "";
  const text = renderTemplate("etcd/parts/condition", {
    ...(localMember === undefined ? {} : etcdToolVariables(localMember, timeoutSeconds)),
    node,
    pausedManifest: data?.kind === "paused" ? data.manifest : "",
    directory,
    database: `${directory}/member/snap/db`,
    walDirectory: walDirectoryOf({ dataDirectory: directory, walDirectory: files?.walDirectory }),
    memberDirectory: `${directory}/member`,
    isPresent: data?.kind === "present",
    identity: data?.kind === "present" && data.identity !== undefined ? identityBytes(data.identity) : "",
    isBlank: data?.kind === "blank",
    isJoining: data?.kind === "blank" && data.isJoining,
    voters: voters?.clientUrls.map((url) => voterQuery(voters, url, timeoutSeconds)) ?? [],
    ownWords: leaderless === undefined ? undefined : etcdctlCommand(leaderless.client, undefined, timeoutSeconds),
    needed: voters?.needed ?? 0,
  });
  return `${text.trimEnd()} &&\n${commands}`;
}

/**
 * Builds the query that checks one member. A learner may have any revision. It is checked with a serializable read, because it rejects
 * linearizable reads, and etcdctl would retry the rejected read for 2.5 s.
 */
function voterQuery(voters: EtcdVotersCondition, url: string, timeoutSeconds?: number) {
  const { at, learnerUrls, revision, clusterId, memberIds } = voters;
  // etcdctl prints IDs in decimal.
  const decimal = (id: string | undefined) => (id === undefined ? "" : String(BigInt(`0x${id}`)));
  const ids = { cluster: decimal(clusterId), member: decimal(memberIds?.[url]) };
  const isLearner = learnerUrls.includes(url);
  const words = [
    ...etcdctlCommand(at.client, url, timeoutSeconds),
    "get",
    "quorate-probe",
    "--keys-only",
    "-w",
    "fields",
  ];
  return { url, ids, words: isLearner ? [...words, "--consistency=s"] : words, revision: isLearner ? 0 : revision };
}

/**
 * Encodes the member and cluster IDs as they appear in the header of every WAL segment, in hex: fields 1 and 2, both varints.
 * Source: etcd api/etcdserverpb Metadata { NodeID = 1; ClusterID = 2 }.
 */
function identityBytes({ memberId, clusterId }: EtcdDataIdentity): string {
  return writeMessage({ 1: BigInt(`0x${memberId}`), 2: BigInt(`0x${clusterId}`) }).toString("hex");
}
