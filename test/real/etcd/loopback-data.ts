// Produces the output of the probe's data section for a loopback member.

import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { renderTemplate } from "../../../src/core/template";
import type { ToolOutput } from "../../../src/etcd/probe/tool-output";
import { sectionLine } from "../../readers/probe-text";
import { runTool } from "./loopback-cluster";

/** Returns the section's lines. `util` is the tool that reads the database of a stopped member. */
export function describeData(
  directory: string,
  archive: string,
  util: string,
  isDown: boolean,
  isStopped: boolean,
): string {
  const member = join(directory, "member");
  const wal = join(member, "wal");
  const logs = existsSync(wal) ? readdirSync(wal).filter((file) => file.endsWith(".wal")) : [];
  const database = join(member, "snap", "db");
  const isPresent = logs.length > 0 && existsSync(database);
  const isBlank = !existsSync(member) || readdirSync(member).length === 0;
  const blank = existsSync(member) ? "member-directory-only" : "empty";
  const state = isPresent ? "present" : isBlank ? blank : "incomplete";
  const newest = logs.sort().at(-1);
  const head = newest === undefined ? "" : readFileSync(join(wal, newest)).subarray(0, 512).toString("base64");
  const isOffline = isPresent && isDown && isStopped;
  const marks = existsSync(archive)
    ? readdirSync(archive).flatMap((file) => /^quarantined-(\w+)$/.exec(file)?.[1] ?? [])
    : [];
  return [
    `directory declared ${Buffer.from(directory).toString("base64")} ${state} \n`,
    !isStopped && !isPresent && !isDown ? "deleted\n" : "",
    ...marks.map((mark) => sectionLine("quarantined", mark)),
    head === "" ? "" : `wal-head ${head}\n`,
    isOffline ? sectionLine("offline", runTool(util, ["snapshot", "status", database, "-w", "json"]).stdout) : "",
  ].join("");
}

/** Runs the probe's reader of raft snapshots and write-ahead logs. */
export function readLoggedMembers(directory: string): ToolOutput {
  const script = `data=$1 wal_directory=$1/member/wal\n${renderTemplate("etcd/parts/logged-members", {})}\nlogged_members`;
  return runTool("sh", ["-c", script, "sh", directory], 60_000);
}
