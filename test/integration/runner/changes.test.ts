import { execFileSync, spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect } from "chai";
import { changeRules, fastTierOnly, filesFor, renderChangeRules } from "../../runner/changes";
import { changedFiles, recentlyChangedLines } from "../../runner/git";
import { skip } from "../../skip";
import { allFiles, filesOf, tierOf } from "../../tiers";

const root = path.resolve(__dirname, "../../..");

describe("the tests to run for a change", () => {
  it("match the table in docs/development/tests.md (QUORATE_TEST_GOLDEN=update writes it)", () => {
    const file = path.join(root, "docs/development/tests.md");
    const text = fs.readFileSync(file, "utf8");
    const marked = /(## If you change X, run Y\n\n)\|[\s\S]*?\n\n/;
    const wanted = text.replace(marked, (_, title: string) => `${title}${renderChangeRules()}\n\n`);
    if (process.env.QUORATE_TEST_GOLDEN === "update") fs.writeFileSync(file, wanted);
    else expect(text).to.equal(wanted).and.to.match(marked);
  });

  it("refer only to existing files and directories", () => {
    const missing = [...changeRules.flatMap(({ change }) => change), ...fastTierOnly].filter(
      (place) => !fs.existsSync(path.join(root, place)),
    );
    expect(missing).to.deep.equal([]);
  });

  it("refer only to existing tests", () => {
    const all = allFiles();
    const missing = changeRules
      .flatMap(({ run }) => run)
      .filter((start) => !all.some((file) => file.startsWith(start)));
    expect(missing).to.deep.equal([]);
  });

  it("include the real tests of the changed code, and any changed test", () => {
    const probe = filesFor(["templates/nodes/probe/host.hbs"]);
    expect(probe).to.include.members(["real/host/local-node.test.ts", "real/lab/contract.test.ts"]);
    expect(probe.map(tierOf)).not.to.include("browser");
    expect(filesFor(["test/real/lab/restore.test.ts"])).to.include("real/lab/restore.test.ts");
  });

  it("are defined for every file in the repository", function () {
    const { status, stdout } = spawnSync("git", ["ls-files", "-z"], { cwd: root, encoding: "utf8" });
    if (status !== 0) return skip(this, "needs git and a git checkout");
    const places = [...changeRules.flatMap(({ change }) => change), ...fastTierOnly, "test/"];
    const files = stdout.split("\0").filter((file) => file !== "");
    expect(files.filter((file) => !places.some((place) => file.startsWith(place)))).to.deep.equal([]);
  });

  it("include every test that imports a changed helper", () => {
    expect(filesFor(["test/real/etcd/loopback-job.ts"]))
      .to.include("real/etcd/loopback.test.ts")
      .and.not.include("real/etcd/contract.test.ts");
    expect(filesFor(["test/real/lab/site.ts"])).to.include.members([
      "real/lab/site.test.ts",
      "real/ansible/kubespray/up.test.ts",
    ]);
    expect(filesFor(["test/simulator/contract.ts"])).to.deep.equal(["real/lab/contract.test.ts"]);
    expect(filesFor(["test/real/lab/shell/up"])).to.deep.equal([...filesOf("lab")].sort());
    expect(filesFor(["test/matrix.ts"])).to.deep.equal([]);
  });

  it("are chosen by both names of a renamed file, and by untracked files", () => {
    const folder = fs.mkdtempSync(path.join(os.tmpdir(), "changes-"));
    try {
      const git = (...words: readonly string[]) => {
        const own = ["-c", "user.name=a", "-c", "user.email=a@b", "-c", "commit.gpgsign=false"];
        const { status, stderr } = spawnSync("git", [...own, ...words], { cwd: folder, encoding: "utf8" });
        expect(status, stderr).to.equal(0);
      };
      git("init", "-q");
      fs.writeFileSync(path.join(folder, "old"), "the same text\n");
      git("add", ".");
      git("commit", "-q", "-m", "one");
      git("mv", "old", "moved");
      fs.writeFileSync(path.join(folder, "new"), "");
      expect(changedFiles(folder)).to.deep.equal(["moved", "new", "old"]);
    } finally {
      fs.rmSync(folder, { recursive: true });
    }
  });

  it("know the lines that each recent commit has changed, and take a rename for no change", () => {
    using folder = fs.mkdtempDisposableSync(path.join(os.tmpdir(), "changes-"));
    const commit = "git add -A; git -c user.name=a -c user.email=a@b -c commit.gpgsign=false commit -qm a";
    const edits = ["git init -q; seq 9 >old", "seq 9 | sed '2s/.*/two/; 5d' >old", "mv old moved"];
    execFileSync("sh", ["-ec", edits.map((edit) => `${edit}; ${commit}`).join("\n")], { cwd: folder.path });
    const edited = [
      { first: 2, last: 2 },
      { first: 4.5, last: 4.5 },
    ];
    expect(recentlyChangedLines(folder.path).map((lines) => lines.get("moved") ?? [])).to.deep.equal([[], [], edited]);
  });

  it("include no real tests for a documentation change", () => {
    expect(filesFor(["README.md"])).to.deep.equal([]);
  });
});
