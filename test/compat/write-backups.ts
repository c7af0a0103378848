// Writes a release's backups from a real etcd member on loopback: a policy's, and an encrypted store with a journal.

import * as fs from "node:fs";
import * as path from "node:path";
import { parse, stringify } from "yaml";
import { openStore } from "../../src/backup/repository/open-store";
import { openEtcdBinaries } from "../real/etcd/loopback-cluster";
import { SingleMemberSite } from "../real/etcd/single-member-site";
import { StreamProcess, untilReached } from "../real/etcd/stream-site";
import { originalDirectory } from "./site";

const pki = path.join(originalDirectory, "pki");

function configFile(site: SingleMemberSite, stack: string): string {
  return path.join(site.project.folder, `stacks/Pulumi.${stack}.yaml`);
}

function declarePolicy(site: SingleMemberSite, directory: string, recipients: readonly string[]): void {
  const settings = parse(fs.readFileSync(configFile(site, "site"), "utf8"));
  settings.config["quorate:backupPolicy"] = {
    store: { kind: "directory", path: directory },
    recipients,
    unencrypted: recipients.length === 0,
    extraPaths: [pki],
  };
  fs.writeFileSync(configFile(site, "site"), stringify(settings));
}

async function writeJournal(site: SingleMemberSite, directory: string): Promise<void> {
  declarePolicy(site, directory, [site.recipient]);
  const store = openStore({ kind: "directory", path: directory }, {});
  const stream = new StreamProcess(site.project.start(["backup", "stream", "--stack", "site", "--json"]).child);
  try {
    await stream.until("backup");
    await site.put([["/fixture", "from the journal"]]);
    await untilReached(store);
  } finally {
    await stream.stop("SIGTERM");
  }
}

export async function writeBackups(target: string): Promise<void> {
  const binaries = await openEtcdBinaries("3.5");
  if (binaries.kind !== "found") throw new Error(`etcd 3.5 is not available: ${binaries.reason}`);
  const stores = path.join(originalDirectory, "real-backups");
  fs.mkdirSync(stores);
  fs.mkdirSync(pki);
  fs.writeFileSync(path.join(pki, "ca.key"), "a placeholder\n");
  const site = await SingleMemberSite.open(binaries);
  try {
    await site.put([["/fixture", "from the backup"]]);
    await site.put([["/other", "another key"]]);
    declarePolicy(site, path.join(stores, "policy"), []);
    await site.project.succeed("backup", "create", "--stack", "site");
    await writeJournal(site, path.join(stores, "stream"));
    fs.copyFileSync(site.keyFile, path.join(stores, "stream-key.txt"));
  } finally {
    await site.close();
  }
  fs.cpSync(stores, target, { recursive: true });
}
