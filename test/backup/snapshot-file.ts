// Writes an etcd database that holds only a member list.

import { mkdirSync } from "node:fs";
import { dirname } from "node:path";
import type { EtcdMember } from "../../src/etcd/observation";
import { pair, writeHistory } from "../etcd-data/key-spaces";

export function writeSnapshotFile(file: string, members: readonly EtcdMember[]): void {
  const pairs = members.map(({ id, name, peerUrls }) => pair(id, JSON.stringify({ peerURLs: peerUrls, name })));
  mkdirSync(dirname(file), { recursive: true });
  writeHistory(file, [], { members: pairs.sort((a, b) => a.key.compare(b.key)) });
}
