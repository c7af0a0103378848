// The commands of each page that run on real nodes, with their set-up and expected results. Except for the README, the pages run in
// this order against one cluster, so each page starts from the state that the previous page left.

import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { expect } from "chai";
import { parse, stringify } from "yaml";
import { newKey } from "../backup/repository/stored-backups";
import type { Reader } from "../real/lab/reader";
import type { TypedEnd } from "./terminal";
import type { TypedRow } from "./typed-row";

const backups = "srv/backups/prod";
const fail = () => expect.fail("the lab is in an unexpected state");

/** Runs commands on a node to inject a fault. */
const onNode =
  (node: number, ...commands: readonly string[]) =>
  ({ lab }: Reader) =>
    lab.hosts[node]?.run(commands.join("\n"));

/** A terminal on the first node, for commands that the page runs there. */
export const atNode = ({ lab }: Reader) => ({
  type: async (command: string): Promise<TypedEnd> => {
    const end = await lab.hosts[0]?.ssh(`export KUBECONFIG=/etc/kubernetes/admin.conf; ${command}`);
    return { exitCode: end?.exitCode ?? null, output: `${end?.stdout}${end?.stderr}` };
  },
});

export const type =
  (...commands: readonly string[]) =>
  async ({ terminal }: Reader) => {
    for (const command of commands) {
      const { exitCode, output } = await terminal.type(command);
      if (exitCode !== 0) throw new Error(`$ ${command}\n${output}--> ${exitCode}`);
    }
  };

const both =
  (...steps: readonly ((reader: Reader) => unknown)[]) =>
  async (reader: Reader) => {
    for (const step of steps) await step(reader);
  };

/** Deletes etcd's data. The kubelet stays stopped, because starting etcd without data would change the plan between preview and up. */
const loseData = (node: number) =>
  onNode(node, "systemctl stop kubelet", "rm -rf /var/lib/etcd/member", "pkill -KILL -x etcd");

/** Makes the known host key differ from the node's key, as after a reinstall. */
const changeHostKey =
  (node: number) =>
  ({ lab, home }: Reader) => {
    const file = `${home}/.ssh/known_hosts`;
    const old = lab.hosts[(node + 1) % 3]?.hostKey ?? "";
    writeFileSync(file, readFileSync(file, "utf8").replaceAll(lab.hosts[node]?.hostKey ?? "", old));
  };

/** Resets a node to a fresh install: the container runtime and the kubelet, without cluster files. */
const loseNode = (node: number) =>
  onNode(
    node,
    "systemctl stop kubelet",
    "pkill -KILL -x 'etcd|kube-apiserver|kube-scheduler|kube-controller' || true",
    "rm -rf /etc/kubernetes /var/lib/etcd /var/lib/kubelet/pki /var/lib/kubelet/config.yaml",
    "mkdir -p /etc/kubernetes/manifests",
    "systemctl start kubelet",
  );

/** Replaces the CA certificates on all nodes with expired certificates for the same keys. */
async function expireCas({ lab }: Reader): Promise<void> {
  const [first, ...others] = lab.hosts;
  const script = readFileSync(`${__dirname}/../real/lab/shell/end-authorities.sh`, "utf8");
  const archive = await first?.run("bash -s", { input: script });
  for (const host of others) await host.run("base64 -d | tar -xC /etc/kubernetes/pki", { input: archive ?? fail() });
  for (const host of lab.hosts)
    await host.run("pkill -x 'etcd|kube-apiserver|kube-controller|kube-scheduler'; systemctl restart kubelet");
}

const isRepaired = /All 3 nodes are in sync/;
const init = "quorate init site -n cp-0=root@10.0.0.10";

/** Runs in an empty home directory. */
export const readme: readonly TypedRow<Reader>[] = [
  { types: init, shows: /etcd: 3 voters, declared/ },
  { types: "cd site && quorate stack init prod && quorate up -s prod", shows: /in sync; nothing was changed/ },
];

/** These pages repair what the previous page has left broken. */
export const continuesOutage = ["docs/how-to/keys.md", "docs/how-to/second-operator.md", "docs/how-to/restore.md"];

