// Runs `quorate up` and `quorate undo` end to end, on a node with a real sshd and a fake container runtime.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { stringify } from "yaml";
import { renderManifest } from "../../../src/nodes/manifest-text";
import { pod } from "../../builders";
import { Project } from "../lab/project";
import { useOperator } from "./open-ssh-node/operator";

/** A fake crictl that reports the pod as running since its manifest was written. */
const crictl = (manifest: string) => `
case "$*" in "ps -a -o json") ;; *) exit 0 ;; esac
written=$(stat -c %.Y ${manifest} | tr -d .)
cat <<END
{"containers": [{"id": "1", "state": "CONTAINER_RUNNING", "createdAt": "$written", "labels": {
  "io.kubernetes.container.name": "kube-vip", "io.kubernetes.pod.name": "kube-vip-$(hostname | tr A-Z a-z)",
  "io.kubernetes.pod.namespace": "kube-system", "io.kubernetes.pod.uid": "1"}}]}
END`;

describe("quorate undo over a real sshd", function () {
  this.timeout(180_000);
  const operator = useOperator();
  const project = new Project("site");
  after(() => project.remove());

  it("restores a manifest byte for byte, including comments, and refuses after a manual change", async () => {
    const { sshd, manifestDirectory } = operator;
    // With a lone scheduler, `up` would report the missing rest of the control plane.
    const target = path.join(manifestDirectory, "kube-vip.yaml");
    const old = `# raised by kim, ticket 4711\n${renderManifest(pod("kube-vip", ["kube-vip", "--v=4"]))}`;
    fs.mkdirSync(manifestDirectory, { recursive: true });
    fs.writeFileSync(target, old, { mode: 0o600 });
    sshd.shim("crictl", crictl(target));
    const manifests = path.join(project.folder, "stacks/site/manifests");
    fs.mkdirSync(manifests, { recursive: true });
    fs.writeFileSync(path.join(manifests, "kube-vip.yaml"), stringify(pod("kube-vip")));
    const access = { kind: "ssh", host: "127.0.0.1", port: sshd.port, configFile: sshd.configFile };
    const config = {
      "quorate:topology": "kubeadm",
      "quorate:manifests": "site/manifests",
      "quorate:nodes": { "cp-0": { access } },
      "quorate:services": {},
      "quorate:manifestDirectory": manifestDirectory,
      "quorate:archiveDirectory": path.join(sshd.root, "archive"),
    };
    fs.writeFileSync(path.join(project.folder, "stacks/Pulumi.site.yaml"), stringify({ config }));
    await project.succeed("stack", "init", "site");
    await project.succeed("up", "--stack", "site", "--yes", "--skip-preview");
    expect(fs.readFileSync(target, "utf8")).to.equal(renderManifest(pod("kube-vip")));
    const listed = await project.succeed("history", "--stack", "site", "--json");
    const [{ id }] = JSON.parse(listed) as [{ readonly id: string }];

    const undone = await project.succeed("undo", id, "--stack", "site", "--yes");
    expect(fs.readFileSync(target, "utf8")).to.equal(old);
    expect(fs.statSync(target).mode & 0o777).to.equal(0o600);
    expect(fs.readdirSync(path.join(sshd.root, "archive")).filter((name) => name.endsWith(".yaml"))).to.have.length(2);
    expect(fs.readdirSync(path.join(sshd.root, "archive/pending"))).to.deep.equal([]);
    expect(undone).to.contain("capture --update --stack site");

    fs.appendFileSync(target, "# and once more\n");
    fs.writeFileSync(target, fs.readFileSync(target, "utf8").replace("--v=4", "--v=9"));
    const [, undoId = ""] = /undo (\S+) --stack site/.exec(undone) ?? [];
    const { exitCode, output } = await project.run("undo", undoId, "--stack", "site", "--yes");
    expect(exitCode, output).to.equal(3);
    expect(output).to.contain("undo-changed");
    expect(fs.readFileSync(target, "utf8")).to.contain("--v=9");
  });
});
