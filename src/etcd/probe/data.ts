// Parses the data section of the probe output. The section reports the state of each etcd data directory on a node. This covers the
// declared directory and those found in a manifest. For a declared member, it also reports the cluster and member IDs in the data.

import { factsOf, pemOfBlocks, readCertificates } from "../../certificates/pem";
import { knownFields } from "../../core/known-fields";
import { decodeText, type ProbeRecord, recordsOf, valuesOf } from "../../core/probe-output";
import type { EtcdDataObservation } from "../../nodes/observation";
import { isSameId, parseHexId } from "../member-id";
import type { EtcdData } from "../observation";
import { noWalHeader } from "../storage-observation";
import { parseDisks } from "./disks";
import { readJsonLine, snapshotStatus } from "./json-reader";
import { peerUrlsInChanges } from "./logged-members";
import { type ToolOutput, whyUnknown } from "./tool-output";
import { isBlankLog, parseCreationTime, parseWalHead } from "./wal-identity";

const states = ["present", "empty", "member-directory-only", "missing", "incomplete"] as const;

/** Returns the directories that are declared or found in a manifest. `detail` is the observed content or the read error. */
function directoriesIn(records: readonly ProbeRecord[]) {
  return valuesOf(records, "directory").map(([origin, directory, word, detail, wal]) => {
    const state: EtcdData["state"] = states.find((known) => known === word) ?? "unknown";
    return {
      isDeclared: origin === "declared",
      directory: decodeText(directory),
      walDirectory: decodeText(wal ?? "") || undefined,
      state,
      detail: decodeText(detail),
    };
  });
}

/**
 * Parses the state of etcd's data on any node. Uses the declared directory, or else a directory from a manifest. Returns undefined if
 * there is neither. If there are several directories, reports the first one whose state is not "present", or else the first one.
 * @throws Error if a line of the output is incomplete.
 */
export function parseEtcdData(stdout: string): EtcdDataObservation | undefined {
  const records = recordsOf(stdout);
  const found = directoriesIn(records);
  const declared = found.filter(({ isDeclared }) => isDeclared);
  const candidates = declared.length > 0 ? declared : found;
  const data = candidates.find(({ state }) => state !== "present") ?? candidates[0];
  if (data === undefined) return undefined;
  const certificates = valuesOf(records, "certificate").flatMap(([path, blocks = ""]) => {
    const [certificate] = readCertificates(pemOfBlocks(blocks));
    if (certificate === undefined) return [];
    return [{ path: decodeText(path), notAfterSeconds: factsOf(certificate).notAfterSeconds }];
  });
  const { directory, walDirectory, state, detail } = data;
  // Incomplete data is not a usable member, and a bare member directory counts as empty.
  let simpleState: EtcdDataObservation["state"];
  if (state === "incomplete") simpleState = "unknown";
  else if (state === "member-directory-only") simpleState = "empty";
  else simpleState = state;
  const [encryption] = valuesOf(records, "encrypted").map(([files]) => ({ configurationFiles: linesOf(files) }));
  return {
    directory,
    state: simpleState,
    detail,
    ...(certificates.length === 0 ? {} : { certificates }),
    ...knownFields({ walDirectory, encryption }),
  };
}

function linesOf(encoded: string | undefined): string[] {
  return decodeText(encoded)
    .split("\n")
    .filter((line) => line !== "");
}

/** Parses the data directory of a declared member. @throws Error if a line of the output is incomplete. */
export function parseMemberData(output: ToolOutput | undefined): EtcdData {
  const records = output?.exitCode === 0 ? recordsOf(output.stdout) : [];
  const textsAt = (key: string) => valuesOf(records, key).map(([text]) => decodeText(text));
  const {
    directory = "",
    walDirectory,
    state = "unknown",
    detail = "",
  } = directoriesIn(records).find(({ isDeclared }) => isDeclared) ?? {};
  const [[head = ""] = []] = valuesOf(records, "wal-head");
  const [[owner] = []] = valuesOf(records, "owner");
  const disks = parseDisks(records);
  const [obstacle] = valuesOf(records, "obstacle").map(([why, nextStep]) => ({
    detail: decodeText(why),
    nextStep: decodeText(nextStep),
  }));
  const identity = parseWalHead(head);
  const offline = readJsonLine(textsAt("offline")[0] ?? "", snapshotStatus);
  const damage = textsAt("damage")[0]?.trim();
  // etcd writes a file's header before it gives the file its name. An empty head may be a failed call, and proves nothing.
  const lacksHeader = head !== "" && identity === undefined;
  const logDamage = textsAt("wal-damage")[0]?.trim() || (lacksHeader ? noWalHeader : undefined);
  const abandoned = valuesOf(records, "abandoned").flatMap(([time]) => positive(time) ?? []);
  const needsDetail = state === "unknown" || state === "incomplete";
  return {
    directory,
    state,
    isDeletedUnderProcess: valuesOf(records, "deleted").length > 0,
    isQuarantined: textsAt("quarantined").some((id) => isSameId(parseHexId(id), identity?.memberId)),
    detail: needsDetail ? detail || whyUnknown(output) : "",
    ...knownFields({
      owner,
      freeBytes: disks?.find(({ purpose }) => purpose === "data")?.freeBytes,
      walDirectory,
      innerArchive: textsAt("inner-archive")[0],
      disks,
      ...parseUser(records),
      writtenAtSeconds: positive(valuesOf(records, "written")[0]?.[0]),
      databaseBytes: positive(valuesOf(records, "database-bytes")[0]?.[0]),
      createdAtSeconds: parseCreationTime(valuesOf(records, "wal-start")[0]?.[0] ?? ""),
      ...parseDirectoryAge(records),
      isLogPurged: valuesOf(records, "wal-purged").length > 0 || undefined,
      lockedOutUserId: positive(valuesOf(records, "locked-out")[0]?.[0]),
      others: parseOtherData(records, identity),
      abandonedAtSeconds: abandoned.length === 0 ? undefined : abandoned,
      archives: parseArchives(records, textsAt("quarantined")),
      emptyPaths: textsAt("no-data").length === 0 ? undefined : [...textsAt("no-data")],
      divergedPaths: textsAt("diverged-data").length === 0 ? undefined : [...textsAt("diverged-data")],
      unmountedPaths: textsAt("unmounted-data").length === 0 ? undefined : [...textsAt("unmounted-data")],
      identity,
      // Absent when the tool could not read the database.
      offline,
      compactRevision: parseCompaction(records),
      damage: offline === undefined && damage !== "" ? damage : undefined,
      logDamage,
      clusterVersion: /^3\.[0-9]+\.0$/.exec(valuesOf(records, "cluster-version")[0]?.[0] ?? "")?.[0],
      images: valuesOf(records, "images").map(([names]) => linesOf(names))[0],
      logPeerUrls: textsAt("wal-changes").map(peerUrlsInChanges)[0],
      obstacle,
    }),
  };
}

