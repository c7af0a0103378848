import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { localFiles } from "../../../src/adapters/local-files";
import { type Interruption, memoryWorld, simulatedNodes } from "../../../src/simulator";
import { nodeOf, withNode } from "../../../src/simulator/world";
import { awkward, collectStep, describeTransfers, sumOf, type TransferSubject } from "../../adapters/transfer-contract";
import { kubeadmWorld } from "../../simulator/worlds";

describe("file transfers in the simulator", () => {
  function simulated(interruptions: readonly Interruption[] = []) {
    const world = memoryWorld({ ...kubeadmWorld(1), interruptions });
    const nodes = simulatedNodes(world, { files: localFiles });
    const subject: TransferSubject = {
      node: "cp-0",
      open: () => nodes,
      pathOf: (name) => `/var/lib/snapshots/${name}`,
      put: async (name, data) => {
        const path = `/var/lib/snapshots/${name}`;
        await world.change((now) => {
          const contents = { ...nodeOf(now, "cp-0").contents, [path]: data.toString("base64") };
          return { world: withNode(now, "cp-0", { contents }), result: undefined };
        });
        return path;
      },
      read: async (path) => {
        const text = nodeOf(world.read(), "cp-0").contents?.[path];
        return text === undefined ? undefined : Buffer.from(text, "base64");
      },
    };
    return { subject, nodes };
  }
  describeTransfers(() => simulated().subject);

  it("leaves no partial file when the link is cut, and succeeds on the next attempt", async () => {
    const cut = { node: "cp-0", how: "cut-link", afterEffects: 0, script: "dies", skip: 0 } as const;
    const { subject, nodes } = simulated([cut]);
    const path = await subject.put("cut.db", awkward);
    const directory = mkdtempSync(join(tmpdir(), "quorate-cut-"));
    try {
      const into = { path: join(directory, "snapshot.db") };
      const step = collectStep("cp-0", path, sumOf(awkward));
      expect((await nodes.collect(step, into)).kind).to.equal("interrupted");
      expect(readdirSync(directory)).to.deep.equal([]);
      expect((await nodes.collect(step, into)).kind).to.equal("done");
    } finally {
      rmSync(directory, { recursive: true, force: true });
    }
  });
});
