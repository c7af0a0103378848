// Turns what healthy nodes have into what a program declares: one Pod for all nodes where they are the same but for the
// node's name and address, one for the node where they are not.

import { inputError } from "../../core/errors";
import { isEqualJson, type JsonObject, mapTexts } from "../../core/json";
import { knownFields } from "../../core/known-fields";
import { addressPattern, hostOfUrl } from "../../core/url";
import { manifestFileName } from "../../nodes/declaration";
import { isEtcdPod, withMembershipFlags } from "../../nodes/etcd-pod";
import { type ObservedNode, valueIn } from "../../nodes/observation";
import { canonicalPod } from "../../nodes/plan/canonical-pod";
import { containerFlag, podName } from "../../nodes/pod";

export interface Captured {
  /** Pod name -> the Pod with {{name}} and {{address}} in place of what is each node's own; sorted by name. */
  readonly common: Readonly<Record<string, JsonObject>>;
  /** Node name -> its own Pods by name: those that are not the same everywhere. */
  readonly own: Readonly<Record<string, Readonly<Record<string, JsonObject>>>>;
  /** Node name -> its values. */
  readonly values: Readonly<Record<string, Readonly<Record<string, string>>>>;
  /** What was left out, one sentence each. */
  readonly skipped: readonly string[];
}

/** A node that is broken: it is declared as its peers are. */
export interface BrokenNode {
  readonly node: string;
  /** Undefined: it does not answer. */
  readonly observed: ObservedNode | undefined;
  /** What stands for {{address}} on it, as its peers know it; undefined: its own manifests have to say. */
  readonly address: string | undefined;
}

/**
 * `broken`: nodes that get what all others have in common, and keep what only they have.
 * @throws RecoveryError "input" where the others differ in a pod that each of them has: what belongs on a broken one is not known then.
 */
export function captureNodes(nodes: readonly ObservedNode[], broken: readonly BrokenNode[] = []): Captured {
  const templates = nodes.map((node) => ({ node: node.node, values: valuesOf(node), pods: templatesOf(node) }));
  const names = [...new Set(templates.flatMap(({ pods }) => Object.keys(pods)))].sort();
  const isCommon = (name: string) => templates.every(({ pods }) => isEqualJson(pods[name], templates[0]?.pods[name]));
  const pick = (pods: Readonly<Record<string, JsonObject>>, wanted: (name: string) => boolean) =>
    Object.fromEntries(names.filter(wanted).flatMap((name) => (pods[name] === undefined ? [] : [[name, pods[name]]])));
  const own = templates.map(({ node, pods }) => [node, pick(pods, (name) => !isCommon(name))] as const);
  const differing = names.filter((name) => !isCommon(name) && templates.every(({ pods }) => pods[name] !== undefined));
  if (broken.length > 0 && differing.length > 0)
    throw inputError(
      `the nodes that are well differ in ${differing.join(", ")}, so that nobody can tell what belongs on ${broken.map(({ node }) => node).join(", ")}`,
      { hint: "repair it by hand first, then capture" },
    );
  for (const { node, observed } of broken) {
    const pods = observed === undefined ? {} : templatesOf(observed);
    own.push([node, Object.fromEntries(Object.entries(pods).filter(([name]) => !names.includes(name)))]);
  }
  const inferred = broken.map(({ node, observed, address }) => {
    return [node, { ...(observed === undefined ? {} : valuesOf(observed)), ...knownFields({ address }) }] as const;
  });
  return {
    common: pick(templates[0]?.pods ?? {}, isCommon),
    own: Object.fromEntries(own.filter(([, pods]) => Object.keys(pods).length > 0)),
    values: Object.fromEntries([...templates.map(({ node, values }) => [node, values] as const), ...inferred]),
    skipped: nodes.flatMap(skippedFiles),
  };
}

function templatesOf(node: ObservedNode): Readonly<Record<string, JsonObject>> {
  const values = valuesOf(node);
  const pods = manifestPods(node).map(
    (pod) => [podName(pod), templateOf(withoutMembership(canonicalPod(pod)), node.node, values)] as const,
  );
  return Object.fromEntries(pods);
}

/** The Pods of the manifests that are named as declared ones are. */
export function manifestPods(node: ObservedNode): readonly JsonObject[] {
  return (valueIn(node.manifests) ?? []).flatMap(({ content, fileName }) =>
    content.kind === "pod" && fileName === manifestFileName(podName(content.pod)) ? [content.pod] : [],
  );
}

function skippedFiles(node: ObservedNode): readonly string[] {
  return (valueIn(node.manifests) ?? []).flatMap(({ content, fileName }) => {
    if (content.kind !== "pod") return [`${node.node}: ${fileName} holds no Pod`];
    const name = podName(content.pod);
    return fileName === manifestFileName(name) ? [] : [`${node.node}: ${fileName} is not named after its Pod ${name}`];
  });
}

// The address that the control plane itself uses says more than the one that ssh uses.
function valuesOf(node: ObservedNode): Readonly<Record<string, string>> {
  const flag = (name: string) => manifestPods(node).flatMap((pod) => containerFlag(pod, name) ?? [])[0];
  const [peerUrl = ""] = flag("--initial-advertise-peer-urls")?.split(",") ?? [];
  return knownFields({ address: flag("--advertise-address") ?? hostOfUrl(peerUrl) });
}

function withoutMembership(pod: JsonObject): JsonObject {
  return isEtcdPod(pod) ? withMembershipFlags(pod, []) : pod;
}

function templateOf(pod: JsonObject, name: string, values: Readonly<Record<string, string>>): JsonObject {
  return mapTexts(pod, (text) => templateText(text, name, values)) as JsonObject;
}

/** The text with {{name}} and {{address}} in place of the node's name and address. */
export function templateText(text: string, name: string, { address }: Readonly<Record<string, string>>): string {
  const withAddress = address === undefined ? text : text.replace(addressPattern(address), "{{address}}");
  // The name only where it is a whole value: `cp-0` may well be a part of something else.
  if (withAddress === name) return "{{name}}";
  return withAddress.endsWith(`=${name}`) ? `${withAddress.slice(0, -name.length)}{{name}}` : withAddress;
}
