import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect } from "chai";
import { checkWritable, toFileInputError } from "../../../src/cli/file-errors";
import { expectLines } from "../../cli/expect-lines";
import { expectError, expectErrorWording } from "../../wording";

const repository = path.resolve(__dirname, "../../..");

describe("a file that cannot be used", () => {
  let folder = "";
  beforeEach(() => {
    folder = fs.mkdtempSync(path.join(os.tmpdir(), "quorate-file-"));
  });
  afterEach(() => fs.rmSync(folder, { recursive: true, force: true }));

  const thrownBy = (action: () => unknown): unknown => {
    try {
      return action();
    } catch (error) {
      return error;
    }
  };

  it("is reported with its path and the reason", () => {
    const missing = path.join(folder, "no/page.html");
    const fault = toFileInputError(thrownBy(() => fs.writeFileSync(missing, "")));
    expect(fault?.message).to.contain(missing);
    expectErrorWording(fault, "input");
    expectErrorWording(toFileInputError(thrownBy(() => fs.writeFileSync(folder, ""))), "input");
    const below = path.join(folder, "page.html");
    fs.writeFileSync(below, "");
    expectErrorWording(toFileInputError(thrownBy(() => fs.mkdirSync(path.join(below, "x")))), "input");
  });

  it("is not confused with other errors", () => {
    expect(toFileInputError(new Error("ENOENT"))).to.equal(undefined);
    expect(toFileInputError(thrownBy(() => JSON.parse("{")))).to.equal(undefined);
    expect(toFileInputError(spawnSync("/no/such/program").error)).to.equal(undefined);
  });

  it("is detected before the work starts, and a writable file is left unchanged", () => {
    const file = path.join(folder, "page.html");
    checkWritable(undefined);
    checkWritable(file);
    expect(fs.existsSync(file)).to.equal(false);
    fs.writeFileSync(file, "the last one");
    checkWritable(file);
    expect(fs.readFileSync(file, "utf8")).to.equal("the last one");
    expectError(() => checkWritable(folder), "input");
    expectError(() => checkWritable(path.join(folder, "no/page.html")), "input");
  });

  const commands: readonly (readonly string[])[] = [
    ["drill", "broken-static-pods", "--report", "FILE"],
    ["rehearse", "broken-static-pods", "--report", "FILE"],
    ["rehearse", "--runs", "1", "--report", "FILE"],
  ];
  for (const words of commands) {
    it(`makes ${words.filter((word) => word !== "FILE").join(" ")} exit with 1 and a short error`, () => {
      const file = path.join(folder, "no/page.html");
      const given = words.map((word) => (word === "FILE" ? file : word));
      const { status, stdout, stderr } = spawnSync(process.execPath, ["bin/quorate.js", ...given], {
        cwd: repository,
        encoding: "utf8",
      });
      expect([status, stdout]).to.deep.equal([1, ""]);
      expect(stderr).to.not.match(/bug in quorate|\n {4}at /);
      expectLines(stderr, /^error: .*page\.html/);
    });
  }
});
