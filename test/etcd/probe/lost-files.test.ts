// Tests which present files count as a copy of the ones that etcd has open.

import { expect } from "chai";
import { withoutCopy } from "../../../src/etcd/probe/lost-files";

describe("the files in the directory of a member that writes to other files", () => {
  const data = { directory: "/var/lib/etcd", state: "present", isDeletedUnderProcess: true };
  const judge = (running) =>
    withoutCopy(data, running, { settings: { node: "cp-0", dataDirectory: data.directory } }, {});

  it("are incomplete if it was started on them, or if that is unknown", () => {
    for (const running of [{ dataDirectory: data.directory }, undefined])
      expect(judge(running)).to.include({ state: "incomplete", isDeletedUnderProcess: true });
  });

  it("are not lost if it was started on another data or WAL directory", () => {
    for (const running of [{ dataDirectory: "/data/etcd" }, { dataDirectory: data.directory, walDirectory: "/wal" }])
      expect(judge(running)).to.include({ state: "present", isDeletedUnderProcess: false });
  });
});
