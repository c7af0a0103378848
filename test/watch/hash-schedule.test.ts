// Which checks of `quorate watch` compare the data hashes.

import { expect } from "chai";
import type { JsonObject } from "../../src/core/json";
import type { Fault } from "../../src/simulator";
import { withHashSchedule } from "../../src/watch/hash-schedule";
import { renderMetrics } from "../../src/watch/metrics";
import { recordedRun } from "../provider/recorded-run";
import { etcdDeclaration } from "../simulator/worlds";
import { checkResultOf } from "./check-results";

type Cluster = "healthy" | "corrupt" | "member down" | "busy" | "error";

/** Runs one check every 15 minutes, with hashes due every hour. Corruption shows only in a check that hashes. */
async function watched(states: readonly Cluster[]) {
  let index = 0;
  const hashed: number[] = [];
  const check = withHashSchedule(
    async (skipsHashes) => {
      const state = states[index];
      if (!skipsHashes) hashed.push(index);
      if (state === "error") return { result: checkResultOf({ exitCode: 1, clusters: [] }), hashes: [] };
      const health = state === "member down" ? "partial" : state === "corrupt" && !skipsHashes ? "down" : "up";
      const result = checkResultOf({ clusters: [{ name: "etcd", health }] });
      return { result, hashes: [skipsHashes ? "not-requested" : state === "busy" ? "not-compared" : "compared"] };
    },
    3600,
    // Every other check starts a moment late.
    { nowMs: () => index * 900_000 + (index % 8 === 0 ? 40 : 0) },
  );
  const results = [];
  for (; index < states.length; index += 1) results.push(await check());
  return { hashed, results, healths: results.map(({ clusters }) => clusters[0]?.health) };
}

const times = (count: number, state: Cluster): Cluster[] => Array(count).fill(state);

describe("the hash schedule of watch", () => {
  it("compares the hashes of a healthy cluster once in each interval, and says when it last did", async () => {
    const { hashed, results } = await watched(times(9, "healthy"));
    expect(hashed).to.deep.equal([0, 4, 8]);
    expect(results[4]).to.include({ hashesComparedAt: "1970-01-01T01:00:00.000Z", areHashesCompared: true });
    expect(results[5]).to.include({ hashesComparedAt: "1970-01-01T01:00:00.000Z", areHashesCompared: false });
    const metrics = renderMetrics(results[5] ?? expect.fail(), { stack: "a", checkedAtSeconds: 0, backupAtSeconds: 0 });
    expect(metrics).to.contain('quorate_last_hash_comparison_timestamp_seconds{stack="a"} 3600\n');
  });

  it("reports a mismatch in every check until it is repaired", async () => {
    const { healths, hashed } = await watched([...times(3, "corrupt"), ...times(2, "healthy")]);
    expect([healths, hashed]).to.deep.equal([
      ["down", "down", "down", "up", "up"],
      [0, 1, 2, 3],
    ]);
  });

  for (const state of ["member down", "error"] as const)
    it(`does not forget a mismatch after a check with the result "${state}"`, async () => {
      expect((await watched(["corrupt", state, "corrupt"])).healths[2]).to.equal("down");
    });

  it("tries again at the next check if the hashes could not be compared", async () => {
    const { hashed, results } = await watched(["busy", "busy", "healthy", "healthy"]);
    expect(hashed).to.deep.equal([0, 1, 2]);
    expect(results[1]).not.to.have.property("hashesComparedAt");
  });
});

describe("a check of watch", () => {
  async function seenBy(skipsHashes: boolean, kind: "etcd-data-corrupt" | "etcd-full") {
    const fault: Fault = { kind: "member-fault", node: "cp-1", fault: { kind, node: "cp-1" } };
    const declared = etcdDeclaration() as unknown as JsonObject;
    const { entries } = await recordedRun([fault], { declared, isPreview: true, skipsHashes });
    const seen = entries.findLast((entry) => entry.kind === "seen");
    return [seen?.hashes, seen?.whole?.health];
  }

  it("records whether it compared the hashes, and compares them anyway if there is an alarm", async () => {
    expect(await seenBy(false, "etcd-data-corrupt")).to.deep.equal(["compared", "down"]);
    expect(await seenBy(true, "etcd-data-corrupt")).to.deep.equal(["not-requested", "up"]);
    expect(await seenBy(true, "etcd-full")).to.deep.equal(["compared", "down"]);
  });
});
