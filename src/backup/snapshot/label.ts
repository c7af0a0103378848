// The label of a copy of etcd's data: a file next to it that says whose data it is. It holds no secret, so it is read without a key.

import { existsSync, readFileSync } from "node:fs";
import { z } from "zod";
import { replaceFile } from "../../core/durable-file";
import { isRecoveryError } from "../../core/errors";
import { parsedJson } from "../../core/json";
import { knownFields } from "../../core/known-fields";
import type { EtcdDeclaration } from "../../etcd/declaration";
import { type CopyIdentity, copyIdentitySchema } from "../../etcd/identity";
import { kubeSystemKey, kubeSystemOf } from "../../etcd/probe/kube-system";
import { openSnapshot } from "../../etcd-data/snapshot";
import type { BackupRecord } from "../backup";
import { idsOf, membersOf } from "./members";

export const labelSuffix = ".json";

const labelSchema = z.object({
  version: z.literal(1),
  identity: copyIdentitySchema,
  heldFor: z.string().optional(),
  revision: z.number().optional(),
  recipients: z.array(z.string()).readonly().optional(),
});

export type Label = Omit<z.infer<typeof labelSchema>, "version">;

/** Returns undefined for a file without a readable label, such as one that release 0.4.0 or earlier has stored. */
export function readLabel(file: string): Label | undefined {
  const path = `${file}${labelSuffix}`;
  return existsSync(path) ? labelSchema.safeParse(parsedJson(readFileSync(path, "utf8"))).data : undefined;
}

export function writeLabel(file: string, label: Label): void {
  replaceFile(`${file}${labelSuffix}`, `${JSON.stringify({ ...label, version: 1 })}\n`, { backup: false });
}

/** Adds what an unencrypted snapshot shows of its cluster. A damaged file shows nothing. */
export function identityOfFile(
  file: string,
  etcd: EtcdDeclaration,
  known: CopyIdentity | undefined = readLabel(file)?.identity,
): CopyIdentity {
  try {
    const snapshot = openSnapshot(file);
    try {
      const memberIds = [...idsOf(membersOf(snapshot))];
      return { ...known, memberIds, kubeSystem: kubeSystemOf(snapshot.get(kubeSystemKey(etcd))) };
    } finally {
      snapshot.close();
    }
  } catch (error) {
    if (isRecoveryError(error)) return known ?? {};
    throw error;
  }
}

/** Returns what a backup's record says of its cluster. */
export function identityOfBackup({ clusterId, identity }: Pick<BackupRecord, "clusterId" | "identity">): CopyIdentity {
  const { createdAtSeconds, marks, etcdCaKeyIds = {}, kubeSystem } = identity ?? {};
  return {
    clusterId,
    caKeyIds: Object.values(etcdCaKeyIds).flat(),
    ...(createdAtSeconds !== undefined && { createdBySeconds: createdAtSeconds, startedEmpty: true }),
    ...knownFields({ marks, kubeSystem: kubeSystem && { uid: kubeSystem.uid } }),
  };
}
