import { execFileSync, spawn } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, statSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { createInterface } from "node:readline";
import { expect } from "chai";
import { thisProcess } from "../../src/adapters/process-identity";
import { typescriptHook } from "../../src/engine/child-process";
import { useDirectory } from "../backup/repository/stored-backups";
import { until } from "../engine/fixture/cli-process";

const source = resolve(__dirname, "../../src/adapters/private-directory.ts");

describe("privateDirectory", function () {
  this.timeout(60_000);

  const directory = useDirectory();

  /** Returns the path of a directory that a killed process had. */
  async function leftByKilled(create: string, TMPDIR: string): Promise<string> {
    const program = `const { ${create}: create } = require(${JSON.stringify(source)});
      const [gone, left] = [create(), create()];
      require("node:fs").writeFileSync(left.path + "/key", "secret");
      gone.remove(); console.log(left.path); setInterval(() => undefined, 1000);`;
    const owner = spawn(process.execPath, ["--require", typescriptHook, "-e", program], {
      detached: true,
      stdio: ["ignore", "pipe", "inherit"],
      env: { ...process.env, TMPDIR },
    });
    const path = await new Promise<string>((found) => createInterface(owner.stdout).once("line", found));
    expect(statSync(path).mode & 0o777).to.equal(0o700);
    expect(existsSync(`${path}/key`)).to.equal(true);
    process.kill(-(owner.pid ?? Number.NaN), "SIGKILL");
    return path;
  }

  it("is removed with its contents when its process group is killed", async () => {
    const path = await leftByKilled("privateDirectory", directory());
    await until(() => !existsSync(path));
  });

  it("with decrypted data is removed by the next command if nothing else did, unless its run may go on", () => {
    const owners = { gone00: { pid: 4_194_305 }, runs00: {}, apart0: { pid: 4_194_305, namespace: "pid:[1]" } };
    for (const [name, differences] of Object.entries(owners)) {
      const path = join(directory(), `quorate-${name}`);
      mkdirSync(path);
      writeFileSync(join(path, "snapshot.db"), "secret");
      writeFileSync(`${path}.owner`, JSON.stringify({ ...thisProcess(), ...differences }));
    }
    const program = `require(${JSON.stringify(source)}).scratchDirectory().remove()`;
    execFileSync(process.execPath, ["--require", typescriptHook, "-e", program], {
      env: { ...process.env, TMPDIR: directory() },
    });
    expect(readdirSync(directory()).filter((name) => name.startsWith("quorate-"))).to.have.members(
      ["quorate-runs00", "quorate-apart0"].flatMap((name) => [name, `${name}.owner`]),
    );
  });

  it("is in a long TMPDIR with spaces if it is for decrypted data, and is removed from there", async () => {
    const long = join(directory(), `the operator's ${"encrypted ".repeat(12)}disk`);
    mkdirSync(long);
    const path = await leftByKilled("scratchDirectory", long);
    expect(dirname(path)).to.equal(long);
    await until(() => !existsSync(path));
  });
});
