// Models the UID of the kube-system namespace: a restore keeps it, and a cluster that started empty gets a new one.

import { createHash } from "node:crypto";
import { changeGroup, type EtcdWorld } from "./etcd-world";

/** Gives each cluster of the world a kube-system namespace. Without this call, the namespace is not observed. */
export function withKubeSystem(world: EtcdWorld): EtcdWorld {
  return Object.keys(world.groups).reduce((next, key) => changeGroup(next, key, { kubeSystemUid: uidFor(key) }), world);
}

/** Returns the UID in the data of a raft group, or undefined if the world does not model the namespace. */
export function kubeSystemUidOf({ groups }: EtcdWorld, key: string): string | undefined {
  const isModelled = Object.values(groups).some(({ kubeSystemUid }) => kubeSystemUid !== undefined);
  return isModelled && groups[key]?.origin === "began-empty" ? uidFor(key) : groups[key]?.kubeSystemUid;
}

function uidFor(key: string): string {
  const hash = createHash("sha256").update(key).digest("hex");
  return hash.replace(/^(.{8})(.{4})(.{4})(.{4})(.{12}).*/, "$1-$2-$3-$4-$5");
}
