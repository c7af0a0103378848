// Runs `quorate drill` as a user and as a script would.

import { spawn } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect } from "chai";
import { systemClock } from "../../../src/adapters/system-clock";
import { connectDirector } from "../../../src/bosh/director/connect-director";
import { httpsTransport } from "../../../src/bosh/director/https-transport";
import { expectLines } from "../../cli/expect-lines";
import { quorateDrill } from "../../cli/run-drill";
import { skip } from "../../skip";

describe("quorate drill", function () {
  this.timeout(60_000);

  it("lists the drills with a sentence each", async () => {
    const { code, out } = await quorateDrill(["list"]);
    expect(code).to.equal(0);
    for (const name of ["zone-outage-with-singletons", "director-in-the-lost-zone"])
      expect(out).to.match(new RegExp(`^${name} +\\S+ `, "m"));
    const listed = JSON.parse((await quorateDrill(["list", "--json"])).out) as { drills: { name: string }[] };
    expect(listed.drills.map(({ name }) => name)).to.include("zone-outage-without-singletons");
  });

  it("runs both outages of an incident and compares its log with the model", async () => {
    const { code, out } = await quorateDrill(["zone-outage"]);
    expect(code).to.equal(0);
    for (const line of [/^ +10:43 +10:43:00 +given +yes +push normal/m, /^ +16:35 +16:3\d:\d\d +model +yes +done/m])
      expect(out).to.match(line);
    expect(out)
      .to.match(/RTO of vms +5\d/)
      .and.match(/\$ bosh cck -d cf-54c9c2f906b6aba996cd --resolution=reboot_vm -n/);
  });

  it("exits with 2 when an objective is missed", async () => {
    const { code, out } = await quorateDrill(["zone-outage-without-singletons", "--set", "vmReboot=300"]);
    expect([code, /RTO of vms .* MISSED/.test(out)]).to.deep.equal([2, true]);
  });

  it("prints only JSON with --json, keeps a drill's old name in it, and writes the report", async () => {
    const folder = fs.mkdtempSync(path.join(os.tmpdir(), "quorate-drill-"));
    const file = path.join(folder, "drill.html");
    const { out } = await quorateDrill(["seed-004-outage-2", "--json", "--report", file]);
    const { drills } = JSON.parse(out).details as { drills: { name: string; events: unknown[] }[] };
    expect(drills.map(({ name, events }) => [name, events.length > 10])).to.deep.equal([["seed-004-outage-2", true]]);
    expect(fs.readFileSync(file, "utf8")).to.match(/^<!doctype html>/);
    fs.rmSync(folder, { recursive: true });
  });

  it("compares two designs", async () => {
    const { out } = await quorateDrill(["zone-outage-with-singletons", "--compare", "zones"]);
    expectLines(out, /^\w+ +2 zones +3 zones/, / {2}after 53m/);
  });

  const badInputs: readonly { readonly words: readonly string[]; readonly values: readonly (string | RegExp)[] }[] = [
    { words: ["seed-02"], values: ['"seed-02"', "seed-002?"] },
    { words: ["nothing"], values: ['"nothing"', "zone-outage-with-singletons: "] },
    { words: ["zone-outage", "--set", "vmReboot=-1"], values: ["vmReboot: "] },
    { words: ["zone-outage", "--set", "speed=1"], values: ["speed: "] },
    { words: ["zone-outage", "--set", "vmReboot"], values: ["PARAMETER=NUMBER"] },
    { words: ["zone-outage", "--compare", "colours"], values: ['"colours"', "resurrector, zones"] },
    {
      words: ["zone-outage", "--interactive"],
      values: [/--interactive .*zone-outage-with-singletons, zone-outage-without-singletons/],
    },
    { words: ["./none.yaml"], values: ["none.yaml"] },
    { words: ["director-in-the-lost-zone", "--serve-director", "0"], values: ["'director-in-the-lost-zone'"] },
  ];
  for (const { words, values } of badInputs) {
    it(`refuses ${words.join(" ")}`, async () => {
      const { code, out, err } = await quorateDrill(words);
      expect([code, out]).to.deep.equal([1, ""]);
      expectLines(err, ...values);
    });
  }

  it("reports every error in a custom scenario file, with its path", async () => {
    const folder = fs.mkdtempSync(path.join(os.tmpdir(), "quorate-drill-"));
    const file = path.join(folder, "own.yaml");
    const text = fs.readFileSync("scenarios/zone-outage-without-singletons.yaml", "utf8");
    fs.writeFileSync(
      file,
      text.replace("directorZone: az3", "directorZone: 3").replace("kind: zone-power-back", "kind: zone-gone"),
    );
    const { code, err } = await quorateDrill([file]);
    expect(code).to.equal(1);
    expect(err)
      .to.match(/topology\.directorZone: /)
      .and.match(/faults\.2\.fault\.kind: /);
    fs.writeFileSync(file, text.replace("directorZone: az3", "directorZone: az9"));
    expectLines((await quorateDrill([file])).err, /topology\.directorZone: .*az9/);
    fs.rmSync(folder, { recursive: true });
  });
});

