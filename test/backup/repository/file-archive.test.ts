// Tests the reader of a node's archive, and how it finds the API server's encryption keys.

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import fc from "fast-check";
import { privateDirectory } from "../../../src/adapters/private-directory";
import { encryptionKeysIn, readArchive } from "../../../src/backup/repository/file-archive";
import { isRecoveryError } from "../../../src/core/errors";
import { pod } from "../../builders";
import { type NodeFiles, tarOf } from "../../cli/backup/backed-up-project";
import { encryptionConfig, testKey } from "../../objects/stored-objects";
import { propertyParameters } from "../../property/parameters";
import { expectRejection } from "../../wording";

describe("a node's archive", () => {
  const directory = privateDirectory();
  after(() => directory.remove());
  const read = (tar: Buffer) => {
    writeFileSync(join(directory.path, "files.tar"), tar);
    return readArchive(join(directory.path, "files.tar"));
  };
  const keyNames = async (files: NodeFiles) => encryptionKeysIn(await read(await tarOf(files))).map(({ name }) => name);
  const configs = {
    "/etc/old.yaml": encryptionConfig([testKey("aescbc", "old")]),
    "/etc/enc.yaml": encryptionConfig([testKey("aescbc", "used")]),
  };
  const manifest = (...flags: readonly string[]) =>
    JSON.stringify(pod("kube-apiserver", ["kube-apiserver", "--etcd-servers=x", ...flags]));
  const usual = "/etc/kubernetes/manifests/kube-apiserver.yaml";

  it("has the keys that the manifest names, and not those of a leftover copy", async () => {
    const leftover = { "/etc/kubernetes/apiserver-old.yaml": manifest("--encryption-provider-config=/etc/old.yaml") };
    expect(
      await keyNames({ ...configs, ...leftover, [usual]: manifest("--encryption-provider-config", "/etc/enc.yaml") }),
    ).to.deep.equal(["used"]);
  });

  it("has no keys if the API server does not use a configuration", async () => {
    expect(await keyNames({ ...configs, [usual]: manifest() })).to.deep.equal([]);
  });

  it("has the keys that a unit names through a linked directory", async () => {
    const unit =
      "# --encryption-provider-config=/etc/old.yaml\nExecStart=kube-apiserver \\\n  --encryption-provider-config=/link/enc.yaml \\\n";
    const links = { "/link": { link: "etc" }, "/etc/loop": { link: "/link" } };
    expect(await keyNames({ ...configs, ...links, "/lib/kube-apiserver.service": unit })).to.deep.equal(["used"]);
  });

  it("is searched by content if a script builds the path from a variable", async () => {
    const files = {
      "/jobs/kube-apiserver/ctl": "--encryption-provider-config=$DIR/enc.yaml",
      "/jobs/enc.yaml": configs["/etc/enc.yaml"],
    };
    expect(await keyNames(files)).to.deep.equal(["used"]);
  });

  it("is rejected if it is truncated", async () => {
    await expectRejection(read((await tarOf(configs)).subarray(0, 600)), "input");
  });

  it("is read or rejected with an input error, whichever byte is damaged", async () => {
    const tar = await tarOf({ ...configs, "/link": { link: "etc" }, [`/${"long/".repeat(60)}name`]: "x" });
    const place = fc.nat(tar.length - 1);
    await fc.assert(
      fc.property(place, fc.nat(255), fc.option(place, { nil: undefined, freq: 2 }), async (at, byte, end) => {
        const damaged = Buffer.from(tar)
          .fill(byte, at, at + 1)
          .subarray(0, end);
        return read(damaged).then(
          (files) => Array.isArray(encryptionKeysIn(files)),
          (error) => isRecoveryError(error) && error.code === "input",
        );
      }),
      propertyParameters("node archive", { numRuns: 300 }),
    );
  });
});
