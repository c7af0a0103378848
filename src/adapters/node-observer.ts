// Assembles the observations of one node. An observer lives as long as the access to its node.

import { type ControlPlaneDeclaration, probeTimeoutOf } from "../control-plane/declaration";
import type { ObserveOptions } from "../control-plane/node-access";
import { parseSections } from "../control-plane/probe/probe";
import { probeSections } from "../control-plane/probe/script";
import type { NodeObservation } from "../nodes/observation";
import type { NodeShell } from "./node-shell";

export interface NodeObserver {
  /** Node failures are returned, not thrown. */
  observe(options?: ObserveOptions): Promise<NodeObservation>;
  /** Called before the connection to the node is closed. */
  close(): Promise<void>;
}

export function openObserver(controlPlane: ControlPlaneDeclaration, node: string, shell: NodeShell): NodeObserver {
  return {
    observe: async ({ withClues = false, timeoutSeconds = probeTimeoutOf(controlPlane) } = {}) => {
      const sections = probeSections(controlPlane, node, withClues, timeoutSeconds);
      const answer = await shell.runSections({ sections, timeoutSeconds });
      return "kind" in answer ? answer : parseSections(controlPlane, node, answer.sections);
    },
    close: () => Promise.resolve(),
  };
}
