import { spawnSync } from "node:child_process";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { scheduleUnits } from "../../../../src/backup/text/schedule-units";
import { policyProject } from "../../../cli/backup/policy-project";
import type { InProcessProject } from "../../../cli/in-process";
import { expectExit } from "../../../real/lab/project";
import { skip } from "../../../skip";
import { expectWording } from "../../../wording";

describe("quorate backup schedule", () => {
  let project: InProcessProject;
  const schedule = (...args: readonly string[]) => project.run("backup", "schedule", "--stack", "prod", ...args);

  before(async () => {
    // The command never contacts the store.
    project = await policyProject(() => ({ kind: "s3", bucket: "backups", endpoint: "http://127.0.0.1:1" }));
  });
  after(() => project.remove());

  it("prints a timer and a stream service without secrets", async () => {
    const output = expectExit(await schedule("--user", "quorate", "--metrics", "/var/lib/metrics/journal.prom"), 0);
    expect(output).to.not.contain(project.environment.PULUMI_CONFIG_PASSPHRASE);
    expectWording(output.replaceAll(process.execPath, "<node>"));
  });

  it("writes only the timer and its service with --no-stream", async () => {
    const { details } = JSON.parse(
      expectExit(await schedule("--no-stream", "--every", "6h", "--output", "units", "--json"), 0),
    );
    const directory = join(project.folder, "units");
    expect(readdirSync(directory)).to.deep.equal(["quorate-backup-prod.service", "quorate-backup-prod.timer"]);
    const timer = readFileSync(join(directory, "quorate-backup-prod.timer"), "utf8");
    expect(timer).to.equal(details.units[1].text).and.contain("OnCalendar=*-*-* 00/6:00:00 UTC");
  });

  it("rejects invalid options", async () => {
    const invalid = [
      ["--every", "7h"],
      ["--every", "90s"],
      ["--user", "a\nb"],
      ["--metrics", "a.txt"],
      ["--no-stream", "--metrics", "a.prom"],
    ];
    for (const args of invalid) expectWording(expectExit(await schedule(...args), 1));
  });

  it("quotes unusual paths, in units that systemd accepts", function () {
    const path = '/srv/a "b" 100% $HOME\\\n';
    const units = [60, 900, 3600, 86_400].flatMap((everySeconds) =>
      scheduleUnits({
        ...{ name: `s${everySeconds}`, everySeconds, user: "root", program: [process.execPath] },
        ...{ siteOptions: ["--cwd", path], environment: { A: path }, environmentFile: "/etc/quorate/s.env" },
        stream: { metricsFile: undefined },
      }),
    );
    expect(units[0]?.text).to.contain(String.raw`--cwd "/srv/a \"b\" 100%% $$HOME\\\u000a"`);
    for (const { name, text } of units) writeFileSync(join(project.folder, name), text);
    const files = units.map(({ name }) => join(project.folder, name));
    const { error, status, stderr } = spawnSync("systemd-analyze", ["verify", ...files], { encoding: "utf8" });
    if (error !== undefined) skip(this, "systemd-analyze is not installed");
    expect(stderr).to.not.contain("quorate-");
    expect(status, stderr).to.equal(0);
  });
});
