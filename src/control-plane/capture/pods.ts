// Builds declared Pods from the manifests of healthy nodes. Pods that differ between the control-plane nodes only in node name and
// address become one shared template. All other Pods are declared per node.

import { advice, quorate } from "../../core/advice";
import { inputError } from "../../core/errors";
import { isEqualJson, type JsonObject, mapStrings } from "../../core/json";
import { knownFields } from "../../core/known-fields";
import { addressPattern, hostOfUrl, isLoopbackHost } from "../../core/url";
import { mainEtcdPod, podSettings } from "../../etcd/pod-launch";
import { manifestFileName } from "../../nodes/declaration";
import { isEtcdPod, withMembershipFlags } from "../../nodes/etcd/pod";
import { type ObservedNode, valueIn } from "../../nodes/observation";
import { canonicalPod } from "../../nodes/plan/canonical-pod";
import { loadBalancersOn } from "../../nodes/plan/load-balancers";
import { containerFlag, podName } from "../../nodes/pod";
import { fillTemplate } from "../../nodes/pod-template";
import { isControlPlaneRole, type NodeRoles } from "../../nodes/role";

export interface Captured {
  /** Pod name -> the Pod with {{name}} and {{address}} in place of the per-node values, sorted by name. */
  readonly common: Readonly<Record<string, JsonObject>>;
  /** Node name -> the Pods that differ between nodes, by name. */
  readonly own: Readonly<Record<string, Readonly<Record<string, JsonObject>>>>;
  /** Node name -> its template values. */
  readonly values: Readonly<Record<string, Readonly<Record<string, string>>>>;
  /** The files that were skipped, one sentence each. */
  readonly skipped: readonly string[];
}

/** A broken node, whose declaration is copied from its peers. */
export interface BrokenNode {
  readonly node: string;
  /** Undefined if the node is unreachable. */
  readonly observed: ObservedNode | undefined;
  /** Its {{address}} according to its peers. If undefined, the address comes from its own manifests. */
  readonly address: string | undefined;
}

/**
 * Captures the Pods of the nodes. Each `broken` control-plane node gets the shared Pods and keeps any Pod that its healthy peers lack.
 * @throws RecoveryError "input" if there is a broken node and the healthy nodes have different manifests for a Pod that they all run.
 */
export function captureNodes(
  nodes: readonly ObservedNode[],
  broken: readonly BrokenNode[] = [],
  roles: NodeRoles = {},
): Captured {
  const isControlPlane = ({ node }: { readonly node: string }) => isControlPlaneRole(roles[node]);
  const shared = captureAlike(nodes.filter(isControlPlane), broken.filter(isControlPlane));
  const others = captureAlike(
    nodes.filter((node) => !isControlPlane(node)),
    broken.filter((node) => !isControlPlane(node)),
  );
  const etcdPods = Object.fromEntries(
    Object.entries({ ...shared.common, ...others.common }).filter(([, pod]) => isEtcdPod(pod)),
  );
  const podsOf = (name: string) => {
    const isBroken = broken.some(({ node }) => node === name);
    // Apart from etcd, workers need not run the same Pods.
    const observed = isBroken
      ? broken.find(({ node }) => node === name)?.observed
      : nodes.find(({ node }) => node === name);
    return { ...(observed && templatesOf(observed)), ...(isBroken && etcdPods) };
  };
  const own = Object.keys(others.values)
    .map((node) => [node, podsOf(node)] as const)
    .filter(([, pods]) => Object.keys(pods).length > 0);
  return {
    common: shared.common,
    own: { ...shared.own, ...Object.fromEntries(own) },
    values: { ...shared.values, ...others.values },
    skipped: nodes.flatMap(skippedFiles),
  };
}

