// Detects an exhausted kernel limit: inotify, open files, processes, keys or tracked connections.

import { quoteWord } from "../../core/quote";
import type { Cause, CauseFinding } from "../cause";
import { listNames, matchNodeError, matchServerErrors } from "../log-search";
import type { NodeFacts } from "../node-facts";

interface Limit {
  readonly name: string;
  readonly pattern: RegExp;
  /** Returns the next step. `unit` is the unit whose processes reach the limit. */
  advise(unit: string): string;
}

/** The command never lowers a limit: it sets twice the current value, plus `extra`. */
const raise = (key: string, extra: number, unit: string) =>
  `raise it with \`sysctl -w ${quoteWord(key)}=$(($(sysctl -n ${quoteWord(key)}) * 2 + ${extra}))\`, save the value in /etc/sysctl.d, then run \`systemctl restart ${quoteWord(unit)}\``;

/** Most specific first. inotify reports its limits as EMFILE and ENOSPC. Sources: inotify_init(2), inotify_add_watch(2), fork(2). */
const limits: readonly Limit[] = [
  {
    name: "inotify watches (fs.inotify.max_user_watches)",
    pattern: /(?:inotify|fsnotify|watch).{0,300}?no space left on device/i,
    advise: (unit) => raise("fs.inotify.max_user_watches", 524288, unit),
  },
  {
    name: "inotify instances (fs.inotify.max_user_instances)",
    pattern: /(?:inotify|fsnotify|watcher|cni conf monitor).{0,300}?too many open files/i,
    advise: (unit) => raise("fs.inotify.max_user_instances", 1024, unit),
  },
  {
    name: "open files of the system (fs.file-max)",
    pattern: /too many open files in system/i,
    advise: (unit) => raise("fs.file-max", 1000000, unit),
  },
  {
    name: "open files",
    pattern: /too many open files/i,
    advise: (unit) =>
      `raise it with \`mkdir -p /etc/systemd/system/${quoteWord(unit)}.service.d && printf '[Service]\\nLimitNOFILE=1048576\\n' > /etc/systemd/system/${quoteWord(unit)}.service.d/zz-open-files.conf\`, then run \`systemctl daemon-reload && systemctl restart ${quoteWord(unit)}\`; if the stack declares files, capture the new one; a container gets the new limit when it restarts`,
  },
  {
    name: "processes and threads",
    pattern:
      /failed to create new OS thread|fatal error: newosproc|(?:pthread_create failed|fork|clone|spawn).{0,200}?resource temporarily unavailable/i,
    advise: (unit) =>
      `find the process with the most threads with \`ps -eo nlwp,pid,comm --sort=-nlwp | head\` and stop it; if there is none, raise the limit that is too low: TasksMax of ${unit}, the kubelet's podPidsLimit, or kernel.pid_max`,
  },
  {
    name: "kernel keys (kernel.keys.root_maxkeys)",
    pattern: /session key.{0,100}?disk quota exceeded/i,
    advise: (unit) => raise("kernel.keys.root_maxkeys", 1000000, unit),
  },
];

export const kernelLimit: Cause = {
  code: "kernel-limit",
  blocksStart: { shownBy: "log", error: /too many open files|no space left|quota exceeded/i },
  explanation: {
    meaning:
      "A program fails, because a kernel limit is reached: inotify, open files, processes, keys or tracked connections.",
    cause: "The limit is too low for the number of pods on the node, or a process leaks the resource.",
    act: "Raise the limit that the finding names, and save the new value for the next boot. If it is reached again, find the process that leaks.",
  },
  find: (node) => [...findLoggedLimit(node), ...findFullConntrack(node)],
};

function findLoggedLimit(node: NodeFacts): readonly CauseFinding[] {
  for (const { name, pattern, advise } of limits) {
    const found = matchNodeError(node, pattern) ?? matchInServers(node, pattern);
    if (found === undefined) continue;
    const { about, unit, effect, line } = found;
    return [{ about, cause: `${effect}: the limit of ${name} is reached`, evidence: line, nextStep: advise(unit) }];
  }
  return [];
}

function matchInServers(node: NodeFacts, pattern: RegExp) {
  const all = matchServerErrors(node, pattern);
  const [first] = all;
  if (first === undefined) return undefined;
  const { server, line } = first;
  // A container inherits its limits from the runtime.
  const runtime = node.usesContainerd ? "containerd" : "crio";
  const unit = node.pod(server.name) === undefined ? server.name : runtime;
  const effect = `${listNames(all.map((found) => found.server))} cannot run`;
  return { about: all.length > 1 ? "runtime" : server.name, unit, effect, line };
}

function findFullConntrack({ clues }: NodeFacts): readonly CauseFinding[] {
  const { entries = 0, entriesMax = 0 } = clues.room?.conntrack ?? {};
  // Entries expire all the time, so a full table is rarely seen at exactly its maximum.
  if (entriesMax === 0 || entries < entriesMax * 0.99) return [];
  return [
    {
      about: "host",
      cause: "the connection tracking table is full, so the kernel drops new connections",
      evidence: `${entries} of ${entriesMax} entries are in use`,
      nextStep: `raise the limit with \`sysctl -w net.netfilter.nf_conntrack_max=${entriesMax * 4}\`, and set conntrack.min in kube-proxy's configuration, because kube-proxy resets the limit when it starts`,
    },
  ];
}
