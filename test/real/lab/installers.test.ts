// Adopts a real kubeadm node in the shapes that five public installers leave. See installers/shape.ts for what is real.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { chooseCases } from "../../matrix";
import { clusterApi } from "./installers/cluster-api";
import { kind } from "./installers/kind";
import { kubeKey } from "./installers/kubekey";
import { kubeOne } from "./installers/kubeone";
import { reshape } from "./installers/reshape";
import { sealos } from "./installers/sealos";
import { canary } from "./installers/shape";
import { type KubeadmLab, labOrSkip, openKubeadmLab, openTimeoutMs } from "./lab";
import { Project } from "./project";

describe("a node as an installer leaves it", function () {
  this.timeout(10 * 60_000);
  let lab: KubeadmLab;
  let project: Project | undefined;

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openKubeadmLab({ nodes: 1, release: "1.33" }));
  });
  after(async () => {
    project?.remove();
    await lab?.close();
  });

  for (const installer of chooseCases("installers", [clusterApi, kubeOne, kubeKey, sealos, kind], () => "one")) {
    it(`is adopted with no drift, no problem and no credential in plain text: ${installer.name}`, async () => {
      if (project !== undefined) await lab.restore();
      project?.remove();
      const own = new Project("prod");
      project = own;
      const [host = expect.fail()] = lab.hosts;
      await reshape(lab, host, installer);

      // Every command runs, so that one failure shows all that is wrong with a shape.
      const wrong: string[] = [];
      const run = async (wanted: RegExp, ...args: string[]) => {
        const { exitCode, output } = await own.run(...args);
        if (exitCode !== 0 || !wanted.test(output) || new RegExp(`${canary}|not verified|plain text`).test(output))
          wrong.push(`$ quorate ${args.join(" ")} (exit code ${exitCode})\n${output}`);
      };
      const node = ["--node", `${host.name}=root@${host.name}`, "--ssh-config", lab.sshConfig];
      await run(/etcd: 1 voter, declared/, "init", "site", ...node);
      await run(/prod/, "stack", "init", "prod", "-C", "site");
      await run(/nothing was changed/, "up", "--yes", "--skip-preview", "-C", "site");
      await run(/in sync/, "preview", "--expect-no-changes", "-C", "site");
      await run(/No problems found/, "doctor", "-C", "site");
      for (const folder of ["site/stacks", "state"]) {
        const entries = fs.readdirSync(path.join(own.folder, folder), { recursive: true, withFileTypes: true });
        const files = entries
          .filter((entry) => entry.isFile())
          .map(({ parentPath, name }) => path.join(parentPath, name));
        wrong.push(...files.filter((file) => fs.readFileSync(file, "utf8").includes(canary)));
      }
      expect(wrong.join("\n")).to.equal("");
    });
  }
});
