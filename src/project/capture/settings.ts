// Builds the stack config settings of a captured control plane.

import type { DiscoveredControlPlane } from "../../control-plane/converge/discover";
import { discoverIdentity } from "../../control-plane/discover/etcd";
import type { JsonValue } from "../../core/json";
import { knownFields } from "../../core/known-fields";
import type { EtcdDeclarationInput } from "../../etcd/declaration";
import { etcdLoginOf } from "../../etcd/login";
import { isControlPlaneRole } from "../../nodes/role";
import type { CaptureTarget } from "../captured-files";
import { portableAccess } from "../portable-access";
import type { CapturedHealth } from "./health";

export function settingsOf(
  { stack, cwd, etcd: wantsEtcd, deployment }: CaptureTarget & { readonly etcd: boolean; readonly deployment?: string },
  seen: DiscoveredControlPlane,
  { captured, unverified }: CapturedHealth,
) {
  const { controlPlane, etcd } = seen;
  const services = Object.fromEntries(
    Object.values(controlPlane.nodes).flatMap((node) => Object.entries(node.services)),
  );
  const runner = controlPlane.etcd?.runner.kind;
  const isMonit =
    deployment !== undefined ||
    runner === "monit" ||
    Object.values(services).some(({ manager }) => manager === "monit");
  const hasPods = [captured.common, ...Object.values(captured.own)].some((pods) => Object.keys(pods).length > 0);
  const nodes = Object.entries(controlPlane.nodes).map(([name, node]) => {
    const access = portableAccess(node.access, cwd);
    // BOSH instances are reached through the deployment, so they need no access settings.
    const [, instance] = access.kind === "bosh" ? access.instance.split("/") : [];
    if (isMonit) return [name, instance === undefined ? { access } : { instance }] as const;
    const role = controlPlane.roles?.[name];
    return [
      name,
      {
        access,
        ...(isControlPlaneRole(role) ? {} : { role }),
        values: captured.values[name] ?? {},
        ...knownFields({ unverified: unverified[name] }),
      },
    ] as const;
  });
  return {
    "quorate:topology": isMonit ? "pks" : runner === "systemd" ? "kubespray" : "kubeadm",
    "quorate:nodes": Object.fromEntries(nodes),
    ...(isMonit
      ? { "quorate:processes": Object.keys(services).filter((name) => services[name]?.manager === "monit") }
      : {
          ...(hasPods ? { "quorate:manifests": `${stack}/manifests` } : {}),
          "quorate:services": Object.fromEntries(Object.keys(services).map((name) => [name, {}])),
        }),
    ...(wantsEtcd && etcd.kind === "seen"
      ? {
          "quorate:etcd": withEtcdUser({
            ...etcd.etcd,
            ...identityOf(seen, unverified),
          }) as JsonValue,
        }
      : {}),
  };
}

function identityOf({ controlPlane, observations }: DiscoveredControlPlane, unverified: CapturedHealth["unverified"]) {
  // The only member that serves in a broken cluster may be an emptied one.
  // guard: declare-identity-of-broken-cluster
  if (Object.keys(unverified).length > 0) return {};
  return discoverIdentity(controlPlane, observations);
}

function withEtcdUser(etcd: EtcdDeclarationInput): EtcdDeclarationInput {
  const login = etcdLoginOf(undefined, process.env);
  return login === undefined ? etcd : { ...etcd, client: { ...etcd.client, user: login.user } };
}
