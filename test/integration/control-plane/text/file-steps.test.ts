// Runs the scripts of the steps for declared files in a real shell.

import { chmodSync, mkdirSync, readlinkSync, statSync, symlinkSync } from "node:fs";
import { expect } from "chai";
import { renderStep } from "../../../../src/control-plane/text/step-command";
import { recordsOf } from "../../../../src/core/probe-output";
import { renderTemplate } from "../../../../src/core/template";
import { sha256Of } from "../../../../src/nodes/files/record";
import { parseFileRecords } from "../../../../src/nodes/probe/file-records";
import { type WriteFileStep, writeFile } from "../../../../src/nodes/steps/write-file";
import { expectRefusal, foreignLinks, useScratchNode } from "../../../control-plane/text/scratch-node";

describe("the steps for declared files", () => {
  const node = useScratchNode();
  const file = "etc/app.conf";
  const record = { state: "pending" as const, digest: "d", restart: ["app"], worked: [], cause: "it's\n$down" };
  const holding = (text: string) => ({ state: "present", sha256: sha256Of(text) }) as const;
  const base = () => ({ node: "cp-0", reason: "test", archiveDirectory: node.path("archive"), path: node.path(file) });
  const change = () => ({ ...base(), expected: holding("old"), record });
  const write = (fields: Partial<WriteFileStep> = {}) =>
    renderStep({ kind: "writeFile", ...change(), source: { kind: "text", text: "new" }, ...fields });
  const create = (name: string, fields: Partial<WriteFileStep> = {}) =>
    write({ path: node.path(name), expected: { state: "missing" }, ...fields });
  const archive = (fields = {}) => renderStep({ kind: "archiveFile", ...change(), ...fields });
  const fromPeer = () => ({ source: { kind: "peer", node: "cp-1", path: "/key", sha256: sha256Of("key") } }) as const;
  const fromArchive = () => ({ source: { kind: "archive", archived: records()[0]?.archived ?? "" } }) as const;
  const modeOf = (name: string) => statSync(node.path(name)).mode & 0o7777;
  const mounted = (script: string) => script.replace("mount_id() {", 'mount_id() { echo "$1"');
  const expectUnchanged = () => expect([node.read(file), node.list("etc")]).to.deep.equal(["old", ["app.conf"]]);

  function succeed(...given: Parameters<typeof node.run>): string {
    const { status, stdout, stderr } = node.run(...given);
    expect([status, stderr]).to.deep.equal([0, ""]);
    return stdout;
  }

  function records() {
    const variables = { recordDirectory: node.path("archive/pending") };
    const script = ["record", "file-records"].map((part) => renderTemplate(`nodes/parts/${part}`, variables)).join("");
    return parseFileRecords(recordsOf(succeed(script)));
  }

  beforeEach(() => {
    node.write(file, "old");
    chmodSync(node.path(file), 0o440);
  });

  for (const shell of ["sh", "bash"] as const)
    it(`write the exact bytes, keep the mode, and archive the old file privately (${shell})`, () => {
      const text = "\ufeff-n '$(touch ran)' %s \\n\té\r\n\0" + "1 no final newline";
      const output = succeed(write({ source: { kind: "text", text } }), { shell });
      expect([node.read(file), modeOf(file), node.list("etc")]).to.deep.equal([text, 0o440, ["app.conf"]]);
      const [left] = records();
      expect(left).to.deep.include({ ...record, path: node.path(file) });
      expect(output.replace(/\d+/, "TIME")).to.equal(`replaced-file TIME ${left?.archived}\n`);
      expect(modeOf("archive/files")).to.equal(0o700);
    });

  it("go back to the first copy after two unfinished changes", () => {
    succeed(write({ mode: "0600" }));
    succeed(write({ expected: holding("new"), source: { kind: "text", text: "newer" } }));
    succeed(write({ expected: holding("newer"), ...fromArchive(), record: { ...record, state: "taken-back" } }));
    expect([node.read(file), modeOf(file), records()[0]?.state]).to.deep.equal(["old", 0o440, "taken-back"]);
  });

  it("set the modes of several files, or of none if one is missing", () => {
    const others = [{ path: node.path("etc/other"), mode: "0640" }];
    const script = renderStep({ kind: "setFileAttributes", ...base(), mode: "0600", others });
    expect([node.run(script).status, modeOf(file)]).to.deep.equal([66, 0o440]);
    node.write("etc/other", "");
    succeed(script);
    expect([modeOf(file), modeOf("etc/other")]).to.deep.equal([0o600, 0o640]);
  });

  it("record the change to a manifest", () => {
    const { uid, gid } = statSync(node.path(file));
    const place = { manifestDirectory: node.path("manifests"), fileName: "a.yaml", pod: "a" };
    succeed(
      renderStep({ kind: "writeManifest", ...change(), ...place, manifest: {}, owner: `${uid}:${gid}`, mode: "0600" }),
    );
    expect(records()[0]).to.deep.include({ ...record, path: node.path("manifests/a.yaml") });
  });

  it("create missing directories, and keep a streamed file private", () => {
    succeed(create("a b/c/-key", fromPeer()), { input: Buffer.from("key") });
    expect([node.read("a b/c/-key"), modeOf("a b/c/-key"), modeOf("a b")]).to.deep.equal(["key", 0o600, 0o755]);
    expect(records()[0]).not.to.have.property("archived");
  });

  it("replace an empty directory, or a link to something other than a file", () => {
    mkdirSync(node.path("empty"));
    node.link("masked", "empty");
    for (const name of ["masked", "empty"]) succeed(create(name, { expected: { state: "not-a-file" } }));
    expect([node.read("empty"), node.read("masked"), modeOf("masked")]).to.deep.equal(["new", "new", 0o644]);
  });

  it("write the target of a link, also if it is missing", () => {
    node.link("link", file);
    node.link("dangling", "etc/gone");
    succeed(write({ path: node.path("link") }) + create("dangling"));
    expect([node.read(file), node.read("etc/gone")]).to.deep.equal(["new", "new"]);
  });

  it("overwrite a mounted file in place", () => {
    chmodSync(node.path(file), 0o644);
    const { ino } = statSync(node.path(file));
    succeed(mounted(write()));
    expect([node.read(file), statSync(node.path(file)).ino]).to.deep.equal(["new", ino]);
  });

  it("archive a link without its target, and bring it back", () => {
    symlinkSync(file, node.path("link"));
    succeed(archive({ path: node.path("link") }));
    expect([node.has("link"), node.read(file)]).to.deep.equal([false, "old"]);
    succeed(create("link", fromArchive()));
    expect(readlinkSync(node.path("link"))).to.equal(file);
  });

  it("bound the archive, and keep the new copy although the clock was set back", () => {
    const directory = `archive/files${node.path("etc")}`;
    for (let year = 2100; year < 2130; year += 1) node.write(`${directory}/${year}0101T000000Z-app.conf`, "");
    succeed(archive());
    const names = node.list(directory);
    expect([names.length, node.read(`${directory}/${names[0]}`)]).to.deep.equal([21, "old"]);
  });

  for (const effect of writeFile.effects.slice(1))
    it(`leave the old file after a kill before ${effect}, and succeed when repeated`, () => {
      node.run(write().replace(`# effect: ${effect}`, "trap - EXIT; exit 137"));
      expect(node.read(file)).to.equal("old");
      succeed(write());
      expect([node.read(file), node.list("etc")]).to.deep.equal(["new", ["app.conf"]]);
    });

  it("set the mode of a link's target", () => {
    node.link("link", file);
    succeed(renderStep({ kind: "setFileAttributes", ...base(), path: node.path("link"), mode: "0755" }));
    expect(modeOf(file)).to.equal(0o755);
  });

  it("reject or remove only the observed record [guard: settle-newer-file-record]", () => {
    succeed(write());
    const observed = records();
    const step = { kind: "settleFiles", ...base(), records: observed, as: "finished" } as const;
    const older = [{ path: node.path(file), writtenAtSeconds: 1 }];
    expectRefusal(node.run(renderStep({ ...step, records: older })), 97, "has changed");
    succeed(renderStep({ ...step, as: "rejected" }));
    expect(records()).to.deep.equal([{ ...observed[0], state: "rejected" }]);
    succeed(renderStep(step));
    expect(records()).to.deep.equal([]);
  });

  it("do not take a damaged record for no record", () => {
    node.write("archive/pending/a.record", "pending\n");
    expect(records).to.throw(node.path("archive/pending/a.record"));
  });

  it("leave a file that has changed or appeared [guard: file-changed-since-observed]", () => {
    for (const script of [write({ expected: holding("other") }), create(file), archive({ expected: holding("") })])
      expectRefusal(node.run(script), 97, "has changed since");
    expectUnchanged();
  });

  const lostCopy = () => write({ source: { kind: "archive", archived: node.path("archive/gone") } });
  const immutable = 'lsattr() { case $3 in *.conf) echo "----i---e-- $3" ;; esac; }';
  const refusals: readonly (readonly [guard: string, script: () => string, setup: string, reason: string])[] = [
    ["install-wrong-content", () => write(fromPeer()), "", "checksum mismatch"],
    ["write-file-from-lost-archive", lostCopy, "", "no longer in the archive"],
    ["change-immutable-file", write, immutable, "is immutable"],
    ["change-read-only-file", write, "test() { false; }", "is read-only"],
    ["change-special-file", () => create("etc"), "", "nor an empty directory"],
    ["archive-mounted-file", () => mounted(archive()), "", "is a mount point"],
    ["write-file-behind-broken-link", () => create("link/a"), "ln -s etc/disk link", "a missing directory"],
    ["write-file-through-foreign-link", () => create("link"), `ln -s etc/a link; ${foreignLinks}`, "another user"],
  ];
  for (const [guard, script, setup, reason] of refusals)
    it(`refuse with "${reason}", and change nothing [guard: ${guard}]`, () => {
      expectRefusal(node.run(script(), { setup }), 65, reason);
      expectUnchanged();
      expect(node.has("archive/pending")).to.equal(false);
    });
});
