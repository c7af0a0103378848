// Renders HOW-TO-OPEN.txt for a backup of `quorate backup create`. It explains how to open the backup with standard tools.

import { quoteWord } from "../../core/quote";
import { hashDoubtFindings } from "../plan/hash-doubt";
import type { PolicyFile, PolicyRecord } from "../policy-record";

export function renderPolicyGuide(record: PolicyRecord): string {
  const isEncrypted = record.recipients.length > 0;
  const unseal = ({ name }: PolicyFile): string =>
    isEncrypted ? `age --decrypt --identity "$KEY_FILE" ${quoteWord(name)} | gunzip` : `gunzip < ${quoteWord(name)}`;
  const open = (file: PolicyFile): string => {
    if (file.role === "snapshot")
      return `${unseal(file)} > snapshot.db && echo '${file.dataSha256}  snapshot.db' | sha256sum -c`;
    const into = quoteWord(`files-${file.node}`);
    return `mkdir -m 0700 ${into} && ${unseal(file)} | tar -xpf - -C ${into}`;
  };
  return `${[
    `Backup of a Kubernetes control plane, taken ${record.takenAt}.`,
    `etcd cluster ${record.clusterId}, revision ${record.revision}, ${record.totalKeys} keys.`,
    ...(record.missingNodes.length === 0 ? [] : [`Files are missing for: ${record.missingNodes.join(", ")}.`]),
    ...hashDoubtFindings(record).map(({ cause }) => `Warning: ${cause}.`),
    "",
    "To restore the cluster, run in the Quorate project:",
    `  quorate restore ${quoteWord(record.id)}${isEncrypted ? ' --identity "$KEY_FILE"' : ""}`,
    "",
    "To verify the backup without Quorate, run in this directory:",
    ...record.files.map(({ sha256, name }) => `  echo '${sha256}  ${name}' | sha256sum -c`),
    "",
    "To unpack the backup, run in this directory:",
    "  umask 077",
    ...record.files.map((file) => `  ${open(file)}`),
    "",
    ...(isEncrypted ? ["KEY_FILE is the age identity file for one of these public keys:"] : []),
    ...record.recipients.map((recipient) => `  ${recipient}`),
    "This backup contains private keys and every Secret in the cluster. Store it securely.",
  ].join("\n")}\n`;
}
