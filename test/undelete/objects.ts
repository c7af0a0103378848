// Builds stored objects and plans for the fast tests of undelete.

import type { JsonObject } from "../../src/core/json";
import type { KeyValue } from "../../src/etcd-data/key-space";
import { builtInResources } from "../../src/objects/built-in-resources";
import { planUndelete } from "../../src/objects/plan/plan-undelete";
import { parseSelection } from "../../src/objects/plan/selection";
import type { UndeletePlan } from "../../src/objects/plan/undelete-plan";
import { indexKeySpace } from "../../src/objects/undelete/object-index";
import { keySpaceOf, keyValue } from "../etcd-data/key-spaces";

/** Returns an object as JSON under its etcd key. `path` is NAME or NAMESPACE/NAME. An unknown kind is in example.com. */
export function stored(kind: string, path: string, rest: JsonObject = {}, metadata: JsonObject = {}): KeyValue {
  const builtIn = [...builtInResources].find(([, type]) => type.kind === kind);
  const directory = builtIn?.[0] ?? `example.com/${kind.toLowerCase()}s`;
  const group = builtIn?.[1].group ?? "example.com";
  const [name, namespace] = path.split("/").reverse();
  const object = {
    apiVersion: group === "" ? "v1" : `${group}/v1`,
    kind,
    metadata: { name, namespace, uid: `uid-${name}`, resourceVersion: "7", ...metadata },
    ...rest,
  };
  return keyValue(`/registry/${directory}/${path}`, JSON.stringify(object));
}

export function ownedBy(apiVersion: string, kind: string, name: string): JsonObject {
  return { ownerReferences: [{ apiVersion, kind, name, uid: `uid-${name}`, controller: true }] };
}

export function plan(
  source: readonly KeyValue[],
  live: readonly KeyValue[],
  { objects = [], namespaces = ["shop"], exclude = [] }: Readonly<Record<string, readonly string[]>> = {},
): UndeletePlan {
  const index = (entries: readonly KeyValue[]) => indexKeySpace(keySpaceOf(entries), { keys: [], namespaces });
  return planUndelete(index(source), index(live), parseSelection(objects, namespaces, exclude));
}

export const namespace = stored("Namespace", "shop");
export const claim = stored("PersistentVolumeClaim", "shop/data", { spec: { volumeName: "disk" } });

export function volume(policy: string, holder = "data"): KeyValue {
  const claimRef = { namespace: "shop", name: holder, uid: `uid-${holder}` };
  return stored("PersistentVolume", "disk", { spec: { persistentVolumeReclaimPolicy: policy, claimRef } });
}

/** A namespace with one object of each stage, and some that are left out. */
export const shop: readonly KeyValue[] = [
  stored("ResourceQuota", "shop/limit"),
  stored("Widget", "shop/blue"),
  stored("Deployment", "shop/web"),
  stored("ReplicaSet", "shop/web-1", {}, ownedBy("apps/v1", "Deployment", "web")),
  stored("Pod", "shop/web-1-a", {}, ownedBy("apps/v1", "ReplicaSet", "web-1")),
  stored("Pod", "shop/web-1-b", {}, ownedBy("apps/v1", "ReplicaSet", "web-1")),
  stored("Service", "shop/web", { spec: { selector: { app: "web" } } }),
  stored("Endpoints", "shop/web"),
  stored("Job", "shop/migrate", { status: { conditions: [{ type: "Complete", status: "True" }] } }),
  stored("Secret", "shop/generated", { data: { key: "aHVudGVyMg==" } }, ownedBy("example.com/v1", "Widget", "blue")),
  stored("ConfigMap", "shop/kube-root-ca.crt"),
  stored("ServiceAccount", "shop/default"),
  stored("Event", "shop/noise"),
  stored("Secret", "other/db"),
  stored("CustomResourceDefinition", "widgets.example.com"),
  claim,
  volume("Retain"),
  namespace,
];
