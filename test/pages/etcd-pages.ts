// The commands of the backup and restore pages that run on three real hosts with etcd under systemd. The tables run in order, in one project.

import * as fs from "node:fs";
import * as path from "node:path";
import { gzipSync } from "node:zlib";
import { expect } from "chai";
import { parse, stringify } from "yaml";
import { packageRoot } from "../../src/core/package-root";
import type { S3Server } from "../real/etcd/s3-server";
import type { SystemdEtcdLab } from "../real/lab/lab";
import type { Reader } from "../real/lab/reader";
import { waitUntil } from "../real/lab/wait-until";
import { blocksOf } from "./page";
import { atNode, stackFile, type } from "./real-pages";
import type { Answer } from "./terminal";
import type { TypedRow } from "./typed-row";

export type EtcdReader = Reader<SystemdEtcdLab> & { readonly s3: S3Server };

const store = "srv/backups/prod";
const isRestored = /etcd was restored/;
const hostOf = ({ lab }: EtcdReader, index = 0) => lab.hosts[index] ?? expect.fail(`the lab has no host ${index}`);
const loseAllData = ({ lab }: EtcdReader) =>
  Promise.all(lab.hosts.map((host) => host.run("systemctl stop etcd; rm -rf /var/lib/etcd/member")));
const loseCertificate = (reader: EtcdReader) => hostOf(reader, 1).run("rm /etc/ssl/etcd/ssl/admin-cp-1.pem");

/** Declares the page's policy, with the key that its first command has created. */
function declarePolicy(reader: EtcdReader): void {
  const [recipient = ""] = /age1\w+/.exec(fs.readFileSync(reader.inHome("site/backup-key.txt"), "utf8")) ?? [];
  const block = blocksOf("docs/how-to/backups.md").find(({ language }) => language === "yaml");
  const policy = parse(block?.text.replace("age1...", recipient) ?? "").config;
  const { config, ...rest } = parse(fs.readFileSync(stackFile(reader, "prod"), "utf8"));
  fs.writeFileSync(stackFile(reader, "prod"), stringify({ ...rest, config: { ...config, ...policy } }));
}

/** A terminal whose command runs while a client writes to etcd. */
const withWrites = (reader: EtcdReader) => ({
  type: async (command: string, answers?: readonly Answer[]) => {
    let isRunning = true;
    const end = reader.terminal.type(command, answers).finally(() => {
      isRunning = false;
    });
    while (isRunning) await reader.lab.etcdctl("put state written", hostOf(reader));
    return end;
  },
});

function copyLargestSegment(reader: EtcdReader): void {
  const segments = filesIn(reader.inHome(store, "journal")).filter((file) => file.endsWith(".segment"));
  const [largest = ""] = segments.sort((a, b) => fs.statSync(b).size - fs.statSync(a).size);
  fs.cpSync(largest, reader.inHome("site/journal/000000000122.segment"));
}

function filesIn(directory: string): string[] {
  const entries = fs.readdirSync(directory, { recursive: true, withFileTypes: true });
  return entries.filter((entry) => entry.isFile()).map((entry) => path.join(entry.parentPath, entry.name));
}

async function copyStoreToS3(reader: EtcdReader): Promise<void> {
  const { endpoint, accessKeyId, secretAccessKey } = await reader.s3.newBucket();
  await reader.s3.admin.makeBucket("backups");
  for (const file of filesIn(reader.inHome(store)))
    await reader.s3.admin.fPutObject("backups", `prod/${path.relative(reader.inHome(store), file)}`, file);
  const variables = `AWS_ENDPOINT_URL=${endpoint} AWS_ACCESS_KEY_ID=${accessKeyId} AWS_SECRET_ACCESS_KEY=${secretAccessKey}`;
  await type(`export ${variables}`)(reader);
}

async function saveSnapshot(reader: EtcdReader): Promise<void> {
  await reader.lab.etcdctl("snapshot save /root/cron.db", hostOf(reader));
  const snapshot = Buffer.from(await hostOf(reader).run("base64 /root/cron.db"), "base64");
  fs.writeFileSync(reader.inHome("site/etcd-backup.db.gz"), gzipSync(snapshot));
}

async function endOfJournal({ terminal }: EtcdReader) {
  const { output } = await terminal.type("quorate backup list -s prod");
  return { "14:02": / to (\S+Z)$/m.exec(output)?.[1] ?? expect.fail(output) };
}

/** Sets the first node up as the pages assume: a clone in /opt/quorate, the project in /srv/site, and a user with ssh access. */
async function setUpServer(reader: EtcdReader): Promise<void> {
  const copy = (from: string, to: string, excluded: string) =>
    `tar -C '${from}' ${excluded} -c . | ssh root@10.0.0.10 'mkdir -p ${to} && tar -xC ${to}'`;
  await type(
    copy(packageRoot, "/opt/quorate", "--exclude=./.git --exclude=./test"),
    copy(reader.inHome("site"), "/srv/site", "--exclude=./node_modules"),
    copy(reader.inHome(".ssh"), "/home/quorate/.ssh", ""),
  )(reader);
  await hostOf(reader).run(
    `cat > /home/quorate/.ssh/id
    sed -i 's#IdentityFile .*#IdentityFile ~/.ssh/id#' /home/quorate/.ssh/config
    chmod 600 /home/quorate/.ssh/*
    useradd --home-dir /home/quorate quorate
    mkdir -p /etc/quorate /srv/site-state && touch /etc/quorate/passphrase
    chown -R quorate: /home/quorate /srv/site /srv/site-state /opt/quorate`,
    { input: fs.readFileSync(reader.lab.identity, "utf8") },
  );
}

