// Names a restore, and remembers the name until the restore is recorded in the stack's state. The name determines the new cluster's ID, so
// an interrupted restore resumes only under the same name, and a new restore must never reuse one.

import { randomBytes } from "node:crypto";
import { existsSync, mkdirSync, readFileSync } from "node:fs";
import { dirname } from "node:path";
import { z } from "zod";
import { replaceFile } from "../../core/durable-file";
import { parsedJson } from "../../core/json";
import { etcdRestoreSchema } from "../../etcd/declaration";
import { forgetPendingRestore, pendingFileOf } from "../../stack/pending-restore";
import type { RestoreSession } from "./session";
import type { RestoreData } from "./source";

const pendingSchema = z.object({
  name: etcdRestoreSchema.shape.name,
  /** The control plane, the source and the cluster that the state recorded when the restore started. */
  subject: z.string(),
});

export interface NamedRestore {
  readonly name: string;
  readonly isResumed: boolean;
  /** Call this before the first change. */
  remember(): void;
  forget(): void;
}

export function nameRestore({ stack, site }: RestoreSession, source: Pick<RestoreData, "key" | "title">): NamedRestore {
  const file = pendingFileOf(stack);
  const subject = [site.resource, source.key, site.history().lastClusterId ?? "unrecorded"].join(", ");
  const pending = existsSync(file) ? pendingSchema.safeParse(parsedJson(readFileSync(file, "utf8"))).data : undefined;
  const resumed = pending?.subject === subject ? pending.name : undefined;
  const day = new Date().toISOString().slice(0, 10).replaceAll("-", "");
  const name = resumed ?? `${day}-${randomBytes(4).toString("hex")}`;
  return {
    name,
    isResumed: resumed !== undefined,
    remember: () => {
      mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
      replaceFile(file, `${JSON.stringify({ name, subject, source: source.title })}\n`, { backup: false });
    },
    forget: () => forgetPendingRestore(stack),
  };
}
