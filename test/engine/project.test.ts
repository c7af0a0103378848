import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { checkStackName, readProject, readSelectedStack, writeSelectedStack } from "../../src/engine/project";
import { expectError } from "../wording";

describe("readProject", () => {
  let root: string;
  const write = (text: string) => writeFileSync(join(root, "Pulumi.yaml"), text);
  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), "quorate-project-"));
  });
  afterEach(() => rmSync(root, { recursive: true }));

  it("finds the project from a subdirectory", () => {
    write("name: demo\nruntime: nodejs\nmain: stacks\nstackConfigDir: stacks\noptions:\n  refresh: always\n");
    mkdirSync(join(root, "stacks/deep"), { recursive: true });
    expect(readProject(join(root, "stacks/deep"))).to.deep.include({
      name: "demo",
      root,
      programDirectory: join(root, "stacks"),
      entryPoint: ".",
      stackConfigDirectory: join(root, "stacks"),
      refreshAlways: true,
      plugins: [],
    });
  });

  it("splits a main that is a file", () => {
    mkdirSync(join(root, "stacks"));
    writeFileSync(join(root, "stacks/plant.ts"), "");
    write("name: demo\nruntime: {name: nodejs}\nmain: stacks/plant.ts\n");
    expect(readProject(root)).to.include({ programDirectory: join(root, "stacks"), entryPoint: "plant.ts" });
  });

  const mistakes = [
    { name: "no name", text: "runtime: nodejs\n", code: "input" },
    { name: "a hostile name", text: 'name: "../x"\nruntime: nodejs\n', code: "input" },
    { name: "invalid YAML", text: "name: [\n", code: "input" },
    {
      name: "a plugin without a path",
      text: "name: demo\nruntime: nodejs\nplugins:\n  providers:\n    - name: quorate\n",
      code: "input",
    },
  ];
  for (const { name, text, code } of mistakes) {
    it(`refuses ${name}`, () => {
      write(text);
      expectError(() => readProject(root), code);
    });
  }

  it("reports where it searched when there is no project", () => {
    expect(() => readProject(root)).to.throw(root);
    expectError(() => readProject(root), "input");
  });

  it("stores the selected stack in the user's directory, where the Pulumi CLI reads it", () => {
    write("name: demo\nruntime: nodejs\n");
    const env = { PULUMI_HOME: join(root, "home") };
    expect(readSelectedStack(readProject(root), env)).to.equal(undefined);
    writeSelectedStack(readProject(root), env, "prod");
    expect(readSelectedStack(readProject(root), env)).to.equal("prod");
    writeSelectedStack(readProject(root), env, undefined);
    expect(readSelectedStack(readProject(root), env)).to.equal(undefined);
  });

  it("prefers the stack that a newer Pulumi CLI selected for this backend", () => {
    write("name: demo\nruntime: nodejs\n");
    const project = readProject(root);
    const env = { PULUMI_HOME: join(root, "home") };
    writeSelectedStack(project, env, "prod");
    const [name = ""] = readdirSync(join(root, "home/workspaces"));
    const settings = { stack: "prod", stacks: { "file:///srv/a": "organization/demo/staging" } };
    writeFileSync(join(root, "home/workspaces", name), JSON.stringify(settings));
    expect(readSelectedStack(project, { ...env, PULUMI_BACKEND_URL: "file:///srv/a" })).to.equal("staging");
    expect(readSelectedStack(project, { ...env, PULUMI_BACKEND_URL: "file:///srv/b" })).to.equal("prod");
  });
});

describe("checkStackName", () => {
  it("refuses names that are not safe as file names", () => {
    for (const name of ["", "..", "a/b", "a b", "$(x)", "x\n", "a".repeat(101)]) {
      expectError(() => checkStackName(name), "input");
    }
    expect(checkStackName("plant-1_a.b")).to.equal("plant-1_a.b");
  });
});
