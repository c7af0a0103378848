// Plans restores over what is left of a damaged member, with the recorded files of a killed one.

import { cpSync, existsSync } from "node:fs";
import { expect } from "chai";
import { DataComparison } from "../../../src/backup/restore/compare-data";
import { compareDamagedMember } from "../../../src/backup/restore/damaged-data";
import { observedViews } from "../../../src/etcd/assessment";
import { planEtcd } from "../../../src/etcd/plan/plan";
import { salvage } from "../../../src/etcd-data/salvage";
import { openSnapshot } from "../../../src/etcd-data/snapshot";
import { readWal } from "../../../src/etcd-data/wal/log";
import { writeSnapshot } from "../../../src/etcd-data/write-snapshot";
import { testConsents } from "../../consents";
import {
  change,
  data,
  declare,
  healthyViews,
  leaderless,
  membership,
  nodeNames,
  noHistory,
  planInput,
  status,
  stopped,
  wiped,
} from "../../etcd/plan/builders";
import { type Damaged, recordedMember, writeMember } from "../../etcd-data/salvage/crashed-member";
import { useScratchDirectory } from "../../etcd-data/scratch-directory";
import { expectWording } from "../../wording";

describe("a restore from a survivor next to a damaged member", () => {
  const pathOf = useScratchDirectory();
  const member = recordedMember();
  const names = nodeNames(3);
  const garbage = Buffer.alloc(member.database.length, 0xa7);
  const source = { kind: "survivor", node: "cp-0" } as const;
  const etcd = declare(3, "systemd", { restore: { name: "night", source } });

  /** The survivor lacks the last `behind` entries of the damaged member. */
  async function plan(files: Damaged, behind: number, { accept = [], canCopy = true, isSized = true } = {}) {
    const lastIndex = readWal(writeMember(pathOf("whole"), member, {}).walDirectory).ranges.at(-1)?.last ?? 0;
    const { databaseFile, walDirectory } = writeMember(pathOf("data"), member, files);
    const nodes = {
      async copyWal(_node: string, _wal: string, into: string, snap?: string) {
        if (!canCopy || (snap !== undefined && !existsSync(databaseFile))) return { kind: "failed" };
        if (snap !== undefined) cpSync(databaseFile, `${into}/db`);
        cpSync(walDirectory, into, { recursive: true });
        return { kind: files.wal === null ? "failed" : "done" };
      },
    };
    const observed = data({
      state: files.wal === null || files.database === null ? "incomplete" : "present",
      damage: files.database ? "invalid database" : undefined,
      databaseBytes: files.database === null || !isSized ? undefined : member.database.length,
      ...(files.wal !== undefined && { identity: undefined }),
    });
    const position = status({ revision: member.revision - behind, raftIndex: lastIndex - behind });
    const healthy = healthyViews(membership(names), names);
    const views = change(
      change(change(healthy, "cp-0", position, leaderless), "cp-1", stopped, observed),
      "cp-2",
      wiped,
    );
    const sourceComparison = await new DataComparison(etcd, source).compare(observedViews(views), nodes);
    const history = { ...noHistory, sourceComparison };
    const { steps, blockers } = planEtcd(planInput(etcd, views, { history, consents: testConsents({ accept }) }));
    return {
      hasSteps: steps.length > 0,
      ids: blockers.flatMap(({ risks = [] }) => risks.map(({ id }) => id)),
      text: blockers.map(({ message, nextStep }) => `${message}\n${nextStep}`).join("\n"),
    };
  }

  for (const [title, files] of [
    ["the log next to an overwritten database", { database: garbage }],
    ["a log without a database", { database: null }],
    ["a database without a log", { wal: null }],
  ] as const) {
    it(`needs consent if ${title} has later writes [guard: restore-over-writes-in-damaged-files]`, async () => {
      const { hasSteps, ids, text } = await plan(files, 200);
      expect([hasSteps, ids.length]).to.deep.equal([false, 1]);
      expectWording(text);
      expect(await plan(files, 200, { accept: ids })).to.include({ hasSteps: true });
    });

    it(`needs no consent if ${title} has no later writes`, async () => {
      expect(await plan(files, 0)).to.deep.include({ hasSteps: true, ids: [] });
    });

    it(`needs consent if ${title} cannot be copied`, async () => {
      expect((await plan(files, 0, { canCopy: false })).ids).to.have.length(1);
    });
  }

  it("needs consent if the probe did not report the size of a database that exists", async () => {
    expect((await plan({ wal: null }, 0, { isSized: false })).ids).to.have.length(1);
  });

  it("compares a salvaged snapshot by the log that it was made from", async () => {
    const compareWith = async (files: Damaged) => {
      const salvaged = salvage(writeMember(pathOf("source"), member, files));
      writeSnapshot(pathOf("salvaged.db"), salvaged, salvaged);
      salvaged.close();
      const { walDirectory } = writeMember(pathOf("data"), member, { database: null });
      const nodes = {
        async copyWal(_node: string, _wal: string, into: string) {
          cpSync(walDirectory, into, { recursive: true });
          return { kind: "done" };
        },
      };
      const [view] = observedViews(healthyViews(membership(names), names));
      const source = openSnapshot(pathOf("salvaged.db"));
      const found = await compareDamagedMember({ nodes, etcd, member: view, source, isSameCluster: true });
      source.close();
      return found;
    };
    expect(await compareWith({ database: null })).to.deep.equal({});
    expect(await compareWith({ database: member.earlierDatabase, wal: null })).to.deep.equal({ content: "unknown" });
  });

  it("needs no consent if nothing in the files is readable", async () => {
    expect(await plan({ database: garbage, wal: garbage }, 200)).to.deep.include({ hasSteps: true, ids: [] });
  });
});
