// Tests when a member with data in its directory has lost the files that it writes to.

import { expect } from "chai";
import { withReplacedFiles } from "../../../src/etcd/probe/lost-files";
import { staticPodReader } from "../../../src/etcd/probe/runners/static-pod";
import { parseManifest } from "../../../src/nodes/manifest-reader";
import { seen } from "../../../src/nodes/observation";

describe("the open files of a member whose directory has other files", () => {
  const data = { directory: "/var/lib/etcd", state: "present", isDeletedUnderProcess: true };
  const judge = (running) =>
    withReplacedFiles(data, running, { settings: { node: "cp-0", dataDirectory: data.directory } }, {});

  it("are lost if it was started on them, or if that is unknown", () => {
    for (const running of [{ dataDirectory: data.directory }, undefined])
      expect(judge(running)).to.include({ state: "present", isDeletedUnderProcess: true });
  });

  it("are not lost if it was started on another data or WAL directory", () => {
    for (const running of [{ dataDirectory: "/data/etcd" }, { dataDirectory: data.directory, walDirectory: "/wal" }])
      expect(judge(running)).to.include({ state: "present", isDeletedUnderProcess: false });
  });
});

describe("a container that has mounted another directory than its manifest names", () => {
  const reader = staticPodReader({ kind: "static-pod", pod: "etcd" });
  const pod = { apiVersion: "v1", kind: "Pod", metadata: { name: "etcd" }, spec: { containers: [{ name: "etcd" }] } };
  const hasFormerDirectory = (manifestAgeSeconds: number) => {
    const manifest = { fileName: "etcd.yaml", content: parseManifest(Buffer.from(JSON.stringify(pod))) };
    const node = {
      host: seen({ timeSeconds: 10_000, kubeletNodeName: "cp-0" }),
      manifests: seen([{ ...manifest, modifiedAtSeconds: 10_000 - manifestAgeSeconds }]),
      containers: seen({
        containers: [{ pod: "etcd-cp-0", name: "etcd", state: "running", createdAtSeconds: 1000 }],
        staleMounts: [{ pod: "etcd", path: "/var/lib/etcd", isDirectory: true }],
      }),
    };
    return reader.hasFormerDirectory({ node, settings: { dataDirectory: "/var/lib/etcd" }, hasProcess: false });
  };

  it("has lost its files, unless the kubelet may still replace it", () => {
    expect([9500, 660, 60].map(hasFormerDirectory)).to.deep.equal([true, true, false]);
  });
});
