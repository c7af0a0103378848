// Runs the probe's host section against a directory that acts as a node's root, with a fake systemctl.

import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect } from "chai";
import { fault } from "../../../src/core/finding";
import { renderTemplate } from "../../../src/core/template";
import { withUnsupportedNodes } from "../../../src/nodes/distribution";
import type { NodeObservation } from "../../../src/nodes/observation";
import { parseHost } from "../../../src/nodes/probe/host";

function probe(files: readonly string[], activeUnits: readonly string[] = []): string | undefined {
  const root = fs.mkdtempSync(path.join(os.tmpdir(), "quorate-test-"));
  try {
    for (const file of files) {
      fs.mkdirSync(path.dirname(path.join(root, file)), { recursive: true });
      fs.writeFileSync(path.join(root, file), "");
    }
    const systemctl = `#!/bin/sh\ncase " ${activeUnits.join(" ")} " in *" $3 "*) exit 0 ;; esac\nexit 3\n`;
    fs.writeFileSync(path.join(root, "systemctl"), systemctl, { mode: 0o755 });
    const section = renderTemplate("nodes/probe/host", { apiServerImages: [], moves: [], hasApiReferences: false });
    expect(section).to.contain('detect_distribution ""');
    const input = section.replace('detect_distribution ""', `detect_distribution '${root}'`);
    const env = { PATH: `${root}:${process.env.PATH}` };
    return parseHost(execFileSync("sh", { input, env, encoding: "utf8" })).distribution;
  } finally {
    fs.rmSync(root, { recursive: true });
  }
}

const kubeadm = ["etc/kubernetes/kubelet.conf", "etc/kubernetes/manifests/kube-apiserver.yaml"];

describe("the probe for unsupported distributions", () => {
  for (const [name, unit, unitDirectory, data] of [
    ["k3s", "k3s", "etc", "var/lib/rancher/k3s/server"],
    ["rke2", "rke2-server", "usr/local/lib", "var/lib/rancher/rke2/server"],
    ["k0s", "k0scontroller", "etc", "var/lib/k0s/pki"],
  ] as const) {
    const program = `usr/local/bin/${name}`;
    const unitFile = `${unitDirectory}/systemd/system/${unit}.service`;

    it(`recognises ${name}: running, stopped, without systemd, and over kubeadm's leftovers`, () => {
      const found = [
        probe([unitFile], [unit]),
        probe([unitFile, program]),
        probe([program, data]),
        probe([...kubeadm, unitFile, program, data], [unit]),
      ];
      expect(found).to.deep.equal([name, name, name, name]);
    });

    it(`ignores leftovers of ${name} on a kubeadm node, healthy or wiped`, () => {
      const found = [
        probe([...kubeadm, data], ["kubelet"]),
        probe([...kubeadm, unitFile, program, data]),
        probe([...kubeadm, unitFile, program, data], ["kubelet", unit]),
        probe([data]),
      ];
      expect(found).to.deep.equal([undefined, undefined, undefined, undefined]);
    });
  }
});

describe("withUnsupportedNodes", () => {
  const observed = (node: string, distribution?: string) =>
    ({ kind: "observed", node, host: { kind: "seen", value: { distribution } } }) as unknown as NodeObservation;
  const findings = ["a", "b", "etcd"].map((where) => fault("other", where, "broken"));
  const report = (...observations: readonly NodeObservation[]) =>
    withUnsupportedNodes(findings, observations).map(({ where, kind }) => `${where} ${kind}`);

  it("replaces the findings about an unsupported node and keeps the others", () => {
    expect(report(observed("a", "k3s"), observed("b"))).to.deep.equal([
      "a distribution-unsupported",
      "b other",
      "etcd other",
    ]);
  });

  it("reports nothing about etcd if every node is unsupported", () => {
    expect(report(observed("a", "k0s"), observed("b", "rke2"))).to.deep.equal([
      "a distribution-unsupported",
      "b distribution-unsupported",
    ]);
  });
});