/** Captures nodes that are expected to run the same Pods. */
function captureAlike(nodes: readonly ObservedNode[], broken: readonly BrokenNode[]): Omit<Captured, "skipped"> {
  const templates = nodes.map((node) => ({ node: node.node, values: valuesOf(node), pods: templatesOf(node) }));
  const names = [...new Set(templates.flatMap(({ pods }) => Object.keys(pods)))].sort();
  const common: Record<string, JsonObject> = {};
  for (const name of names) {
    // All nodes may name the address of one node, such as the only etcd host. The template of another node then fits all of them.
    const fitsAll = (candidate: JsonObject | undefined) =>
      templates.every(({ node, values, pods }) => {
        const fill = (pod: JsonObject | undefined) =>
          fillTemplate(pod, { name: node, values }) as JsonObject | undefined;
        return isEqualJson(fill(candidate), fill(pods[name]));
      });
    const template = templates.map(({ pods }) => pods[name]).find(fitsAll);
    if (template !== undefined) common[name] = template;
  }
  const isCommon = (name: string) => Object.hasOwn(common, name);
  const pick = (pods: Readonly<Record<string, JsonObject>>, wanted: (name: string) => boolean) =>
    Object.fromEntries(names.filter(wanted).flatMap((name) => (pods[name] === undefined ? [] : [[name, pods[name]]])));
  const own = templates.map(({ node, pods }) => [node, pick(pods, (name) => !isCommon(name))] as const);
  const differing = names.filter((name) => !isCommon(name) && templates.every(({ pods }) => pods[name] !== undefined));
  if (broken.length > 0 && differing.length > 0)
    throw inputError(
      `cannot infer the manifests for ${broken.map(({ node }) => node).join(", ")}: the healthy nodes differ in ${differing.join(", ")}`,
      { hint: advice`repair the broken node by hand, then run ${quorate("capture")} again` },
    );
  for (const { node, observed } of broken) {
    const pods = observed === undefined ? {} : templatesOf(observed);
    own.push([node, Object.fromEntries(Object.entries(pods).filter(([name]) => !names.includes(name)))]);
  }
  const inferred = broken.map(({ node, observed, address }) => {
    return [node, { ...(observed === undefined ? {} : valuesOf(observed)), ...knownFields({ address }) }] as const;
  });
  return {
    common,
    own: Object.fromEntries(own.filter(([, pods]) => Object.keys(pods).length > 0)),
    values: Object.fromEntries([...templates.map(({ node, values }) => [node, values] as const), ...inferred]),
  };
}

/** Returns the node's Pods by name, with placeholders for its name and address. */
export function templatesOf(node: ObservedNode): Readonly<Record<string, JsonObject>> {
  const values = valuesOf(node);
  const pods = manifestPods(node).map(
    (pod) => [podName(pod), templateOf(withoutMembership(canonicalPod(pod)), node.node, values)] as const,
  );
  return Object.fromEntries(pods);
}

/** Returns the Pods in the node's manifests. Skips a manifest whose file name does not match the name of its Pod. */
export function manifestPods(node: ObservedNode): readonly JsonObject[] {
  return (valueIn(node.manifests) ?? []).flatMap(({ content, fileName }) =>
    content.kind === "pod" && fileName === manifestFileName(podName(content.pod)) ? [content.pod] : [],
  );
}

function skippedFiles(node: ObservedNode): readonly string[] {
  return (valueIn(node.manifests) ?? []).flatMap(({ content, fileName }) => {
    if (content.kind !== "pod") return [`${node.node}: ${fileName} does not contain a Pod`];
    if (loadBalancersOn(node).some(({ file }) => file.fileName === fileName))
      return [
        `${node.node}: ${fileName} belongs to kubespray: \`quorate doctor\` checks its pod, and \`quorate up\` does not change it`,
      ];
    const name = podName(content.pod);
    return fileName === manifestFileName(name) ? [] : [`${node.node}: ${fileName} is not named after its Pod ${name}`];
  });
}

/** Returns a node's template values. The address is the one that the control plane advertises, because ssh may use a different one. */
export function valuesOf(node: ObservedNode): Readonly<Record<string, string>> {
  return valuesOfPods(manifestPods(node));
}

export function valuesOfPods(pods: readonly JsonObject[]): Readonly<Record<string, string>> {
  const flag = (name: string) => pods.flatMap((pod) => containerFlag(pod, name) ?? [])[0];
  const etcd = mainEtcdPod(pods);
  const [peerUrl = ""] = (etcd && podSettings(etcd).read("initial-advertise-peer-urls"))?.split(",") ?? [];
  return knownFields({ address: flag("--advertise-address") ?? hostOfUrl(peerUrl) });
}

function withoutMembership(pod: JsonObject): JsonObject {
  return isEtcdPod(pod) ? withMembershipFlags(pod, []) : pod;
}

function templateOf(pod: JsonObject, name: string, values: Readonly<Record<string, string>>): JsonObject {
  return mapStrings(pod, (text) => templateText(text, name, values)) as JsonObject;
}

/** Checks whether an API server flag lists several etcd hosts. Such a list is the same on every node, even if it includes the node. */
function listsEtcdHosts(text: string): boolean {
  if (!/^--etcd-servers(-overrides)?=/.test(text)) return false;
  const hosts = text.split(/[=#,;]/).map(hostOfUrl);
  return new Set(hosts.filter((host) => host !== undefined && !isLoopbackHost(host))).size > 1;
}

/** Replaces the node's name and address in a string with {{name}} and {{address}}. */
export function templateText(text: string, name: string, { address }: Readonly<Record<string, string>>): string {
  if (listsEtcdHosts(text)) return text;
  const withAddress = address === undefined ? text : text.replace(addressPattern(address), "{{address}}");
  // Replace the name only when it is the entire value, because `cp-0` may be a substring of something else.
  if (withAddress === name) return "{{name}}";
  return withAddress.endsWith(`=${name}`) ? `${withAddress.slice(0, -name.length)}{{name}}` : withAddress;
}
