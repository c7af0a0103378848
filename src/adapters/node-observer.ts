// Assembles the observations of one node. An observer lives as long as the access to its node.

import { type ControlPlaneDeclaration, probeTimeoutOf } from "../control-plane/declaration";
import type { ObserveOptions } from "../control-plane/node-access";
import { parseSections } from "../control-plane/probe/probe";
import { probeSections } from "../control-plane/probe/script";
import type { NodeObservation } from "../nodes/observation";
import { openMemberQueries, withAnswers } from "./etcd-client";
import type { EtcdVotes } from "./etcd-client/queries";
import type { NodeShell } from "./node-shell";

export interface NodeObserver {
  /** Node failures are returned, not thrown. */
  observe(options?: ObserveOptions): Promise<NodeObservation>;
  /** Returns the status and member list of the node's etcd cheaply. Undefined if the node has no member, or must be queried with etcdctl. */
  votes(): Promise<EtcdVotes | undefined>;
  /** Called after every step, on any node. */
  afterStep(step: { readonly kind: string; readonly node: string }): void;
  /** Called before the connection to the node is closed. */
  close(): Promise<void>;
}

export function openObserver(controlPlane: ControlPlaneDeclaration, node: string, shell: NodeShell): NodeObserver {
  const member = openMemberQueries(controlPlane.etcd, node, shell);
  return {
    observe: async ({ withClues = false, timeoutSeconds = probeTimeoutOf(controlPlane) } = {}) => {
      const sections = probeSections(controlPlane, node, withClues, timeoutSeconds);
      const answer = await member.observe(sections, timeoutSeconds, (rest) =>
        shell.runSections({ sections: rest, timeoutSeconds }),
      );
      return "kind" in answer
        ? answer
        : withAnswers(parseSections(controlPlane, node, answer.sections), answer.answers);
    },
    votes: () => member.votes(probeTimeoutOf(controlPlane)),
    afterStep: member.afterStep,
    close: member.close,
  };
}
