// The resource quorate:index:ControlPlaneBackup in the state of an earlier release. It can be read and forgotten, but not declared.

import { z } from "zod";
import { backupStackRemoved } from "../core/backup-stack-removed";
import { unsupportedError } from "../core/errors";
import type { ResourceType } from "./resource";

const refuse = (): Promise<never> => Promise.reject(unsupportedError(backupStackRemoved));

export const removedBackupResource: ResourceType = {
  name: "ControlPlaneBackup",
  schema: z.looseObject({}),
  check: () => ({ kind: "invalid", problems: [backupStackRemoved] }),
  read: async (inputs, { recorded }) => ({ inputs, outputs: recorded, reasons: [backupStackRemoved] }),
  declaredInputs: (inputs) => inputs,
  diff: () => [],
  steps: async () => [],
  preview: refuse,
  converge: refuse,
};
