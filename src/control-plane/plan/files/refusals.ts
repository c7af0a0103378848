// The reasons not to change a file.

import { type Advice, advice, commandFor, configKey, doing, quorate } from "../../../core/advice";
import type { Consents } from "../../../core/consent";
import type { Risk } from "../../../core/consent/risk";
import { memoized } from "../../../core/memoized";
import { findMovedData } from "../../../etcd/plan/assess/moved-data";
import { describeFileDrift, type FileDrift, isFileDrift } from "../../../nodes/files/drift";
import { observedFile, observedService, observedUnit, readerStart, readersOf } from "../../../nodes/files/readers";
import { valueIn } from "../../../nodes/observation";
import { isAlteredProgram, unreadFiles } from "../../../nodes/plan/file-drift";
import { aboutNode, type Blocker } from "../../control-plane-plan";
import { declaredAt, isEncryptionFile, readersAt, valuable } from "./changes";
import {
  type FileChange,
  type FileNode,
  hasLostPeers,
  hasUnreadFiles,
  isPod,
  isWorking,
  memberOf,
  openRecords,
  runsPods,
  statusOf,
} from "./components";
import { hasDriftAt, podAt, rejectionsOn } from "./manifests";
import { isMissingInput } from "./missing-inputs";
import { isUnloaded } from "./verification";

export function unreadBlockers({ node, declared }: Pick<FileNode, "node" | "declared">): readonly Blocker[] {
  return unreadFiles(node, declared).map((what) => ({
    reason: "observation-unknown",
    where: node.node,
    section: "files",
    ...aboutNode(node.node, `could not read ${what}`),
    nextStep: advice`fix the error above on ${node.node}, then run ${quorate("preview")} again`,
  }));
}

export function packageBlockers(at: FileNode, drifts: readonly FileDrift[]): readonly Blocker[] {
  return drifts
    .filter(({ kind, path }) => kind !== "file-attributes" && declaredAt(at, path)?.kind === "packaged")
    .map((drift) => {
      const file = declaredAt(at, drift.path);
      const isAltered = file !== undefined && isAlteredProgram(at.node, drift.path, file);
      const act = drift.kind === "file-missing" ? "removed" : isAltered ? "changed" : undefined;
      const ifDeliberate =
        act === undefined ? "" : advice`; if the file was ${act} on purpose, run ${quorate("capture", "--update")}`;
      return {
        reason: "file-not-restorable",
        where: drift.node,
        message: `node ${drift.node}: ${describeFileDrift(drift)}, and the project has no copy of it`,
        nextStep: advice`reinstall the package that has ${drift.path}, then run ${quorate("up")}${ifDeliberate}`,
        nextActions: [
          { kind: "fix-node", node: drift.node, problem: "tools" },
          ...(act === undefined ? [] : [{ kind: "update-declaration" } as const]),
        ],
      };
    });
}

/** Returns the drift of the programs that are damaged, altered, gone or unknown. Their readers might not come back from a restart. */
// guard: restart-onto-lost-program
export function lostPrograms(at: FileNode): readonly FileDrift[] {
  const unknown = Object.entries(at.declared.files ?? {})
    .filter(([path]) => isProgram(path) && observedFile(at.node, path)?.state === "unknown")
    .map(
      ([path, file]): FileDrift => ({
        kind: "file-differs",
        node: at.node.node,
        path,
        readers: readersOf(file),
        changes: [],
      }),
    );
  return [...at.drifts.filter(isFileDrift), ...unknown]
    .filter(({ kind, path }) => kind === "file-differs" || (kind === "file-missing" && isProgram(path)))
    .filter(({ path }) => declaredAt(at, path)?.kind === "packaged");
}

function isProgram(path: string): boolean {
  return /\/s?bin\/|\/libexec\//.test(path);
}

