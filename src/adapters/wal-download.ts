// Copies the write-ahead log of an etcd member, and optionally its database, to this machine (templates/etcd/probe/read-wal.hbs).

import { createWriteStream, readFileSync } from "node:fs";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import { createGunzip } from "node:zlib";
import { oneLine } from "../core/printable";
import type { StepOutcome } from "../core/step";
import { renderTemplate } from "../core/template";
import { throwIfFull } from "./disk-full";
import { type RunScript, transferSecondsMax } from "./script-run";

/** Copies the WAL files of `directory` on the node into the local directory `into`. The last record may be cut off. */
export async function downloadWal(
  link: { readonly run: RunScript },
  directory: string,
  into: string,
  snapDirectory?: string,
): Promise<StepOutcome> {
  if (snapDirectory !== undefined) {
    const database = await download(link, { directory: snapDirectory, file: "db" }, join(into, "db"));
    if (database.kind !== "done") return database;
  }
  const listing = join(into, "listing");
  const listed = await download(link, { directory, file: "" }, listing);
  if (listed.kind !== "done") return listed;
  const files = readFileSync(listing, "latin1").match(/(?<=^\.\/)[0-9a-f]{16}-[0-9a-f]{16}\.wal$/gm) ?? [];
  if (files.length === 0) return { kind: "failed", message: `${directory} has no WAL files` };
  for (const file of files) {
    const outcome = await download(link, { directory, file }, join(into, file));
    if (outcome.kind !== "done") return outcome;
  }
  return { kind: "done" };
}

async function download(
  link: { readonly run: RunScript },
  source: { readonly directory: string; readonly file: string },
  path: string,
): Promise<StepOutcome> {
  const output = createGunzip();
  const writing = pipeline(output, createWriteStream(path, { mode: 0o600, flags: "wx" })).then(
    () => undefined,
    (error: Error) => error,
  );
  const run = await link.run(renderTemplate("etcd/probe/read-wal", source), transferSecondsMax, { output });
  // The stream is still open if the script never started.
  if (!output.writableEnded) output.destroy();
  const writeError = await writing;
  throwIfFull(writeError, path);
  const isCopied = !("kind" in run) && run.exitCode === 0 && writeError === undefined;
  if (isCopied) return { kind: "done" };
  const reasons = ["kind" in run ? run.message : oneLine(run.stderr), writeError?.message].filter(Boolean).join("; ");
  const message = `could not copy ${join(source.directory, source.file)}: ${reasons || "the transfer did not finish"}`;
  return { kind: "failed", message };
}
