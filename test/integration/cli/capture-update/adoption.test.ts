// A recovery that the stack has not made is taken in with the command that `up` prints.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { parse, stringify } from "yaml";
import { rewindAfterEach } from "../../../cli/rewind";
import { expectExit } from "../../../real/lab/project";
import { createSimulatedControlPlane, type SimulatedControlPlane } from "../../../scenarios/simulated-control-plane";
import { etcdDeclaration } from "../../../simulator/worlds";
import { expectWording } from "../../../wording";

describe("a cluster that was recovered outside the stack", function () {
  this.timeout(180_000);
  let site: SimulatedControlPlane;
  const stackFile = (name: string) => path.join(site.project.folder, `stacks/Pulumi.${name}.yaml`);
  const run = (...words: readonly string[]) => site.project.run(...words, "-s", "prod");
  const result = async (code: number, ...words: readonly string[]) =>
    JSON.parse(expectExit(await run(...words, "--json"), code));

  before(async () => {
    site = createSimulatedControlPlane("prod");
    const { config } = parse(fs.readFileSync(stackFile("prod"), "utf8"));
    const restore = { name: "by-hand", source: { kind: "survivor", node: "cp-0" } };
    for (const [name, etcd] of Object.entries({ prod: {}, other: { restore } })) {
      fs.writeFileSync(
        stackFile(name),
        stringify({
          config: {
            ...config,
            "quorate:etcd": etcdDeclaration({ ...etcd, storedSnapshots: path.join(site.project.folder, name) }).etcd,
          },
        }),
      );
      await site.project.initStack(name);
    }
    expectExit(await run("up", "--yes"), 0);
    await site.inject(
      ...["cp-1", "cp-2"].map((node) => ({
        kind: "member-fault",
        node,
        fault: { kind: "etcd-database-damaged", node },
      })),
    );
    expectExit(await site.project.run("up", "--yes", "-s", "other"), 0);
  });
  rewindAfterEach(() => site.project);

  it("keeps its new manifests, and is adopted by one command [guard: capture-with-outdated-consent]", async () => {
    const edit = {
      kind: "manifest-edited",
      fileName: "kube-apiserver.yaml",
      from: "--etcd-servers=",
      to: "--etcd-servers=https://10.0.0.12:2379,",
    };
    await site.inject(...["cp-0", "cp-1", "cp-2"].map((node) => ({ ...edit, node })));
    const refused = await result(3, "up", "--yes");
    expect([refused.steps, refused.blockers.map(({ reason }) => reason)]).to.deep.equal([[], ["etcd-forked"]]);

    const before = fs.readFileSync(stackFile("prod"), "utf8");
    expectWording(expectExit(await run("capture", "--update", "--yes", "--accept", "adopt-cluster-0123456789"), 1));
    expect(fs.readFileSync(stackFile("prod"), "utf8")).to.equal(before);

    const printed = /`quorate (capture .*?)`/.exec(refused.blockers[0].nextStep)[1].split(" ");
    expectWording(expectExit(await run(...printed, "--yes"), 0));
    const { steps, accepted } = await result(0, "up", "--yes");
    expect([steps, accepted.map(({ id }) => id)]).to.deep.equal([[], [printed[printed.indexOf("--accept") + 1]]]);
    expectExit(await run("config", "rm", "quorate:accept"), 0);
    expectExit(await run("up", "--yes"), 0);
  });

  it("is recorded by `up --accept`, which also repairs it, but not by a preview", async () => {
    await site.inject({ kind: "member-fault", node: "cp-2", fault: { kind: "etcd-database-damaged", node: "cp-2" } });
    const [{ id }] = (await result(3, "preview")).blockers[0].risks;
    expectExit(await run("preview", "--accept", id), 0);
    expectExit(await run("preview"), 3);
    expectExit(await run("up", "--yes", "--accept", id), 0);
    expectExit(await run("preview", "--expect-no-changes"), 0);
  });
});
