// Copies the write-ahead log of a running etcd member to this machine (templates/etcd/probe/read-wal.hbs).

import { randomBytes } from "node:crypto";
import { createWriteStream, readFileSync } from "node:fs";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import { createGunzip } from "node:zlib";
import { oneLine } from "../core/printable";
import type { StepOutcome } from "../core/step";
import { renderTemplate } from "../core/template";
import type { NodeShell } from "./node-shell";

const fileSecondsMax = 600;
/** Limits what a login script may print before the marker. */
const noiseBytesMax = 64 * 1024;

/** Copies the WAL files of `directory` on the node into the local directory `into`. The last record may be cut off. */
export async function downloadWal(
  shell: Pick<NodeShell, "openChannel">,
  directory: string,
  into: string,
): Promise<StepOutcome> {
  const listing = join(into, "listing");
  const listed = await download(shell, { directory, file: "" }, listing);
  if (listed.kind !== "done") return listed;
  const files = readFileSync(listing, "latin1").match(/(?<=^\.\/)[0-9a-f]{16}-[0-9a-f]{16}\.wal$/gm) ?? [];
  if (files.length === 0) return { kind: "failed", message: `${directory} has no WAL files` };
  for (const file of files) {
    const outcome = await download(shell, { directory, file }, join(into, file));
    if (outcome.kind !== "done") return outcome;
  }
  return { kind: "done" };
}

async function download(
  shell: Pick<NodeShell, "openChannel">,
  source: { readonly directory: string; readonly file: string },
  path: string,
): Promise<StepOutcome> {
  const marker = `@${randomBytes(16).toString("hex")}`;
  const channel = await shell.openChannel(renderTemplate("etcd/probe/read-wal", { ...source, marker }), fileSecondsMax);
  if ("kind" in channel) return { kind: "failed", message: channel.message };
  // The timer also keeps this process alive, which a channel does not.
  const timer = setTimeout(() => channel.output.destroy(new Error("timed out")), fileSecondsMax * 1000);
  try {
    const file = createWriteStream(path, { mode: 0o600, flags: "wx" });
    await pipeline(afterLine(channel.output, marker), createGunzip(), file);
    return { kind: "done" };
  } catch (error) {
    await channel.close();
    const reason = oneLine((await channel.ended).stderr) || (error instanceof Error ? error.message : String(error));
    return { kind: "failed", message: `could not copy ${join(source.directory, source.file)}: ${reason}` };
  } finally {
    await channel.close();
    clearTimeout(timer);
  }
}

async function* afterLine(output: AsyncIterable<Buffer>, marker: string): AsyncIterable<Buffer> {
  let before: Buffer | undefined = Buffer.alloc(0);
  for await (const chunk of output) {
    if (before === undefined) {
      yield chunk;
      continue;
    }
    before = Buffer.concat([before, chunk]);
    const at: number = before.indexOf(`${marker}\n`);
    if (at >= 0) {
      yield before.subarray(at + marker.length + 1);
      before = undefined;
    } else if (before.length > noiseBytesMax) throw new Error("the node printed too much output");
  }
  if (before !== undefined) throw new Error("the node printed nothing");
}
