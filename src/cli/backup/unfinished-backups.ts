// Points out files that are newer than the newest backup and have no record, because a deleted record would otherwise go unnoticed.

import { timeOfBackupId } from "../../backup/policy-record";
import { type PolicyBackups, recordName, unrecordedIds } from "../../backup/repository";
import { advice, quorate } from "../../core/advice";
import { type Finding, note } from "../../core/finding";

export function unfinishedFindings({ records, objects }: PolicyBackups): readonly Finding[] {
  const newestMs = Math.max(...records.map(({ id }) => timeOfBackupId(id)));
  const cause = `this backup has files but no ${recordName}: it is still being written, its run was killed, or the record was deleted`;
  const nextStep = advice`if no backup is running, run ${quorate("backup", "create")}`;
  return unrecordedIds(objects)
    .filter((id) => timeOfBackupId(id) > newestMs)
    .map((id) => note("backup-unfinished", id, cause, { nextStep }));
}
