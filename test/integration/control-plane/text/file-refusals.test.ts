// The shared shell functions refuse paths that another user controls, and files that were not written completely.

import { expect } from "chai";
import { renderTemplate } from "../../../../src/core/template";
import { expectRefusal, failingTest, foreignLinks, useScratchNode } from "../../../control-plane/text/scratch-node";

describe("installing a file on a node", () => {
  const node = useScratchNode();
  const library = ["core/parts/replace-file", "certificates/parts/put"].map((part) => renderTemplate(part, {}));
  const run: typeof node.run = (command, options) => node.run(["set -eu", ...library, command].join("\n"), options);
  const replace = (name: string) => `stage_for ${name}; echo new >"$staged"; install_staged`;
  const put = (name: string) => `put "$HOME/received" ${name} 0600`;

  beforeEach(() => {
    node.write("received", "new");
    node.write("pki/key", "old");
    node.write("other/key", "other");
  });

  function expectUnchanged(): void {
    expect([node.read("pki/key"), node.has("pki/added")]).to.deep.equal(["old", false]);
    expect([node.read("other/key"), node.list("other")]).to.deep.equal(["other", ["key"]]);
  }

  it("follows the user's own link", () => {
    node.link("link", "pki");
    for (const name of ["key", "added", "etcd/added"]) {
      expect(run(put(`link/${name}`))).to.include({ status: 0, stderr: "" });
      expect(node.read(`pki/${name}`)).to.equal("new");
    }
    expect(node.list("pki")).to.deep.equal(["added", "etcd", "key"]);
  });

  for (const [what, command, guards] of [
    ["replace a file", put("link/key"), "foreign-link, replace-through-foreign-link"],
    ["create a directory", put("link/etcd/added"), "create-through-foreign-link"],
    ["enter a directory", "enter link; touch added", "enter-through-foreign-link"],
  ]) {
    it(`refuses to ${what} through another user's link [guard: ${guards}]`, () => {
      node.link("link", "other");
      expectRefusal(run(command, { setup: foreignLinks }), 65, "symbolic link owned by another user");
      expectUnchanged();
    });
  }

  it("refuses a chain of 41 links [guard: too-many-links, unresolved-path]", () => {
    for (let index = 0; index <= 40; index += 1) node.link(`link${index}`, index < 40 ? `link${index + 1}` : "pki/key");
    expectRefusal(run(replace("link0")), 65, "could not resolve");
    expectUnchanged();
  });

  it("refuses to replace a missing file [guard: replace-missing-file]", () => {
    expectRefusal(run(replace("pki/added")), 66, "does not exist");
    expectUnchanged();
  });

  it("refuses to replace a directory [guard: replace-special-file]", () => {
    expectRefusal(run(put("other")), 65, "is not a regular file");
    expectUnchanged();
  });

  it("refuses a directory that becomes a link after the check [guard: enter-swapped-directory]", () => {
    const setup = 'cd() { if [ "$*" = "-P -- fresh" ]; then rmdir fresh; ln -s other fresh; fi; command cd "$@"; }';
    expectRefusal(run(put("fresh/added"), { setup }), 65, "changed while it was being checked");
    expectUnchanged();
  });

  it("refuses a file that becomes a link after the check [guard: replace-swapped-file]", () => {
    const setup = 'cd() { ln -sf ../other/key "$HOME/pki/key"; command cd "$@"; }';
    expectRefusal(run(put("pki/key"), { setup }), 65, "changed while it was being checked");
    expect([node.read("pki/key"), node.read("other/key")]).to.deep.equal(["other", "other"]);
  });

  it("refuses a staging directory that becomes a link [guard: staging-directory-is-link]", () => {
    expectRefusal(run(put("pki/key"), { setup: 'mkdir() { ln -s ../other "$4"; }' }), 65, "is not a real directory");
    expectUnchanged();
  });

  it("refuses another user's staging directory [guard: staging-directory-of-another-user]", () => {
    expectRefusal(run(put("pki/key"), failingTest("-O")), 65, "is owned by another user");
    expectUnchanged();
  });

  for (const [name, guard] of [
    ["pki/key", "replace-with-partial-file"],
    ["pki/added", "install-partial-file"],
  ]) {
    it(`leaves no part of ${name} if the disk fills up [guard: ${guard}]`, () => {
      const setup = 'cat() { printf n; echo "No space left" >&2; return 1; }';
      expectRefusal(run(put(name), { setup }), 1, "No space left");
      expectUnchanged();
      expect(node.list("pki")).to.deep.equal(["key"]);
    });
  }
});
