// Every kind of step that changes a node's files and services, or waits for them. A new one is its module, its name here, its
// template in templates/nodes/steps, its row in test/simulator/contract.ts, and the place in ../plan/steps.ts that asks for it.

import { archiveStrayManifest } from "./archive-stray-manifest";
import { copyAuthorities } from "./copy-authorities";
import { renewCertificates } from "./renew-certificates";
import { restartService } from "./restart-service";
import { setManifestOwner } from "./set-manifest-owner";
import { startService } from "./start-service";
import type { NodeStepKind } from "./step-kind";
import { waitForNode } from "./wait-for-node";
import { waitForPod } from "./wait-for-pod";
import { waitForService } from "./wait-for-service";
import { writeManifest } from "./write-manifest";

export const nodeSteps = {
  writeManifest,
  archiveStrayManifest,
  copyAuthorities,
  renewCertificates,
  setManifestOwner,
  startService,
  restartService,
  waitForService,
  waitForPod,
  waitForNode,
};

type Kind = (typeof nodeSteps)[keyof typeof nodeSteps];
type StepOf<OneKind extends Kind> = Parameters<OneKind["describe"]>[0];

export type NodeStep = StepOf<Kind>;

export type NodeWaitStep = StepOf<Extract<Kind, { readonly effects: readonly never[] }>>;

export type NodeChangeStep = Exclude<NodeStep, NodeWaitStep>;

/** The atomic changes of a node. A crash can fall between any two of them. */
export type NodeEffect = Kind["effects"][number];

export function nodeStepKind(step: NodeStep): NodeStepKind<NodeStep, NodeEffect> {
  return nodeSteps[step.kind];
}