/** Takes the highest revision, because a free page may contain an older one. */
function parseCompaction(records: readonly ProbeRecord[]): number | undefined {
  const revisions = valuesOf(records, "compaction").flatMap(([hex = ""]) =>
    /^000[0-9a-f]{13}5f$/.test(hex) ? Number.parseInt(hex.slice(0, -2), 16) : [],
  );
  return Math.max(0, ...revisions) || undefined;
}

function parseDirectoryAge(
  records: readonly ProbeRecord[],
): Pick<EtcdData, "directoryCreatedAtSeconds" | "directoryMarks"> {
  const [created, generation, modified] = ["wal-created", "wal-generation", "member-modified"].map((key) =>
    positive(valuesOf(records, key)[0]?.[0]),
  );
  const lasting = [created, generation].filter((mark) => mark !== undefined);
  if (lasting.length > 0) return { directoryCreatedAtSeconds: created, directoryMarks: lasting };
  return modified === undefined ? {} : { directoryMarks: [modified] };
}

/** Parses the output of templates/etcd/parts/etcd-user.hbs. */
function parseUser(records: readonly ProbeRecord[]): Pick<EtcdData, "unprepared" | "ownerObstacle"> {
  const [[user, ownerId, owner] = []] = valuesOf(records, "user");
  if (user === undefined) return {};
  const reported = valuesOf(records, "unprepared").flat();
  const directories = (["data", "wal"] as const).filter((directory) => reported.includes(directory));
  const canPrepare = directories.length > 0 && /^\d{1,10}$/.test(user);
  const unprepared = canPrepare ? { userId: Number(user), directories } : undefined;
  if (ownerId === "unknown") return { unprepared, ownerObstacle: `its owner ${decodeText(owner)} does not exist` };
  if (user === "0" || user === ownerId) return { unprepared };
  return { unprepared, ownerObstacle: `its owner would be ${decodeText(owner)}, but etcd runs as user ${user}` };
}

function positive(digits = ""): number | undefined {
  return /^[1-9]\d{0,14}$/.test(digits) ? Number(digits) : undefined;
}

/** Parses the output of templates/etcd/parts/other-data.hbs. */
function parseOtherData(records: readonly ProbeRecord[], own: EtcdData["identity"]): EtcdData["others"] {
  const pathsAt = (key: string): readonly string[] => valuesOf(records, key).map(([path = ""]) => decodeText(path));
  const others = valuesOf(records, "other-data").flatMap((values) => {
    const [path = "", time, head = "", start = ""] = values.map((value) => decodeText(value));
    const writtenAtSeconds = positive(time);
    const { clusterId, memberId } = parseWalHead(head) ?? {};
    const isOwn = clusterId === own?.clusterId && memberId === own?.memberId;
    // The path is printed in a command, between backticks.
    if (writtenAtSeconds === undefined || clusterId === undefined || /[`\p{C}]/u.test(path)) return [];
    return [
      {
        path,
        writtenAtSeconds,
        clusterId,
        ...knownFields({
          createdAtSeconds: isBlankLog(start) ? writtenAtSeconds : parseCreationTime(start),
          isNamed: pathsAt("named-data").includes(path) || undefined,
          isNewer: (isOwn && pathsAt("newer-data").includes(path)) || undefined,
        }),
      },
    ];
  });
  return others.length === 0 ? undefined : [...new Map(others.map((other) => [other.path, other])).values()];
}

function parseArchives(records: readonly ProbeRecord[], quarantined: readonly string[]): EtcdData["archives"] {
  const archives = valuesOf(records, "archived-data").flatMap((values) => {
    const [path = "", time, head = ""] = values.map((value) => decodeText(value));
    const writtenAtSeconds = positive(time);
    const { clusterId, memberId } = parseWalHead(head) ?? {};
    const isBad = quarantined.some((id) => isSameId(parseHexId(id), memberId));
    if (writtenAtSeconds === undefined || clusterId === undefined || isBad || /[`\p{C}]/u.test(path)) return [];
    return [{ path, writtenAtSeconds, clusterId }];
  });
  return archives.length === 0 ? undefined : archives.sort((a, b) => b.writtenAtSeconds - a.writtenAtSeconds);
}
