// Runs the shell that chooses which logs to read, and the search of a full disk.

import { spawnSync } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { renderTemplate } from "../../../src/core/template";
import { diagnosticParsers } from "../../../src/nodes/probe/diagnostics";
import { skip } from "../../skip";

describe("the probe", () => {
  let root: string;
  before(function () {
    if (process.platform !== "linux") skip(this, "needs Linux");
    root = mkdtempSync(join(tmpdir(), "quorate-logs-"));
    writeFileSync(join(root, "journalctl"), "#!/bin/sh\n", { mode: 0o755 });
  });
  after(() => root && rmSync(root, { recursive: true, force: true }));

  const run = (script: string) =>
    spawnSync("sh", ["-c", script], {
      cwd: root,
      env: { PATH: `${root}:/usr/bin:/bin`, LC_ALL: "C" },
      encoding: "utf8",
    }).stdout;

  it("reads no log file that was last written before the boot", () => {
    for (const name of ["old", "new"]) writeFileSync(join(root, name), "");
    utimesSync(join(root, "old"), 1000, 1000);
    const check = 'for log in old new missing ""; do is_since_boot "$log" && echo "$log"; done';
    expect(run(`${renderTemplate("core/parts/since-boot", {})}\n${check}`)).to.equal("new\n");
  });

  it("reads only the journal of this boot", () => {
    const templates = join(__dirname, "../../../templates");
    const calls = readdirSync(templates, { recursive: true, encoding: "utf8" })
      .filter((name) => name.endsWith(".hbs"))
      .flatMap((name) => readFileSync(join(templates, name), "utf8").match(/\d journalctl -.*/g) ?? []);
    expect(calls).not.to.deep.equal([]);
    expect(calls.filter((call) => !call.includes("--boot"))).to.deep.equal([]);
  });

  it("searches a disk for its largest files only if it is full", () => {
    writeFileSync(join(root, "audit log"), Buffer.alloc(11 << 20, 1));
    const largestWith = (kilobytesFree: number) => {
      const line = `/dev/sda1 900000 1 ${kilobytesFree} 100% ${root}`;
      writeFileSync(join(root, "df"), `#!/bin/sh\nshift 2\nfor path; do echo "${line}"; done\n`, { mode: 0o755 });
      const script = renderTemplate("nodes/diagnostics/room", { unusualEtcdDirectories: [], dataDirectories: [root] });
      return diagnosticParsers.room(run(script))?.largestFiles?.map(({ path }) => path);
    };
    expect(largestWith(500_000)).to.equal(undefined);
    expect(largestWith(0)).to.deep.equal([join(root, "audit log")]);
  });
});
