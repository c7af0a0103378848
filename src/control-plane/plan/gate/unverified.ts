// Finds what a manifest or an encryption configuration from a broken cluster would replace, although it works.

import { advice, commandFor } from "../../../core/advice";
import type { Hazard } from "../../../core/gate";
import { encryptionFlag } from "../../../nodes/encryption";
import { containersOf, observedNode } from "../../../nodes/observation";
import { mayPodRun } from "../../../nodes/plan/pod-stability";
import type { Blocker, Plan } from "../../control-plane-plan";
import { isAboutPod, type Step } from "../../step";
import { flaggedPath } from "../certificates/declared-credentials";
import type { ScopeFacts } from "../facts";
import type { FindHazards } from "./hazards";
import { incarnationOf } from "./standing";

const apiServer = "kube-apiserver";

export function unverifiedHazards(plan: Plan, facts: ScopeFacts): FindHazards {
  return ({ kind, where, subject }, step) => {
    const node = step.kind === "copyAuthorities" ? step.from : where;
    if (facts.controlPlane.nodes[node]?.unverified === undefined) return [];
    if (kind === "process" && isAboutPod(step, node, subject)) return ofManifest(node, subject, plan, facts);
    const usesKeys = step.kind === "copyAuthorities" || (kind === "process" && subject === apiServer);
    return usesKeys ? ofEncryption(node, step, facts) : [];
  };
}

// guard: unverified-manifest
function ofManifest(node: string, pod: string, { drifts }: Plan, facts: ScopeFacts): readonly Hazard<Blocker>[] {
  const differs = drifts.some((drift) => drift.kind === "manifest-differs" && drift.node === node && drift.pod === pod);
  if (!differs || !mayPodRun(facts.observations, node, pod)) return [];
  const refusal: Blocker = {
    reason: "manifest-unverified",
    where: node,
    message: `node ${node}: not updating ${pod}: it is running, and its declared manifest was captured from a broken cluster`,
    nextStep: advice`run ${commandFor({ kind: "update-declaration" })} to adopt the node's manifest`,
  };
  const summary = `give the running ${pod} a manifest that was captured from a broken cluster`;
  const own = { subject: pod, incarnation: incarnationOf(node, pod, facts) };
  return [{ refusal, risk: { kind: "unverified", where: node, facts: own, summary } }];
}

/** `init` declares no files for a broken cluster, so nothing shows that an API server has loaded its encryption configuration. */
// guard: unverified-encryption
function ofEncryption(node: string, step: Step, facts: ScopeFacts): readonly Hazard<Blocker>[] {
  // A restore restarts every API server, and checks the keys against its data.
  if (facts.restore !== undefined || step.kind === "etcdStopWriters") return [];
  const { staticPods, files } = facts.controlPlane.nodes[node] ?? {};
  const path = flaggedPath(staticPods?.[apiServer], encryptionFlag);
  if (path === undefined || files?.[path] !== undefined) return [];
  const observed = observedNode(facts.observations, node);
  const containers = observed && containersOf(observed, apiServer);
  const mayWork = containers === undefined || (containers[0]?.state === "running" && containers[0].ready !== false);
  if (!(step.kind === "copyAuthorities" ? step.settings.includes(path) : mayWork)) return [];
  const refusal: Blocker = {
    reason: "manifest-unverified",
    where: node,
    message: `node ${node}: not copying ${path} or restarting the API server with it: the cluster was broken when it was captured, so the file was not verified`,
    nextStep:
      "if the API server responds, save the output of `kubectl get secrets -A -o json`; check that the file has every key in use",
  };
  const summary = `use ${path}, which may lack a key that stored Secrets need`;
  const own = { subject: path, incarnation: incarnationOf(node, apiServer, facts) };
  return [{ refusal, risk: { kind: "unverified", where: node, facts: own, summary } }];
}
