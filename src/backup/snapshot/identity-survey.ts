// Reads a cluster's identity from the keys of its snapshot.

import { createHash } from "node:crypto";
import type { KeyInfo, KeyValue } from "../../etcd-data/key-space";
import type { Snapshot } from "../../etcd-data/snapshot";
import { kubeSystemSuffix, readKubeSystem } from "../../objects/kube-system";
import { type ClusterIdentity, oldestKeysMax } from "../cluster-identity";

const keysBetweenTrims = 1024;

export class IdentitySurvey {
  private oldest: Pick<KeyInfo, "key" | "createRevision">[] = [];
  private namespace: KeyValue | undefined;
  private count = 0;

  add(entry: KeyValue): void {
    const { key, createRevision } = entry;
    // Any --etcd-prefix is possible. If several keys match, the oldest one stays the same from backup to backup.
    if (key.endsWith(kubeSystemSuffix) && createRevision < (this.namespace?.createRevision ?? Infinity))
      this.namespace = { ...entry, value: Buffer.from(entry.value) };
    this.oldest.push({ key, createRevision });
    this.count += 1;
    if (this.count % keysBetweenTrims === 0) this.trim();
  }

  identity({ members, removedMemberIds }: Snapshot, etcdCas: readonly string[]): ClusterIdentity {
    const common = {
      isKubernetes: this.namespace !== undefined,
      etcdCas: [...etcdCas],
      members: members.map((member) => ({ ...member, peerUrls: [...member.peerUrls] })),
      removedMemberIds: [...removedMemberIds],
    };
    const kubeSystem = this.namespace && readKubeSystem(this.namespace.value);
    if (kubeSystem !== undefined) return { kubeSystem, ...common };
    this.trim();
    // Values are left out, because the record is not encrypted and a hash could confirm a guessed Secret.
    const keys = this.oldest.map(({ key, createRevision }) => {
      const hash = createHash("sha256").update(key, "latin1").digest("hex");
      return `${String(createRevision).padStart(16, "0")}:${hash.slice(0, 16)}`;
    });
    return { oldestKeys: keys.sort().slice(0, oldestKeysMax), ...common };
  }

  /** Keeps whole transactions, so that the result does not depend on the order in which the keys are read. */
  private trim(): void {
    this.oldest.sort((a, b) => a.createRevision - b.createRevision);
    const limit = this.oldest[oldestKeysMax - 1]?.createRevision ?? Infinity;
    this.oldest = this.oldest.filter(({ createRevision }) => createRevision <= limit);
  }
}
