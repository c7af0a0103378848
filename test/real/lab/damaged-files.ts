// Ways to damage an etcd member's files on a lab host, and the restore command that a refusal prints.

import { expect } from "chai";

const [log, database] = ["/var/lib/etcd/member/wal/*.wal", "/var/lib/etcd/member/snap/db"];

function fill(files: string, device: "zero" | "urandom", pages: number): string {
  return `for file in ${files}; do dd if=/dev/${device} of="$file" bs=4k count=${pages} conv=notrunc status=none; done`;
}

export const damages = {
  "both files are overwritten": `${fill(log, "urandom", 2000)}; ${fill(database, "urandom", 4000)}`,
  "the start of the log is zeroed": fill(log, "zero", 1),
  "both files are cut short": `truncate -s 10 ${log}; truncate -s 4096 ${database}`,
  "the database is overwritten": fill(database, "urandom", 100),
} as const;

/** Freezes etcd first, so that it writes nothing over the damage. */
export function damageAndKill(damage: keyof typeof damages): string {
  return `pid=$(pidof etcd); kill -STOP $pid; ${damages[damage]}; kill -KILL $pid`;
}

/** Returns the arguments of the first printed `quorate restore` command that has this option. */
export function printedRestore(output: string, option: string): readonly string[] {
  const commands = [...output.matchAll(/`quorate (restore [^`]*)`/g)].map(([, words = ""]) => words.split(" "));
  return commands.find((words) => words.includes(option)) ?? expect.fail(`no restore with ${option} in:\n${output}`);
}