/** Refuses a file that was taken back on any node, until that node's declared files change. Contents may differ between nodes. */
// guard: write-rejected-file
export function refuseRejected(
  at: FileNode,
  { path, atRisk }: FileChange,
  nodes: readonly FileNode[],
  consents: Consents,
): Blocker | undefined {
  const lastApiServer =
    atRisk.includes("kube-apiserver") && hasLostPeers(at, "kube-apiserver", nodes) ? at.node.node : undefined;
  for (const other of nodes) {
    const { node } = other;
    const record = rejectionsOn(other).find((candidate) => candidate.path === path);
    if (record === undefined || (record.state === "rejected" && !hasDriftAt(other, path))) continue;
    const isManifest = podAt(other, path) !== undefined;
    const pods = Object.entries(record.manifests ?? {}).flatMap(([pod, { old }]) => (old && !isManifest ? [pod] : []));
    const what = isManifest ? "manifest" : `file${record.manifests ? " or manifest" : ""}`;
    const along = pods.length === 0 ? "" : ` and the manifest of ${pods.join(" and ")}`;
    const refusal: Blocker = {
      reason: "file-rejected",
      where: node.node,
      message: `the change to ${path}${along} was taken back on ${node.node}, and is not made on any other node: ${record.cause}`,
      nextStep: advice`correct the declared ${what}, or run ${commandFor({ kind: "update-declaration" })} to keep the live one`,
    };
    const under = lastApiServer === undefined ? "" : `, under the last working API server on ${lastApiServer}`;
    const blocker = consents.ask(refusal, {
      kind: "rejected-file",
      where: node.node,
      facts: { path, triedAt: record.writtenAtSeconds, lastApiServer },
      summary: `try the rejected ${path} again${under}`,
    });
    if (blocker !== undefined) return blocker;
  }
  return undefined;
}

/** Refuses a change that could not be loaded safely. `isRepaired` checks whether the plan brings a lost file back. */
// guard: write-file-without-safe-restart
export function refuseUnloadable(
  at: FileNode,
  { path, restart, step }: FileChange,
  isRepaired: (path: string) => boolean,
): Blocker | undefined {
  const where = at.node.node;
  const refuse = (why: string, nextStep: Advice): Blocker => ({
    reason: "file-not-loadable",
    where,
    message: `node ${where}: not changing ${path}: ${why}`,
    nextStep,
    nextActions: [{ kind: "fix-node", node: where, problem: "settings" }],
  });
  const mode = step.kind === "setFileAttributes" && declaredAt(at, path)?.kind === "packaged" ? step.mode : undefined;
  if (isProgram(path) && mode !== undefined && !/[1357]/.test(mode.slice(1)))
    return refuse(
      `the program could not start with mode ${mode}`,
      advice`correct the declared mode, then run ${quorate("up")}`,
    );
  const moved = restart.some((reader) => reader === memberOf(at)) ? movedDataOf(at) : undefined;
  if (moved !== undefined)
    return refuse(
      `etcd keeps its data in ${moved}, and could start with older data in the declared directory`,
      advice`if the data was moved on purpose, set etcd.members.${where}.dataDirectory: ${moved} and run ${quorate("capture", "--update")}; otherwise correct the data directory on the node, and restart etcd`,
    );
  for (const reader of restart) {
    if (!isInstalled(at, reader))
      return refuse(
        `its reader ${reader} is neither declared nor found on the node`,
        advice`correct the file's \`services\` or \`pods\`, then run ${quorate("up")}`,
      );
    if (readerStart(at.node, reader) === undefined) continue;
    if (reader === "etcd" && memberOf(at) === undefined)
      return refuse(
        "etcd must restart to load it, and its quorum cannot be checked",
        advice`declare ${configKey("etcd")}, then run ${quorate("up")}`,
      );
    const unrepaired = isWorking(at, reader) ? lostFilesOf(at, reader).find((own) => !isRepaired(own)) : undefined;
    const input = missingInputs(at).find(({ readers }) => readers.includes(reader))?.path;
    const lost = input ?? unrepaired;
    if (lost !== undefined)
      return refuse(
        `${reader} must restart to load it, and may not start without ${lost}`,
        advice`put ${lost} back, then run ${quorate("up")}`,
      );
  }
  return undefined;
}

/** Refuses a restart that could end an API server whose encryption keys are only in its memory. `faulty` lists the key files that stay wrong. */
// guard: restart-reader-under-only-key
export function refuseWithoutKeys(
  at: FileNode,
  { path, restart, atRisk }: FileChange,
  faulty: readonly string[],
): Blocker | undefined {
  const keys = faulty.find((other) => isEncryptionFile(at, other));
  if (keys === undefined || !atRisk.includes("kube-apiserver") || !restart.some((name) => atRisk.includes(name)))
    return undefined;
  const where = at.node.node;
  return {
    reason: "file-not-loadable",
    where,
    message: `node ${where}: not changing ${path}: that could restart the API server, and ${keys} is not as declared`,
    nextStep: advice`follow the next step for ${keys}, then run ${quorate("up")}`,
    nextActions: [{ kind: "retry" }],
  };
}

