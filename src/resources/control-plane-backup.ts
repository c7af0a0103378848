// Tells a program that still declares a backup stack how to upgrade.

import * as pulumi from "@pulumi/pulumi";
import { backupStackRemoved } from "../core/backup-stack-removed";

/** @deprecated Removed: it always throws. Set `backupPolicy` on the ControlPlane. */
export class ControlPlaneBackup {
  constructor(..._arguments: readonly unknown[]) {
    throw new pulumi.RunError(backupStackRemoved);
  }
}