/** Writes a page's unit files, in the page's order. */
const writeUnits =
  (page: string, ...names: readonly string[]) =>
  async (reader: EtcdReader) => {
    const units = blocksOf(page).filter(({ language }) => language === "ini");
    for (const [index, name] of names.entries())
      await hostOf(reader).run(`cat > /etc/systemd/system/${name}`, { input: units[index]?.text ?? "" });
  };

const createStack = (name: string) => (reader: EtcdReader) =>
  hostOf(reader).run(
    `cd /srv/site && runuser -u quorate -- env HOME=/home/quorate PULUMI_BACKEND_URL=file:///srv/site-state \
      PULUMI_CONFIG_PASSPHRASE_FILE=/etc/quorate/passphrase node /opt/quorate/bin/quorate.js stack init ${name}`,
  );

export const etcdPages: readonly Readonly<Record<string, readonly TypedRow<EtcdReader>[]>>[] = [
  {
    "docs/reference/results.md": [{ types: "quorate preview -s prod --json | jq", shows: /^All 3 nodes are in sync/m }],
    "docs/how-to/monitor-drift.md": [
      {
        types: "install -d -o quorate",
        at: atNode,
        before: async (reader) => {
          await setUpServer(reader);
          await createStack("prod")(reader);
        },
      },
      {
        types: "systemctl daemon-reload",
        at: atNode,
        before: writeUnits("docs/how-to/monitor-drift.md", "quorate-watch.service", "quorate-watch.timer"),
      },
      { types: "systemctl enable --now quorate-watch.service", at: atNode },
      {
        types: "journalctl -u",
        at: atNode,
        before: (reader) =>
          waitUntil("a check has run", () => hostOf(reader).run("cat /var/lib/quorate-metrics/prod.prom")),
        shows: /All 3 nodes are in sync|would only record/,
      },
      { types: "systemctl enable --now quorate-watch.timer", at: atNode },
    ],
    "docs/how-to/backups.md": [
      {
        types: "age-keygen",
        before: (reader) => hostOf(reader).run("systemctl disable --now quorate-watch.timer quorate-watch"),
        shows: /age1/,
      },
      { types: "quorate backup create", before: declarePolicy, hasOtherDetails: true, shows: /stored and verified/ },
      { types: "quorate backup list", shows: /^1 backup in \/srv\/backups\/prod/m },
      { types: "quorate backup verify" },
      { types: "quorate backup schedule", shows: /quorate-stream-prod\.service/ },
    ],
    "docs/how-to/continuous-backup.md": [
      {
        types: "quorate backup stream",
        at: withWrites,
        before: (reader) => reader.lab.etcdctl("put state newer", hostOf(reader)),
        answers: [{ to: /stored backup/, press: "\x03" }],
        hasOtherDetails: true,
      },
      { types: "quorate backup verify" },
      { types: "tail -n +3", before: copyLargestSegment, shows: /d3JpdHRlbg==/ },
    ],
    "docs/how-to/backup-stores.md": [{ types: "quorate backup verify --store s3://", before: copyStoreToS3 }],
    "docs/how-to/keys.md": [
      {
        types: "quorate restore -s prod --identity backup-key.txt --files-only",
        before: loseCertificate,
        fills: () => ({ "/etc/kubernetes/pki": "/etc/ssl/etcd" }),
        shows: /put back 1 missing file/,
      },
    ],
    "docs/how-to/restore.md": [
      {
        types: "quorate restore -s prod --identity backup-key.txt --preview-only",
        before: loseAllData,
        shows: /The restore would start/,
      },
      { types: "quorate restore -s prod --identity backup-key.txt", shows: isRestored },
      { types: "quorate restore -s prod --identity backup-key.txt --files-only", before: loseCertificate },
      { types: "quorate restore -s prod --identity backup-key.txt --at", fills: endOfJournal, shows: isRestored },
    ],
    "docs/how-to/salvage.md": [
      {
        types: "mkdir -m 700",
        before: async (reader) => {
          await type("quorate backup create -s prod")(reader);
          await saveSnapshot(reader);
          await Promise.all(reader.lab.hosts.map((host) => host.run("systemctl stop etcd")));
        },
      },
      { types: "ssh cp-0 sudo tar" },
      { types: "quorate salvage", hasOtherDetails: true, shows: /No loss was found/ },
      { types: "quorate restore", shows: isRestored },
    ],
  },
  {
    "docs/how-to/restore.md": [
      {
        types: "quorate restore --snapshot",
        before: loseAllData,
        answers: [{ to: /or press Enter\):/, press: "\n" }],
        hasOtherDetails: true,
        shows: isRestored,
      },
    ],
  },
];
