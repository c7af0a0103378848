// Renders the etcd sections of the probe (the script that inspects a node). Each section is a part of the script with its own timeout
// and output. member.ts parses the output.

import type { JsonObject } from "../../core/json";
import { scaleLimit } from "../../core/probe-timeout";
import { renderTemplate } from "../../core/template";
import { lacksEncryption } from "../../nodes/encryption";
import { isEtcdPod } from "../../nodes/etcd/pod";
import { containersIn } from "../../nodes/pod";
import { smallDatabaseBytes } from "../database-size";
import type { EtcdDeclaration } from "../declaration";
import { dataDirectoryOf, walDirectoryOfPod } from "../declared-pod";
import { walDirectoryOf } from "../directories";
import {
  type EtcdProbeSection,
  etcdProbeSections,
  etcdSectionName,
  etcdSectionTimeouts,
  loggedMembersSection,
} from "../probe-sections";
import { podNameOf } from "../runners";
import { resolveMember, withPodManifests, withRestoreImage, writersOf } from "../settings";
import { etcdClientVariables, etcdRunnerVariables } from "../text/variables";
import { kubeSystemKey } from "./kube-system";

/** The control-plane fields that the sections need. */
interface EtcdControlPlane {
  readonly etcd?: EtcdDeclaration | undefined;
  readonly manifestDirectory: string;
  readonly archiveDirectory: string;
  readonly nodes: Readonly<Record<string, { readonly staticPods: Readonly<Record<string, JsonObject>> }>>;
}

/** Renders a node's etcd sections: all of them if it has a declared member, otherwise only the data section. */
export function etcdSections(controlPlane: EtcdControlPlane, node: string, timeoutSeconds?: number) {
  const member = memberVariables(controlPlane, node, timeoutSeconds);
  const pods = controlPlane.nodes[node]?.staticPods ?? {};
  const variables = {
    mayLoseEncryption: lacksEncryption(pods["kube-apiserver"]),
    declaredImages: containersIn(Object.values(pods).find(isEtcdPod) ?? {})
      .slice(0, 1)
      .map(({ image }) => String(image)),
    manifestDirectory: controlPlane.manifestDirectory,
    directories: etcdDataDirectories(controlPlane, node),
    separateWal: etcdWalDirectory(controlPlane, node) ?? "",
    smallDatabaseBytes,
    isMember: member !== undefined,
    isLoneMember: Object.keys(controlPlane.etcd?.members ?? {}).length === 1,
    ...member,
  };
  const sections: readonly EtcdProbeSection[] = member === undefined ? ["data"] : etcdProbeSections;
  return sections.map((section) => ({
    name: etcdSectionName(section),
    deadlineSeconds: etcdSectionTimeouts[section],
    text: renderTemplate(`etcd/probe/${section}`, variables),
  }));
}

/** Renders the search for the member list in a member's files. Returns no script if the node has no declared member. */
export function loggedMembersScripts({ etcd }: EtcdControlPlane, node: string, timeoutSeconds: number) {
  const member = etcd && resolveMember(etcd, node);
  if (member === undefined) return [];
  const deadlineSeconds = scaleLimit(etcdSectionTimeouts.members, timeoutSeconds);
  const text = renderTemplate("etcd/probe/logged-members", {
    dataDirectory: member.dataDirectory,
    walDirectory: walDirectoryOf(member),
  });
  return [{ name: loggedMembersSection, deadlineSeconds, text }];
}

/** Returns the template variables for a node's declared member, or undefined if it has none. */
export function memberVariables(controlPlane: EtcdControlPlane, node: string, timeoutSeconds: number | undefined) {
  const resolved = controlPlane.etcd === undefined ? undefined : resolveMember(controlPlane.etcd, node);
  if (controlPlane.etcd === undefined || resolved === undefined) return undefined;
  const podName = podNameOf(resolved.runner);
  const pod = podName === undefined ? undefined : controlPlane.nodes[node]?.staticPods[podName];
  const settings = withRestoreImage(withPodManifests(resolved, controlPlane), controlPlane.etcd, pod);
  const { archiveDirectory, snapshotDirectory, certificates } = settings;
  const [, pausedManifest = ""] = settings.podManifests ?? [];
  return {
    ...etcdClientVariables(settings, timeoutSeconds),
    ...etcdRunnerVariables(settings),
    writerUnits: writersOf(controlPlane.etcd)
      .filter((writer) => writer.kind === "service")
      .filter(({ manager }) => manager === "systemd")
      .map(({ name }) => name),
    writerPods: writersOf(controlPlane.etcd)
      .filter((writer) => writer.kind === "static-pod")
      .map(({ pod }) => pod),
    archiveDirectory,
    snapshotDirectory,
    pausedManifest,
    kubeSystemKey: kubeSystemKey(controlPlane.etcd),
    certificates,
  };
}

/** Returns the host paths of the etcd data directories declared for a node. Empty if the node has no declared etcd. */
export function etcdDataDirectories(controlPlane: EtcdControlPlane, node: string): readonly string[] {
  const pods = Object.values(controlPlane.nodes[node]?.staticPods ?? {}).filter(isEtcdPod);
  const fromPods = pods.map(dataDirectoryOf).filter((path) => path !== undefined);
  const declared = controlPlane.etcd === undefined ? undefined : resolveMember(controlPlane.etcd, node)?.dataDirectory;
  return [...new Set(declared === undefined ? fromPods : [declared])];
}

/** Returns the host path of a node's separate WAL directory, if one is declared. */
export function etcdWalDirectory(controlPlane: EtcdControlPlane, node: string): string | undefined {
  const member = controlPlane.etcd && resolveMember(controlPlane.etcd, node);
  if (member !== undefined) return member.walDirectory;
  const pod = Object.values(controlPlane.nodes[node]?.staticPods ?? {}).find(isEtcdPod);
  return pod && walDirectoryOfPod(pod);
}
