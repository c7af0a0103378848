// Keeps the membership settings when one of etcd's files is written. The declared ones are from the time of the capture: they may list
// removed members, or let a member without data start a new cluster.

import { isMemberName, isMemberUrl } from "../../../etcd/declared-fields";
import { variableOf } from "../../../etcd/launch";
import { declaredCluster, initialClusterText } from "../../../etcd/membership";
import { etcdRunnerKinds } from "../../../etcd/runners";
import { resolveMember, resolveMembers } from "../../../etcd/settings";
import { type NodeObservation, observedNode, valueIn } from "../../../nodes/observation";
import type { ControlPlaneDeclaration } from "../../declaration";

/** Returns the declared text with the node's membership settings. If those are lost, the member can only join its peers. */
export function etcdFileContent(
  { etcd, nodes }: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
  node: string,
  path: string,
  declaredContent: string,
): string {
  const runner = etcd && resolveMember(etcd, node)?.runner;
  if (etcd === undefined || runner?.kind !== "systemd") return declaredContent;
  const readers = nodes[node]?.files?.[path]?.services ?? [];
  if (path !== runner.environmentFile && !readers.some((name) => etcdRunnerKinds.systemd.isMember(runner, name)))
    return declaredContent;
  const definition = valueIn(observedNode(observations, node)?.etcd)?.definition;
  const { initialCluster = [], initialClusterState = "existing", token = "" } = definition ?? {};
  const isIntact =
    initialCluster.length > 0 &&
    initialCluster.every(({ name, peerUrl }) => isMemberName(name) && isMemberUrl(peerUrl));
  const settings = {
    "initial-cluster": initialClusterText(isIntact ? initialCluster : declaredCluster(resolveMembers(etcd))),
    "initial-cluster-state": isIntact ? initialClusterState : "existing",
    "initial-cluster-token": isMemberName(token) ? token : etcd.token,
  };
  // etcd exits if a flag and a variable set the same thing.
  const hasState = Object.values(nodes[node]?.files ?? {}).some(
    (file) => file.kind === "configuration" && statePattern.test(file.content ?? ""),
  );
  let text = hasState || statePattern.test(declaredContent) ? declaredContent : withState(declaredContent);
  for (const [flag, value] of Object.entries(settings)) text = withValue(text, flag, value);
  return text
    .replace(/^([ \t]*(?:export +)?ETCD_FORCE_NEW_CLUSTER[ \t]*=|force-new-cluster: *).*/gm, "$1false")
    .replace(/^([ \t]*Environment=.*\bETCD_FORCE_NEW_CLUSTER=)\w+/gm, "$1false")
    .replace(/(?<=\s)--force-new-cluster(=\w+)?(?=\s|$)/g, "--force-new-cluster=false");
}

const statePattern = /^[^#\n]*initial.cluster.state/im;

/** Replaces the value of a flag, variable or YAML key, unless the value refers to a variable or continues on the next line. */
function withValue(text: string, flag: string, value: string): string {
  const setting = `(?:^|[ \\t"'=])(?:--?${flag}(?:=|[ \\t]+)|${variableOf(flag)}=)|^${flag}:[ \\t]+`;
  const pattern = new RegExp(`((?:${setting})["']?)[^\\s"'$\\\\>|]*[^\\s"'$\\\\>|,](?=[\\s"']|$)`, "g");
  return text.replace(/^(?![ \t]*[#;]).+/gm, (line) => line.replace(pattern, (_match, start) => `${start}${value}`));
}

/** Adds the state in front of the initial cluster, because etcd's default is `new`. */
function withState(text: string): string {
  return text
    .replace(/^(export +)?ETCD_INITIAL_CLUSTER=/m, "$1ETCD_INITIAL_CLUSTER_STATE=existing\n$&")
    .replace(/^initial-cluster:/m, "initial-cluster-state: existing\n$&")
    .replace(/^([^#\n]*[ \t])(--initial-cluster[= ])/m, "$1--initial-cluster-state=existing $2");
}