describe("quorate drill --interactive", function () {
  this.timeout(60_000);

  it("stops at each event, shows each step's effect on quorum, and runs the chosen step (pipe)", async () => {
    // Nothing runs automatically: the user reroutes the traffic, waits for power, and runs a cloud check.
    const onward = Array.from({ length: 10 }, () => "");
    const answers = ["status", "plan", "nonsense", "entry", ...onward, "reboot"];
    const { code, out } = await quorateDrill(["zone-outage-with-singletons", "--interactive"], answers.join("\n"));
    expectLines(
      out,
      /^MySQL: 2 of 3 votes, 2 needed/,
      /^> +1\. .*HAProxy/,
      /"nonsense".*Enter, step, up, entry, reboot/,
      /^quorum: .*16 VMs/,
      /^> +entry: down.*HAProxy/,
      /^> .* DO .*HAProxy/,
      /^quorum: MySQL .*2 to 3 of 3/,
      /^> +10:39:00 .*10m/,
      /^> .* END /,
    );
    expect(code).to.equal(0);
  });

  it("shows each step's effect in advance, and warns not to stop members after a healthy one is wiped (etcd)", async () => {
    const answers = ["plan", "wipe-cp-2", "status", "quit"];
    const { code, out } = await quorateDrill(["lost-one-master", "--interactive"], answers.join("\n"));
    expect(out).to.match(/stop-cp-0: .*\n +quorum: .* -> etcd: 0 of 3 votes, 2 needed; quorum lost/);
    expectLines(out, /^stop-cp-0: /, /1\. .*snapshot.* on cp-2/, /^etcd: 1 of 3 votes, 2 needed/, /^cp-2: partial/);
    expect(code).to.equal(2);
  });

  it("runs to the end unattended when the input ends, and reports what did not recover", async () => {
    const { code, out } = await quorateDrill(["zone-outage-with-singletons", "--interactive"], "");
    expect(code).to.equal(2);
    expectLines(out, / END .*4h/);
  });

  it("works on a terminal", async function () {
    if (!fs.existsSync("/usr/bin/script")) return skip(this, "`script` is needed to create a pseudo-terminal");
    const program = path.resolve("bin/quorate.js");
    const typed = `${process.execPath} ${program} drill zone-outage-without-singletons --interactive`;
    const child = spawn("script", ["-qec", typed, "/dev/null"], { stdio: ["pipe", "pipe", "inherit"] });
    let shown = "";
    let answered = 0;
    const answers = ["plan", "quit"];
    child.stdout.setEncoding("utf8").on("data", (text: string) => {
      shown += text;
      // Sends one answer for each prompt, as a user would.
      const prompts = shown.split("> ").length - 1;
      for (; answered < Math.min(prompts, answers.length); answered += 1) child.stdin.write(`${answers[answered]}\n`);
    });
    const code = await new Promise((resolve) => child.on("close", resolve));
    expect(shown)
      .to.match(/1\. Resurrector meltdown limit/)
      .and.match(/FAULT +zone az2 loses power: 16 VMs/);
    expect([code, answered]).to.deep.equal([2, 2]);
  });
});

describe("quorate drill --serve-director", function () {
  this.timeout(60_000);

  const served = [
    { name: "pks-lost-job-directory", zone: "pks-az1", count: 3 },
    { name: "seed-004-outage-1", zone: "az1", count: 16 },
  ];
  for (const { name, zone, count } of served) {
    it(`serves the director of ${name} until it is interrupted, and prints how to connect`, async () => {
      const child = spawn(process.execPath, ["bin/quorate.js", "drill", name, "--serve-director", "0"], {
        stdio: ["ignore", "pipe", "inherit"],
      });
      let out = "";
      await new Promise<void>((resolve) => {
        child.stdout.setEncoding("utf8").on("data", (text: string) => {
          out += text;
          if (out.includes("^C")) resolve();
        });
      });
      expect(out).to.match(new RegExp(`^${name}: `));
      expectLines(out, "bosh ssh");
      const variable = (name: string) => new RegExp(`^export ${name}=(.*)$`, "m").exec(out)?.[1] ?? "";
      const caCertificate = fs.readFileSync(variable("BOSH_CA_CERT"), "utf8");
      const director = connectDirector(
        {
          host: "127.0.0.1",
          port: Number(new URL(variable("BOSH_ENVIRONMENT")).port),
          caCertificate,
          credentials: { kind: "client", client: variable("BOSH_CLIENT"), secret: variable("BOSH_CLIENT_SECRET") },
        },
        { clock: systemClock(), transport: httpsTransport({ caCertificate, idleTimeoutMs: 10_000 }) },
      );
      const placements = await director.observePlacements(variable("BOSH_DEPLOYMENT"));
      expect(placements.filter((placement) => placement.zone === zone)).to.have.length(count);
      child.kill("SIGINT");
      expect(await new Promise((resolve) => child.on("close", resolve))).to.equal(0);
      expect(fs.existsSync(variable("BOSH_CA_CERT"))).to.equal(false);
    });
  }
});
