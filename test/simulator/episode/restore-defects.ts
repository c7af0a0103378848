// Past defects of restores that lie outside the planner's input. Each is put back by replacing the functions that hold its rule.

import { mock } from "node:test";
import type { EtcdObservation } from "../../../src/etcd/observation";
import type { NodeObservation } from "../../../src/nodes/observation";
import type { RestoreRecord } from "../../../src/nodes/restore-record";

/** Replaces functions of a source file for its importers, until `mock.restoreAll()`. */
function replace(file: string, functions: Readonly<Record<string, (...input: never[]) => unknown>>): void {
  for (const [name, put] of Object.entries(functions)) mock.method(require(`../../../src/${file}`), name, put);
}

/** Takes a member whose files cannot be read for one that was not observed, and finds that out only after it has stopped the survivor. */
function doubtsUnreadableFiles(): void {
  const file = "etcd/plan/assess/start-failure";
  const { findDamage } = require(`../../../src/${file}`);
  replace(file, { findDamage: (etcd: EtcdObservation) => etcd.data.identity && findDamage(etcd) });
  replace("etcd/plan/restore/foresee", { blockersOnceStopped: () => [] });
}

/** Tests the record of a restore by its phase alone. */
function trustsRestoreRecord(): void {
  const file = "control-plane/plan/restore/unfinished";
  const { findRestoreRecord } = require(`../../../src/${file}`);
  replace(file, {
    standingOf: ({ phase }: RestoreRecord) => (phase === "ended" ? "ended" : "open"),
    isAsRecorded: () => true,
    findOpenRecord: (seen: readonly NodeObservation[]) =>
      [findRestoreRecord(seen)].find((record) => record?.phase !== "ended"),
  });
}

/** Takes every snapshot that is stored under the cluster's peer URLs for its own. */
function ownsEverySnapshot(): void {
  replace("etcd/identity", { ownershipOf: () => ({ kind: "own" }) });
}

/** Leaves the cluster's identity and the state of its data out of every ID. */
function ignoresScope(): void {
  replace("etcd/plan/assess/consent-scope", { etcdScope: () => ({ cluster: "any" }) });
}

/** `scenario` is a file in test/scenarios/episodes, in which the defect breaks the rule `checker`. */
export const restoreDefects = [
  {
    title: "stops the survivor and then refuses",
    checker: "end-known",
    scenario: "two-members-with-unreadable-files",
    putBack: doubtsUnreadableFiles,
  },
  {
    title: "is finished after a repair by hand",
    checker: "newest-data",
    scenario: "finish-after-a-repair-by-hand",
    putBack: trustsRestoreRecord,
  },
  {
    title: "takes a twin's snapshot",
    checker: "own-data",
    scenario: "total-loss-beside-a-twin",
    putBack: ownsEverySnapshot,
  },
  {
    title: "accepts the IDs of an earlier outage",
    checker: "consent-is-current",
    scenario: "ids-of-an-earlier-outage",
    putBack: ignoresScope,
  },
] as const;
