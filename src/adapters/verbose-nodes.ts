// Writes probes, steps and transfers to the verbose log. Only declared names, numbers and enums are shown, because free text from a
// node may contain a secret.

import type { NodeAccess } from "../control-plane/node-access";
import { effectsOf, subjectOf } from "../control-plane/step";
import { countText } from "../core/count";
import { knownFields } from "../core/known-fields";
import { hasTimedOut, type ProbeSection, type ProbeSections } from "../core/probe-output";
import type { TransferOutcome } from "../core/step";
import type { EtcdObservation } from "../etcd/observation";
import { type NodeObservation, type Section, valueIn } from "../nodes/observation";
import { logExchange, logVerbose, sizeText } from "./verbose-log";

/** Wraps `nodes` so that each call and its result are logged. */
export function withVerboseLog(nodes: NodeAccess): NodeAccess {
  return {
    observe: (node, wish) =>
      logged(
        node,
        () => (wish?.withClues === true ? "probe with diagnostics" : "probe"),
        () => nodes.observe(node, wish),
        describeObservation,
      ),
    ...knownFields({
      watch: nodes.watch,
      checkApi: nodes.checkApi,
      recordRestore: nodes.recordRestore,
      openEtcd: nodes.openEtcd,
    }),
    ...knownFields({ openApi: nodes.openApi, copyWal: nodes.copyWal, lock: nodes.lock, unlock: nodes.unlock }),
    apply: (step) =>
      logged(
        step.node,
        () => `step ${step.kind} ${subjectOf(step)} [${effectsOf(step).join(", ")}]`,
        () => nodes.apply(step),
        ({ kind }) => kind,
      ),
    collect: (step, into) =>
      logged(
        step.node,
        () => `download ${step.kind}`,
        () => nodes.collect(step, into),
        describeTransfer,
      ),
    deliver: (step, from) =>
      logged(
        step.node,
        () => `upload ${step.kind}`,
        () => nodes.deliver(step, from),
        describeTransfer,
      ),
    close: () => nodes.close(),
  };
}

async function logged<Result>(
  node: string,
  describeRequest: () => string,
  call: () => Promise<Result>,
  describeResult: (result: Result) => string,
): Promise<Result> {
  const logAnswer = logExchange(() => `${node}: ${describeRequest()}`);
  const result = await call();
  logAnswer(() => `${node}: ${describeResult(result)}`);
  return result;
}

/** Logs the result of each section of the probe, which is the script that reads a node's state. */
export function logProbeSections(node: string, sections: ProbeSections): void {
  logVerbose(() => {
    const described = [...sections].map(([name, section]) => `${name} ${describeSection(section)}`);
    return `${node}: probe sections: ${described.join("; ") || "none"}`;
  });
}

function describeSection(section: ProbeSection): string {
  if (hasTimedOut(section)) return "timed out";
  if (section.kind === "lost") return "cut off";
  const errors = section.stderr === "" ? "" : `, stderr ${sizeText(Buffer.from(section.stderr, "latin1"))}`;
  return `exit ${section.exitCode}, ${sizeText(Buffer.from(section.stdout, "latin1"))}${errors}`;
}

function describeTransfer(outcome: TransferOutcome): string {
  return outcome.kind === "done" ? `done, ${countText(outcome.bytes, "byte")}` : outcome.kind;
}

function describeObservation(observation: NodeObservation): string {
  if (observation.kind === "unreachable") return `unreachable: ${observation.level}`;
  const { manifests, containers, services, etcd } = observation;
  const parts = [
    describePart("manifests", manifests, (files) => String(files.length)),
    describePart("containers", containers, (seen) => {
      const running = seen.containers.filter(({ state }) => state === "running");
      return `${running.length} of ${seen.containers.length} running, from ${seen.source}`;
    }),
    describePart("services", services, (all) => all.map(({ name, state }) => `${name} ${state}`).join(", ") || "none"),
  ];
  if (etcd !== undefined) parts.push(describePart("etcd", etcd, describeEtcd));
  return parts.join("; ");
}

function describePart<Value>(name: string, section: Section<Value>, describe: (value: Value) => string): string {
  const value = valueIn(section);
  return `${name}: ${value === undefined ? "unknown" : describe(value)}`;
}

function describeEtcd({ status, members, alarms }: EtcdObservation): string {
  if (status.kind === "failed") return `status failed (${status.failure})`;
  const { memberId, clusterId, leaderId = "none", raftTerm, revision } = status.value;
  return [
    `member ${memberId}, cluster ${clusterId}, leader ${leaderId}, term ${raftTerm}, revision ${revision}`,
    members.kind === "seen" ? countText(members.value.length, "member") : `member list failed (${members.failure})`,
    ...(alarms.kind === "seen" ? alarms.value.map(({ alarm }) => `alarm ${alarm}`) : []),
  ].join(", ");
}
