// Converts the hosts of a site (an Ansible inventory with its variable files) into nodes that quorate can observe. Each host's
// connection settings and expected etcd member come from its Ansible variables. This file does not contact any host.

import { controlPlaneSchema } from "../../control-plane/declaration";
import { inputError } from "../../core/errors";
import { note } from "../../core/finding";
import { knownFields } from "../../core/known-fields";
import { plainMessages } from "../../core/mistake";
import { withBrackets } from "../../core/url";
import type { NodeRole } from "../../nodes/role";
import type { InventoryVariable, Site } from "../inventory";
import { withDynamicGroups } from "../read/dynamic-groups";
import type { EffectiveVariables } from "../read/effective-variables";
import { HostVariables } from "../read/host-variables";
import { tagTraits } from "../read/kubespray-version";
import { jumpThrough, localPath, readSshArguments } from "../read/ssh-arguments";
import type { EtcdDeployment, KubesprayTree } from "../recovery";

/** A site's etcd and control-plane hosts, ready to be observed. */
export type SiteControlPlane = Readonly<ReturnType<typeof controlPlaneOfSite>>;

/** Connection settings that the inventory does not provide. */
export interface SiteAccess {
  /** An ssh config file that replaces both the operator's default and any file set in `ansible_ssh_common_args`. */
  readonly sshConfig?: string | undefined;
  /** Ansible's working directory, against which relative paths in the inventory are resolved. */
  readonly baseFolder: string;
}

/** The groups on whose hosts kubespray installs a kubelet, with their legacy names. */
export const kubeletGroups = ["k8s_cluster", "kube_node", "calico_rr", "k8s-cluster", "kube-node", "calico-rr"];

/**
 * Converts a site's hosts into nodes.
 * @throws RecoveryError "input" with the host and variable, if a host cannot be observed.
 */
export function controlPlaneOfSite(site: Site, tree: KubesprayTree, access: SiteAccess) {
  const variables = new HostVariables(withDynamicGroups(site, tree), tree.directory);
  const group = tagTraits(tree).controlPlaneGroup;
  const { deployment, etcdHosts } = etcdOfSite(variables, group);
  const controlPlaneHosts = new Set(variables.tree.hostsOf(group));
  const hosts = [...new Set([...etcdHosts, ...controlPlaneHosts])];
  if (etcdHosts.length === 0 || controlPlaneHosts.size === 0) {
    throw inputError(`${site.inventory.path} has no hosts in ${etcdHosts.length === 0 ? "etcd" : group} to observe`, {
      hint: `list the hosts under [${etcdHosts.length === 0 ? "etcd" : group}]`,
    });
  }
  const nodeOf = new Map(hosts.map((host, index) => [host, isNodeName(host) ? host : `host-${index + 1}`]));
  const node = (host: string): string => nodeOf.get(host) ?? host;
  const notes = new Set<string>();
  const nodes = hosts.map((host) => {
    const connection = accessOf(variables, host, access.sshConfig, [
      ...[tree.directory ?? []].flat(),
      access.baseFolder,
    ]);
    for (const text of connection.notes) notes.add(text);
    // Only the kubelet is checked: the container runtime varies by site, and static pods always need the kubelet.
    return [node(host), { access: connection.access, services: controlPlaneHosts.has(host) ? { kubelet: {} } : {} }];
  });
  const members = etcdHosts.map((host, index) => [node(host), memberOf(variables, host, index, deployment)]);
  const first = etcdHosts[0] ?? "";
  const parsed = controlPlaneSchema.safeParse(
    {
      nodes: Object.fromEntries(nodes),
      etcd: {
        runner: { kind: deployment === "kubeadm" ? "static-pod" : "systemd" },
        members: Object.fromEntries(members),
        dataDirectory: variables.text(first, "etcd_data_dir"),
      },
    },
    plainMessages,
  );
  if (!parsed.success || parsed.data.etcd === undefined) {
    const problems = parsed.error?.issues.map((issue) => `${issue.path.join(".")}: ${issue.message}`) ?? [];
    throw inputError(`cannot observe the hosts of ${site.inventory.path}: invalid host variables`, {
      problems,
      hint: "fix these variables, or provide the connection settings with --ssh-config FILE",
    });
  }
  const workers = new Set(kubeletGroups.flatMap((name) => variables.tree.hostsOf(name)));
  const roleOf = (host: string): NodeRole => {
    if (controlPlaneHosts.has(host)) return "control-plane";
    return workers.has(host) ? "worker" : "etcd-only";
  };
  return {
    controlPlane: parsed.data,
    etcd: parsed.data.etcd,
    /** Maps node names to inventory hosts. The two differ if the host name is not a valid Kubernetes name. */
    hostOf: new Map([...nodeOf].map(([host, name]) => [name, host])),
    controlPlaneHosts,
    roles: Object.fromEntries(hosts.map((host) => [node(host), roleOf(host)])),
    deployment,
    /** One note for each connection setting in the inventory that quorate ignores. */
    notes: [...notes].map((text) => note("ssh-option-ignored", site.inventory.path, text)),
  };
}

