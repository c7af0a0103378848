import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { expectExit } from "../../../real/lab/project";
import { createSimulatedControlPlane } from "../../../scenarios/simulated-control-plane";

describe("an S3 secret key that the stack config has in plain text", function () {
  this.timeout(120_000);

  it("does not reach the state or the history", async () => {
    const { project } = createSimulatedControlPlane("prod");
    try {
      const store = {
        kind: "s3",
        bucket: "shop",
        endpoint: "http://127.0.0.1:1",
        accessKeyId: "a",
        secretAccessKey: "swordfish",
      };
      await project.initStack("prod");
      await project.succeed(
        "config",
        "set",
        "-s",
        "prod",
        "quorate:backupPolicy",
        JSON.stringify({ recipients: [], store }),
      );
      for (const flags of [[], ["--expect-no-changes"]]) expectExit(await project.up(...flags), 0);
      const files = readdirSync(join(project.folder, "state"), { recursive: true, withFileTypes: true });
      const texts = files
        .filter((file) => file.isFile())
        .map((file) => readFileSync(join(file.parentPath, file.name), "utf8"));
      expect(texts.join()).to.contain("backupPolicy").and.not.to.contain("swordfish");
    } finally {
      project.remove();
    }
  });
});
