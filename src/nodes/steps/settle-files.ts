// The step that ends file changes: it removes their records, or marks them as rejected. The archived copies stay.

import { disturbsNothing } from "../../core/disturbance";
import { quoteWord } from "../../core/quote";
import { noOutputExpected, stopOnError } from "../../core/step-kind";
import { type FileRecord, recordDirectory, recordPath } from "../files/record";
import { diskOf, withDisk } from "../world/disk";
import type { NodeStepBase, NodeStepKind } from "./step-kind";

interface SettleFilesStep extends NodeStepBase {
  readonly kind: "settleFiles";
  readonly archiveDirectory: string;
  /** The records as they were observed. If one has changed since, the step changes nothing. */
  readonly records: readonly Pick<FileRecord, "path" | "writtenAtSeconds">[];
  readonly as: "finished" | "rejected";
}

export const settleFiles: NodeStepKind<SettleFilesStep, "settleFileRecords"> = {
  kind: "settleFiles",
  effects: ["settleFileRecords"],
  needs: ["files", "services", "containers"],
  subject: pathList,
  disturbs: disturbsNothing,
  describe: (step) => `mark the change to ${pathList(step)} as ${step.as}`,
  variables: (step) => ({
    title: settleFiles.describe(step),
    isRejected: step.as === "rejected",
    settled: step.records.map((record) => ({ ...record, file: recordPath(step.archiveDirectory, record.path) })),
  }),
  guide: (step) => ({
    title: `Mark the change to ${pathList(step)} as ${step.as}`,
    expected: noOutputExpected,
    verification: {
      command: `grep -rh . ${quoteWord(recordDirectory(step.archiveDirectory))}`,
      shows: step.as === "rejected" ? "the state rejected" : "no record of the change",
    },
    stop: stopOnError,
  }),
  findChange(world, step) {
    const { records } = diskOf(world, step.node);
    const changed = step.records.find(
      ({ path, writtenAtSeconds }) => records[path]?.writtenAtSeconds !== writtenAtSeconds,
    );
    return changed && `the record of ${changed.path} has changed since it was observed`;
  },
  act(world, step) {
    const records = { ...diskOf(world, step.node).records };
    for (const { path } of step.records) {
      const record = records[path];
      if (record !== undefined && step.as === "rejected") records[path] = { ...record, state: "rejected" };
      else delete records[path];
    }
    return { world: withDisk(world, step.node, { records }) };
  },
};

function pathList({ records }: SettleFilesStep): string {
  return records.map(({ path }) => path).join(", ");
}
