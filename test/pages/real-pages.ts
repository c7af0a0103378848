// What is typed of each page at real nodes, in which situation, and what has to come of it. All of it but the README is read by one
// reader in this order, whose cluster goes from one trouble to the next.

import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { expect } from "chai";
import { parse, stringify } from "yaml";
import type { Reader } from "../real/lab/reader";
import type { TypedEnd } from "./terminal";
import type { TypedRow } from "./typed-row";

const backups = "srv/backups/prod";
const fail = () => expect.fail("the lab is not as it should be");

/** Runs on a node, as whoever breaks it. */
const onNode =
  (node: number, ...commands: readonly string[]) =>
  ({ lab }: Reader) =>
    lab.hosts[node]?.run(commands.join("\n"));

/** Where a page says that something is typed on the node. */
const atNode = ({ lab }: Reader) => ({
  type: async (command: string): Promise<TypedEnd> => {
    const end = await lab.hosts[0]?.ssh(`export KUBECONFIG=/etc/kubernetes/admin.conf; ${command}`);
    return { exitCode: end?.exitCode ?? null, output: `${end?.stdout}${end?.stderr}` };
  },
});

const type =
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

/** The kubelet stays stopped: a first start of etcd over nothing would change what there is to do between a preview and its up. */
const loseData = (node: number) =>
  onNode(node, "systemctl stop kubelet", "rm -rf /var/lib/etcd/member", "pkill -KILL -x etcd");

/** As after a machine was set up anew: the key that is known for it is another one. */
const setUpAnew =
  (node: number) =>
  ({ lab, home }: Reader) => {
    const file = `${home}/.ssh/known_hosts`;
    const old = lab.hosts[(node + 1) % 3]?.hostKey ?? "";
    writeFileSync(file, readFileSync(file, "utf8").replaceAll(lab.hosts[node]?.hostKey ?? "", old));
  };

/** A machine that was set up anew: it has the container runtime and the kubelet, and nothing of the cluster. */
const loseNode = (node: number) =>
  onNode(
    node,
    "systemctl stop kubelet",
    "pkill -KILL -x 'etcd|kube-apiserver|kube-scheduler|kube-controller' || true",
    "rm -rf /etc/kubernetes /var/lib/etcd /var/lib/kubelet/pki /var/lib/kubelet/config.yaml",
    "mkdir -p /etc/kubernetes/manifests",
    "systemctl start kubelet",
  );

/** The same keys, by certificates that ended a year ago; the same ones on all nodes. */
async function endAuthorities({ lab }: Reader): Promise<void> {
  const [first, ...others] = lab.hosts;
  const script = readFileSync(`${__dirname}/../real/lab/shell/end-authorities.sh`, "utf8");
  const archive = await first?.run("bash -s", { input: script });
  for (const host of others) await host.run("base64 -d | tar -xC /etc/kubernetes/pki", { input: archive ?? fail() });
  for (const host of lab.hosts)
    await host.run("pkill -x 'etcd|kube-apiserver|kube-controller|kube-scheduler'; systemctl restart kubelet");
}

const isRepaired = /All 3 nodes are as declared/;
const init = "quorate init site -n cp-0=root@10.0.0.10";

/** Read by somebody whose home is empty. */
export const readme: readonly TypedRow<Reader>[] = [
  { types: init, shows: /etcd: 3 voters, declared/ },
  { types: "cd site && quorate stack init prod && quorate up -s prod", shows: /nothing was touched/ },
];

