// Sends requests to the scratch etcd and API server, and compares what the API server serves with what the snapshot holds.

import { type ClientRequestArgs, request } from "node:http";
import type { Socket } from "node:net";
import { text } from "node:stream/consumers";
import { connect as connectTls } from "node:tls";
import { countText } from "../../../core/count";
import { type Finding, fault, note } from "../../../core/finding";
import { isJsonObject, type JsonObject, objectsAt, parsedJson, textAt } from "../../../core/json";
import { quoteWord } from "../../../core/quote";
import { type DecodedObject, dataOf, decodeObject } from "../../../objects/decode";
import { typeName } from "../../../objects/identify";
import { type Inventory, outlivesRestart, type StoredType } from "../../../objects/inventory";
import type { Sandbox } from "./sandbox";

export const scratchPorts = { etcd: 2379, apiServer: 6443 } as const;

export interface Answer {
  /** 0 if there was no response. */
  readonly status: number;
  readonly body: string;
  readonly json: JsonObject;
}

export type ApiGet = (path: string, accept?: string) => Promise<Answer>;

const requestTimeoutMs = 90_000;
const pageSize = 250;

function send(options: ClientRequestArgs, payload?: string): Promise<Answer> {
  return new Promise((resolve) => {
    const answer = (status: number, body: string): void => {
      const json = parsedJson(body);
      resolve({ status, body, json: isJsonObject(json) ? json : {} });
    };
    const fail = (error: Error): void => answer(0, error.message);
    request({ ...options, signal: AbortSignal.timeout(requestTimeoutMs) }, (response) => {
      text(response).then((body) => answer(response.statusCode ?? 0, body), fail);
    })
      .on("error", fail)
      .end(payload);
  });
}

/** Counts etcd's keys at a revision. Later revisions can differ, because the leases in a snapshot expire. */
export function countEtcdKeys(sandbox: Sandbox, revision: number): Promise<Answer> {
  const createConnection = () => sandbox.connect(scratchPorts.etcd) as Socket;
  const everything = { key: "AA==", range_end: "AA==", count_only: true, revision };
  return send({ createConnection, method: "POST", path: "/v3/kv/range" }, JSON.stringify(everything));
}

export function apiClient(sandbox: Sandbox, token: string): ApiGet {
  // The private socket already identifies the server, and the backup's certificate may have expired.
  const createConnection = () =>
    connectTls({ socket: sandbox.connect(scratchPorts.apiServer), rejectUnauthorized: false });
  return (path, accept = "application/json") =>
    send({ createConnection, path, headers: { authorization: `Bearer ${token}`, accept } });
}

const problemOf = ({ status, body, json }: Answer): string =>
  (textAt(json, "message") ?? (status === 0 ? body : `HTTP ${status}`)).slice(0, 400);

/** Lists every type, which makes the API server decrypt and decode every object. Returns how many of the stored objects it served. */
export async function compareObjects(
  get: ApiGet,
  inventory: Inventory,
  backupId: string,
): Promise<{ readonly served: number; readonly findings: readonly Finding[] }> {
  const findings: Finding[] = [];
  let served = 0;
  // One object that cannot be decrypted fails the list of its type. The content check has reported those.
  for (const type of inventory.types.filter(({ undecrypted }) => undecrypted === 0)) {
    const name = typeName(type);
    const stored = countText(type.names.length, `${name} object`);
    const listed = await listType(get, type);
    if (listed instanceof Set) {
      const isDeleted = (path: string): boolean =>
        name === "CustomResourceDefinition" && inventory.terminatingDefinitions.includes(path.slice(1));
      const missing = type.names.filter((path) => !listed.has(path));
      served += type.names.length - missing.length;
      const lost = outlivesRestart(type, inventory) ? missing.filter((path) => !isDeleted(path)) : [];
      if (lost.length === 0) continue;
      const cause = `the API server did not serve ${lost.length} of ${stored}, such as ${lost[0]?.replace(/^\//, "")}`;
      findings.push(fault("backup-objects-not-served", backupId, cause, { nextStep: checkInCluster(type) }));
    } else if (listed.status === 404) {
      const cause = `did not check ${stored}: this API server does not serve that type`;
      if (outlivesRestart(type, inventory)) findings.push(note("backup-type-not-checked", backupId, cause));
    } else if (problemOf(listed).includes("conversion webhook")) {
      const cause = `did not check ${stored}: the type needs a conversion webhook, which runs in the cluster`;
      findings.push(note("backup-type-not-checked", backupId, cause));
    } else {
      const details = { evidence: problemOf(listed), nextStep: checkInCluster(type) };
      findings.push(fault("backup-objects-not-served", backupId, `the API server could not list ${stored}`, details));
    }
  }
  return { served, findings };
}

function checkInCluster({ group, resource }: StoredType): string {
  const type = [resource, group].filter((part) => part !== "").join(".");
  return `check whether the cluster has the same problem with \`kubectl get --all-namespaces ${quoteWord(type.replace(/[^\w.-]/g, "?"))}\``;
}

/** Returns each object's `namespace/name`, or the failed response. */
async function listType(get: ApiGet, { group, version = "v1", resource }: StoredType): Promise<Set<string> | Answer> {
  const root = group === "" ? "/api" : `/apis/${encodeURIComponent(group)}`;
  const pathOf = (served: string): string => `${root}/${encodeURIComponent(served)}/${encodeURIComponent(resource)}`;
  // The stored version needs no conversion, but it may no longer be served.
  let listed = await listPages(get, pathOf(version));
  if (listed instanceof Set || listed.status !== 404) return listed;
  for (const other of objectsAt((await get(root)).json, "versions")) {
    listed = await listPages(get, pathOf(textAt(other, "version") ?? version));
    if (listed instanceof Set || listed.status !== 404) break;
  }
  return listed;
}

async function listPages(get: ApiGet, path: string): Promise<Set<string> | Answer> {
  const names = new Set<string>();
  let next: string | undefined = "";
  while (next !== undefined) {
    const page = await get(
      `${path}?limit=${pageSize}&continue=${encodeURIComponent(next)}`,
      "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1",
    );
    if (page.status !== 200) return page;
    for (const item of objectsAt(page.json, "items"))
      names.add(`${textAt(item, "metadata", "namespace") ?? ""}/${textAt(item, "metadata", "name")}`);
    next = textAt(page.json, "metadata", "continue");
  }
  return names;
}

/** Reads a Secret through the API server and compares it with the stored one. Returns the problem, if there is one. */
export async function findSecretProblem(get: ApiGet, stored: DecodedObject): Promise<string | undefined> {
  const [namespace, name] = [stored.metadata.namespace, stored.metadata.name].map(encodeURIComponent);
  const answer = await get(`/api/v1/namespaces/${namespace}/secrets/${name}`);
  const served = answer.status === 200 ? decodeObject(Buffer.from(answer.body)) : undefined;
  if (served === undefined) return problemOf(answer);
  const expected = dataOf(stored);
  const actual = dataOf(served);
  const isSame = expected.size === actual.size && [...expected].every(([key, value]) => actual.get(key)?.equals(value));
  return isSame ? undefined : "its data differs from the data in the snapshot";
}
