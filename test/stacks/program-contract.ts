// What hand-written programs must do under both engines.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { packageRoot } from "../../src/core/package-root";
import { commandsOf } from "../pages/page";
import { missingLine } from "../pages/shown-output";
import { type Engine, ExampleProject, readExample } from "./example-project";

/** Records its arguments, and fails for a file that does not exist. */
const fakeAnsible = `#!/bin/sh
if [ "$1" = --version ]; then echo "ansible-playbook [core 2.18.3]"; exit; fi
for word; do case $word in /* | @/*) test -e "\${word#@}" || exit 9;; esac; done
echo "$0 $*" >> "$XDG_STATE_HOME/calls"
`;
/** Creates an environment whose ansible-playbook names its interpreter by an absolute path, as pip does. */
const fakePython = `#!/bin/sh
mkdir "$3/bin" && cd "$3/bin" && ln -s /bin/sh python && ln -s /bin/true pip
printf '#!/bin/sh\\nexec "%s" "%s" "$@"\\n' "$3/bin/python" "$XDG_STATE_HOME/fake-ansible" > ansible-playbook
chmod +x ansible-playbook
`;

function expectAsInReadme(command: string, output: string): void {
  const shown = commandsOf("README.md").find(({ text }) => text === command) ?? expect.fail(`no ${command}`);
  const withoutProgress = output.replace(/^@ .*\n/gm, "");
  expect(missingLine(shown.prints.join("\n"), withoutProgress), output).to.equal(undefined);
}

export function programContract(engine: Engine): void {
  let project: ExampleProject;
  beforeEach(() => {
    project = new ExampleProject(engine);
  });
  afterEach(() => project.remove());

  it("shows and repairs the drift of the simulated stack twice, and leaves the clone clean", async () => {
    const simulated = "stacks/examples/simulated";
    const own = ["Pulumi.yaml", "index.ts", "simulate.ts"].map((name) => `${simulated}/${name}`);
    for (const name of ["package.json", ".gitignore", "stacks/demo", ...own]) project.copy(name);
    for (const name of ["node_modules", "dist", "src"]) fs.symlinkSync(path.join(packageRoot, name), project.at(name));
    const clean = await project.shell("git init -q && git add . && git status --short");
    Object.assign(project.env, { PULUMI_BACKEND_URL: undefined, PULUMI_STACK: undefined });
    await project.shell("npm run simulate");
    project.directory = project.at(simulated);
    project.env.PULUMI_CONFIG_PASSPHRASE = "demo";
    const preview = await project.preview();
    expect(preview).to.contain('"kube-schedulerrrr" => "kube-scheduler"').and.contain("start kubelet");
    const up = await project.up();
    if (engine === "pulumi") {
      expectAsInReadme("pulumi preview", preview);
      expectAsInReadme("pulumi up", up);
    }
    await project.shell("npm run simulate etcd");
    expect(await project.up()).to.contain("promote");
    await project.preview("--expect-no-changes");
    expect(await project.shell("git -C ../../.. status --short")).to.equal(clean);
  });

  it("shows no change for a kubespray recovery in a moved project, and runs it there", async () => {
    const move = (name: string) => {
      fs.renameSync(project.directory, path.join(project.home, name));
      project.directory = path.join(project.home, name);
    };
    const edit = (from: string | RegExp, to: string) =>
      project.write("stacks/index.ts", project.read("stacks/index.ts").replace(from, to));
    await project.create(readExample("kubespray.ts"));
    project.write("../fake-ansible", fakeAnsible);
    project.write("../bin/python3", fakePython);
    project.write("../recover-control-plane.yml", "[]\n");
    project.env.KUBESPRAY_DIR = project.home;
    await project.up();
    expect(project.read("stacks/recovery/hosts.ini")).to.contain("[etcd]\nm2\nm3\nm1\n");
    move("second place");
    edit(/run: .*/, 'run: pulumi.secret(true), virtualenv: pulumi.output({ folder: "venv" }),');
    edit(/export .*/, "");
    expect(await project.up()).not.to.contain("wrote ");
    expect(project.read("../calls")).to.contain("second place/stacks/recovery/hosts.ini");
    move("third");
    await project.preview("--expect-no-changes");
    edit('output: "recovery"', 'output: "next"');
    await project.up();
    expect(project.read("../calls")).to.contain("third/stacks/next/hosts.ini");
    expect(fs.readdirSync(project.home)).not.to.include("original").and.not.include("second place");
  });

  it("deletes no check while the list of checks is unknown, and returns each output by name", async () => {
    const program = (names: string) => `import { local } from "@pulumi/command";
import { AcceptanceChecks } from "quorate";
const list = new local.Command("list", { create: "echo ${names}", triggers: ["${names}"] });
const checks = list.stdout.apply((text) => text.split(" ").map((name) => ({ name, command: "echo is; echo " + name })));
export const shop = new AcceptanceChecks("after", { checks }).outputs.shop;`;
    await project.create(program("mail shop"));
    await project.up();
    expect(await project.shell("quorate stack output shop")).to.equal("is\nshop\n");
    project.write("stacks/index.ts", program("shop"));
    expect(await project.preview())
      .to.match(/~ +command:local:Command after/)
      .and.not.match(/to delete|^ +- +command/m);
  });
}
