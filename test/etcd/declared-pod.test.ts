// Tests the problems in a declared Pod that prevent a new member from joining.

import { expect } from "chai";
import { dataDirectoryMismatch, joinObstacle } from "../../src/etcd/declared-pod";
import { expectWording } from "../wording";

it("a declared Pod is reported if a new member could not join with it, or if it uses another data directory", () => {
  const obstacleOf = (container: object) => {
    const pod = { spec: { containers: [{ name: "etcd", ...container }] } };
    return (joinObstacle(pod, "etcd") ?? dataDirectoryMismatch(pod, { node: "cp-0", dataDirectory: "/var/lib/etcd" }))
      ?.detail;
  };
  expect(obstacleOf({ command: ["etcd", "--data-dir=/var/lib/etcd"] })).to.equal(undefined);
  expect(obstacleOf({ args: ["etcd", "--data-dir=/var/lib/etcd/"] })).to.equal(undefined);
  const details = [
    ["etcd", "--data-dir=/elsewhere"],
    ["etcd", "--config-file=/etc/etcd.yaml"],
    ["etcd", "--wal-dir=/var/lib/wal"],
    ["sh", "-c", "exec etcd --name=cp-0"],
  ].map((command) => obstacleOf({ command }));
  expect(details[0]).to.contain("/elsewhere").and.to.contain("/var/lib/etcd");
  expect(details[1]).to.contain("--config-file");
  expect(details[2]).to.contain("/var/lib/wal");
  expect(details[3]).to.match(/\bsh\b/);
  expectWording(details);
});

it("a declared Pod can start a member with a declared WAL directory inside a volume, but not at its mount point", () => {
  const podWith = (path: string) => ({
    spec: {
      containers: [
        { name: "etcd", command: ["etcd", `--wal-dir=${path}`], volumeMounts: [{ name: "wal", mountPath: "/wal" }] },
      ],
      volumes: [{ name: "wal", hostPath: { path: "/mnt/fast" } }],
    },
  });
  const member = { node: "cp-0", dataDirectory: "/var/lib/etcd" };
  const pod = podWith("/wal/etcd");
  expect(joinObstacle(pod, "etcd")).to.equal(undefined);
  expect(dataDirectoryMismatch(pod, { ...member, walDirectory: "/mnt/fast/etcd" })).to.equal(undefined);
  for (const walDirectory of [undefined, "/wal/etcd"])
    expect(dataDirectoryMismatch(pod, { ...member, walDirectory })?.nextStep).to.contain(
      "walDirectory: /mnt/fast/etcd",
    );
  expect(joinObstacle(podWith("/wal"), "etcd")?.detail).to.contain("mount point");
});
