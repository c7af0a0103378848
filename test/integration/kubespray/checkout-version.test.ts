// The release that a kubespray checkout counts as, with real git.

import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { readKubesprayTree } from "../../../src/kubespray/read/kubespray-tree";
import { tagOf, tagTraits } from "../../../src/kubespray/read/kubespray-version";
import { writeFiles } from "../../kubespray/source-cases";
import { treeOfTag } from "../../kubespray/trees";

describe("the version of a kubespray checkout", () => {
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "quorate-checkout-"));
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  /** Makes a checkout that is one commit past a tag. */
  function checkOut(tag: string, stated: string, files = {}): void {
    writeFiles(folder, { "recover-control-plane.yml": "[]\n", "galaxy.yml": `version: ${stated}\n`, ...files });
    const git = (...words: readonly string[]) =>
      execFileSync("git", ["-C", folder, "-c", "user.name=a", "-c", "user.email=a@example.com", ...words]);
    git("init", "--quiet");
    git("commit", "--allow-empty", "--message=release");
    git("tag", tag);
    git("commit", "--allow-empty", "--message=later");
  }

  for (const [what, tag, stated, expected] of [
    ["the development branch", "v2.32.0", "2.33.0", "v2.33.0"],
    ["a release branch", "v2.32.0", "2.32.1", "v2.32.0"],
    ["a release that did not update galaxy.yml", "v2.22.0", "2.21.0", "v2.22.0"],
    ["a fork with its own numbers", "v2.31.0", "7.40.0", "v2.31.0"],
    ["the development branch under a site's own tag", "prod", "2.33.0", "v2.33.0"],
  ] as const)
    it(`is ${expected} for ${what}`, () => {
      checkOut(tag, stated);
      expect(tagOf(readKubesprayTree(folder, "kubespray", undefined))).to.equal(expected);
    });

  it("is the newest reviewed release if the operator says so", () => {
    checkOut("v2.34.0", "2.35.0");
    expect(tagOf(readKubesprayTree(folder, "kubespray", treeOfTag("v2.32.0")))).to.equal("v2.32.0");
  });

  it("does not decide the name of a role that was renamed between two releases", () => {
    checkOut("v2.27.0", "2.28.0", { "roles/kubespray-defaults/defaults/main.yml": "" });
    expect(tagTraits(readKubesprayTree(folder, "kubespray", undefined)).defaultsRole).to.equal("kubespray-defaults");
  });
});
