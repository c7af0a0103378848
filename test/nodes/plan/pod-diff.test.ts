import { expect } from "chai";
import { renderChange } from "../../../src/control-plane/plan/report/drift-finding";
import type { JsonObject } from "../../../src/core/json";
import { podChanges } from "../../../src/nodes/plan/drift";
import { planSecrets } from "../../../src/runs/record/plan-secrets";
import { expectWording } from "../../wording";

const pod = (line: string, image = "a:1", volumes: readonly string[] = []): JsonObject => ({
  spec: { containers: [{ name: "a", command: line.split(" "), image }], volumes: volumes.map((name) => ({ name })) },
});
const render = (changes: ReturnType<typeof podChanges>) =>
  changes.map((change) => renderChange(change).replace("spec.containers[0].", ""));

/** Asserts the path, live value and declared value of each change, and compares the rendered lines with the golden file. */
function expectChanges(live: JsonObject, declared: JsonObject, want: readonly Change[]): void {
  const changes = podChanges(live, declared);
  const found = changes.map(({ path, observed, desired }) => [
    path.replace("spec.containers[0].", ""),
    observed,
    desired,
  ]);
  expect(found).to.deep.equal(want);
  if (changes.length > 0) expectWording(render(changes));
}

type Change = readonly [path: string, live: unknown, declared: unknown];

describe("podChanges", () => {
  const cases: readonly (readonly [name: string, live: string, declared: string, want: readonly Change[]])[] = [
    ["an added flag once", "a --new=1 --x=1 --y=1", "a --x=1 --y=1", [["command[1]", "--new=1", undefined]]],
    ["a removed flag once", "a --y=1 --z=1", "a --x=1 --y=1 --z=1", [["command[1]", undefined, "--x=1"]]],
    ["a changed flag that has moved", "a --y=2 --x=1", "a --x=1 --y=1", [["command[2]", "--y=2", "--y=1"]]],
    ["nothing for reordered long flags", "a --y=1 --x", "a --x --y=1", []],
    ["a misspelled flag once", "a --elec=1 --y", "a --elect=1 --y", [["command[1]", "--elec=1", "--elect=1"]]],
    ["a misspelled program", "aa --x", "a --x", [["command[0]", "aa", "a"]]],
    ["the separate value of a flag", "a --v 4 --x", "a --v 2 --x", [["command[2]", "4", "2"]]],
    [
      "the order of a repeated flag, because the last value wins",
      "a --v=1 --v=2",
      "a --v=2 --v=1",
      [
        ["command[1]", "--v=1", "--v=2"],
        ["command[2]", "--v=2", "--v=1"],
      ],
    ],
    [
      "a flag that has moved after a subcommand",
      "a run --x=1",
      "a --x=1 run",
      [
        ["command[1]", "run", "--x=1"],
        ["command[2]", "--x=1", "run"],
      ],
    ],
  ];
  for (const [name, live, declared, want] of cases)
    it(`reports ${name}`, () => expectChanges(pod(live), pod(declared), want));

  it("puts the image first", () => {
    expect(render(podChanges(pod("a --x=2 --y=2", "a:2"), pod("a --x=1 --y=1")))[0]).to.equal('image: "a:2" => "a:1"');
  });

  it("reports a removed volume once", () => {
    expectChanges(pod("a", "a:1", ["c", "b"]), pod("a", "a:1", ["a", "b", "c"]), [
      ["spec.volumes[0]", undefined, { name: "a" }],
    ]);
  });
});

describe("secrets among flags that are compared by name", () => {
  const shown = (live: string, declared: string, isSecret: (path: string) => boolean) => {
    const changes = podChanges(pod(live), pod(declared));
    const drifts = [{ kind: "manifest-differs", node: "cp-0", pod: "a", changes } as const];
    const plan = { drifts, steps: [], blockers: [], problems: [], notes: [] };
    return JSON.stringify(planSecrets(() => "pod", isSecret).mask(plan));
  };

  it("masks the value after an undeclared password flag", () => {
    expect(shown("a --db-password hunter2 --x", "a --x", () => false)).to.not.include("hunter2");
  });

  it("masks an undeclared flag next to a declared secret", () => {
    const isSecret = (path: string) => "pod.spec.containers[0].command[2]".startsWith(path);
    expect(shown("a --old=hunter2 --x", "a --x --renamed=s3", isSecret)).to.not.match(/hunter2|s3/);
  });
});
