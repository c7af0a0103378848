// Runs the whole tutorial with this clone's CLI.

import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { Terminal } from "../../pages/terminal";
import { tutorial } from "../../pages/tutorial";
import { typePage } from "../../pages/typed-row";

describe("the tutorial", function () {
  this.timeout(300_000);
  const home = fs.mkdtempSync(path.join(os.tmpdir(), "quorate-tutorial-"));
  const bin = path.join(home, "bin");
  fs.mkdirSync(bin);
  fs.symlinkSync(path.resolve(__dirname, "../../../bin/quorate.js"), path.join(bin, "quorate"));
  const terminal = new Terminal(home, { cwd: home, env: { HOME: home, PATH: `${bin}:${process.env.PATH}` } });
  after(async () => {
    // Remove the demo project, in case the test failed before the cleanup step.
    await terminal.type(`rm -rf "\${PULUMI_HOME%/home}"`);
    fs.rmSync(home, { recursive: true, force: true });
  });

  it("works as documented", async () => {
    await typePage("docs/tutorial.md", tutorial, { terminal });
  });
});