export const realPages: Readonly<Record<string, readonly TypedRow<Reader>[]>> = {
  "docs/how-to/adopt-a-cluster.md": [
    { types: init },
    {
      types: "quorate init site --inventory inventory/prod/hosts.ini",
      before: ({ home }) => {
        rmSync(`${home}/site`, { recursive: true });
        mkdirSync(`${home}/inventory/prod`, { recursive: true });
        const hosts = [0, 1, 2].map((index) => `cp-${index} ansible_host=10.0.0.${10 + index} ansible_user=root`);
        const groups = "[kube_control_plane]\ncp-[0:2]\n\n[etcd]\ncp-[0:2]\n";
        writeFileSync(`${home}/inventory/prod/hosts.ini`, `${hosts.join("\n")}\n\n${groups}`);
      },
      shows: /etcd: 3 voters, declared/,
    },
    { types: "quorate capture -s prod -n", before: type("cd site", "rm -r stacks/Pulumi.prod.yaml stacks/prod") },
    { types: "export PULUMI_CONFIG_PASSPHRASE='...'" },
    { types: "quorate stack init prod" },
    { types: "quorate preview -s prod", shows: isRepaired },
    { types: "quorate up -s prod", shows: /in sync; nothing was changed/ },
    { types: "quorate preview -s prod --expect-no-changes", shows: isRepaired },
    { types: "quorate capture --update -s prod --preview-only", shows: /The declaration is up to date/ },
    { types: "quorate capture --update -s prod", shows: /The declaration is up to date/ },
  ],
  "docs/README.md": [{ types: "quorate doctor -n" }],
  "docs/how-to/find-the-cause.md": [{ types: "quorate doctor -n" }],
  "docs/how-to/broken-manifest.md": [
    {
      types: "quorate preview -s prod",
      before: onNode(
        0,
        "sed -i 's/- kube-scheduler$/- kube-schedulerrrr/' /etc/kubernetes/manifests/kube-scheduler.yaml",
      ),
      shows: /"kube-schedulerrrr" => "kube-scheduler"/,
      hasOtherDetails: true,
    },
    { types: "quorate up -s prod", shows: isRepaired },
    { types: "quorate doctor -n" },
  ],
  "docs/how-to/undo.md": [
    {
      types: "quorate history -s prod",
      before: both(
        onNode(
          0,
          "sed -i 's/--bind-address=127.0.0.1/--bind-address=0.0.0.0/' /etc/kubernetes/manifests/kube-scheduler.yaml",
        ),
        type("quorate up -s prod --yes"),
      ),
    },
    { types: "quorate show" },
    { types: "quorate undo" },
    { types: "quorate undo", shows: /restored 1 manifest\b/ },
  ],
  "docs/how-to/full-disk.md": [
    // Revert the difference that `undo` left. In a later outage, that would need consent whenever the peers' pods are still starting.
    { types: "df -h", at: atNode, before: type("quorate up -s prod --yes"), shows: /Avail/ },
    { types: "du -xh", at: atNode },
    { types: "journalctl --vacuum-size=200M", at: atNode, shows: /Vacuuming done/ },
  ],
  "docs/how-to/certificates.md": [
    { types: "kubeadm certs check-expiration", at: atNode, shows: /etcd-server/ },
    { types: "kubeadm certs renew all", at: atNode, shows: /renewed/ },
  ],
  "docs/how-to/expired-authority.md": [
    { types: "date -u", at: atNode, before: expireCas },
    { types: "openssl x509 -noout -enddate", at: atNode, shows: /notAfter=Dec 31 00:00:00 2025/ },
    {
      types: "cp -a",
      at: atNode,
      before: type(
        "quorate config set -s prod --path quorate:certificates.renewBeforeDays 30",
        "quorate preview -s prod | grep certificates-not-signable",
      ),
    },
    { types: "cd /etc/kubernetes/pki", at: atNode },
    { types: "ssh root@10.0.0.10" },
    { types: "for node in 10.0.0.11" },
    { types: "for node in 10.0.0.10" },
    { types: "quorate up -s prod", shows: isRepaired },
  ],
  "docs/how-to/wiped-member.md": [
    {
      types: "quorate preview -s prod",
      before: loseData(1),
      shows: /remove member \S+ \(cp-1\)/,
      hasOtherDetails: true,
    },
    { types: "quorate up -s prod", hasOtherDetails: true, shows: /etcd is healthy: 3 of 3 voters agree/ },
  ],
  "docs/how-to/jump-hosts-and-sudo.md": [
    { types: "ssh -o BatchMode=yes", shows: /^root$/m },
    {
      types: "quorate doctor -n cp-0=cp-0",
      before: (reader) => reader.configureSsh("  User ops\n  ProxyJump bastion.example.org\n"),
    },
    { types: "quorate trust 10.0.0.11", before: changeHostKey(1) },
    { types: "quorate trust 10.0.0.11 --jump-host", before: both((reader) => reader.configureSsh(), changeHostKey(1)) },
  ],
  "docs/how-to/one-broken-master.md": [
    {
      types: "quorate preview -s prod",
      before: both(takeBackup, ({ lab }) => lab.hosts[1]?.cutNetwork()),
      exitCode: 4,
      hasOtherDetails: true,
      shows: /2 of 3 nodes are in sync; cp-1 cannot be reached; etcd has quorum/,
    },
    { types: "quorate trust", before: both(({ lab }) => lab.hosts[1]?.restoreNetwork(), changeHostKey(1)) },
  ],
  "docs/how-to/keys.md": [
    {
      types: "quorate restore -s prod --identity backup-key.txt --files-only --path cp-1:",
      before: onNode(1, "rm /etc/kubernetes/pki/sa.key"),
      shows: /cp-1: put back 1 missing file/,
    },
  ],
  "docs/how-to/second-operator.md": [
    { types: "mkdir -p /srv/quorate-state" },
    { types: "export PULUMI_BACKEND_URL" },
    {
      types: "export PULUMI_CONFIG_PASSPHRASE_FILE",
      before: ({ home }) => writeFileSync(`${home}/srv/quorate-passphrase`, "...\n"),
    },
    {
      types: "quorate history -s prod",
      before: type("unset PULUMI_CONFIG_PASSPHRASE", "quorate stack init prod", "quorate up -s prod --yes"),
    },
    { types: "quorate show" },
    { types: "quorate cancel prod" },
    { types: "quorate stack init prod", before: type("quorate stack rm prod --yes --force") },
    { types: "quorate preview -s prod", shows: isRepaired },
  ],
  "docs/how-to/lost-quorum.md": [
    {
      types: "quorate preview -s prod",
      before: both(loseData(1), loseData(2)),
      exitCode: 3,
      hasOtherDetails: true,
      shows: /etcd-quorum-lost/,
    },
  ],
  "docs/how-to/restore.md": [
    {
      types: "quorate preview -s prod",
      before: declareRestore({ name: "outage-of-december-23", source: { kind: "survivor", node: "cp-0" } }),
    },
    { types: "quorate up -s prod", shows: /etcd regained quorum/ },
  ],
  "docs/how-to/all-masters-lost.md": [
    { types: "quorate trust 10.0.0.10", before: both(loseNode(0), loseNode(1), loseNode(2), changeHostKey(0)) },
    { types: "quorate trust 10.0.0.11", before: changeHostKey(1) },
    { types: "quorate trust 10.0.0.12", before: changeHostKey(2) },
    {
      types: "quorate restore -s prod --identity",
      before: onNode(0, "install /opt/lab-tools/etcdutl /usr/local/bin/etcdutl"),
      shows: /etcd was restored/,
    },
  ],
};

export function stackFile({ home }: Reader, stack: string): string {
  return `${home}/site/stacks/Pulumi.${stack}.yaml`;
}

/** Declares a policy and takes the backup that the later pages restore. */
async function takeBackup(reader: Reader): Promise<void> {
  const { identity, recipient } = await newKey();
  writeFileSync(`${reader.home}/site/backup-key.txt`, `${identity}\n`);
  const policy = { store: { kind: "directory", path: `${reader.home}/${backups}` }, recipients: [recipient] };
  const { config, ...rest } = parse(readFileSync(stackFile(reader, "prod"), "utf8"));
  writeFileSync(
    stackFile(reader, "prod"),
    stringify({ ...rest, config: { ...config, "quorate:backupPolicy": policy } }),
  );
  await type("quorate backup create -s prod")(reader);
}

function declareRestore(restore: object) {
  return (reader: Reader): void => {
    const stack = parse(readFileSync(stackFile(reader, "prod"), "utf8"));
    stack.config["quorate:etcd"].restore = restore;
    writeFileSync(stackFile(reader, "prod"), stringify(stack));
  };
}
