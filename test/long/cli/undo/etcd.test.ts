// `quorate undo` of an etcd manifest through the real command line, on simulated nodes.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { openWorldFile } from "../../../../src/simulator";
import { expectLines } from "../../../cli/expect-lines";
import { expectExit } from "../../../real/lab/project";
import { createSimulatedControlPlane, type SimulatedControlPlane } from "../../../scenarios/simulated-control-plane";
import { etcdDeclaration } from "../../../simulator/worlds";

describe("quorate undo of an etcd manifest, on simulated nodes", function () {
  this.timeout(180_000);
  let site: SimulatedControlPlane;
  beforeEach(async () => {
    site = createSimulatedControlPlane("prod");
    await site.project.initStack("prod");
    await site.project.succeed("config", "set", "-s", "prod", "quorate:etcd", JSON.stringify(etcdDeclaration().etcd));
  });
  afterEach(() => site.project.remove());

  const newestRun = () => {
    const runs = fs.readdirSync(path.join(site.project.folder, "state/.quorate/runs/quorate/prod"));
    return path.basename(runs.sort().at(-1) ?? "", ".json");
  };
  const undo = () => site.project.run("undo", newestRun(), "-s", "prod", "--yes");
  const manifest = () => JSON.stringify(openWorldFile(site.world).read().nodes["cp-1"]?.manifests["etcd.yaml"]);
  const edit = (from: string, to: string) =>
    site.inject({ kind: "manifest-edited", node: "cp-1", fileName: "etcd.yaml", from, to });

  it("shows the rewrite in the preview, restores the old manifest, and can itself be undone", async () => {
    await edit("--snapshot-count=10000", "--snapshot-count=5000");
    const preview = expectExit(await site.project.preview(), 0);
    expectLines(preview, /cp-1: write etcd\.yaml .*--snapshot-count/, /^! +cp-1 /);
    expect(preview).to.not.include("degraded");
    expectExit(await site.project.up(), 0);
    expectLines(expectExit(await undo(), 0), /^restored 1 /, "capture --update");
    expect(manifest()).to.include("--snapshot-count=5000");
    expectExit(await undo(), 0);
    expectExit(await site.project.preview("--expect-no-changes"), 0);
  });

  it("refuses to remove encryption at rest", async () => {
    const fileName = "kube-apiserver.yaml";
    const plain = openWorldFile(site.world).read().nodes["cp-1"]?.manifests[fileName]?.content;
    await site.inject(...["cp-0", "cp-1", "cp-2"].map((node) => ({ kind: "owner-enabled-encryption", node }) as const));
    await site.project.succeed("capture", "--update", "-s", "prod", "--yes");
    await site.inject({ kind: "manifest-content", node: "cp-1", fileName, content: plain ?? { kind: "empty" } });
    expectExit(await site.project.up(), 0);
    expect(expectExit(await undo(), 3)).to.include("--encryption-provider-config");
  });

  it("refuses to restore an older minor version over the data", async () => {
    const file = path.join(site.project.folder, "stacks/demo/manifests/etcd.yaml");
    const image = "registry.k8s.io/etcd:3.6.5-0";
    fs.writeFileSync(file, fs.readFileSync(file, "utf8").replace("registry.k8s.io/etcd:3.5.21-0", image));
    await site.inject(
      ...["cp-0", "cp-1", "cp-2"].map((node) => ({ kind: "images-pulled", node, images: [image] }) as const),
    );
    expect(expectExit(await site.project.up(), 0)).to.include("restart etcd (image 3.5.21-0 -> 3.6.5-0)");
    const before = manifest();
    expect(expectExit(await undo(), 3))
      .to.include("etcd-downgrade")
      .and.not.include("capture --update");
    expect(manifest()).to.equal(before);
  });
});
