// Lists what works and what is denied in a world. It reads the true simulated state, and uses no observation and no planner code.

import { memberData, worldNode } from "../../etcd/world/etcd-world";
import { hasQuorum as groupHasQuorum, votingNodes } from "../../etcd/world/raft";
import { containersIn } from "../../nodes/pod";
import { diskOf } from "../../nodes/world/disk";
import { flagOf, programOf } from "../container-start";
import { hasQuorum, memberOn } from "../etcd-on-nodes";
import { nodeNames, nodeOf, type World } from "../world";

/** A service, a static pod or an etcd vote. */
export interface Part {
  readonly node: string;
  readonly name: string;
}

export const apiServer = "kube-apiserver";

/** `group` is the etcd cluster with the current data. A process that serves other data does not work. */
export function workingParts(world: World, group: string): readonly Part[] {
  const voters = intactVoters(world, group);
  const servers = workingApiServers(world, group);
  return nodeNames(world).flatMap((node) => {
    const { services } = nodeOf(world, node);
    const running = Object.keys(services).filter((name) => services[name]?.state === "running");
    const pods = servers.includes(node) ? readyPrograms(world, node).filter((name) => name !== "etcd") : [];
    return [...running, ...pods, ...(voters.includes(node) ? ["etcd"] : [])].map((name) => ({ node, name }));
  });
}

export function workingApiServers(world: World, group: string): readonly string[] {
  return nodeNames(world).filter((node) => {
    if (!readyPrograms(world, node).includes(apiServer)) return false;
    const member = memberOn(world, node);
    return member === undefined || (memberData(member)?.group === group && hasQuorum(world, node));
  });
}

function intactVoters({ etcd }: World, group: string): readonly string[] {
  if (etcd === undefined || !groupHasQuorum(etcd, group)) return [];
  return votingNodes(etcd, group).filter((node) => {
    const { data } = worldNode(etcd, node);
    return data.kind === "present" && !data.isCorrupt;
  });
}

function readyPrograms(world: World, node: string): readonly string[] {
  return nodeOf(world, node)
    .containers.filter(({ state }) => state === "running")
    .filter(({ startedAtMs, readyAfterMs }) => world.timeMs - startedAtMs >= readyAfterMs)
    .map(programOf);
}

/** Returns whether a node's settings allow each kind of access. A missing file has no entry. */
export function accessOn(world: World, node: string): ReadonlyMap<string, boolean> {
  const access = new Map<string, boolean>();
  const { manifests } = nodeOf(world, node);
  const servers = Object.values(manifests)
    .flatMap(({ content }) => (content.kind === "pod" ? containersIn(content.pod) : []))
    .filter((container) => programOf(container) === apiServer);
  for (const server of servers) {
    const modes = flagOf(server, "--authorization-mode") ?? flagOf(server, "--authorization-config") ?? "AlwaysAllow";
    access.set("an anonymous API request", flagOf(server, "--anonymous-auth") !== "false");
    access.set("a login with a static token", flagOf(server, "--token-auth-file") !== undefined);
    access.set("a login with a bootstrap token", flagOf(server, "--enable-bootstrap-token-auth") === "true");
    access.set("an unauthorized API request", modes.includes("AlwaysAllow"));
    access.set("an unaudited API request", flagOf(server, "--audit-log-path") === undefined);
  }
  const { files } = diskOf(world, node);
  for (const { text = "" } of Object.values(files))
    if (text.includes("kind: KubeletConfiguration"))
      access.set("an anonymous kubelet request", /anonymous:[\s{]+enabled: true/.test(text));
  for (const [path, { mode }] of [...Object.entries(manifests), ...Object.entries(files)]) {
    if (mode === undefined) continue;
    access.set(`reading ${path} as another user`, (Number.parseInt(mode, 8) & 0o044) !== 0);
    access.set(`writing ${path} as another user`, (Number.parseInt(mode, 8) & 0o022) !== 0);
  }
  return access;
}
