// Assembles the observations of one node. An observer lives as long as the access to its node.

import { type ControlPlaneDeclaration, probeTimeoutOf } from "../control-plane/declaration";
import type { ObserveOptions } from "../control-plane/node-access";
import { parseSections } from "../control-plane/probe/probe";
import { probeSections } from "../control-plane/probe/script";
import { requestFor, type SectionName, withReadings } from "../control-plane/sections";
import { ParseCache } from "../core/parse-cache";
import { answered } from "../etcd/observation";
import { type NodeObservation, type ObservedNode, valueIn } from "../nodes/observation";
import { openMemberQueries, withAnswers } from "./etcd-client";
import type { EtcdVotes } from "./etcd-client/queries";
import type { NodeShell } from "./node-shell";
import { SectionReader } from "./section-reader";

export interface NodeObserver {
  /** Node failures are returned, not thrown. */
  observe(options?: ObserveOptions): Promise<NodeObservation>;
  /** Returns the status and member list of the node's etcd cheaply. Undefined if the node has no member, or must be queried with etcdctl. */
  votes(): Promise<EtcdVotes | undefined>;
  /** Returns an observation in which only the named sections are known. Undefined if the node is unreachable. */
  sections(names: readonly SectionName[]): Promise<ObservedNode | undefined>;
  /** Called after every step, on any node. */
  afterStep(step: { readonly kind: string; readonly node: string }): void;
  /** Called before the connection to the node is closed. */
  close(): Promise<void>;
}

export function openObserver(controlPlane: ControlPlaneDeclaration, node: string, shell: NodeShell): NodeObserver {
  const member = openMemberQueries(controlPlane.etcd, node, shell);
  const reader = new SectionReader(controlPlane, node, shell);
  const parsed = new ParseCache();
  const rendered = new Map<string, ReturnType<typeof probeSections>>();
  // The kubelet gets a short timeout while etcd has no leader, unless nothing else can list the containers.
  let isKubeletHurried = false;
  const scriptsFor = (withClues: boolean, timeoutSeconds: number) => {
    const key = `${withClues} ${timeoutSeconds} ${isKubeletHurried}`;
    const scripts = rendered.get(key) ?? probeSections(controlPlane, node, withClues, timeoutSeconds, isKubeletHurried);
    rendered.set(key, scripts);
    return scripts;
  };
  const observe = async (options: ObserveOptions = {}): Promise<NodeObservation> => {
    const { withClues = false, timeoutSeconds = probeTimeoutOf(controlPlane), sections } = options;
    const startedAtMs = Date.now();
    const wasKubeletHurried = isKubeletHurried;
    const scripts = scriptsFor(withClues, timeoutSeconds).filter(
      ({ name }) => requestFor(sections, name) !== "not-requested",
    );
    const answer = await member.observe(scripts, timeoutSeconds, (rest) => reader.read(rest, sections, timeoutSeconds));
    if ("kind" in answer) return answer;
    const observed = withAnswers(parseSections(controlPlane, node, answer.sections, parsed), answer.answers);
    const status = answered(valueIn(observed.etcd)?.status);
    const source = valueIn(observed.containers)?.source;
    isKubeletHurried = status !== undefined && status.leaderId === undefined && source !== undefined;
    // Only the kubelet knows which containers are ready. If it missed a short timeout that no longer applies, ask it again.
    const isKubeletMissing = source === undefined || source === "containerd";
    if (wasKubeletHurried && !isKubeletHurried && isKubeletMissing) return observe(options);
    return withReadings(observed, sections, startedAtMs, answer.reusedAtMs);
  };
  return {
    observe,
    votes: () => member.votes(probeTimeoutOf(controlPlane)),
    sections: async (names: readonly string[]) => {
      const timeoutSeconds = probeTimeoutOf(controlPlane);
      const scripts = scriptsFor(false, timeoutSeconds).filter(({ name }) => names.includes(name));
      const answer = await reader.read(scripts, { containers: "if-changed" }, timeoutSeconds);
      return "kind" in answer ? undefined : parseSections(controlPlane, node, answer.sections, parsed);
    },
    afterStep: member.afterStep,
    close: member.close,
  };
}
