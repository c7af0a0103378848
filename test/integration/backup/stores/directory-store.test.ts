import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { openStore } from "../../../../src/backup/repository/open-store";
import { useDirectory } from "../../../backup/repository/stored-backups";
import { itIsAnObjectStore } from "../../../backup/stores/store-contract";
import { expectRejection, expectWording } from "../../../wording";

describe("the directory store", () => {
  const directory = useDirectory();
  const root = () => join(directory(), "store");
  const open = () => openStore({ kind: "directory", path: root() }, {});
  const unfinished = () => fs.readdirSync(join(root(), ".unfinished"));

  /** Runs `code` with the variable `store` in another process, after a shell command. */
  function inChild(setup: string, code: string) {
    const source = join(__dirname, "../../../../src");
    const script = `const store = require("${source}/backup/repository/open-store.ts").openStore({ kind: "directory", path: "${root()}" }, {});`;
    const node = [process.execPath, "--require", join(source, "engine/typescript.js"), "-e", script + code];
    return spawnSync("sh", ["-c", `${setup}; exec "$@"`, "sh", ...node], { encoding: "utf8" });
  }

  itIsAnObjectStore(async () => open());

  it("creates private files, and removes a directory with its last file", async () => {
    await open().put("a/b/c", Buffer.from("."));
    expect(["", "a/b/c"].map((path) => fs.statSync(join(root(), path)).mode & 0o777)).to.deep.equal([0o700, 0o600]);
    await open().remove("a/b/c");
    expect(fs.readdirSync(root())).to.deep.equal([".unfinished"]);
  });

  it("lists nothing after a writer was killed", async () => {
    const data = `(async function* () { yield Buffer.alloc(99); process.kill(process.pid, "SIGKILL"); })()`;
    expect(inChild(":", `store.put("a", require("stream").Readable.from(${data}))`).signal).to.equal("SIGKILL");
    expect(await open().list("")).to.deep.equal([]);
  });

  it("removes only old unfinished files", async () => {
    fs.mkdirSync(join(root(), ".unfinished"), { recursive: true });
    for (const name of ["new", "old"]) fs.writeFileSync(join(root(), ".unfinished", name), "");
    fs.utimesSync(join(root(), ".unfinished/old"), 1, 1);
    await open().removeUnfinished?.(Date.now() - 3_600_000);
    expect(unfinished()).to.deep.equal(["new"]);
  });

  it("keeps the old object and frees its temporary file when the store is full", async () => {
    await open().put("a", Buffer.from("old"));
    const put = `store.put("a", Buffer.alloc(2e7)).catch((error) => console.log(error.code, error.message))`;
    expectWording(inChild("trap '' XFSZ; ulimit -f 10000", put).stdout);
    expect(await open().list("")).to.deep.equal([{ key: "a", bytes: 3 }]);
    expect(unfinished()).to.deep.equal([]);
  });

  it("explains a path that is not a directory", async () => {
    fs.writeFileSync(root(), "");
    await expectRejection(open().list("a/"), "input");
    await expectRejection(open().put("a", Buffer.from(".")), "input");
  });
});
