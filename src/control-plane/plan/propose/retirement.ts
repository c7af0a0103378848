// Collects the non-etcd facts that the etcd planner needs about retired nodes: their API servers, and the clients that still use them.

import { advice, quorate } from "../../../core/advice";
import { type Finding, note } from "../../../core/finding";
import type { JsonObject } from "../../../core/json";
import { hostOfUrl, includesHost, isLoopbackHost } from "../../../core/url";
import { adaptToNode } from "../../../etcd/change-members";
import type { EtcdRetiredMember } from "../../../etcd/declaration";
import type { EtcdBlocker } from "../../../etcd/etcd-plan";
import { peerUrlsOf } from "../../../etcd/membership";
import { viewOf } from "../../../etcd/plan/assess/views";
import type { EtcdPlanInput } from "../../../etcd/planning";
import { isRetired } from "../../../etcd/retired";
import { podNameOf } from "../../../etcd/runners";
import { writersOf } from "../../../etcd/settings";
import { containersOf, type NodeObservation, observedNode, valueIn } from "../../../nodes/observation";
import { manifestOf } from "../../../nodes/plan/drift";
import { containerFlag } from "../../../nodes/pod";
import type { ControlPlaneDeclaration } from "../../declaration";

const apiServer = "kube-apiserver";

/** A setting on a declared node that lists servers to connect to. */
interface Client {
  readonly node: string;
  readonly setting: string;
  readonly urls: readonly string[];
}

/** Drops the observations of retired nodes. Only the etcd planner uses those observations. */
export function withoutRetired(
  { etcd }: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
): readonly NodeObservation[] {
  return etcd?.retired === undefined ? observations : observations.filter(({ node }) => !isRetired(etcd, node));
}

/** Returns the etcd planner's input about retired nodes, or undefined if there are none. */
export function retirementOf(
  controlPlane: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
): EtcdPlanInput["retirement"] {
  const { etcd } = controlPlane;
  if (etcd?.retired === undefined) return undefined;
  const retired = observations.filter(({ node }) => etcd.retired?.[node]?.access !== undefined);
  const pods = writersOf(etcd).flatMap((writer) => (writer.kind === "static-pod" ? [writer.pod] : []));
  const withWriterManifest = retired
    .filter((node) => node.kind === "observed" && pods.some((pod) => manifestOf(node, pod) !== undefined))
    .map(({ node }) => node);
  const inUse = retired.flatMap(({ node }) => {
    const blocker =
      clientBlocker(controlPlane, observations, node) ?? lastServerBlocker(controlPlane, observations, node);
    return blocker === undefined ? [] : [[node, blocker] as const];
  });
  return { views: retired.map(viewOf), withWriterManifest, inUse: Object.fromEntries(inUse) };
}

/**
 * Returns an etcd Pod for each retired node, because the declaration has none for it. Uses the node's live Pod if there is one, and
 * otherwise copies a declared member's Pod. The Pod is started only if quorum needs the member's vote or a restore needs its data.
 */
export function retiredPods(
  { etcd, nodes }: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
): Readonly<Record<string, JsonObject>> {
  const name = etcd && podNameOf(etcd.runner);
  if (etcd?.retired === undefined || name === undefined) return {};
  const [like = ""] = Object.keys(etcd.members).sort();
  const likeAddress = hostOfUrl(etcd.members[like]?.peerUrl ?? "");
  const pods = Object.entries(etcd.retired).flatMap(([node, { peerUrl }]) => {
    const observed = observedNode(observations, node);
    const content = observed && manifestOf(observed, name)?.content;
    const added = { node, like, address: hostOfUrl(peerUrl) ?? "" };
    const pod = content?.kind === "pod" ? content.pod : adaptToNode(nodes[like]?.staticPods[name], added, likeAddress);
    return pod === undefined ? [] : [[node, pod] as const];
  });
  return Object.fromEntries(pods);
}

