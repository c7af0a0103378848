import { expect } from "chai";
import { observeBosh } from "../../../src/bosh/converge/observe";
import type { BoshClients } from "../../../src/bosh/director-access";
import { parseInstances } from "../../../src/bosh/director-responses";
import { planBoshDeployment } from "../../../src/bosh/plan/deployment";
import { unknown } from "../../../src/nodes/observation";
import { seen } from "../../builders";
import { declaration } from "../plan/builders";

const line = (disk: object) =>
  JSON.stringify({
    ...{ job_name: "master", id: "a", job_state: "running", state: "started", disk_cid: "disk-1" },
    vitals: { disk, load: ["0.1", "0.1", "0.1"] },
  });

describe("the listing of instances", () => {
  it("reports file systems that are out of space or inodes", () => {
    const disk = {
      system: { percent: "94", inode_percent: "30" },
      ephemeral: { percent: "8", inode_percent: "100" },
      persistent: { percent: "99", inode_percent: "100" },
    };
    expect(parseInstances(line(disk))[0]?.fullDisks).to.deep.equal([
      { name: "ephemeral", percent: 100, of: "inodes" },
      { name: "persistent", percent: 99, of: "space" },
    ]);
  });

  it("reports a disk as unread, and not as full or empty, when its usage is missing or malformed", () => {
    const [listed] = parseInstances(line({ ephemeral: { percent: "", inode_percent: "1" }, persistent: null }));
    expect(listed).to.deep.include({ fullDisks: [], unreadDisks: ["system", "ephemeral", "persistent"] });
  });

  it("reports a full disk even if its other figure is malformed", () => {
    const [listed] = parseInstances(line({ system: { percent: "99", inode_percent: "n/a" } }));
    expect(listed?.fullDisks).to.deep.equal([{ name: "system", percent: 99, of: "space" }]);
  });

  it("leads to a note for unread disks and for unread problems", async () => {
    const director = {
      observeDirector: async () => ({}),
      observePlacements: async () => [],
      observeCertificates: async () => seen([]),
      observeTasks: async () => [],
      observeConfigs: async () => [],
      isResurrectionOn: async () => seen(true),
      observeProblems: async () => unknown("not authorized"),
      observeInstances: async () => ({ kind: "listed", instances: parseInstances(line({ system: {} })) }),
    };
    const observation = await observeBosh(declaration, { director } as unknown as BoshClients);
    expect(observation.problems).to.equal(undefined);
    const notes = planBoshDeployment(declaration, observation).notes;
    expect(notes.map(({ kind }) => kind)).to.deep.equal(["director-partly-read", "director-partly-read"]);
    expect(notes[1]?.cause).to.contain("master/a (system)");
  });
});
