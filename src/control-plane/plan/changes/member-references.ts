// Recognizes a load balancer's backends and hosts entries that were rewritten for new members. No version shows such a change.

import { hostOfUrl, isSameHost } from "../../../core/url";
import { answered } from "../../../etcd/observation";
import type { FileDeclaration } from "../../../nodes/files/declaration";
import { hostAddresses, isAddress } from "../../../nodes/files/formats/hosts";
import { loadBalancerUnits } from "../../../nodes/files/known-readers";
import { readersOf } from "../../../nodes/files/readers";
import { valueIn } from "../../../nodes/observation";
import { valuesOf } from "../../capture/pods";
import { moveOf } from "../certificates/names";
import type { Cluster } from "./flag-rules";

/** Checks whether the declared file would leave out a current node that the live text has, or would only bring back a former one. */
export function followsMembers(file: FileDeclaration, text: string, cluster: Cluster): boolean {
  const current = currentHosts(cluster);
  const isCurrent = (host: string) => current.some((other) => isSameHost(other, host));
  const follows = (declared: readonly string[], live: readonly string[]) => {
    const added = live.filter((host) => !declared.includes(host));
    const removed = declared.filter((host) => !live.includes(host));
    if (removed.some(isCurrent)) return false;
    return added.length > 0 ? added.some(isCurrent) : removed.length > 0 && live.some(isCurrent);
  };
  if (file.kind === "shared") {
    // One name that gains a current node but keeps its addresses, such as a virtual IP, is no member change.
    const moved = Object.entries(file.entries).map(
      ([name, declared]) => [name, declared, hostAddresses(text, name)] as const,
    );
    return moved.some(
      ([name, declared, live]) => name !== "localhost" && live.every(isCurrent) && follows(declared, live),
    );
  }
  const isOfBalancer = readersOf(file).some((reader) => loadBalancerUnits.includes(reader));
  return isOfBalancer && file.kind === "configuration" && follows(backendsIn(file.content ?? ""), backendsIn(text));
}

/** Returns the names and addresses of the observed nodes and of etcd's live members, which the stack may not declare yet. */
function currentHosts({ controlPlane, observations }: Cluster): readonly string[] {
  return observations
    .filter((node) => node.kind === "observed")
    .flatMap((node) => [
      node.node,
      valueIn(node.host)?.hostName,
      valuesOf(node).address,
      moveOf(controlPlane, node.node)?.to,
      ...(answered(valueIn(node.etcd)?.members) ?? []).flatMap(({ name, peerUrls }) => [
        name,
        ...peerUrls.map(hostOfUrl),
      ]),
    ])
    .filter((host) => host !== undefined);
}

/** Reads the servers of haproxy and nginx, and keepalived's real servers and unicast peers. */
function backendsIn(text: string): readonly string[] {
  const settings = text.replace(/#.*/g, "");
  const servers = settings.matchAll(
    /\bserver[ \t]+(?:\S+[ \t]+)??\[?([\w.:-]+?)\]?:\d+(?![\w:\]])|\breal_server[ \t]+(\S+)/g,
  );
  const peers = (settings.match(/(?<=unicast_peer\s{0,9}\{)[^}]*/g) ?? []).flatMap((list) => list.split(/\s+/));
  return [...[...servers].map(([, server, real]) => server ?? real ?? ""), ...peers.filter(isAddress)];
}
