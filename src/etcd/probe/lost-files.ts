// Recognizes files that have taken the place of a running member's files. They look intact, but get none of the member's writes.

import { directoryMismatch } from "../directories";
import type { EffectiveSettings } from "../effective-settings";
import type { EtcdData } from "../observation";
import type { MemberProbe, RunnerReader } from "./runners/runner-reader";

/** Corrects `isDeletedUnderProcess` for a directory with data. `running` has the directories that the process was started with. */
export function withReplacedFiles(
  data: EtcdData,
  running: Pick<EffectiveSettings, "dataDirectory" | "walDirectory"> | undefined,
  probe: MemberProbe,
  reader: RunnerReader,
): EtcdData {
  if (data.state !== "present") return data;
  // A member that was started on other directories will find its files again.
  const used = running && { dataDirectory: running.dataDirectory, walDirectory: running.walDirectory };
  const isElsewhere = used !== undefined && directoryMismatch("etcd", used, probe.settings) !== undefined;
  const isReplaced = data.isDeletedUnderProcess || reader.hasFormerDirectory?.(probe) === true;
  return { ...data, isDeletedUnderProcess: isReplaced && !isElsewhere };
}
