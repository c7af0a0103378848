import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { findEarlierRecoveries, setAsideStarted } from "../../src/kubespray/derive/earlier-recovery";

describe("earlier recoveries", () => {
  let parent: string;
  let folder: string;
  beforeEach(() => {
    parent = mkdtempSync(join(tmpdir(), "quorate-earlier-"));
    folder = join(parent, "out");
  });
  afterEach(() => rmSync(parent, { recursive: true }));

  function write(id: string, ...marks: readonly string[]): void {
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, "id"), `${id}\n`);
    for (const mark of marks) writeFileSync(join(folder, mark), "2026-01-02T03:04:05Z\n");
  }

  it("are not found if no recovery was started", () => {
    const none = { attempt: 0, isHalfDone: false, isFinished: false, finished: undefined, restoreTokens: [] };
    expect(findEarlierRecoveries(folder)).to.deep.equal(none);
    write("aaa");
    expect(findEarlierRecoveries(folder)).to.deep.equal(none);
    expect(setAsideStarted(folder)).to.equal(undefined);
    expect(existsSync(folder)).to.equal(true);
  });

  it("are counted, including unfinished and archived recoveries, with their restore tokens", () => {
    write("aaa", "started");
    expect(findEarlierRecoveries(folder)).to.deep.include({ attempt: 1, isHalfDone: true, isFinished: false });
    expect(setAsideStarted(folder)).to.equal(`${folder}.earlier-1`);
    write("bbb", "started", "finished");
    expect(findEarlierRecoveries(folder)).to.deep.equal({
      attempt: 2,
      isHalfDone: false,
      isFinished: true,
      finished: "2026-01-02T03:04:05Z",
      restoreTokens: ["k8s_etcd", "quorate-bbb", "quorate-aaa"],
    });
  });

  it("have their restore token in prepare.yml if an earlier release wrote them", () => {
    write("aaa", "started");
    rmSync(join(folder, "id"));
    writeFileSync(join(folder, "prepare.yml"), "    quorate_kept: /var/lib/quorate/bbb\n");
    expect(findEarlierRecoveries(folder).restoreTokens).to.deep.equal(["k8s_etcd", "quorate-bbb"]);
  });

  it("keep their files and get a unique name when they are moved aside", () => {
    for (const id of ["aaa", "bbb"]) {
      write(id, "started");
      mkdirSync(join(folder, "preserved"));
      writeFileSync(join(folder, "preserved/etcd-snapshot.db"), id);
      setAsideStarted(folder);
    }
    const kept = (index: number) => readFileSync(`${folder}.earlier-${index}/preserved/etcd-snapshot.db`, "utf8");
    expect([kept(1), kept(2)]).to.deep.equal(["aaa", "bbb"]);
    expect(existsSync(folder)).to.equal(false);
  });
});
