// A project with a backup policy and a simulated control plane.

import { appendFileSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { stringify } from "yaml";
import type { StoreDeclaration } from "../../../src/control-plane/backup-policy";
import { pod } from "../../builders";
import { InProcessProject } from "../in-process";

/** Creates the stack "prod". `storeIn` gets the project's directory. */
export async function policyProject(storeIn: (folder: string) => StoreDeclaration): Promise<InProcessProject> {
  const project = new InProcessProject("prod");
  mkdirSync(join(project.folder, "stacks/manifests"));
  writeFileSync(join(project.folder, "stacks/manifests/kube-scheduler.yaml"), stringify(pod("kube-scheduler")));
  const config = {
    "quorate:topology": "kubeadm",
    "quorate:manifests": "manifests",
    "quorate:nodes": { "cp-0": { access: { kind: "simulated", world: "world.json" } } },
    "quorate:backupPolicy": { store: storeIn(project.folder), unencrypted: true },
  };
  await project.initStack("prod");
  appendFileSync(join(project.folder, "stacks/Pulumi.prod.yaml"), stringify({ config }));
  return project;
}
