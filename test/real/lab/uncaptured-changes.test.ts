// A team changes its node and never captures it. Then something unrelated breaks. `up --yes` must end that fault, and harm nothing.

import { chooseCases } from "../../matrix";
import { runScript } from "./causes/run-script";
import { AdoptedLifelikeLab } from "./lifelike/adopted";
import { ordinaryChanges, unrelatedFaults } from "./lifelike/changes";

const cases = ordinaryChanges.map((change, index) => ({
  ...change,
  fault: unrelatedFaults[index % unrelatedFaults.length],
  isAllDown: index % 2 === 1,
}));

describe("a fault beside changes that were never captured", function () {
  this.timeout(12 * 60_000);
  const site = new AdoptedLifelikeLab(1);
  /** The changes add up, as they do on a real node. */
  const kept: string[] = [];

  for (const { name, make, isKept, fault, isAllDown } of chooseCases("uncaptured changes", cases, (one) =>
    String(one.isAllDown),
  ))
    it(`ends after ${name}${isAllDown ? ", with all processes down" : ""}`, async () => {
      const host = site.host(0);
      await runScript(host, make);
      if (isKept !== undefined) kept.push(isKept);
      await runScript(host, isAllDown ? `stop_control_plane; kill_programs haproxy keepalived; ${fault}` : fault);

      await site.expectRepaired();
      for (const check of kept) await runScript(host, `set -x; ${check} || exit 1`);
    });
});
