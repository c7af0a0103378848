// Tests when a member with data in its directory has lost the files that it writes to.

import { expect } from "chai";
import { withReplacedFiles } from "../../../src/etcd/probe/lost-files";

describe("the open files of a member whose directory has other files", () => {
  const data = { directory: "/var/lib/etcd", state: "present", isDeletedUnderProcess: true };
  const judge = (running) =>
    withReplacedFiles(data, running, { settings: { node: "cp-0", dataDirectory: data.directory } }, {});

  it("are lost if it was started on them, or if that is unknown", () => {
    for (const running of [{ dataDirectory: data.directory }, undefined])
      expect(judge(running)).to.include({ state: "present", isDeletedUnderProcess: true });
  });

  it("are not lost if it was started on another data or WAL directory", () => {
    for (const running of [{ dataDirectory: "/data/etcd" }, { dataDirectory: data.directory, walDirectory: "/wal" }])
      expect(judge(running)).to.include({ state: "present", isDeletedUnderProcess: false });
  });
});
