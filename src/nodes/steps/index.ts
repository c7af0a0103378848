// All kinds of step that change a node's files and services, or wait for them. To add one, write its module, list it here, add its
// template to templates/nodes/steps and its row to test/simulator/contract.ts, and plan it in ../plan/steps.ts.

import { archiveFile } from "./archive-file";
import { archiveStrayManifest } from "./archive-stray-manifest";
import { copyAuthorities } from "./copy-authorities";
import { deliverPki } from "./deliver-pki";
import { enableService } from "./enable-service";
import { reloadUnits } from "./reload-units";
import { renewCertificates } from "./renew-certificates";
import { restartPod } from "./restart-pod";
import { restartService } from "./restart-service";
import { setFileAttributes } from "./set-file-attributes";
import { setManifestOwner } from "./set-manifest-owner";
import { settleFiles } from "./settle-files";
import { startService } from "./start-service";
import type { NodeStepKind } from "./step-kind";
import { waitForNode } from "./wait-for-node";
import { waitForPod } from "./wait-for-pod";
import { waitForService } from "./wait-for-service";
import { writeFile } from "./write-file";
import { writeManifest } from "./write-manifest";

export const nodeSteps = {
  writeManifest,
  archiveStrayManifest,
  copyAuthorities,
  deliverPki,
  renewCertificates,
  setManifestOwner,
  writeFile,
  archiveFile,
  setFileAttributes,
  settleFiles,
  reloadUnits,
  startService,
  restartService,
  restartPod,
  enableService,
  waitForService,
  waitForPod,
  waitForNode,
};

type Kind = (typeof nodeSteps)[keyof typeof nodeSteps];
type StepOf<OneKind extends Kind> = Parameters<OneKind["describe"]>[0];

export type NodeStep = StepOf<Kind>;

export type NodeWaitStep = StepOf<Extract<Kind, { readonly effects: readonly never[] }>>;

export type NodeChangeStep = Exclude<NodeStep, NodeWaitStep>;

/** The atomic changes to a node. A crash can happen between any two of them. */
export type NodeEffect = Kind["effects"][number];

export function nodeStepKind(step: NodeStep): NodeStepKind<NodeStep, NodeEffect> {
  return nodeSteps[step.kind];
}
