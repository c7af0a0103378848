// What the steps of any run leave on the operator's machine, and how an unlabeled snapshot is told from a twin's.

import { readdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { haveOtherKeys } from "../../src/backup/plan/ownership";
import { newIdentity, recipientOf } from "../../src/backup/repository/age";
import { readLabel } from "../../src/backup/snapshot/label";
import { toFileInputError } from "../../src/cli/file-errors";
import type { NodeAccess } from "../../src/control-plane/node-access";
import { withLocalCopies } from "../../src/runs/open/local-copies";
import { useDirectory } from "../backup/repository/stored-backups";
import { declare } from "../etcd/plan/builders";

describe("withLocalCopies", () => {
  const directory = useDirectory();

  it("keeps only an encrypted copy, and delivers it in a later run without the private key", async () => {
    const calls: string[] = [];
    const fake = {
      collect: async ({ node }, { path }) => {
        calls.push(`download from ${node}`);
        writeFileSync(path, "marked-value");
        return { kind: "done" };
      },
      deliver: async ({ node }, { path }) => {
        calls.push(`upload ${readFileSync(path)} to ${node}`);
        return { kind: "done" };
      },
    };
    const nodes = withLocalCopies(fake as unknown as NodeAccess, declare(3));
    const recipients = [await recipientOf(await newIdentity())];
    const [path, unopened] = [join(directory(), "a.db.age"), join(directory(), "b.db.age")];
    const label = { identity: { clusterId: "c1" }, heldFor: "night" };
    await nodes.collect({ kind: "etcdCollectSnapshot", node: "cp-0", label, recipients }, { path });
    expect(readdirSync(directory())).to.deep.equal(["a.db.age", "a.db.age.json"]);
    expect(readFileSync(path).includes("marked-value")).to.equal(false);
    expect(readLabel(path)).to.deep.include({ ...label, recipients });

    const step = { kind: "etcdDeliverSnapshot", node: "cp-1", original: { node: "cp-0" } };
    await nodes.deliver(step, { path });
    renameSync(path, unopened);
    await nodes.deliver(step, { path: unopened });
    const [download, upload] = ["download from cp-0", "upload marked-value to cp-1"];
    expect(calls).to.deep.equal([download, upload, download, upload]);
  });
});

describe("haveOtherKeys", () => {
  const state = (revision: number, ...oldestKeys: string[]) => ({ revision, oldestKeys });

  it("allows keys that were deleted or created in between, in either order", () => {
    const [earlier, later] = [state(5, "02:a", "03:b"), state(9, "03:b", "08:c")];
    expect([haveOtherKeys(earlier, later), haveOtherKeys(later, earlier)]).to.deep.equal([false, false]);
  });

  it("finds an old key that the earlier state lacks", () => {
    expect(haveOtherKeys(state(9, "02:x"), state(5, "02:a"))).to.equal(true);
  });
});

describe("toFileInputError", () => {
  it("names the target of a copy to a full disk, and not its source", () => {
    const fields = { code: "ENOSPC", syscall: "copyfile", path: "/tmp/from/a", dest: "/home/me/to/a" };
    expect(toFileInputError(Object.assign(new Error(), fields))?.message).to.match(/^\/home\/me\/to is full/);
  });
});
