// Tests how `preview` and `preview --diff` show changed flags, on simulated nodes.

import { expect } from "chai";
import { expectExit } from "../../real/lab/project";
import { createSimulatedControlPlane, type SimulatedControlPlane } from "../../scenarios/simulated-control-plane";

const conf = "/etc/kubernetes/scheduler.conf";
const declared = [
  `--authentication-kubeconfig=${conf}`,
  `--authorization-kubeconfig=${conf}`,
  "--bind-address=127.0.0.1",
  `--kubeconfig=${conf}`,
  "--leader-elect=true",
];

describe("a preview of changed flags", function () {
  this.timeout(120_000);
  let site: SimulatedControlPlane;
  before(async () => {
    site = createSimulatedControlPlane("prod");
    await site.project.initStack("prod");
    expectExit(await site.project.up(), 0);
  });
  after(() => site?.project.remove());

  const setFlags = (flags: readonly string[]) =>
    site.inject({
      kind: "manifest-set",
      node: "cp-0",
      fileName: "kube-scheduler.yaml",
      path: ["spec", "containers", 0, "command"],
      value: ["kube-scheduler", ...flags],
    });
  const cases: readonly (readonly [string, readonly string[], readonly string[]])[] = [
    ["an added flag", ["--v=4", ...declared], ['- [1]: "--v=4"']],
    ["a removed flag", declared.slice(1), [`+ [1]: "${declared[0]}"`]],
    [
      "a changed flag after an added one",
      ["--v=4", ...declared.slice(0, -1), "--leader-elect=false"],
      ['- [1]: "--v=4"', '+ [5]: "--leader-elect=true"', '- [6]: "--leader-elect=false"'],
    ],
  ];
  for (const [name, flags, lines] of cases)
    it(`shows only ${name} with --diff`, async () => {
      await setFlags(flags);
      const output = expectExit(await site.project.preview("--diff"), 0);
      const update = output.slice(output.indexOf("(update)"));
      expect(update.match(/[-+~] \[\d+\]: ".*/g), output).to.deep.equal(lines);
    });

  it("finds no difference in the order of the flags", async () => {
    await setFlags([...declared].reverse());
    expectExit(await site.project.preview("--expect-no-changes"), 0);
  });
});
