// Reads etcd's own users from a snapshot. A restored cluster has the users and passwords of its snapshot.
// Source: etcd api/authpb/auth.proto User { name = 1; password = 2; roles = 3 }.

import { listFields } from "../core/protobuf";
import { isAuthEnabledIn } from "./salvage/buckets";
import { openSnapshot } from "./snapshot";
import { writeSnapshot } from "./write-snapshot";

/** Returns the password hash of each user with the root role, which is empty if it has none. Undefined if authentication is disabled. */
export function readRootUsers(file: string): ReadonlyMap<string, string> | undefined {
  const snapshot = openSnapshot(file);
  try {
    const buckets = snapshot.otherBuckets();
    if (!isAuthEnabledIn(buckets)) return undefined;
    const users = new Map<string, string>();
    for (const { key, value } of buckets.get("authUsers") ?? []) {
      const fields = listFields(value) ?? [];
      const isRoot = fields.some(([number, role]) => number === 3 && String(role) === "root");
      if (isRoot) users.set(String(key), String(new Map(fields).get(2) ?? ""));
    }
    return users;
  } finally {
    snapshot.close();
  }
}

/** Writes a copy of the snapshot as after `etcdctl auth disable`. It keeps the keys, users and roles, but not the keys' history. */
export function writeWithoutAuthentication(file: string, out: string): { readonly sha256: string } {
  const snapshot = openSnapshot(file);
  try {
    const buckets = new Map(snapshot.otherBuckets());
    buckets.set(
      "auth",
      (buckets.get("auth") ?? []).filter(({ key }) => String(key) !== "authEnabled"),
    );
    return writeSnapshot(out, snapshot, { otherBuckets: () => buckets });
  } finally {
    snapshot.close();
  }
}
