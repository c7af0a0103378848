// Compares the preview of a healthy kubeadm node with declared files and without them.

import { ok } from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { openKubeadmLab, waitUntil } from "../../test/real/lab/lab";
import { Project } from "../../test/real/lab/project";
import { alternate, type Bench, measure, quorate, secondsOfCommand } from "../measure";
import { commandOptionsOf, hostOf, useLab } from "../real-nodes";

export async function files(bench: Bench): Promise<void> {
  const lab = useLab(bench, await openKubeadmLab({ nodes: 1, release: "1.33" }));
  if (lab === undefined) return;
  const { name } = hostOf(lab, 0);
  const adopt = async (hasFiles: boolean) => {
    const project = new Project("prod");
    bench.defer(() => project.remove());
    const init = ["init", "site", "--node", `${name}=root@${name}`, "--ssh-config", lab.sshConfig];
    // `init` refuses a pod that has just restarted and is not ready yet.
    await waitUntil("the cluster is adopted", () => project.succeed(...init, ...(hasFiles ? [] : ["--no-files"])), {
      deadlineMs: 120_000,
    });
    const options = { ...commandOptionsOf(project), cwd: join(project.folder, "site") };
    ok(existsSync(join(options.cwd, "stacks/prod/files")) === hasFiles, "the two projects must differ in their files");
    await measure([...quorate, "stack", "init", "prod"], options);
    await measure([...quorate, "up", "--yes", "--skip-preview"], options);
    return () => secondsOfCommand([...quorate, "preview", "--expect-no-changes"], options);
  };
  const { ours, theirs } = await alternate(bench.runs, { ours: await adopt(true), theirs: await adopt(false) });
  bench.figures.push({
    name: "preview of a healthy kubeadm node with declared files",
    unit: "s",
    ours,
    against: { name: "without files", theirs },
    atMost: 1.2,
  });
}
