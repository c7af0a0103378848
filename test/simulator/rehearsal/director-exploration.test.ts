// The exploration of BOSH deployments passes with the real planner, and finds defects that a real director once showed.

import { expect } from "chai";
import { stringify } from "yaml";
import type { DirectorAccess } from "../../../src/bosh/director-access";
import { planBoshDeployment } from "../../../src/bosh/plan/deployment";
import { pksDrillSchema } from "../../../src/simulator/drill/pks-drill";
import {
  type DirectorExploration,
  describeDirectorExploration,
  exploreDirectors,
} from "../../../src/simulator/rehearsal/director-exploration";
import { parseScenario } from "../../../src/simulator/scenario";

// The default of `quorate rehearse --runs`.
const seed = "quorate";

function checkersOf({ failures }: DirectorExploration): readonly string[] {
  return failures
    .flatMap(({ rehearsal }) => rehearsal.failures)
    .flatMap(({ violations }) => violations.map(({ checker }) => checker));
}

/** Creates a missing VM with `bosh recreate`, which deploys the last successful manifest to every instance. */
function createsByConverging(access: DirectorAccess): DirectorAccess {
  return {
    ...access,
    changeInstance: (deployment, change, onProgress) => {
      const sent = change.action === "start" ? ({ ...change, action: "recreate", scope: "converge" } as const) : change;
      return access.changeInstance(deployment, sent, onProgress);
    },
  };
}

describe("the exploration of BOSH deployments", function () {
  this.timeout(120_000);

  it("draws every situation in twelve runs, and no rule is broken", async () => {
    const exploration = await exploreDirectors({ seed, runs: 12 });
    expect(exploration.failures.length, describeDirectorExploration(exploration).join("\n")).to.equal(0);
    expect(exploration.situations).to.have.keys(
      "failed-deploy",
      "director-restart",
      "old-director",
      "team-admin",
      "lock-held",
      "stale-problem",
    );
  });

  it("finds in its first run that a converging request rolls other instances back, and gives a drill file for it", async () => {
    const exploration = await exploreDirectors({ seed, runs: 1, parts: { wrapDirector: createsByConverging } });
    expect(checkersOf(exploration)).to.include("plan-only");
    expect(describeDirectorExploration(exploration).join("\n")).to.match(
      /\(create deployment\) of the step 'createVm .*' stopped master\/0/,
    );
    const scenario = exploration.failures[0]?.scenario;
    expect(parseScenario(stringify(scenario), "saved", pksDrillSchema)).to.deep.equal(scenario);
  });

  it("finds a planner that takes an interrupted recreate for a stop on purpose", async () => {
    const exploration = await exploreDirectors({
      seed,
      runs: 4,
      parts: { planner: (declaration, seen) => planBoshDeployment(declaration, { ...seen, unfinished: new Map() }) },
    });
    expect(checkersOf(exploration)).to.include("true-all-clear");
  });
});
