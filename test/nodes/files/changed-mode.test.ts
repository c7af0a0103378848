// A chmod moves a file's change time, although its reader has loaded the content.

import { expect } from "chai";
import { diffFiles } from "../../../src/nodes/plan/file-drift";
import { nowSeconds, observed, seen, service } from "../../builders";

describe("an edited file whose mode was changed after its reader started", () => {
  const path = "/var/lib/kubelet/config.yaml";
  const files = { [path]: { kind: "configuration", content: "maxPods: 110\n", mode: "0644", services: ["kubelet"] } };

  function notLoadedBy(mode: string, editedSecondsAgo: number) {
    const times = { changedAtSeconds: nowSeconds - 10, modifiedAtSeconds: nowSeconds - editedSecondsAgo };
    const node = observed("cp-0", [], {
      services: seen([service("kubelet", { startedAtSeconds: nowSeconds - 100 })]),
      files: seen({ files: [{ path, state: "present", text: "maxPods: 50\n", mode, ...times }], readers: [] }),
    });
    return diffFiles(node, { files }).find(({ kind }) => kind === "file-differs")?.notLoadedBy;
  }

  it("counts as loaded if the edit came before the start", () => {
    expect(notLoadedBy("0600", 200)).to.deep.equal([]);
    expect(notLoadedBy("0600", 50)).to.deep.equal(["kubelet"]);
  });

  it("differs from a file that was moved into place with its old time", () =>
    expect(notLoadedBy("0644", 200)).to.deep.equal(["kubelet"]));
});
