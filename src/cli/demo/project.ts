// Creates the demo project. It has its own program, manifests and state, so the installation and the user's files stay untouched.

import * as fs from "node:fs";
import * as path from "node:path";
import { stringify } from "yaml";
import { linkPackages } from "../../project/links";
import { useLinkedPackage } from "../../project/npm-files";
import { programFile, programText, projectSettings } from "../../project/program";
import { kubeadmNodes } from "../../simulator";

/** The demo's nodes, in the order in which they joined. */
export const demoNodes = kubeadmNodes(3);

export type DemoProject = Readonly<ReturnType<typeof createDemoProject>>;

/** Creates the project in an empty directory. */
export function createDemoProject(folder: string, repository: string) {
  const world = path.join(folder, "world.json");
  fs.cpSync(path.join(repository, "stacks/demo"), path.join(folder, "stacks/demo"), { recursive: true });
  fs.writeFileSync(path.join(folder, programFile), programText);
  useLinkedPackage(folder);
  linkPackages(folder);
  const project = { name: "quorate-demo", ...projectSettings };
  const nodes = demoNodes.map(({ name, address }) => [
    name,
    { access: { kind: "simulated", world }, values: { address } },
  ]);
  const config = {
    "quorate:topology": "kubeadm",
    "quorate:manifests": "demo/manifests",
    "quorate:nodes": Object.fromEntries(nodes),
  };
  fs.writeFileSync(path.join(folder, "Pulumi.yaml"), stringify(project));
  fs.writeFileSync(path.join(folder, "Pulumi.demo.yaml"), stringify({ config }));
  for (const name of ["state", "home"]) fs.mkdirSync(path.join(folder, name));
  return {
    folder,
    repository,
    /** The file that stores the state of the simulated nodes. */
    world,
    /** Environment variables for the demo's commands. */
    environment: {
      PULUMI_BACKEND_URL: `file://${path.join(folder, "state")}`,
      PULUMI_CONFIG_PASSPHRASE: "demo",
      PULUMI_HOME: path.join(folder, "home"),
      PULUMI_STACK: "demo",
    },
  };
}