function movedDataOf({ node, controlPlane }: FileNode): string | undefined {
  const etcd = valueIn(node.etcd);
  const member = controlPlane.etcd?.members[node.node];
  return etcd && member && findMovedData(etcd, member.name);
}

type Restart = Pick<FileChange, "path" | "readers" | "restart" | "atRisk">;

/** Returns the restarts for the files that are already written. A peer may have failed since. */
export function dueRestarts(at: FileNode): readonly Restart[] {
  const pending = openRecords(at).filter(({ state }) => state === "pending");
  return pending.map(({ path, restart, worked }) => ({
    path,
    readers: readersAt(at, path),
    restart: restart.filter((reader) => isUnloaded(at, pending, reader)),
    atRisk: valuable(
      at,
      worked.filter((name) => isWorking(at, name)),
    ),
  }));
}

/**
 * Refuses to restart a working reader while another node could not take over, or may already have failed with the same file. For a
 * manifest, the gate can tell both.
 */
// guard: restart-reader-without-peers
export function refuseWithoutPeers(
  at: FileNode,
  change: Restart,
  nodes: readonly FileNode[],
  consents: Consents,
): Blocker | undefined {
  const { path, atRisk } = change;
  // A pod that is recreated only as a test needs no peer.
  const restart = change.restart.filter((name) => !isPod(at, name) || change.readers.includes(name));
  if (podAt(at, path) !== undefined || !restart.some((reader) => atRisk.includes(reader))) return undefined;
  const where = at.node.node;
  const member = memberOf(at);
  const vital = atRisk.filter((name) => restart.includes(name) || name === member || name === "kube-apiserver");
  const unhealthy = Object.keys(at.controlPlane.nodes)
    .filter((name) => name !== where)
    .flatMap((name) => {
      const peer = nodes.find(({ node }) => node.node === name);
      const isSeen = peer !== undefined && !hasUnreadFiles(peer);
      const problem = isSeen ? findProblem(peer, vital, member) : "it could not be checked";
      return problem === undefined ? [] : [{ name, problem }];
    });
  const [first] = unhealthy;
  if (first === undefined) return undefined;
  const refusal: Blocker = {
    reason: "file-needs-healthy-peers",
    where,
    message: `node ${where}: not restarting ${restart.join(" and ")} for ${path} until ${first.name} is healthy: ${first.problem}`,
    nextStep: doing({ kind: "retry" }, advice`repair ${first.name}, then run ${quorate("up")}`),
  };
  if (restart.includes(member ?? "")) return refusal;
  const peer = unhealthy.map(({ name }) => name).join(" and ");
  const risks = restart.map(
    (reader): Risk => ({
      kind: "restart-without-peers",
      where,
      facts: { path, peer, incarnation: `${reader} ${readerStart(at.node, reader)}` },
      summary: `restart ${reader} for ${path}, although ${peer} could not take over`,
    }),
  );
  return consents.ask(refusal, ...risks);
}

function findProblem(peer: FileNode, components: readonly string[], member: string | undefined): string | undefined {
  const isDeclared = (name: string) => isPod(peer, name) || observedService(peer.node, name) !== undefined;
  const broken = components
    .flatMap((name) => (name === member ? (memberOf(peer) ?? []) : [name].filter(isDeclared)))
    .find((name) => !isWorking(peer, name));
  return (
    broken && `${broken} ${statusOf(peer, broken).state === "unknown" ? "could not be checked" : "is not working"}`
  );
}

function isInstalled(at: FileNode, reader: string): boolean {
  if (runsPods(reader) || reader === memberOf(at) || isPod(at, reader)) return true;
  const { version, startedAtSeconds } = observedUnit(at.node, reader) ?? {};
  return (observedService(at.node, reader) ?? version ?? startedAtSeconds) !== undefined;
}

function lostFilesOf(at: FileNode, reader: string): readonly string[] {
  return lostFiles(at).flatMap(([path, file]) => (readersOf(file).includes(reader) ? path : []));
}

const lostFiles = memoized(({ declared, node }: FileNode) =>
  Object.entries(declared.files ?? {})
    .filter(([, file]) => file.kind !== "configuration" && file.kind !== "shared")
    .filter(([path, file]) => {
      const live = observedFile(node, path);
      return live?.state !== "present" || live.damage !== undefined || isAlteredProgram(node, path, file);
    }),
);

const missingInputs = memoized(({ drifts }: FileNode) => drifts.filter(isMissingInput));
