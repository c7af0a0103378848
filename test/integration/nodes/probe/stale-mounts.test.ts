// Runs the probe's script for mounts in a real shell. A hard link below proc/ stands in for the bind mount of a file.

import * as fs from "node:fs";
import { expect } from "chai";
import { stringify } from "yaml";
import { renderTemplate } from "../../../../src/core/template";
import { seen } from "../../../../src/nodes/observation";
import { withStaleMounts } from "../../../../src/nodes/probe/containers/stale-mounts";
import { file } from "../../../builders";
import { useScratchNode } from "../../../control-plane/text/scratch-node";

describe("the mounts of a running container", () => {
  const node = useScratchNode();
  const uid = "a".repeat(32);

  beforeEach(() => {
    node.write("etc/lb/lb.cfg", "old secret");
    node.write("proc/7/cgroup", `4:memory:/kubepods/burstable/pod${uid}/${"c".repeat(64)}\n`);
    const mounts = [
      `/var/lib/kubelet/pods/${uid}/containers/proxy/1f /dev/termination-log`,
      "/etc/lb/lb.cfg /conf",
      "/etc/lb /lb",
    ];
    node.write("proc/7/mountinfo", mounts.map((mount) => `9 8 8:1 ${mount} rw - ext4 /dev/sda1 rw\n`).join(""));
    node.write(`logs/default_lb-cp-0_${uid}/proxy/0.log`, "");
    node.link("proc/7/root/lb", "etc/lb");
    fs.linkSync(node.path("etc/lb/lb.cfg"), node.path("proc/7/root/conf"));
  });

  function replace(text: string): void {
    node.write("new", text);
    fs.renameSync(node.path("new"), node.path("etc/lb/lb.cfg"));
  }

  function probe(path: string, mount: object = {}, print: (pod: object) => string = stringify) {
    const containers = [{ name: "proxy", volumeMounts: [{ name: "v", mountPath: "/conf", ...mount }] }];
    const pod = {
      metadata: { name: "lb" },
      spec: { containers, volumes: [{ name: "v", hostPath: { path: node.path(path) } }] },
    };
    node.write("manifests/lb.yaml", print(pod));
    const parts = ["record", "mounts"].map((name) =>
      renderTemplate(`nodes/parts/${name}`, { manifestDirectory: node.path("manifests") }),
    );
    const script = [...parts, "report_mounts"].join("\n").replaceAll("/var/log/pods", node.path("logs"));
    const stdout = node
      .run(script.replaceAll("\\/proc\\/", node.path("proc/").replaceAll("/", "\\/")))
      .stdout.replaceAll(node.path("proc"), "/proc");
    expect(stdout).not.to.match(/[0-9a-f]{64}|A{43}/);
    const observed = {
      manifests: seen([file("lb.yaml", pod)]),
      containers: seen({ source: "crictl", skipped: [], containers: [] }),
    };
    return withStaleMounts(observed, stdout).value.staleMounts;
  }

  it("are current after an edit in place, a replacement with the same content, or a removal", () => {
    node.write("etc/lb/lb.cfg", "edited");
    expect(probe("etc/lb/lb.cfg")).to.equal(undefined);
    replace("edited");
    expect(probe("etc/lb/lb.cfg")).to.equal(undefined);
    fs.rmSync(node.path("etc/lb/lb.cfg"));
    expect(probe("etc/lb/lb.cfg")).to.equal(undefined);
  });

  it("are stale after a rename, in YAML or JSON, with a subPath, and through a link", () => {
    replace("new");
    const path = node.path("etc/lb/lb.cfg");
    expect(probe("etc/lb/lb.cfg")).to.deep.equal([{ pod: "lb", path }]);
    expect(probe("etc/lb/lb.cfg", {}, JSON.stringify)).to.deep.equal([{ pod: "lb", path }]);
    expect(probe("etc/lb/", { subPath: "lb.cfg" })).to.deep.equal([{ pod: "lb", path }]);
    node.link("link", "etc/lb");
    expect(probe("link/lb.cfg")).to.deep.equal([{ pod: "lb", path: node.path("link/lb.cfg"), target: path }]);
  });

  it("show whether only the former file has an encryption key, but not the key", () => {
    const [first, second] = ["A", "B"].map((letter) => `  secret: "${letter.repeat(43)}="\n`);
    node.write("etc/lb/lb.cfg", first);
    replace(second + first.replaceAll('"', ""));
    expect(probe("etc/lb/lb.cfg")[0]).not.to.have.property("hasOtherKey");
    replace(second);
    expect(probe("etc/lb/lb.cfg")[0]).to.include({ hasOtherKey: true });
  });

  it("are stale for a directory only if the directory itself was replaced", () => {
    replace("new");
    node.link("link", "etc/lb");
    expect(probe("link", { mountPath: "/lb/" })).to.equal(undefined);
    node.write("other/lb.cfg", "new");
    expect(probe("other", { mountPath: "/lb/" })).to.deep.equal([
      { pod: "lb", path: node.path("other"), isDirectory: true },
    ]);
  });
});