/** Returns a note for each setting on a declared node that still refers to a retired node. */
export function retiredClientNotes(
  controlPlane: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
): readonly Finding[] {
  return Object.entries(controlPlane.etcd?.retired ?? {}).flatMap(([retired, member]) =>
    clientsOf(controlPlane, observations).flatMap(({ node, setting, urls }) =>
      urls
        .filter((url) => leadsTo(url, member))
        .map((url) =>
          note(
            "retired-node-referenced",
            node,
            `${setting} still refers to retired node ${retired} (${url}); replace or remove that URL`,
            { variant: url },
          ),
        ),
    ),
  );
}

/** Blocks the retirement if a client lists only retired servers and would stop working. */
function clientBlocker(
  controlPlane: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
  retired: string,
): EtcdBlocker | undefined {
  const all = controlPlane.etcd?.retired ?? {};
  const isLost = (url: string) => Object.values(all).some((member) => leadsTo(url, member));
  const client = clientsOf(controlPlane, observations).find(
    ({ urls }) => urls.every(isLost) && urls.some((url) => leadsTo(url, all[retired])),
  );
  if (client === undefined) return undefined;
  const problem = `${client.setting} on ${client.node} lists only retired nodes (${client.urls.join(",")})`;
  return {
    reason: "etcd-member-in-use",
    where: retired,
    message: `cannot retire ${retired} yet: ${problem}`,
    nextStep: advice`point ${client.setting} on ${client.node} to a remaining node, then run ${quorate("up")}`,
    nextActions: [{ kind: "fix-node", node: client.node, problem: "settings" }],
  };
}

/** Retiring a node stops its API server, so another API server must be ready first. */
function lastServerBlocker(
  { nodes }: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
  retired: string,
): EtcdBlocker | undefined {
  const isReady = (name: string) => {
    const node = observedNode(observations, name);
    const newest = node === undefined ? undefined : containersOf(node, apiServer)?.[0];
    return newest?.state === "running" && newest.ready !== false;
  };
  const servers = Object.keys(nodes).filter((name) => nodes[name]?.staticPods[apiServer] !== undefined);
  const [first] = servers;
  if (first === undefined || !isReady(retired) || servers.some(isReady)) return undefined;
  return {
    reason: "etcd-member-in-use",
    where: retired,
    message: `cannot retire ${retired} yet: no API server is ready on ${servers.join(", ")}`,
    nextStep: advice`wait for the API server on ${first}, or run ${quorate("doctor")} to find out why it is not ready; then run ${quorate("up")}`,
    nextActions: [{ kind: "retry" }, { kind: "fix-node", node: first, problem: "settings" }],
  };
}

/** Lists the client settings. Prefers the live values, because a client uses its old servers until a declared change is applied. */
function clientsOf({ nodes }: ControlPlaneDeclaration, observations: readonly NodeObservation[]): readonly Client[] {
  return Object.entries(nodes).flatMap(([name, declared]) => {
    const node = observedNode(observations, name);
    const content = node && manifestOf(node, apiServer)?.content;
    const pod = content?.kind === "pod" ? content.pod : declared.staticPods[apiServer];
    const servers = pod && containerFlag(pod, "--etcd-servers");
    const kubeconfigs = (valueIn(node?.certificates)?.certificates ?? []).flatMap(({ path, kubeconfig }) =>
      kubeconfig === undefined ? [] : [{ node: name, setting: path, urls: [kubeconfig.server] }],
    );
    const flags = servers ? [{ node: name, setting: `--etcd-servers of ${apiServer}`, urls: servers.split(",") }] : [];
    return [...flags, ...kubeconfigs];
  });
}

function leadsTo(url: string, member: EtcdRetiredMember | undefined): boolean {
  const host = hostOfUrl(url);
  // A loopback address leads to the client's own node.
  if (host === undefined || member === undefined || isLoopbackHost(host)) return false;
  return includesHost([...peerUrlsOf(member), member.clientUrl ?? ""].map(hostOfUrl), host);
}
