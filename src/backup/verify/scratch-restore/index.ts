// Proves a backup: restores its snapshot into a scratch etcd, starts an API server with its keys, and reads the objects back.

import { randomBytes } from "node:crypto";
import { statSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { scratchDirectory } from "../../../adapters/private-directory";
import { inputError, unsupportedError } from "../../../core/errors";
import { type Finding, fault, note } from "../../../core/finding";
import { textAt } from "../../../core/json";
import { lastError } from "../../../core/last-error";
import { minorText, parseVersion } from "../../../core/version";
import { secondsToStart } from "../../../etcd/database-size";
import { openSnapshot } from "../../../etcd-data/snapshot";
import { readRootUsers, writeWithoutAuthentication } from "../../../etcd-data/users";
import { containersIn } from "../../../nodes/pod";
import { type DecodedObject, decodeObject } from "../../../objects/decode";
import { decryptValue, encryptionPrefixOf } from "../../../objects/encryption";
import type { Inventory } from "../../../objects/inventory";
import type { PolicyRecord } from "../../policy-record";
import { type ArchivedFiles, apiServerFlag, apiServerPodIn, encryptionKeysIn } from "../../repository/file-archive";
import { type Answer, apiClient, compareObjects, countEtcdKeys, findSecretProblem, scratchPorts } from "./api";
import { etcdFlags, memberFlags, prepareApiServer } from "./flags";
import { type Program, requireEtcdFor, type ScratchPrograms } from "./programs";
import { openSandbox, type Sandbox, type SandboxProcess } from "./sandbox";

interface ScratchRestore {
  readonly record: Pick<PolicyRecord, "id" | "revision" | "etcdVersion">;
  /** Starts no API server, because the keys of the encrypted values are not at hand. */
  readonly isEtcdOnly?: boolean;
  readonly snapshotFile: string;
  readonly nodes: ReadonlyMap<string, ArchivedFiles>;
  readonly inventory: Inventory;
  readonly programs: ScratchPrograms;
  /** How long it took to download and unpack the backup. */
  readonly fetchSeconds: number;
  readonly onProgress: (text: string) => void;
}

interface ApiServerProof {
  readonly version: string;
  /** The node whose keys and certificates the API server used. Absent if the backup has no files. */
  readonly node?: string;
  readonly startSeconds: number;
  /** How many of the snapshot's objects the API server listed. */
  readonly servedObjects: number;
  /** The Secret that the API server returned with the same data as in the snapshot. */
  readonly secret?: { readonly name: string; readonly encryption: string | undefined };
}

export interface RestoreProof {
  readonly fetchSeconds: number;
  readonly etcd: { readonly version: string; readonly keys: number; readonly startSeconds: number };
  /** Absent if the backup has no Kubernetes objects, or if the API server did not start. */
  readonly apiServer?: ApiServerProof;
}

interface Outcome<Proof> {
  readonly proof?: Proof;
  readonly findings: readonly Finding[];
}

const pollIntervalMs = 200;

/** @throws RecoveryError if this machine cannot run the restore. A problem of the backup is a finding. */
export async function rehearseRestore(scratch: ScratchRestore): Promise<Outcome<RestoreProof>> {
  const { record, inventory, programs, fetchSeconds } = scratch;
  requireEtcdFor(programs, record.etcdVersion);
  const apiServer = inventory.objects > 0 && scratch.isEtcdOnly !== true ? requireApiServer(scratch) : undefined;
  const directory = scratchDirectory();
  let sandbox: Sandbox | undefined;
  try {
    sandbox = await openSandbox(programs, directory.path, Object.values(scratchPorts));
    const etcd = await restoreEtcd(scratch, sandbox, directory.path);
    if (etcd.proof === undefined) return { findings: etcd.findings };
    const api = apiServer && (await serveObjects(scratch, sandbox, apiServer, directory.path));
    const proof = { fetchSeconds, etcd: etcd.proof, ...(api?.proof && { apiServer: api.proof }) };
    return { proof, findings: [...etcd.findings, ...(api?.findings ?? [])] };
  } finally {
    await sandbox?.close();
    directory.remove();
  }
}

function requireApiServer({ programs, nodes }: ScratchRestore): Program {
  if (programs.apiServer !== undefined) return programs.apiServer;
  const version = [...nodes.values()].map(kubernetesVersionIn).find((found) => found !== undefined);
  throw unsupportedError("--restore needs kube-apiserver, which is not on PATH", {
    hint: `install kube-apiserver ${version ?? "of the cluster's release"} on this machine, and pass its path with --kube-apiserver`,
  });
}

function kubernetesVersionIn(files: ArchivedFiles): string | undefined {
  const [container] = containersIn(apiServerPodIn(files) ?? {});
  return /:v?(\d+\.\d+\.\d+)/.exec(textAt(container, "image")?.split("/").at(-1) ?? "")?.[1];
}

function versionNotes(id: string, name: string, used: string, original: string | undefined): readonly Finding[] {
  const [own, other] = [used, original ?? ""].map(parseVersion).map((version) => version && minorText(version));
  if (other === undefined || own === other) return [];
  const nextStep = `for a closer rehearsal, pass ${name} ${other} with --${name}`;
  return [
    note("backup-version-differs", id, `restored with ${name} ${used}, but the cluster ran ${original}`, { nextStep }),
  ];
}

/** Polls a server until it answers with 200. Returns the last answer if the server exits or takes too long. */
async function untilServing(
  scratch: ScratchRestore,
  server: SandboxProcess,
  probe: () => Promise<Answer>,
): Promise<Answer> {
  const deadlineMs = performance.now() + secondsToStart(statSync(scratch.snapshotFile).size) * 1000;
  for (;;) {
    const answer = await probe();
    if (answer.status === 200 || !server.isRunning() || performance.now() > deadlineMs) return answer;
    await sleep(pollIntervalMs);
  }
}

/** @throws RecoveryError if the program failed because this machine's disk is full. */
function failure({ record }: ScratchRestore, what: string, program: SandboxProcess, detail?: string): Finding {
  const lines = program.logLines();
  if (lines.some((line) => /no space left on device|disk quota exceeded/.test(line))) {
    throw inputError("this machine has no space left for the scratch restore", {
      hint: "set TMPDIR to a directory that can hold two copies of the database",
    });
  }
  const evidence = (detail || lastError(lines) || "it printed nothing").slice(0, 600);
  const nextStep = "check that the programs have the cluster's versions; if they do, do not rely on this backup";
  return fault("backup-not-restorable", record.id, what, { evidence, nextStep });
}

async function restoreEtcd(
  scratch: ScratchRestore,
  sandbox: Sandbox,
  directory: string,
): Promise<Outcome<RestoreProof["etcd"]>> {
  const { record, inventory, programs, onProgress } = scratch;
  const { path, version } = programs.etcd;
  const findings = [...versionNotes(record.id, "etcd", version, record.etcdVersion)];
  let { snapshotFile } = scratch;
  // The scratch API server is none of the snapshot's users.
  if (readRootUsers(snapshotFile) !== undefined) {
    snapshotFile = join(directory, "without-authentication.db");
    writeWithoutAuthentication(scratch.snapshotFile, snapshotFile);
    const cause = "restored a copy with etcd's authentication disabled, so its users and passwords were not checked";
    findings.push(note("backup-etcd-authentication", record.id, cause));
  }
  const startMs = performance.now();
  onProgress(`restore the snapshot into a scratch etcd ${version}`);
  const restorer = sandbox.start("restore", programs.restorer, ["snapshot", "restore", snapshotFile, ...memberFlags]);
  if ((await restorer.exited) !== "0")
    return { findings: [...findings, failure(scratch, "`snapshot restore` rejected the snapshot", restorer)] };
  const etcd = sandbox.start("etcd", path, etcdFlags(statSync(snapshotFile).size));
  const answer = await untilServing(scratch, etcd, () => countEtcdKeys(sandbox, record.revision));
  if (answer.status !== 200)
    return { findings: [...findings, failure(scratch, "etcd did not start on the restored data", etcd)] };
  const keys = Number(textAt(answer.json, "count") ?? 0);
  if (keys !== inventory.totalKeys)
    findings.push(failure(scratch, "etcd did not restore every key", etcd, `${keys} of ${inventory.totalKeys}`));
  return { proof: { version, keys, startSeconds: (performance.now() - startMs) / 1000 }, findings };
}

/** Returns the node that ran an API server and had the most keys. The nodes' keys differ while one is being rotated. */
function chooseNode(nodes: ScratchRestore["nodes"]): readonly [string, ArchivedFiles] | undefined {
  const rank = (files: ArchivedFiles): number =>
    encryptionKeysIn(files).length + Number(apiServerFlag(files, "--etcd-servers") !== undefined);
  return [...nodes].sort(([, a], [, b]) => rank(b) - rank(a))[0];
}

async function serveObjects(
  scratch: ScratchRestore,
  sandbox: Sandbox,
  { path, version }: Program,
  directory: string,
): Promise<Outcome<ApiServerProof>> {
  const { record, inventory, onProgress } = scratch;
  const [node, files = new Map<string, Buffer>()] = chooseNode(scratch.nodes) ?? [];
  const findings = [...versionNotes(record.id, "kube-apiserver", version, kubernetesVersionIn(files))];
  const token = randomBytes(24).toString("hex");
  const get = apiClient(sandbox, token);
  const startMs = performance.now();
  onProgress(`start a scratch kube-apiserver ${version}`);
  const server = sandbox.start("kube-apiserver", path, prepareApiServer(directory, files, token));
  // The informers never sync if one object is unreadable. The lists below name its type instead.
  const ready = await untilServing(scratch, server, () => get("/readyz?exclude=informer-sync"));
  if (ready.status !== 200) {
    const failedChecks = server.isRunning() ? ready.body.match(/^\[-\].*/gm)?.join("; ") : undefined;
    return { findings: [...findings, failure(scratch, "kube-apiserver did not become ready", server, failedChecks)] };
  }
  const startSeconds = (performance.now() - startMs) / 1000;
  onProgress("list every object through the API server");
  const compared = await compareObjects(get, inventory, record.id);
  findings.push(...compared.findings);
  const proof = { version, ...(node !== undefined && { node }), startSeconds, servedObjects: compared.served };
  const secret = storedSecret(scratch);
  if (secret === undefined) return { proof, findings };
  const name = `${secret.object.metadata.namespace}/${secret.object.metadata.name}`;
  const problem = await findSecretProblem(get, secret.object);
  if (problem === undefined) return { proof: { ...proof, secret: { name, encryption: secret.prefix } }, findings };
  const nextStep = "check the API server's encryption configuration, then take a new backup";
  const cause = `the API server could not return the Secret ${name}`;
  return {
    proof,
    findings: [...findings, fault("backup-secret-unreadable", record.id, cause, { evidence: problem, nextStep })],
  };
}

function storedSecret({
  snapshotFile,
  inventory,
  nodes,
}: ScratchRestore): { object: DecodedObject; prefix: string | undefined } | undefined {
  if (inventory.secretKey === undefined) return undefined;
  const snapshot = openSnapshot(snapshotFile);
  try {
    const value = Buffer.from(snapshot.get(inventory.secretKey)?.value ?? []);
    const opened = decryptValue([...nodes.values()].flatMap(encryptionKeysIn), inventory.secretKey, value);
    const object = opened.kind === "plain" ? decodeObject(opened.value) : undefined;
    return object && { object, prefix: encryptionPrefixOf(value) };
  } finally {
    snapshot.close();
  }
}
