// The commands of the pages about Kubernetes objects. They run against a real etcd, API server and controller manager on loopback.

import * as fs from "node:fs";
import * as path from "node:path";
import { gzipSync } from "node:zlib";
import type { useUndeleteSite } from "../real/etcd/undelete-site";
import type { Terminal } from "./terminal";
import type { TypedRow } from "./typed-row";

export type ObjectReader = ReturnType<typeof useUndeleteSite> & { readonly terminal: Terminal };

const definition = fs
  .readFileSync(path.join(__dirname, "../undelete/widgets.yaml"), "utf8")
  .replaceAll("widget", "backup")
  .replace("Widget", "Backup");

async function createShop({ kubectl }: ObjectReader, name = "shop"): Promise<void> {
  await kubectl(`create namespace ${name}`);
  await kubectl(`-n ${name} create configmap settings`);
}

async function saveSnapshot(reader: ObjectReader): Promise<void> {
  const file = path.join(reader.site().project.folder, "etcd-backup.db.gz");
  fs.writeFileSync(file, gzipSync(fs.readFileSync(await reader.saveSnapshot())));
}

/** Each row deletes its own namespace, because two deletions of one would need `--deletion`. */
async function deleteNewShop(reader: ObjectReader, name: string): Promise<void> {
  await createShop(reader, name);
  await reader.kubectl(`delete namespace ${name}`);
}

/** This machine is the node, and has no /etc/kubernetes/admin.conf. */
const valuesFor =
  (namespace: string) =>
  ({ kubernetes, site }: ObjectReader) => ({
    "--namespace shop": `--namespace ${namespace}`,
    "--stack prod": `--stack prod --node-kubeconfig ${kubernetes().kubeconfig}`,
    "/srv/backups/prod": site().storeDirectory,
  });
const isBack = /create ConfigMap [\w-]+\/settings/;

export const objectPages: Readonly<Record<string, readonly TypedRow<ObjectReader>[]>> = {
  "docs/how-to/inspect-a-backup.md": [
    {
      types: "quorate backup verify etcd-backup.db.gz",
      before: async (reader) => {
        await createShop(reader);
        await saveSnapshot(reader);
        await reader.terminal.type("quorate backup create -s prod");
      },
    },
    { types: "quorate backup verify --stack prod", hasOtherDetails: true, shows: /The backup restores/ },
    {
      types: "quorate backup diff latest",
      before: ({ kubectl }) => kubectl("-n shop create serviceaccount robot"),
      hasOtherDetails: true,
      shows: /^added +ServiceAccount +shop\/robot$/m,
    },
  ],
  "docs/how-to/undelete.md": [
    {
      types: "quorate undelete",
      before: ({ kubectl }) => kubectl("delete namespace shop"),
      fills: valuesFor("shop"),
      hasOtherDetails: true,
      shows: isBack,
    },
    {
      types: "quorate undelete --namespace shop --kubeconfig admin.conf --store",
      before: async (reader) => {
        await deleteNewShop(reader, "stored");
        await reader.terminal.type("quorate backup create -s prod");
      },
      fills: valuesFor("stored"),
      shows: isBack,
    },
    {
      types: "quorate undelete --namespace shop --kubeconfig admin.conf --snapshot",
      before: (reader) => deleteNewShop(reader, "saved").then(() => saveSnapshot(reader)),
      fills: valuesFor("saved"),
      hasOtherDetails: true,
      shows: isBack,
    },
    {
      types: "quorate undelete --namespace shop --preview-only",
      before: (reader) => deleteNewShop(reader, "kept"),
      fills: valuesFor("kept"),
      shows: isBack,
    },
    { types: "quorate undelete --namespace shop --snapshot now.db", fills: valuesFor("kept"), shows: isBack },
    {
      types: "quorate undelete --namespace shop --keep-status",
      before: async ({ kubectl }) => {
        const backup = { apiVersion: "example.com/v1", kind: "Backup", metadata: { name: "nightly" } };
        await kubectl("apply -f -", definition);
        await kubectl("wait --for condition=Established crd/backups.example.com");
        await kubectl("create namespace batch");
        await kubectl("-n batch create -f -", JSON.stringify(backup));
        await kubectl("-n batch create job report --image app:1");
        await kubectl("delete namespace batch");
      },
      fills: valuesFor("batch"),
      shows: /batch\/nightly/,
    },
  ],
};
