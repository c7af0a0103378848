// Converts the hosts of a site (an Ansible inventory with its variable files) into nodes that quorate can observe. Each host's
// connection settings and expected etcd member come from its Ansible variables. This file does not contact any host.

import { controlPlaneSchema } from "../../control-plane/declaration";
import { inputError } from "../../core/errors";
import { note } from "../../core/finding";
import { knownFields } from "../../core/known-fields";
import { plainMessages } from "../../core/mistake";
import { withBrackets } from "../../core/url";
import type { NodeRole } from "../../nodes/role";
import type { Site } from "../inventory";
import { EffectiveVariables } from "../read/effective-variables";
import { tagTraits } from "../read/kubespray-version";
import { readSshArguments } from "../read/ssh-arguments";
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
const kubeletGroups = ["k8s_cluster", "kube_node", "calico_rr", "k8s-cluster", "kube-node", "calico-rr"];

/**
 * Converts a site's hosts into nodes.
 * @throws RecoveryError "input" with the host and variable, if a host cannot be observed.
 */
export function controlPlaneOfSite(site: Site, tree: KubesprayTree, access: SiteAccess) {
  const variables = new SiteVariables(site);
  const group = controlPlaneGroupOf(variables, tagTraits(tree).controlPlaneGroup);
  const etcdHosts = variables.tree.hostsOf("etcd");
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
    const connection = accessOf(variables, host, access);
    for (const text of connection.notes) notes.add(text);
    // Only the kubelet is checked: the container runtime varies by site, and static pods always need the kubelet.
    return [node(host), { access: connection.access, services: controlPlaneHosts.has(host) ? { kubelet: {} } : {} }];
  });
  const members = etcdHosts.map((host, index) => [node(host), memberOf(variables, host, index)]);
  const first = etcdHosts[0] ?? "";
  const parsed = controlPlaneSchema.safeParse(
    {
      nodes: Object.fromEntries(nodes),
      etcd: {
        runner: { kind: "systemd" },
        members: Object.fromEntries(members),
        dataDirectory: variables.text(first, "etcd_data_dir") ?? "/var/lib/etcd",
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
  const deployment = deploymentOf(variables, first);
  const workers = new Set(kubeletGroups.flatMap((name) => variables.tree.hostsOf(name)));
  const roleOf = (host: string): NodeRole => {
    if (controlPlaneHosts.has(host)) return "control-plane";
    // kubeadm runs etcd as a static pod, which needs a kubelet.
    return workers.has(host) || deployment === "kubeadm" ? "worker" : "etcd-only";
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

/**
 * Returns the name of the control-plane group. This is normally `ofTag`, the name that the kubespray release uses. If the inventory
 * has only the legacy group `kube-master`, which newer releases still accept, returns that name.
 */
export function controlPlaneGroupOf(variables: EffectiveVariables, ofTag: string): string {
  const isOldNameMapped = ofTag === "kube_control_plane" && variables.tree.has("kube-master");
  return !variables.tree.has(ofTag) && isOldNameMapped ? "kube-master" : ofTag;
}

/** The variables that Ansible would resolve for a host, including extra variables. */
class SiteVariables extends EffectiveVariables {
  /** Returns a variable as a string, or undefined if it is unset or vault-encrypted. */
  override text(host: string, name: string): string | undefined {
    const found = this.winning(host, name);
    const value = found?.value;
    if (found === undefined || value === undefined || value === null || typeof value === "object") return undefined;
    const text = String(value);
    if (!text.includes("{{")) return text;
    // `ansible_host: "{{ ip }}"` is common. More complex templates need Ansible.
    const other = /^\{\{\s*(\w+)\s*\}\}$/.exec(text)?.[1];
    const resolved = other === undefined || other === name ? undefined : this.text(host, other);
    if (resolved !== undefined) return resolved;
    const { file, line } = found.position;
    throw inputError(
      `${file}:${line}: '${name}' of host '${host}' is a template that only Ansible can evaluate: ${text}`,
      {
        hint: `set a literal value for ${host} in the inventory, or collect the facts another way and pass them with --facts FILE`,
      },
    );
  }

  first(host: string, ...names: readonly string[]): string | undefined {
    // Stop at the first value, so that a template in a later variable does not cause an error.
    for (const name of names) {
      const text = this.text(host, name);
      if (text) return text;
    }
    return undefined;
  }
}

function accessOf(variables: SiteVariables, host: string, { sshConfig, baseFolder }: SiteAccess) {
  if (variables.text(host, "ansible_connection") === "local") return { access: { kind: "local" }, notes: [] };
  const given = ["ansible_ssh_common_args", "ansible_ssh_extra_args"]
    .map((name) => variables.text(host, name) ?? "")
    .join(" ");
  const { options, ignored } = readSshArguments(given, baseFolder);
  const user = variables.first(host, "ansible_user", "ansible_ssh_user") ?? options.user;
  const port = variables.first(host, "ansible_port", "ansible_ssh_port") ?? options.port;
  const identityFile =
    variables.first(host, "ansible_ssh_private_key_file", "ansible_private_key_file") ?? options.identityFile;
  const configFile = sshConfig ?? options.configFile;
  const notes = ignored.map(
    (option) =>
      `ansible_ssh_*_args: quorate ignores ${option} when it observes hosts. Set it with --ssh-config FILE instead.`,
  );
  return {
    access: {
      kind: "ssh",
      host: variables.first(host, "ansible_host", "ansible_ssh_host") ?? host,
      ...knownFields({
        user,
        port: port === undefined ? undefined : Number(port),
        identityFile,
        jumpHost: options.jumpHost,
        configFile,
      }),
    },
    notes,
  };
}

/** Returns a host's etcd member as kubespray configures it. Source: roles/etcd_defaults and kubespray_defaults of v2.13 to v2.31. */
function memberOf(variables: SiteVariables, host: string, index: number): object {
  const name = variables.text(host, "etcd_member_name") ?? `etcd${index + 1}`;
  const sshHost = variables.first(host, "ansible_host", "ansible_ssh_host");
  const address = variables.first(host, "access_ip", "main_access_ip", "ip", "main_ip", "ip6") ?? sshHost ?? host;
  const inUrl = withBrackets(address);
  const certificates = variables.text(host, "etcd_cert_dir") ?? "/etc/ssl/etcd/ssl";
  const programs = variables.text(host, "bin_dir") ?? "/usr/local/bin";
  const file = (role: string): string => `${certificates}/${role}-${host}`;
  return {
    name,
    peerUrl: `https://${inUrl}:2380`,
    clientUrl: `https://${inUrl}:2379`,
    client: {
      command: [`${programs}/etcdctl`],
      fileCommand: [`${programs}/etcdutl`],
      ca: `${certificates}/ca.pem`,
      certificate: `${file("admin")}.pem`,
      key: `${file("admin")}-key.pem`,
    },
    certificates: [
      { role: "ca", path: `${certificates}/ca.pem` },
      { role: "server", path: `${file("member")}.pem` },
      { role: "client", path: `${file("admin")}.pem` },
    ],
  };
}

function deploymentOf(variables: SiteVariables, host: string): EtcdDeployment {
  const text = variables.text(host, "etcd_deployment_type");
  return text === "docker" || text === "kubeadm" ? text : "host";
}

function isNodeName(host: string): boolean {
  return /^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$/.test(host) && host.length <= 253;
}
