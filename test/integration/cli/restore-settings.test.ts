// `quorate restore --settings backup` writes a backup's settings into the project.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { compareSettings } from "../../../src/backup/plan/restore-settings";
import { locate } from "../../../src/cli/context";
import { adoptSettings, differenceLines } from "../../../src/cli/restore/settings";
import { findStack } from "../../../src/engine/stack";
import { comparableSettings } from "../../../src/nodes/files/formats";
import { entryDigest } from "../../../src/nodes/files/tree/checksums";
import { digestOf } from "../../../src/nodes/live-change";
import type { RestoreSession } from "../../../src/runs/restore/session";
import { declaredControlPlanes } from "../../../src/stack/declared-control-planes";
import { TestContext } from "../../cli/test-context";
import { expectExit } from "../../real/lab/project";
import { createSimulatedControlPlane, type SimulatedControlPlane } from "../../scenarios/simulated-control-plane";
import { expectRejection, expectWording } from "../../wording";

describe("a file that the owner edited after the last up", () => {
  const name = "/var/lib/kubelet/config.yaml";
  const entry = (content) => ({ kind: "configuration", content, services: ["kubelet"] });
  const liveSettings = digestOf([JSON.stringify(comparableSettings(name, "maxPods: 110\n"))]);
  const differencesFrom = (text) =>
    compareSettings({
      declared: { staticPods: {}, files: { [name]: entry("maxPods: 50\n") } },
      manifestDirectory: "/etc/kubernetes/manifests",
      backup: new Map([[name, Buffer.from(text)]]),
      applied: { [name]: { declared: entryDigest(entry("maxPods: 110\n")), live: "sha256:0", liveSettings } },
    });

  it("differs from a backup only if that has other settings than that up applied", () => {
    expect(differencesFrom("# a later comment\nmaxPods: 110\n")).to.deep.equal([]);
    expect(differencesFrom("maxPods: 200\n").map((one) => one.name)).to.deep.equal([name]);
  });
});

describe("a backup with other settings", function () {
  this.timeout(300_000);
  let simulated: SimulatedControlPlane;
  let session: RestoreSession;
  let backups: Record<string, Map<string, Buffer>>;
  const manifestDirectory = "/etc/kubernetes/manifests";

  const load = async () => (await declaredControlPlanes(locate(session.context, session.options)))[0];
  const differencesFrom = ({ controlPlane }) =>
    Object.entries(backups).flatMap(([node, backup]) =>
      compareSettings({ declared: controlPlane.nodes[node], manifestDirectory, backup }).map((one) => ({
        ...one,
        node,
      })),
    );
  const projectFiles = () =>
    fs
      .readdirSync(path.join(simulated.project.folder, "stacks"), { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map(({ parentPath, name }) => fs.readFileSync(path.join(parentPath, name), "utf8"));

  before(async () => {
    simulated = createSimulatedControlPlane("prod");
    const { project } = simulated;
    await project.initStack("prod");
    const env = { ...process.env, ...project.environment };
    const context = Object.assign(new TestContext(), { cwd: project.folder, env });
    const options = { stack: "prod" };
    session = { context, options, stack: findStack(locate(context, options)), print: () => undefined };
    session.site = await load();
    backups = {};
    for (const [node, { staticPods }] of Object.entries(session.site.controlPlane.nodes)) {
      const server = structuredClone(staticPods["kube-apiserver"]);
      server.spec.containers[0].command.push("--v=2", "--db-password=hunter2");
      const containers = [{ name: "extra", image: "extra", args: [`--node=${node}`, "on"] }];
      const pods = [server, { apiVersion: "v1", kind: "Pod", metadata: { name: "extra" }, spec: { containers } }];
      backups[node] = new Map(
        pods.map((pod) => [`${manifestDirectory}/${pod.metadata.name}.yaml`, Buffer.from(JSON.stringify(pod))]),
      );
    }
  });
  after(() => simulated.project.remove());

  it("is shown by property, without its secrets", () => {
    const text = differenceLines(session, differencesFrom(session.site)).join("\n");
    expect(text).not.to.contain("hunter2");
    expectWording(text);
  });

  it("is not written if the declaration would be invalid [guard: adopt-invalid-settings]", async () => {
    const before = projectFiles();
    const [pod] = differencesFrom(session.site).filter(({ name }) => name === "extra");
    await expectRejection(adoptSettings(session, [{ ...pod, name: "other" }]), "blocked");
    expect(projectFiles()).to.deep.equal(before);
  });

  it("is written into the project, but not by a preview", async () => {
    const [before, differences] = [projectFiles(), differencesFrom(session.site)];
    await adoptSettings({ ...session, options: { ...session.options, previewOnly: true } }, differences);
    expect(projectFiles()).to.deep.equal(before);
    const lines: string[] = [];
    await adoptSettings({ ...session, print: (...more) => lines.push(...more) }, differences);
    expectWording(lines.join("\n"));
    expect(differencesFrom(await load())).to.deep.equal([]);
  });

  it("brings its configuration files into the project", async () => {
    const name = "/var/lib/kubelet/config.yaml";
    for (const content of ["maxPods: 110\n", "maxPods: 50\n"]) {
      const entry = { kind: "configuration", content, services: ["kubelet"] };
      const differences = Object.keys(backups).map((node) => ({ node, kind: "file", name, entry, changes: [] }));
      await adoptSettings({ ...session, site: await load() }, differences);
      expect((await load()).controlPlane.nodes["cp-1"].files).to.deep.equal({ [name]: entry });
    }
  });

  it("is left to the operator if the declaration does not come from the project's files", async () => {
    const [before, site] = [projectFiles(), structuredClone({ controlPlane: session.site.controlPlane })];
    site.controlPlane.nodes["cp-0"].staticPods["kube-apiserver"].spec.hostPID = true;
    const adopted = adoptSettings({ ...session, site: { ...session.site, ...site } }, differencesFrom(site));
    await expectRejection(adopted, "blocked");
    expect(projectFiles()).to.deep.equal(before);
  });

  it("is not chosen for a source without files", async () => {
    const words = ["restore", "-s", "prod", "--survivor", "cp-0", "--settings", "backup", "--yes"];
    expectWording(expectExit(await simulated.project.run(...words), 1));
  });
});