export const realPages: Readonly<Record<string, readonly TypedRow<Reader>[]>> = {
  "docs/how-to/adopt-a-cluster.md": [
    {
      types: "npm link",
      before: type(`cd '${process.cwd()}'`),
    },
    { types: init, before: type('cd "$HOME"') },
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
    { types: "quorate up -s prod", shows: /nothing was touched/ },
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
    { types: "quorate undo", shows: /1 manifest is back/ },
  ],
  "docs/how-to/full-disk.md": [
    { types: "df -h", at: atNode, shows: /Avail/ },
    { types: "du -xh", at: atNode },
    { types: "journalctl --vacuum-size=200M", at: atNode, shows: /Vacuuming done/ },
  ],
  "docs/how-to/certificates.md": [
    { types: "kubeadm certs check-expiration", at: atNode, shows: /etcd-server/ },
    { types: "kubeadm certs renew all", at: atNode, shows: /renewed/ },
  ],
  "docs/how-to/expired-authority.md": [
    { types: "date -u", at: atNode, before: endAuthorities },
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
      shows: /take member \S+ \(cp-1\) out/,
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
    { types: "quorate trust 10.0.0.11", before: setUpAnew(1) },
    { types: "quorate trust 10.0.0.11 --jump-host", before: both((reader) => reader.configureSsh(), setUpAnew(1)) },
  ],
  "docs/how-to/backups.md": [
    { types: "quorate stack init backup", before: declareBackup },
    { types: "quorate config set -s backup" },
    // Any follower can be the one that keeps the snapshot.
    { types: "quorate preview -s backup", hasOtherDetails: true, shows: /a backup is due: newest verified: none/ },
    { types: "quorate up -s backup --yes --skip-preview", shows: /kept and verified/ },
    { types: "quorate preview -s backup --expect-no-changes" },
    {
      types: "quorate restore-pki -n cp-1",
      before: onNode(1, "rm /etc/kubernetes/pki/etcd/peer.crt /etc/kubernetes/pki/sa.key"),
      shows: /in place/,
    },
  ],
  "docs/how-to/one-broken-master.md": [
    {
      types: "quorate preview -s prod",
      before: ({ lab }) => lab.hosts[1]?.cutNetwork(),
      exitCode: 4,
      hasOtherDetails: true,
      shows: /2 of 3 nodes are as declared; cp-1 cannot be reached; etcd has its quorum/,
    },
    { types: "quorate trust", before: both(({ lab }) => lab.hosts[1]?.restoreNetwork(), setUpAnew(1)) },
    {
      types: "quorate restore-pki",
      before: both(nameBackup, loseNode(1)),
      shows: /in place/,
    },
    { types: "quorate restore-pki", shows: /in place/ },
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
    {
      types: "quorate preview -s prod",
      before: declareRestore({ name: "outage-of-december-23", source: { kind: "survivor", node: "cp-0" } }),
    },
    { types: "quorate up -s prod", shows: /etcd has its quorum again/ },
  ],
  "docs/how-to/all-masters-lost.md": [
    { types: "quorate trust 10.0.0.10", before: both(loseNode(0), loseNode(1), loseNode(2), setUpAnew(0)) },
    { types: "quorate trust 10.0.0.11", before: setUpAnew(1) },
    { types: "quorate trust 10.0.0.12", before: setUpAnew(2) },
    { types: "for node in cp-0=root@10.0.0.10", before: nameBackup, shows: /in place/ },
    {
      types: "quorate preview -s prod",
      before: both(onNode(0, "install /opt/lab-tools/etcdutl /usr/local/bin/etcdutl"), openSnapshot),
      shows: /^Plan, \d+ steps:/m,
    },
    { types: "quorate up -s prod", hasOtherDetails: true, shows: /etcd has its quorum again/ },
  ],
};

function stackFile({ home }: Reader, stack: string): string {
  return `${home}/site/stacks/Pulumi.${stack}.yaml`;
}

/** As the page says: `quorate:etcd` and the access of each node come from the captured file. */
function declareBackup(reader: Reader): void {
  const { config } = parse(readFileSync(stackFile(reader, "prod"), "utf8"));
  const nodes = Object.entries<{ access: object }>(config["quorate:nodes"]).map(([name, { access }]) => [
    name,
    { access },
  ]);
  const own = {
    "quorate:topology": "backup",
    "quorate:directory": "/srv/backups/prod",
    "quorate:keep": 14,
    "quorate:nodes": Object.fromEntries(nodes),
    "quorate:etcd": config["quorate:etcd"],
  };
  writeFileSync(stackFile(reader, "backup"), stringify({ config: own }));
  writeFileSync(`${reader.home}/site/passphrase.txt`, "correct-horse\n");
}

/** Gives the backup that was taken the name of the page's own. */
function nameBackup({ home }: Reader): void {
  const name = "20261121T101500Z";
  const taken = readdirSync(`${home}/${backups}`).sort().at(-1) ?? name;
  if (taken !== name) cpSync(`${home}/${backups}/${taken}`, `${home}/${backups}/${name}`, { recursive: true });
}

function declareRestore(restore: object) {
  return (reader: Reader): void => {
    const stack = parse(readFileSync(stackFile(reader, "prod"), "utf8"));
    stack.config["quorate:etcd"].restore = restore;
    writeFileSync(stackFile(reader, "prod"), stringify(stack));
  };
}

/** Opens the newest snapshot as the backup's own text says, and declares it with the lines that stand there. */
async function openSnapshot(reader: Reader): Promise<void> {
  const folder = `/srv/backups/prod/20261121T101500Z`;
  const guide = readFileSync(`${reader.home}${folder}/HOW-TO-OPEN.txt`, "utf8");
  const [open = ""] = guide.match(/openssl enc .* -out snapshot.db$/m) ?? [];
  const { exitCode, output } = await reader.terminal.type(`(cd ${folder} && ${open})`, [
    { to: /password:/, press: "correct-horse\n" },
  ]);
  expect(exitCode, output).to.equal(0);
  const { restore } = parse(/^ {4}restore:\n(?: {6}.*\n)+/m.exec(guide)?.[0] ?? "");
  declareRestore({ ...restore, source: { ...restore.source, file: `${folder}/snapshot.db` } })(reader);
}
