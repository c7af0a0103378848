// Runs `quorate undo` after a run that repaired a manifest and also reverted a file.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { mapValues } from "../../../src/core/json";
import { arrangeTree } from "../../../src/nodes/files/tree/arrange";
import { emptyTree } from "../../../src/nodes/files/tree/tree";
import { fileAt } from "../../../src/nodes/world/disk";
import { applyEdits, treeEdits } from "../../../src/project/node-files/edits";
import { openWorldFile } from "../../../src/simulator";
import { declareKubeadmFiles, kubeadmPaths, withKubeadmFiles } from "../../../src/simulator/kubeadm-files";
import { expectExit } from "../../real/lab/project";
import { createSimulatedControlPlane, type SimulatedControlPlane } from "../../scenarios/simulated-control-plane";
import { etcdDeclaration, misspeltScheduler } from "../../simulator/worlds";
import { expectWording } from "../../wording";

describe("quorate undo, after a run that changed several files", function () {
  this.timeout(120_000);
  let site: SimulatedControlPlane;
  after(() => site?.project.remove());

  it("prints a command for each file, which restores that file and keeps the repair", async () => {
    site = createSimulatedControlPlane("prod");
    const { project } = site;
    const world = openWorldFile(site.world);
    await world.change((before) => ({ world: withKubeadmFiles(before), result: undefined }));
    const files = mapValues(declareKubeadmFiles(etcdDeclaration()).nodes, (node) => node.files);
    const nodes = Object.keys(files).map((name) => ({ name, values: {}, sharesCommon: true }));
    applyEdits(treeEdits(path.join(project.folder, "stacks/files"), emptyTree, arrangeTree(files, nodes, emptyTree)));
    fs.appendFileSync(path.join(project.folder, "stacks/Pulumi.prod.yaml"), "  quorate:files: files\n");
    await project.initStack("prod");
    const flags = kubeadmPaths.kubeletFlags;
    await site.inject(
      { kind: "file-edited", node: "cp-0", path: flags, from: "--v=2", to: "--v=4" },
      { kind: "reader-restarted", node: "cp-0", reader: "kubelet" },
      misspeltScheduler("cp-0"),
    );
    expectExit(await project.up(), 0);
    const scheduler = () => world.read().nodes["cp-0"].manifests["kube-scheduler.yaml"];
    const repaired = scheduler();
    const [record = ""] = fs.readdirSync(path.join(project.folder, "state/.quorate/runs/quorate/prod"));
    const id = path.basename(record, ".json");

    const preview = await project.succeed("undo", id, "-s", "prod", "--preview-only");
    const choices = preview.slice(preview.indexOf("This undo covers")).trim();
    expectWording(choices.replaceAll(id, "<run>"));
    const [, command = ""] = new RegExp(`quorate (undo .*${flags})`).exec(choices) ?? [];
    expect(await project.succeed(...command.split(" "), "--yes")).not.to.contain("This undo covers");
    expect(fileAt(world.read(), "cp-0", flags).text).to.contain("--v=4");
    expect(scheduler()).to.deep.equal(repaired);
  });
});
