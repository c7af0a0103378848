// Reads the objects of a running cluster through its API server, for an undelete that has no access to etcd.

import { RecoveryError } from "../../core/errors";
import { type JsonObject, objectsAt, stringsAt, textAt } from "../../core/json";
import type { ApiClient } from "../../nodes/api/client";
import type { ResourceType } from "../built-in-resources";
import { isTransient } from "../identify";
import { type IndexedObject, idOf, type ObjectIndex } from "./object-index";
import { isSuccess, type Response, sendOnce } from "./send";
import { safeLine } from "./undelete-text";

interface ServedType extends ResourceType {
  readonly apiVersion: string;
  readonly isNamespaced: boolean;
}

/**
 * Lists the cluster-scoped objects and the objects in `namespaces`. An empty list means all namespaces.
 * @throws RecoveryError if a list is denied or fails, because a plan would take its objects for deleted.
 */
export async function listObjects(
  api: ApiClient,
  namespaces: readonly string[],
  warn: (text: string) => void,
): Promise<ObjectIndex> {
  const get = async (path: string, apiVersion = "v1"): Promise<JsonObject> => {
    const response = await sendOnce(api, { method: "GET", path });
    if (isSuccess(response)) return response.body;
    // An extension's server or conversion webhook may be among the deleted objects.
    const isExtension = apiVersion.split("/")[0]?.includes(".") === true && !apiVersion.startsWith("apiextensions.");
    // guard: undelete-with-unlisted-objects
    if (!isExtension || response.status < 500) throw listError(path, response);
    warn(safeLine(`could not list ${path}, so its objects may look deleted: ${response.message}`));
    return {};
  };
  const index = new Map<string, IndexedObject>();
  for (const { apiVersion, isNamespaced, ...type } of await servedTypes(get)) {
    const scopes = isNamespaced && namespaces.length > 0 ? namespaces.map((name) => `/namespaces/${name}`) : [""];
    for (const scope of scopes) {
      let next = "";
      do {
        const query = `limit=250&continue=${encodeURIComponent(next)}`;
        const page = await get(
          `${rootOf(apiVersion)}${scope}/${encodeURIComponent(type.resource)}?${query}`,
          apiVersion,
        );
        for (const item of objectsAt(page, "items")) {
          const [namespace = "", name = ""] = ["namespace", "name"].map((field) => textAt(item, "metadata", field));
          const identity = { ...type, namespace, name };
          const document = { format: "json", json: { ...item, apiVersion, kind: type.kind } } as const;
          index.set(idOf(identity), { identity, read: () => document });
        }
        next = textAt(page, "metadata", "continue") ?? "";
      } while (next !== "");
    }
  }
  return index;
}

function rootOf(apiVersion: string): string {
  return `${apiVersion === "v1" ? "/api" : "/apis"}/${apiVersion.split("/").map(encodeURIComponent).join("/")}`;
}

/** Returns each type that can be created, in its preferred version. */
async function servedTypes(get: (path: string, apiVersion?: string) => Promise<JsonObject>): Promise<ServedType[]> {
  const groups = objectsAt(await get("/apis"), "groups");
  const versions = groups.flatMap((group) =>
    objectsAt(group, "versions").flatMap((v) => textAt(v, "groupVersion") ?? []),
  );
  const types = new Map<string, ServedType>();
  for (const apiVersion of ["v1", ...versions]) {
    const [, group = ""] = apiVersion.split("/").reverse();
    for (const served of objectsAt(await get(rootOf(apiVersion), apiVersion), "resources")) {
      const type = { group, resource: textAt(served, "name") ?? "", kind: textAt(served, "kind") ?? "" };
      const isStored = ["create", "list"].every((verb) => stringsAt(served, "verbs")?.includes(verb));
      const key = `${group}/${type.resource}`;
      if (isStored && !isTransient(type) && group !== "events.k8s.io" && !types.has(key))
        types.set(key, { ...type, apiVersion, isNamespaced: served.namespaced === true });
    }
  }
  return [...types.values()];
}

function listError(path: string, { status, message }: Response): RecoveryError {
  return new RecoveryError({
    code: "command-failed",
    message: safeLine(`could not read ${path.replace(/\?.*/, "")}: ${message}; nothing was changed`),
    hint:
      status === 403
        ? "use a kubeconfig of a cluster administrator"
        : "check that `kubectl get namespaces` works with this kubeconfig; that also renews a login",
    retriable: status !== 403,
  });
}
