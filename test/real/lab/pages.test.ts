// Runs the documented commands that name nodes, exactly as printed, against three real nodes.

import { fullRunOnly } from "../../matrix";
import { continuesOutage, readme, realPages } from "../../pages/real-pages";
import { typePage } from "../../pages/typed-row";
import { type KubeadmLab, labOrSkip, openKubeadmLab, openTimeoutMs, waitUntil } from "./lab";
import { Reader } from "./reader";

describe("documented commands on real nodes", function () {
  this.timeout(20 * 60_000);
  let lab: KubeadmLab;
  let reader: Reader;

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openKubeadmLab({ nodes: 3 }));
    reader = new Reader(lab);
    // The hosts were frozen for their snapshot, so a kubelet probe may have failed. `capture` refuses until the next one passes.
    const doctor = "quorate doctor -n cp-0=root@10.0.0.10 -n cp-1=root@10.0.0.11 -n cp-2=root@10.0.0.12";
    await waitUntil("all nodes are healthy", async () => (await reader.terminal.type(doctor)).exitCode === 0);
  });
  after(async () => {
    reader?.remove();
    await lab?.close();
  });

  const pages = Object.entries({ "README.md": readme, ...realPages }).map(([name, rows]) => ({ name, rows }));
  // This takes 15 minutes. A default run tests the same commands on simulated nodes.
  for (const { name, rows } of fullRunOnly("pages typed at real nodes", pages))
    it(`${name} works as printed`, async () => {
      if (!continuesOutage.includes(name)) await lab.waitHealthy();
      const own = name === "README.md" ? new Reader(lab) : undefined;
      try {
        await typePage(name, rows, own ?? reader);
      } finally {
        own?.remove();
      }
    });
});
