// Recognizes a copy that has taken the place of a running member's files. It looks intact, but gets none of the member's writes.

import { directoryMismatch } from "../directories";
import type { EffectiveSettings } from "../effective-settings";
import type { EtcdData } from "../observation";
import type { MemberProbe, RunnerReader } from "./runners/runner-reader";

/** Reports such a copy as incomplete. `running` has the directories that the process was started with. */
export function withoutCopy(
  data: EtcdData,
  running: Pick<EffectiveSettings, "dataDirectory" | "walDirectory"> | undefined,
  probe: MemberProbe,
  reader: RunnerReader,
): EtcdData {
  if (data.state !== "present") return data;
  // A member that was started on other directories will find its files again.
  const used = running && { dataDirectory: running.dataDirectory, walDirectory: running.walDirectory };
  const isElsewhere = used !== undefined && directoryMismatch("etcd", used, probe.settings) !== undefined;
  const isCopy = !isElsewhere && (data.isDeletedUnderProcess || reader.hasFormerDirectory?.(probe) === true);
  if (!isCopy) return { ...data, isDeletedUnderProcess: false };
  const detail = "its files are not the ones that the running etcd writes to";
  return { ...data, state: "incomplete", isDeletedUnderProcess: true, detail };
}
