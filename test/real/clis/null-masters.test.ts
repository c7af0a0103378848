// Earlier versions of `capture` wrote `quorate:masters: null`. The Pulumi CLI must still load such a stack config file.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { stringify } from "yaml";
import { systemClock } from "../../../src/adapters/system-clock";
import { servePracticeDirector } from "../../../src/bosh/simulated/practice";
import { pksBrokenMaster, pksDeploymentName } from "../../../src/bosh/simulated/scenarios";
import { expectExit, Project } from "../lab/project";
import { needPulumi } from "./pulumi-cli";

describe("a pks stack config file with `quorate:masters: null`", function () {
  this.timeout(600_000);

  it("loads under the Pulumi CLI, with the default group of masters", async function () {
    needPulumi(this);
    const authentication = { kind: "basic", client: "ops_manager", secret: "not-a-secret" } as const;
    const options = {
      scenario: "pks-lost-job-directory",
      port: 0,
      authentication,
      wall: systemClock(),
      speed: 300,
      seed: "cli",
    };
    const practice = await servePracticeDirector(options);
    const project = new Project("site");
    try {
      const config = {
        "quorate:topology": "pks",
        "quorate:deployment": pksDeploymentName,
        "quorate:masters": null,
        "quorate:director": {
          environment: `https://127.0.0.1:${practice.served.port}`,
          client: authentication.client,
          caCert: practice.caCertificate,
        },
      };
      const file = path.join(project.folder, "stacks/Pulumi.site.yaml");
      await project.succeed("stack", "init", "site");
      fs.writeFileSync(file, `${fs.readFileSync(file, "utf8")}${stringify({ config })}`);
      await project.succeed(
        "config",
        "set",
        "--stack",
        "site",
        "--secret",
        "quorate:clientSecret",
        authentication.secret,
      );
      expect(fs.readFileSync(file, "utf8")).to.contain("quorate:masters: null");
      const preview = expectExit(await project.startPulumi(["preview", "--diff"]).ended, 0);
      expect(preview).to.contain(`master/${pksBrokenMaster.id}: failing`);
      expect(preview).to.match(/quorumGroups\s*: \{\s+master\s*:/);
    } finally {
      project.remove();
      await practice.served.close();
    }
  });
});
