// One cluster lives through a year's events. `npm run campaign` runs all 60, and continues from its last checkpoint.

import { runsAll, testSeed } from "../../matrix";
import { type Built, buildUpgrade, cacheEntry } from "./binaries";
import { Checkpoint } from "./campaign/checkpoint";
import { drawEvents } from "./campaign/events";
import { Life } from "./campaign/life";
import { labOrSkip, openTimeoutMs } from "./lab";
import { AdoptedLifelikeLab } from "./lifelike/adopted";
import { newerRelease, provideRelease } from "./upgrade";

const nodes = process.env.QUORATE_TEST_NODES === "3" ? 3 : 1;
const events = drawEvents(testSeed, runsAll ? 60 : 6, nodes);
const eventsPerCheckpoint = 10;

describe(`a campaign of ${events.length} events with the seed ${testSeed}`, function () {
  this.timeout(30 * 60_000);
  const checkpoint = new Checkpoint(cacheEntry("campaign", [String(nodes), JSON.stringify(events)]));
  const isUpgraded = events.slice(0, checkpoint.events).some(({ kind }) => kind === "upgrade");
  let upgrade: Built;

  before(async function () {
    this.timeout(openTimeoutMs);
    upgrade = labOrSkip<Built>(this, await buildUpgrade(newerRelease));
  });
  const site = new AdoptedLifelikeLab(nodes, {
    release: "1.33",
    projectFolder: checkpoint.projectFolder,
    restore: () => checkpoint.restore(),
    // Saved disks have no images.
    afterBoot: (host) => (isUpgraded ? provideRelease(host, upgrade.directory) : undefined),
  });

  for (const [index, event] of [...events.entries()].slice(checkpoint.events))
    it(`${index + 1}: ${event.title}`, async () => {
      await new Life(site, upgrade.directory).live(event, events.slice(0, index));
      if (index + 1 === events.length) checkpoint.remove();
      else if ((index + 1) % eventsPerCheckpoint === 0) await checkpoint.save(site, index + 1);
    });
});
