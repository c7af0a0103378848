// Renders HOW-TO-OPEN.txt, which is stored with every backup and explains how to open it with standard tools.

import { openSslCommand } from "../../core/encryption";
import { quoteWord } from "../../core/quote";
import type { BackupFile, BackupRecord } from "../backup";

/**
 * Returns the command that opens one file of a backup. The command prompts for the passphrase if the file is encrypted.
 * Returns undefined for an unencrypted snapshot, which is ready to use.
 */
export function renderOpenCommand(
  record: Pick<BackupRecord, "isEncrypted">,
  file: BackupFile,
  folder: string,
): string | undefined {
  const path = quoteWord(`${folder}/${file.name}`);
  const open = `${openSslCommand("decrypt").join(" ")} -in ${path}`;
  if (file.role === "snapshot") return record.isEncrypted ? `${open} -out snapshot.db` : undefined;
  const into = `pki-${quoteWord(file.node)}`;
  const unpack = `mkdir -m 0700 ${into} && `;
  return record.isEncrypted ? `${unpack}${open} | tar -xzpf - -C ${into}` : `${unpack}tar -xzpf ${path} -C ${into}`;
}

export function renderBackupGuide(record: BackupRecord): string {
  const snapshot = record.files.find((file) => file.role === "snapshot");
  return `${[
    `Backup of a Kubernetes control plane, taken ${record.takenAt}.`,
    `etcd cluster ${record.clusterId}, revision ${record.revision}${record.totalKeys === undefined ? "" : `, ${record.totalKeys} keys`}.`,
    ...(record.missingNodes.length === 0 ? [] : [`Certificates are missing for: ${record.missingNodes.join(", ")}.`]),
    "",
    "To verify the backup, run in this directory:",
    ...record.files.map((file) => `  echo '${file.sha256}  ${file.name}' | sha256sum -c`),
    "",
    `To unpack the backup, run in this directory${record.isEncrypted ? " (openssl prompts for the passphrase)" : ""}:`,
    ...record.files
      .map((file) => renderOpenCommand(record, file, "."))
      .filter((command) => command !== undefined)
      .map((command) => `  ${command}`),
    "",
    ...(snapshot === undefined
      ? []
      : [
          "To inspect the snapshot (use etcdctl before etcd 3.5):",
          "  etcdutl snapshot status snapshot.db -w table",
          `  echo '${snapshot.dataSha256}  snapshot.db' | sha256sum -c`,
          "",
          "To restore a lost cluster, run in your project:",
          `  quorate restore /path/to/this/directory${record.isEncrypted ? " --passphrase-file FILE" : ""}`,
          "",
          "Or add this under quorate:etcd in the stack config file, with the absolute path of snapshot.db.",
          "Each restore needs a new name. Then run `quorate preview` to see the plan.",
          "    restore:",
          `      name: from-${record.takenAt.slice(0, 16).replaceAll(/[^0-9]/g, "-")}`,
          "      source:",
          "        kind: snapshot",
          "        file: /path/to/snapshot.db",
          `        sha256: ${snapshot.dataSha256}`,
          `        revision: ${record.revision}`,
          "",
        ]),
    "This backup contains private keys and every Secret in the cluster. Store it securely.",
  ].join("\n")}\n`;
}
