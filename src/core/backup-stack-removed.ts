// The error for a stack that still declares a backup stack. A timer may run it, so it must never pass for a backup that was taken.

export const backupStackRemoved =
  "backup stacks were removed, so this stack takes no backup; declare `backupPolicy` for the control plane, run `quorate backup schedule`, and then remove the backup stack with `quorate destroy`, or its ControlPlaneBackup from your program; its backups stay and can still be restored (docs/upgrading.md#replace-a-backup-stack)";
