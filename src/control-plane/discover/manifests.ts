// Declares the Pods of a broken cluster, in which no manifest is known to work. Each node keeps its own manifests, so that a fault cannot
// spread. Only a control-plane Pod that a node has lost is taken from another node.

import { advice, quorate } from "../../core/advice";
import { inputError } from "../../core/errors";
import { type JsonObject, mapValues } from "../../core/json";
import { knownFields } from "../../core/known-fields";
import { hostOfUrl } from "../../core/url";
import { podNameOf } from "../../etcd/runners";
import { isKubelet, manifestFileName } from "../../nodes/declaration";
import { type NodeObservation, observedNode, valueIn } from "../../nodes/observation";
import { isPodStable } from "../../nodes/plan/pod-stability";
import { controlPlaneComponents } from "../../nodes/pod";
import { isControlPlaneRole } from "../../nodes/role";
import { type Captured, captureNodes, templatesOf, valuesOf } from "../capture/pods";
import type { ControlPlaneWithRoles } from "./roles";

/** A Pod that a node needs and has no usable manifest for. */
export interface LostPod {
  readonly node: string;
  readonly pod: string;
  /** A node that has the manifest, preferably one on which the Pod runs. Undefined if there is none. */
  readonly from: string | undefined;
}

export function findLostPods(
  { nodes, roles, etcd }: ControlPlaneWithRoles,
  observations: readonly NodeObservation[],
): readonly LostPod[] {
  const observed = observations.filter((node) => node.kind === "observed");
  const etcdPod = etcd && podNameOf(etcd.runner);
  return Object.entries(nodes).flatMap(([node, { services }]) => {
    const isControlPlane = isControlPlaneRole(roles?.[node]) && Object.keys(services).some(isKubelet);
    const needed = [
      ...(etcdPod !== undefined && etcd?.members[node] !== undefined ? [etcdPod] : []),
      ...(isControlPlane ? controlPlaneComponents : []),
    ];
    return needed.flatMap((pod) => {
      const holders = observed.filter((other) => pod in templatesOf(other));
      if (holders.some((holder) => holder.node === node)) return [];
      const from = holders.find((holder) => isPodStable(holder, pod, manifestFileName(pod))) ?? holders[0];
      return [{ node, pod, from: from?.node }];
    });
  });
}

/** @throws RecoveryError "input" if a node's manifests could not be read, or if no node has a manifest that one of them needs. */
export function captureAsFound(
  controlPlane: ControlPlaneWithRoles,
  observations: readonly NodeObservation[],
): Captured & { readonly lost: readonly LostPod[] } {
  const observed = observations.filter((node) => node.kind === "observed");
  const unread = observed.find(({ manifests }) => valueIn(manifests)?.some(isUnread) ?? true);
  // guard: adopt-unread-manifests
  if (unread !== undefined)
    throw inputError(`could not read the manifests of ${unread.node}`, {
      hint: advice`run ${quorate("doctor")} to see why, then run the command again`,
    });
  const lost = findLostPods(controlPlane, observations);
  const nowhere = [...new Set(lost.filter(({ from }) => from === undefined).map(({ pod }) => pod))];
  // guard: adopt-without-manifests
  if (nowhere.length > 0)
    throw inputError(`no node has a valid manifest for ${nowhere.join(", ")}`, {
      hint: advice`move the manifests back to ${controlPlane.manifestDirectory}, or restore a backup that has them with ${quorate("restore", "--store", "DIR")}; to resume an interrupted restore, repeat its command on the same machine`,
    });
  const pods = mapValues(controlPlane.nodes, (_, node): Readonly<Record<string, JsonObject>> => {
    const own = observedNode(observations, node);
    const copied = lost
      .filter((other) => other.node === node)
      .flatMap(({ pod, from }) =>
        observed.filter((other) => other.node === from).map((o) => [pod, templatesOf(o)[pod]]),
      );
    return { ...(own && templatesOf(own)), ...Object.fromEntries(copied) };
  });
  const values = mapValues(controlPlane.nodes, (_, node) => {
    const own = observedNode(observations, node);
    const address = hostOfUrl(controlPlane.etcd?.members[node]?.peerUrl ?? "");
    return { ...knownFields({ address }), ...(own && valuesOf(own)) };
  });
  const own = Object.entries(pods).filter(([, templates]) => Object.keys(templates).length > 0);
  return { common: {}, own: Object.fromEntries(own), values, skipped: captureNodes(observed).skipped, lost };
}

function isUnread({ content, fileName }: { readonly content: { readonly kind: string }; readonly fileName: string }) {
  return content.kind === "unread" && fileName.endsWith(".yaml");
}
