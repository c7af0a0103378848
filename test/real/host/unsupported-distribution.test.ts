// The commands examine this machine in private mount and network namespaces, in which it looks like a stopped k3s server.

import { spawnSync } from "node:child_process";
import * as path from "node:path";
import { expect } from "chai";
import { skip } from "../../skip";

const setUp = `set -e
for directory in /run /var/lib /usr/local/bin; do mount -t tmpfs tmpfs "$directory"; done
mkdir -p /var/lib/rancher/k3s/server /run/work
touch /usr/local/bin/k3s
cd /run/work
printf '[etcd]\\nn1 ansible_connection=local\\n[kube_control_plane]\\nn1\\n' >../hosts.ini
code=0
"$@" || code=$?
ls -A
exit "$code"`;

/** The standard output ends with the names of the files that the command wrote. */
function quorate(...words: readonly string[]) {
  // Node.js itself may be installed in a directory that the mounts hide.
  const command = [`/proc/${process.pid}/exe`, path.resolve(__dirname, "../../../bin/quorate.js"), ...words];
  return spawnSync("unshare", ["-mn", "sh", "-c", setUp, "sh", ...command], { encoding: "utf8" });
}

describe("a k3s node", function () {
  this.timeout(120_000);
  before(function () {
    if (spawnSync("unshare", ["-mn", "true"]).status === 0) return;
    skip(this, "unshare is missing or not permitted");
  });

  it("gets one finding from doctor", () => {
    const { status, stdout } = quorate("doctor", "--local", "--json");
    const codes = JSON.parse(stdout).findings.map(({ code }: { code?: string }) => code);
    expect([status, codes]).to.deep.equal([2, ["distribution-unsupported"]]);
  });

  for (const command of [["init"], ["capture", "--stack", "prod"]])
    it(`is refused by ${command[0]}, which writes nothing`, () => {
      const { status, stdout, stderr } = quorate(...command, "--inventory", "/run/hosts.ini");
      expect([status, stdout]).to.deep.equal([1, ""]);
      expect(stderr).to.contain("(distribution-unsupported)").and.contain("k3s server --cluster-reset");
    });
});