/** Returns how etcd is run, and its hosts. kubeadm runs a member on each control-plane host, whatever [etcd] lists. */
export function etcdOfSite(variables: EffectiveVariables, controlPlaneGroup: string) {
  const [listed, masters] = [variables.tree.hostsOf("etcd"), variables.tree.hostsOf(controlPlaneGroup)];
  const first = masters.find((host) => listed.includes(host)) ?? listed[0] ?? masters[0] ?? "";
  const type = variables.winning(first, "etcd_deployment_type")?.value;
  const isStacked = type === "kubeadm" || isTrue(variables.winning(first, "etcd_kubeadm_enabled"));
  const deployment: EtcdDeployment = isStacked ? "kubeadm" : type === "docker" ? type : "host";
  return { deployment, etcdHosts: isStacked ? masters : listed };
}

export function isTrue(variable: InventoryVariable | undefined): boolean {
  return /^(?:true|yes|on|1)$/i.test(String(variable?.value));
}

function accessOf(variables: HostVariables, host: string, sshConfig: string | undefined, folders: readonly string[]) {
  if (variables.text(host, "ansible_connection") === "local") return { access: { kind: "local" }, notes: [] };
  const common = variables.text(host, "ansible_ssh_common_args");
  const given = `${common ?? ""} ${variables.text(host, "ansible_ssh_extra_args") ?? ""}`;
  const { options, ignored } = readSshArguments(given, ...folders);
  const user = variables.first(host, "ansible_user", "ansible_ssh_user") ?? options.user;
  const port = variables.first(host, "ansible_port", "ansible_ssh_port") ?? options.port;
  const key = variables.first(host, "ansible_ssh_private_key_file", "ansible_private_key_file");
  const identityFile = key === undefined ? options.identityFile : localPath(key, folders);
  // This is kubespray's default for ansible_ssh_common_args. It goes by the host's name, not by the group.
  const route =
    common === undefined && options.jumpHost === undefined && variables.has("bastion")
      ? jumpThrough({
          host: variables.text("bastion", "ansible_host") ?? "bastion",
          ...knownFields({
            user: variables.text("bastion", "ansible_user"),
            port: variables.text("bastion", "ansible_port"),
            identityFile,
          }),
        })
      : options;
  const configFile = sshConfig ?? options.configFile;
  // Only an option's name is quoted, because a ProxyCommand may contain a password.
  const notes = ignored.map(
    (option) =>
      `ansible_ssh_*_args: quorate ignores ${/^-(?:o \w+(?=[= ])|[A-Za-z])/.exec(option)?.[0] ?? "an argument"} when it observes hosts. Set it with --ssh-config FILE instead.`,
  );
  return {
    access: {
      kind: "ssh",
      host: variables.first(host, "ansible_host", "ansible_ssh_host") ?? host,
      ...knownFields({
        user,
        port: port === undefined ? undefined : Number(port),
        identityFile,
        jumpHost: route.jumpHost,
        jumpIdentityFile: route.jumpIdentityFile,
        configFile,
      }),
    },
    notes,
  };
}

/** Returns a host's etcd member as kubespray configures it. Source: roles/etcd_defaults and kubespray_defaults of v2.13 to v2.31. */
function memberOf(variables: HostVariables, host: string, index: number, deployment: EtcdDeployment): object {
  const isStacked = deployment === "kubeadm";
  const name = isStacked
    ? variables.first(host, "kube_override_hostname") || host
    : (variables.text(host, "etcd_member_name") ?? `etcd${index + 1}`);
  const advertised = isStacked ? [] : ["etcd_access_address", "access_ip", "main_access_ip"];
  const address = variables.first(host, ...advertised, "ip", "main_ip", "ip6", "ansible_host", "ansible_ssh_host");
  const inUrl = withBrackets(address ?? host);
  const directory = variables.text(host, isStacked ? "kube_cert_dir" : "etcd_cert_dir");
  const names = isStacked
    ? ["etcd/ca.crt", "etcd/server.crt", "etcd/healthcheck-client.crt", "etcd/healthcheck-client.key"]
    : ["ca.pem", `member-${host}.pem`, `admin-${host}.pem`, `admin-${host}-key.pem`];
  const [ca, server, certificate, key] = names.map((file) => `${directory}/${file}`);
  const programs = variables.text(host, "bin_dir");
  return {
    name,
    peerUrl: `https://${inUrl}:2380`,
    clientUrl: `https://${inUrl}:2379`,
    client: { command: [`${programs}/etcdctl`], fileCommand: [`${programs}/etcdutl`], ca, certificate, key },
    certificates: [
      { role: "ca", path: ca },
      { role: "server", path: server },
      { role: "client", path: certificate },
    ],
  };
}

function isNodeName(host: string): boolean {
  return /^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$/.test(host) && host.length <= 253;
}
