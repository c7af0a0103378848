import { expect } from "chai";
import type { RunEntry } from "../../src/reports/run-record";
import { chooseChanges } from "../../src/runs/undo/replaced-manifests";
import type { SavedRun } from "../../src/stack/run-history";
import { expectError } from "../wording";

const began: RunEntry = { kind: "began", atMs: 0, wallMs: 0, type: "ControlPlane", name: "site", phase: "converge" };

function wrote(node: string, pod: string, archived: string, writtenAtSeconds = 1): RunEntry {
  const replaced = { node, path: `/etc/kubernetes/manifests/${pod}.yaml`, archived, writtenAtSeconds };
  return { kind: "step-ended", atMs: 1, outcome: "done", message: "", replaced };
}

function runOf(entries: readonly RunEntry[]): SavedRun {
  const run = { stack: "s", startedAtMs: 0, seconds: 1, hasSucceeded: true, isCancelled: false };
  const who = { user: "kim", host: "jump", quorate: "1" };
  const rest = { resources: [], messages: [], records: [entries] };
  return { version: 1, id: "20261223T175501Z", command: "up", ...who, isOver: true, run: { ...run, ...rest } };
}

describe("chooseChanges", () => {
  const three = runOf([
    began,
    wrote("cp-0", "kube-scheduler", "/a/1"),
    { kind: "step-ended", atMs: 1, outcome: "done", message: "" },
    wrote("cp-0", "kube-apiserver", "/a/2"),
    wrote("cp-1", "kube-scheduler", "/a/3"),
  ]);
  const chosen = (node?: string, file?: string) =>
    chooseChanges(three, { ...(node && { node: [node] }), ...(file && { file: [file] }) }).map(
      ({ archived }) => archived,
    );

  it("selects manifests by several nodes and names, and refuses a filter that matches nothing", () => {
    const file = ["kube-scheduler.yaml", "kube-apiserver.yaml"];
    expect(chooseChanges(three, { node: ["cp-0", "cp-1"], file })).to.have.length(3);
    expectError(() => chooseChanges(three, { node: ["cp-0", "cp-9"] }), "input");
  });

  it("selects all manifests that a run replaced, or filters them by node, name or both", () => {
    expect(chosen()).to.deep.equal(["/a/1", "/a/2", "/a/3"]);
    expect(chosen("cp-0")).to.deep.equal(["/a/1", "/a/2"]);
    expect(chosen(undefined, "kube-scheduler.yaml")).to.deep.equal(["/a/1", "/a/3"]);
    expect(chosen("cp-1", "/etc/kubernetes/manifests/kube-scheduler.yaml")).to.deep.equal(["/a/3"]);
  });

  it("selects a file by its path without the manifest of the same name", () => {
    const changedFile = { node: "cp-0", path: "/etc/kubernetes/kube-scheduler.yaml" };
    const ended: RunEntry = { kind: "step-ended", atMs: 1, outcome: "done", message: "", changedFile };
    const run = runOf([began, wrote("cp-0", "kube-scheduler", "/a/1"), ended]);
    expect(chooseChanges(run, { file: [changedFile.path] }).map(({ path }) => path)).to.deep.equal([changedFile.path]);
  });

  it("selects the version from before the run if the run wrote a file twice", () => {
    const twice = runOf([
      began,
      wrote("cp-0", "kube-scheduler", "/a/1", 10),
      wrote("cp-0", "kube-scheduler", "/a/2", 20),
    ]);
    expect(chooseChanges(twice, {})).to.deep.equal([
      {
        ...{ resource: "ControlPlane site", node: "cp-0", pod: "kube-scheduler" },
        ...{ path: "/etc/kubernetes/manifests/kube-scheduler.yaml", archived: "/a/1", writtenAtSeconds: 20 },
      },
    ]);
  });

  it("refuses a run that replaced no manifest, replaced no matching manifest, or did not finish [guard: undo-unfinished-run]", () => {
    expectError(() => chooseChanges(runOf([began]), {}), "input");
    expectError(() => chooseChanges(three, { node: ["cp-1"], file: ["kube-apiserver.yaml"] }), "input");
    expectError(() => chooseChanges({ ...three, isOver: false }, {}), "input");
  });
});
