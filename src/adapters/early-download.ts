// Downloads a large snapshot while the node still saves it. The download step that follows keeps this copy only if it matches the
// checksum that the node has verified, and otherwise downloads the file again. So a failure here costs only time.

import { randomBytes } from "node:crypto";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { addAbortSignal, type Writable } from "node:stream";
import { renderFollowScript } from "../control-plane/text/step-script";
import { replaceFileFromStream } from "../core/durable-file";
import type { FileSums, LocalFile, TransferOutcome } from "../core/step";
import type { EtcdCollectSnapshotStep } from "../etcd/steps/collect-snapshot";
import type { EtcdSaveSnapshotStep } from "../etcd/steps/save-snapshot";
import { localFiles, partialFileMarker } from "./local-files";
import { newBoundary, type RunScript, transferSecondsMax } from "./script-run";

/** A smaller snapshot is saved before a second channel is open. */
const databaseBytesMin = 64 * 1024 * 1024;

export class EarlyDownload {
  private readonly file: string;
  private readonly sums: Promise<FileSums | undefined>;
  private readonly discarded = new AbortController();

  /** Starts the download, unless none will follow or it would save no time. */
  static start(run: RunScript, step: EtcdSaveSnapshotStep): EarlyDownload | undefined {
    const { downloadDirectory, databaseBytes, isOfFiles } = step;
    if (downloadDirectory === undefined || isOfFiles === true || databaseBytes < databaseBytesMin) return undefined;
    return new EarlyDownload(run, step, downloadDirectory);
  }

  private constructor(run: RunScript, step: EtcdSaveSnapshotStep, directory: string) {
    this.file = join(directory, `${partialFileMarker}${randomBytes(6).toString("hex")}`);
    const fill = (output: Writable) => {
      addAbortSignal(this.discarded.signal, output);
      return run(renderFollowScript(step, newBoundary()), transferSecondsMax, { output });
    };
    this.sums = localFiles
      .write({ path: this.file }, fill, (result) => !("kind" in result) && result.exitCode === 0, {})
      .then((written) => (written.kind === "kept" ? written.sums : undefined));
  }

  /** Moves the copy to `into`. Returns undefined if the snapshot must be downloaded again. */
  async finish(step: EtcdCollectSnapshotStep, into: LocalFile): Promise<TransferOutcome | undefined> {
    try {
      const sums = await this.sums;
      if (sums === undefined) return undefined;
      // guard: early-download-wrong-checksum
      if (sums.sha256 !== step.sha256) return undefined;
      await replaceFileFromStream(into.path, async () => true, { temporary: this.file });
      return { kind: "done", ...sums };
    } catch {
      // The ordinary download reports a problem with this machine's disk.
      return undefined;
    } finally {
      await this.discard();
    }
  }

  async discard(): Promise<void> {
    this.discarded.abort();
    await this.sums;
    rmSync(this.file, { force: true });
  }
}
