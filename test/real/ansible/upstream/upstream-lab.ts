// A cluster that the unmodified kubespray in QUORATE_TEST_KUBESPRAY set up on lab hosts. Its disks are cached, because that takes minutes.

import { cpSync, existsSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect } from "chai";
import { parse, stringify } from "yaml";
import { cacheEntry } from "../../lab/binaries";
import { type LabHost, waitUntil } from "../../lab/lab";
import { skipped } from "../../lab/requirements";
import { outputOf, runProcess } from "../../lab/run-process";
import { loadDisks, saveDisks } from "../../lab/saved-disks";
import { kubesprayTools } from "../ansible";
import { type Layout, openBlankHosts } from "./blank-hosts";

export type UpstreamLab = Extract<Awaited<ReturnType<typeof openUpstreamLab>>, { kind: "upstream" }>;

/** The roles that need a network, and the add-ons that the site has turned off. */
const skippedTags = [
  "system-packages",
  "container-engine",
  "external-cloud-controller",
  "external-provisioner",
  "ingress-controller",
  "cilium",
  "policy-controller",
];

export async function openUpstreamLab(layout: Layout) {
  const kubespray = await kubesprayTools();
  if (kubespray.kind === "missing") return skipped(kubespray.reason);
  const blank = await openBlankHosts(layout);
  if (blank.kind === "skipped") return blank;
  const { site, etcdChecksum } = blank;
  const { directory: checkout, tools } = kubespray;
  const directory = join(dirname(site.sshConfig), "operator");
  const inventory = join(directory, "site/hosts.ini");
  const extraVars = join(directory, "site/extra-vars.yml");
  const key = join(dirname(site.sshConfig), "site-key");
  await outputOf("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-C", "site", "-f", key]);
  const siteVars = readFileSync(join(__dirname, "site-vars.yml"), "utf8");
  const host = (name: string): LabHost => site.hosts.find((each) => each.name === name) ?? expect.fail(`no ${name}`);
  const [python = ""] = readdirSync(join(tools.home, "lib"));
  const environment = {
    PATH: `${dirname(tools.playbook)}:${process.env.PATH}`,
    LC_ALL: "C.UTF-8",
    ANSIBLE_STRATEGY_PLUGINS: join(tools.home, "lib", python, "site-packages/ansible_mitogen/plugins/strategy"),
    ANSIBLE_STRATEGY: "mitogen_linear",
    ANSIBLE_SKIP_TAGS: skippedTags.join(","),
    ANSIBLE_CACHE_PLUGIN_CONNECTION: join(directory, "facts"),
    ANSIBLE_SSH_CONTROL_PATH_DIR: join(directory, "ssh"),
  };

  /** Runs a program in the checkout. */
  function run(...words: readonly string[]) {
    const settings = Object.entries(environment).map(([name, value]) => `${name}=${value}`);
    return runProcess("env", ["-C", checkout, ...settings, ...words]);
  }

  /** Runs cluster.yml with the site's own inventory. */
  async function runClusterPlaybook(): Promise<void> {
    const result = await run(tools.playbook, "-b", "-i", inventory, "-e", `@${extraVars}`, "cluster.yml");
    expect(result.exitCode, result.stdout.slice(-8000) + result.stderr).to.equal(0);
  }

  /** Writes the operator's files as a fresh clone has them: shaped like kubespray's sample, without credentials and cached facts. */
  function writeSite(): void {
    rmSync(directory, { recursive: true, force: true });
    const write = (name: string, text: string) => writeFileSync(join(directory, "site", name), text, { mode: 0o600 });
    cpSync(join(checkout, "inventory/sample/group_vars"), join(directory, "site/group_vars"), { recursive: true });
    const listed = new Set<string>();
    const entry = (name: string) =>
      listed.has(name) || !listed.add(name)
        ? name
        : `${name} ansible_host=${host(name).address} ip=${host(name).address}`;
    const sections = {
      kube_control_plane: layout.controlPlane.map(entry),
      ...(layout.etcd === layout.controlPlane
        ? { "etcd:children": ["kube_control_plane"] }
        : { etcd: layout.etcd.map(entry) }),
      kube_node: layout.workers.map(entry),
      ...(layout.hasBastion && { bastion: [`bastion ansible_host=${host("bastion").address} ansible_user=root`] }),
    };
    const lines = Object.entries(sections).flatMap(([name, entries]) => [`[${name}]`, ...entries, ""]);
    write("hosts.ini", lines.join("\n"));
    write("id_site", readFileSync(key, "utf8"));
    write("ssh_config", `UserKnownHostsFile ${site.knownHosts}\n`);
    const balancer = layout.loadBalancer && { address: host(layout.loadBalancer).address, port: 8443 };
    const { kube_encrypt_secret_data, sysctl_minimum_values, ...variables } = {
      ...parse(siteVars),
      ...layout.variables,
      etcd_binary_checksum: etcdChecksum,
      loadbalancer_apiserver: balancer,
    };
    const connection = {
      ansible_user: "root",
      ansible_python_interpreter: "/usr/bin/python3",
      ansible_ssh_private_key_file: "{{ inventory_dir }}/id_site",
      ansible_ssh_extra_args: "-F {{ inventory_dir }}/ssh_config",
    };
    // A task sets this variable, so only -e keeps kubespray away from the kernel that the hosts share.
    write("extra-vars.yml", stringify({ sysctl_minimum_values }));
    // The sample sets some of these for k8s_cluster, which an etcd-only host is not in.
    write("group_vars/all/site.yml", stringify({ ...connection, ...variables }));
    write("group_vars/k8s_cluster/site.yml", stringify({ ...variables, kube_encrypt_secret_data }));
  }

  /** Switches hosts on, and lets the site's key in. With a bastion, the others accept it only from there. */
  async function boot(hosts: readonly LabHost[]): Promise<void> {
    const publicKey = readFileSync(`${key}.pub`, "utf8").trim();
    await Promise.all(
      hosts.map(async (each) => {
        await each.powerOn();
        const from = layout.hasBastion && each.name !== "bastion" ? `from="${host("bastion").address}" ` : "";
        await each.run(`echo '${from}${publicKey}' >>/root/.ssh/authorized_keys`);
      }),
    );
  }

  async function blankDisk(each: LabHost): Promise<void> {
    await each.powerOff();
    await each.restoreDisk();
    await each.erase("/var/lib/containerd");
  }

  // The month is an input, because the cluster's certificates expire.
  const month = new Date().toISOString().slice(0, 7);
  const release = readFileSync(join(checkout, "galaxy.yml"), "utf8");
  const disks = cacheEntry("kubespray", [release, JSON.stringify(layout), siteVars, site.subnet, etcdChecksum, month]);

  const addresses = site.hosts.map(({ address }) => address).join();

  async function install(): Promise<void> {
    await Promise.all(site.hosts.map(blankDisk));
    await boot(site.hosts);
    await runClusterPlaybook();
    await Promise.all(site.hosts.map((each) => each.powerOff()));
    await saveDisks(site.hosts, "host", disks);
  }

  const kubectl = (command: string, name = layout.controlPlane[0] ?? "") =>
    host(name).run(`kubectl --kubeconfig /etc/kubernetes/admin.conf --request-timeout=10s ${command}`);

  /** Waits until every Node is Ready, and its kubelet has renewed its lease since this call. */
  async function waitReady(): Promise<void> {
    const since = Date.now();
    for (const name of [...layout.controlPlane, ...layout.workers]) {
      const isReady = async () => {
        await kubectl(`wait --for=condition=Ready node/${name}`);
        return Date.parse(await kubectl(`-n kube-node-lease get lease ${name} -o jsonpath={.spec.renewTime}`)) > since;
      };
      await waitUntil(`${name} is Ready`, isReady, { deadlineMs: 240_000 });
    }
  }

  return {
    ...site,
    kind: "upstream" as const,
    layout,
    checkout,
    directory,
    inventory,
    extraVars,
    environment,
    host,
    run,
    runClusterPlaybook,
    kubectl,
    waitReady,
    /** Waits until a member serves reads, which takes an election if the leader was lost. */
    waitForLeader: (name: string) =>
      waitUntil("etcd has a leader", () =>
        host(name)
          .run("etcdctl.sh endpoint health")
          .then(() => true),
      ),
    /** Waits until a member has noticed that quorum is lost. Until then, a restore is refused. */
    waitForNoLeader: (name: string) =>
      waitUntil("etcd has no leader", async () =>
        (await host(name).run("etcdctl.sh endpoint status -w fields")).includes('"Leader" : 0'),
      ),
    /** Brings up the healthy cluster. With `isDataMounted`, /var/lib/etcd is a mount point. */
    async reset({ isDataMounted = false } = {}): Promise<void> {
      if (site.hosts.map(({ address }) => address).join() !== addresses) await site.restore();
      writeSite();
      if (!existsSync(disks)) await install();
      writeSite();
      await Promise.all(site.hosts.map(blankDisk));
      await loadDisks(site.hosts, disks);
      for (const { diskDirectory } of isDataMounted ? layout.etcd.map(host) : [])
        renameSync(join(diskDirectory, "var/lib/etcd"), join(diskDirectory, "../mounts/var-lib-etcd"));
      await boot(site.hosts);
      await waitReady();
    },
    /** Reinstalls machines: they come back blank, with their addresses and host keys. */
    async reinstall(...names: readonly string[]): Promise<void> {
      await Promise.all(names.map((name) => blankDisk(host(name))));
      await boot(names.map(host));
    },
  };
}
