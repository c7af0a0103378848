// The exploration of BOSH deployments passes with the real planner, and finds defects that occurred on a real director.

import { expect } from "chai";
import { stringify } from "yaml";
import type { DirectorAccess } from "../../../../src/bosh/director-access";
import { planBoshDeployment } from "../../../../src/bosh/plan/deployment";
import { pksDrillSchema } from "../../../../src/simulator/drill/pks-drill";
import {
  type DirectorExploration,
  describeDirectorExploration,
  exploreDirectors,
} from "../../../../src/simulator/rehearsal/director/exploration";
import { parseScenario } from "../../../../src/simulator/scenario";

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

  it("covers every situation in twelve runs without violating a rule", async () => {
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

  it("finds in the first run that a converging request rolls back other instances, and returns a drill file for it", async () => {
    const exploration = await exploreDirectors({ seed, runs: 1, parts: { wrapDirector: createsByConverging } });
    expect(checkersOf(exploration)).to.include("plan-only");
    expect(describeDirectorExploration(exploration).join("\n")).to.match(
      /\(create deployment\) stopped master\/0 in step 'createVm /,
    );
    const scenario = exploration.failures[0]?.scenario;
    expect(parseScenario(stringify(scenario), "saved", pksDrillSchema)).to.deep.equal(scenario);
  });

  it("catches a planner that treats an interrupted recreate as an intentional stop", async () => {
    const exploration = await exploreDirectors({
      seed,
      runs: 4,
      parts: { planner: (declaration, seen) => planBoshDeployment(declaration, { ...seen, unfinished: new Map() }) },
    });
    expect(checkersOf(exploration)).to.include("true-all-clear");
  });
});
