// Tests which of a backup's files a restore writes, and the reader that lists the archives.

import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { expect } from "chai";
import * as fc from "fast-check";
import { pack } from "tar-stream";
import { deliveredPaths, planFiles, restorablePaths } from "../../../src/backup/plan/restore-files";
import { listArchive } from "../../../src/backup/restore/archive-listing";
import { type FilePlan, keptCaKeys, replacesCa } from "../../../src/control-plane/backup-files";
import { isRecoveryError } from "../../../src/core/errors";
import { propertyParameters } from "../../property/parameters";
import { expectRejection } from "../../wording";

type Content = string | { readonly type: "symlink" | "link" | "directory"; readonly linkname?: string };

function tarOf(entries: Readonly<Record<string, Content>>): Promise<Buffer> {
  const tar = pack();
  for (const [name, content] of Object.entries(entries)) {
    if (typeof content === "string") tar.entry({ name }, content);
    else tar.entry({ name, ...content });
  }
  tar.finalize();
  return buffer(Readable.from(tar));
}

const listBytes = (bytes: Buffer) => listArchive(Readable.from([bytes]), "files.tar");
const list = async (entries: Readonly<Record<string, Content>>) => listBytes(await tarOf(entries));

const inBackup = {
  "etc/k8s/": { type: "directory" },
  "etc/k8s/manifests/etcd.yaml": "pod",
  "etc/k8s/ca.key": "old key",
  "etc/k8s/copy.key": { type: "link", linkname: "etc/k8s/ca.key" },
  "etc/k8s/current.pem": { type: "symlink", linkname: "2025.pem" },
  "etc/k8s/lost.conf": "lost",
} as const;
const onNode = {
  "etc/k8s/ca.key": "new key",
  "etc/k8s/copy.key": "old key",
  "etc/k8s/current.pem": { type: "symlink", linkname: "2026.pem" },
} as const;

async function plan(mode: "missing" | "replace", node: Readonly<Record<string, Content>> = onNode) {
  const backup = await list(inBackup);
  return planFiles(restorablePaths(backup, "/etc/k8s/manifests"), backup, await list(node), mode);
}

describe("the files of a restore", () => {
  const stepOf = async (files: FilePlan, backup: Readonly<Record<string, Content>> = inBackup) =>
    deliveredPaths(files, await list(backup));

  it("writes only missing files, never a manifest, and reports a different CA key", async () => {
    const files = await plan("missing");
    const kept = ["/etc/k8s/ca.key", "/etc/k8s/current.pem"];
    expect(files).to.eql({ missing: ["/etc/k8s/lost.conf"], replaced: [], kept });
    expect(keptCaKeys(files)).to.eql(["/etc/k8s/ca.key"]);
    expect(await stepOf(files)).to.eql({ paths: files.missing, links: [] });
  });

  it("archives and replaces regular files if asked, but keeps a link whose target the backup lacks", async () => {
    const files = await plan("replace");
    expect(files).to.deep.include({ replaced: ["/etc/k8s/ca.key"], kept: ["/etc/k8s/current.pem"] });
    expect(await stepOf(files)).to.deep.include({
      paths: ["/etc/k8s/lost.conf", "/etc/k8s/ca.key"],
    });
  });

  it("points a link back to its target in the backup, only if asked", async () => {
    const withTarget = { ...inBackup, "etc/k8s/2025.pem": "old certificate" };
    const [backup, node] = await Promise.all([
      list(withTarget),
      list({ ...withTarget, "etc/k8s/current.pem": onNode["etc/k8s/current.pem"] }),
    ]);
    const paths = restorablePaths(backup, "/etc/k8s/manifests");
    expect(planFiles(paths, backup, node, "missing").kept).to.eql(["/etc/k8s/current.pem"]);
    expect(await stepOf(planFiles(paths, backup, node, "replace"), withTarget)).to.deep.include({
      paths: ["/etc/k8s/2025.pem"],
      links: ["/etc/k8s/current.pem"],
    });
  });

  it("has no step for a node that has every file", async () => {
    expect(await stepOf(await plan("replace", inBackup))).to.equal(undefined);
  });

  it("rejects an archive with a path that leaves its directory or has a line break [guard: restore-unsafe-archive-path]", async () => {
    await expectRejection(list({ "etc/../../root/key": "x" }), "input");
    await expectRejection(list({ "etc/a\nb": "x" }), "input");
  });

  it("lists a damaged archive or rejects it with a hint", async () => {
    const whole = await tarOf(inBackup);
    const offset = fc.nat(whole.length - 1);
    const property = fc.property(offset, offset, fc.nat(255), async (length, at, value) => {
      const damaged = Buffer.from(whole).fill(value, at, at + 1);
      const result: unknown = await listBytes(damaged.subarray(0, length + 1)).catch((error: unknown) => error);
      expect(result instanceof Map || (isRecoveryError(result) && result.hint !== undefined)).to.equal(true);
    });
    await fc.assert(property, propertyParameters("damaged file archives"));
  });
});

describe("an etcd CA with an unusual name", () => {
  const etcdCas = { certificates: ["/tls/root.pem"], keys: ["/tls/root.key"] };
  const plan = { missing: [], replaced: [], kept: [], etcdCas };

  it("counts as a CA when it is kept or replaced", () => {
    expect(keptCaKeys({ ...plan, kept: ["/tls/root.key", "/tls/server.key"] })).to.eql(etcdCas.keys);
    expect(replacesCa({ ...plan, replaced: etcdCas.certificates })).to.equal(true);
    expect(replacesCa({ ...plan, replaced: ["/tls/server.pem"] })).to.equal(false);
  });
});
