// Tests `quorate restore --data-dir` with the recorded files of a killed member, on this machine.

import { copyFileSync, cpSync, existsSync, mkdirSync } from "node:fs";
import { expect } from "chai";
import { CommandConsents } from "../../src/core/consent";
import { compareWithPeers } from "../../src/runs/restore/data-directory";
import type { RestoreSession } from "../../src/runs/restore/session";
import { openSource } from "../../src/runs/restore/source";
import { givenKinds } from "../consents";
import { declare, noHistory } from "../etcd/plan/builders";
import { sortedEntries } from "../etcd-data/key-spaces";
import { recordedMember, writeMember } from "../etcd-data/salvage/crashed-member";
import { pageBytes, zeroed } from "../etcd-data/salvage/damage";
import { useScratchDirectory } from "../etcd-data/scratch-directory";
import { expectRejection } from "../wording";
import { TestContext } from "./test-context";

describe("a restore from a data directory", () => {
  const pathOf = useScratchDirectory();
  const member = recordedMember();

  const open = (options: object) => openSource(sessionWith(options), { kind: "latest" }, async () => []);

  function sessionWith(options: object) {
    mkdirSync(pathOf("private"), { recursive: true });
    const copyWal = async (_node: string, wal: string, into: string, snap: string) => {
      if (!existsSync(pathOf(`.${snap}`))) return { kind: "failed", message: `could not copy ${snap}/db` };
      cpSync(pathOf(`.${wal}`), into, { recursive: true });
      copyFileSync(pathOf(`.${snap}/db`), `${into}/db`);
      return { kind: "done" };
    };
    const session = {
      context: Object.assign(new TestContext(), { cwd: pathOf("."), env: {} }),
      options: {
        dataDir: "cp-0:/old",
        consents: new CommandConsents(givenKinds("foreign-source", "other-members")),
        ...options,
      },
      site: { controlPlane: { nodes: {} }, history: () => noHistory },
      etcd: declare(1, "systemd", { identity: "11111111-1111-4111-8111-111111111111" }),
      nodes: { copyWal },
      directory: pathOf("private"),
    };
    return session as unknown as RestoreSession;
  }

  it("has every acknowledged write", async () => {
    writeMember(pathOf("old"), member, {});
    const source = await open({});
    if (source.kind !== "snapshot") expect.fail(source.kind);
    expect(sortedEntries(source.keys.entries())).to.deep.equal(member.entries);
    source.keys.close();
  });

  it("refuses the data of a member that was behind [guard: restore-directory-behind-peer]", async () => {
    writeMember(pathOf("old"), member, {});
    const others = [{ path: "/old/member", writtenAtSeconds: 1, clusterId: "1" }];
    const peer = { kind: "observed", node: "cp-1", etcd: { status: { kind: "failed" }, data: { others } } };
    const compare = (revision: number, views: object[]) =>
      compareWithPeers({ ...sessionWith({}), etcd: declare(3), views }, "cp-0:/old", {
        revision,
        get: () => undefined,
      });
    await expectRejection(compare(member.revision - 1, [peer]), "blocked");
    expect(await compare(member.revision, [peer])).to.deep.equal([]);
    expect(String(await compare(member.revision, []))).to.contain("cp-1, cp-2");
  });

  it("refuses damaged data [guard: restore-damaged-directory]", async () => {
    writeMember(pathOf("old"), member, { database: zeroed(member.database, 8 * pageBytes, 6 * pageBytes) });
    await expectRejection(open({}), "blocked");
  });

  it("refuses data without the stack's kube-system [guard: restore-other-clusters-directory]", async () => {
    writeMember(pathOf("old"), member, {});
    expect(await open({ consents: undefined }).catch(String)).to.contain("its kube-system has the UID none");
  });

  it("rejects an unknown node, a relative path and a missing directory", async () => {
    for (const dataDir of ["cp-9:/old", "cp-0:old", "cp-0:/old"]) await expectRejection(open({ dataDir }), "input");
  });
});
