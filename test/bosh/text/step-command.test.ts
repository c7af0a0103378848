// Every kind of step has commands, and the marked lines of those commands match the step's effects.

import { expect } from "chai";
import { type BoshStep, boshEffects } from "../../../src/bosh/step";
import { boshCommandLines, renderBoshStep } from "../../../src/bosh/text/step-command";
import { readTemplate, templateNames } from "../../../src/core/template";
import { expectWording } from "../../wording";

const instance = { group: "master", id: "774bfafe-67a2-406b-9ee5-a8db68f2e694" };
const name = `master/${instance.id}`;
const at = { deployment: "pks", reason: "REASON", instance };
const target = {
  instance,
  preferences: [{ type: "unresponsive_agent", names: ["reboot_vm", "recreate_vm"] }],
} as const;

const commands: Readonly<Record<BoshStep["kind"], readonly (readonly [step: BoshStep, lines: readonly string[]])[]>> = {
  undoPause: [
    [
      { ...at, kind: "undoPause", configName: "quorate-pause-pks" },
      ["bosh -n delete-config --type=resurrection --name=quorate-pause-pks"],
    ],
  ],
  pauseResurrection: [
    [
      { ...at, kind: "pauseResurrection", configName: "quorate-pause-pks" },
      [
        "printf %s 'rules:",
        "  - enabled: false",
        "    include:",
        "      deployments:",
        "        - pks",
        "' | bosh -n update-config --type=resurrection --name=quorate-pause-pks /dev/stdin",
      ],
    ],
  ],
  waitForMonitor: [[{ ...at, kind: "waitForMonitor", waitMs: 65_000 }, ["sleep 65"]]],
  resumeResurrection: [
    [
      { ...at, kind: "resumeResurrection", configName: "quorate-pause-pks" },
      ["bosh -n delete-config --type=resurrection --name=quorate-pause-pks"],
    ],
  ],
  waitForTask: [[{ ...at, kind: "waitForTask", taskId: 7 }, ["bosh task 7"]]],
  waitForInstance: [[{ ...at, kind: "waitForInstance", timeoutMs: 90_000 }, ["bosh -d pks instances --ps"]]],
  restartProcess: [
    [
      { ...at, kind: "restartProcess", process: "fluentd" },
      [`bosh -d pks ssh ${name} -c 'sudo /var/vcap/bosh/bin/monit restart fluentd'`],
    ],
  ],
  startInstance: [[{ ...at, kind: "startInstance" }, [`bosh -n -d pks start --no-converge ${name}`]]],
  takeEtcdSnapshot: [
    [
      { ...at, kind: "takeEtcdSnapshot" },
      [
        "bosh -d pks ssh master/HEALTHY_MEMBER -c 'sudo env ETCDCTL_API=3 LOCAL=true /var/vcap/jobs/etcd/bin/etcdctl snapshot save /var/vcap/store/snapshot.db'",
      ],
    ],
  ],
  recreateInstance: [[{ ...at, kind: "recreateInstance" }, [`bosh -n -d pks recreate --no-converge ${name}`]]],
  createVm: [[{ ...at, kind: "createVm" }, [`bosh -n -d pks start --no-converge ${name}`]]],
  deleteVm: [[{ ...at, kind: "deleteVm", vmCid: "vm-1;a" }, ["bosh -n -d pks delete-vm 'vm-1;a'"]]],
  scanProblems: [[{ ...at, kind: "scanProblems" }, ["bosh -d pks cloud-check --report"]]],
  resolveProblems: [[{ ...at, kind: "resolveProblems", targets: [target] }, ["bosh -d pks cloud-check"]]],
};

describe("renderBoshStep", () => {
  for (const [kind, rows] of Object.entries(commands)) {
    it(`renders the commands of ${kind}, with the reason and one marked line per effect`, () => {
      for (const [step, lines] of rows) {
        const rendered = boshCommandLines(step);
        expect(rendered.filter((line) => !line.startsWith("#"))).to.deep.equal(lines);
        const comments = rendered.filter((line) => line.startsWith("#"));
        const commented = ["waitForInstance", "takeEtcdSnapshot", "resolveProblems"];
        if (commented.includes(kind)) {
          expect(comments.join("\n")).to.contain(name);
          expectWording(rendered);
        } else expect(comments).to.have.length(kind === "scanProblems" ? 1 : 0);
        const text = renderBoshStep(step);
        expect(text).to.contain("# why: REASON");
        const marked = [...text.matchAll(/^# effect: (\w+)$/gm)].map(([, effect]) => effect);
        expect(marked).to.deep.equal(boshEffects(step));
      }
    });
  }

  it("has exactly one template per kind", () => {
    expect(templateNames("bosh/steps").map((path) => path.replace("bosh/steps/", ""))).to.deep.equal(
      Object.keys(commands).sort(),
    );
  });

  it("passes every value through a quoting helper", () => {
    for (const template of templateNames("bosh")) {
      const loose = [...readTemplate(template).matchAll(/\{\{(?!#|\/|>|sh |comment )[^}]*\}\}/g)].map(([all]) => all);
      expect(loose, template).to.deep.equal([]);
    }
  });
});
