// Runs the example stacks of the repository.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { expectLines } from "../../cli/expect-lines";
import { InProcessProject } from "../../cli/in-process";

const stacks = path.join(__dirname, "../../../stacks");

describe("the example stack", function () {
  this.timeout(180_000);
  let project: InProcessProject;

  before(async () => {
    project = new InProcessProject("example");
    fs.cpSync(path.join(stacks, "demo"), path.join(project.folder, "stacks/demo"), { recursive: true });
    // The .invalid names never resolve, so no other machine is contacted.
    const text = fs.readFileSync(path.join(stacks, "Pulumi.example.yaml"), "utf8");
    fs.writeFileSync(
      path.join(project.folder, "stacks/Pulumi.example.yaml"),
      text.replaceAll(".example.org", ".invalid").replace(", jumpHost: bastion.invalid", ""),
    );
    await project.initStack("example");
  });
  after(() => project?.remove());

  it("is a valid declaration, and names each unreachable node", async () => {
    const { exitCode, output } = await project.preview();
    expect(exitCode, output).to.equal(4);
    for (const node of ["cp-0", "cp-1", "cp-2"])
      expect(output).to.match(new RegExp(`node ${node} is unreachable: .*${node}\\.invalid`));
  });

  it("fails in up, and names every node", async () => {
    const { exitCode, output } = await project.up();
    expect(exitCode, output).to.be.greaterThan(0);
    for (const node of ["cp-0", "cp-1", "cp-2"]) expect(output).to.contain(`node ${node} is unreachable`);
  });
});

describe("the example of a kubespray site", function () {
  this.timeout(180_000);
  let project: InProcessProject;

  before(async () => {
    project = new InProcessProject("kubespray-example");
    fs.cpSync(path.join(stacks, "demo"), path.join(project.folder, "stacks/demo"), { recursive: true });
    const file = "Pulumi.kubespray-example.yaml";
    fs.copyFileSync(path.join(stacks, file), path.join(project.folder, "stacks", file));
    await project.initStack("kubespray-example");
  });
  after(() => project?.remove());

  it("is verified by preview, and written by up without running anything", async () => {
    const { exitCode, output } = await project.preview();
    expect(exitCode, output).to.equal(0);
    expectLines(output, /RecoveryInventory recovery:/, "checked in the inventory:");
    const up = await project.up();
    expect(up.exitCode, up.output).to.equal(0);
    const written = path.join(project.folder, "stacks/kubespray-recovery");
    expect(fs.readFileSync(path.join(written, "settings.yml"), "utf8")).to.contain("BROKEN_ETCD: m1\n");
    expect(fs.existsSync(path.join(written, "started"))).to.equal(false);
  });
});

describe("the examples behind a BOSH director", function () {
  this.timeout(180_000);
  const examples = [
    {
      name: "pks",
      shown: ["master-0", "BoshDeployment", "AcceptanceChecks"],
    },
    {
      name: "cloud-foundry",
      shown: ["Foundation", "BoshDeployment", "acceptance-cf-push"],
    },
  ];
  for (const { name, shown } of examples) {
    it(`declare a valid ${name} site, and report that the director is unreachable`, async () => {
      const stack = `${name}-example`;
      const project = new InProcessProject(stack);
      try {
        const text = fs.readFileSync(path.join(stacks, `Pulumi.${stack}.yaml`), "utf8");
        fs.writeFileSync(
          path.join(project.folder, `stacks/Pulumi.${stack}.yaml`),
          text
            .replace("https://172.16.1.11", "https://127.0.0.1:1")
            .replace("config:", "config:\n  quorate:clientSecret: x"),
        );
        await project.initStack(stack);
        const { output } = await project.preview();
        expect(output.match(/.*(\berrors? in |invalid|must be|is required|unknown key).*/g) ?? []).to.deep.equal([]);
        for (const part of shown) expect(output).to.contain(part);
        expect(output).to.contain("could not connect to the director 127.0.0.1:1");
      } finally {
        project.remove();
      }
    });
  }
});
