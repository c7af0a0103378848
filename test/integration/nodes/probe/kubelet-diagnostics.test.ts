// Runs the diagnostics for the kubelet and the systemd units against a systemctl and a journalctl that print fixed text.

import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { renderTemplate } from "../../../../src/core/template";
import { diagnosticParsers } from "../../../../src/nodes/probe/diagnostics";
import { skip } from "../../../skip";

describe("the diagnostics of a kubelet that is not running", () => {
  let root: string;
  before(function () {
    if (process.platform !== "linux") skip(this, "needs Linux");
    root = mkdtempSync(join(tmpdir(), "quorate-kubelet-"));
  });
  after(() => root && rmSync(root, { recursive: true, force: true }));

  function run(section: string, properties: readonly string[], journal: readonly string[] = []): string {
    writeFileSync(join(root, "properties"), `${properties.join("\n")}\n`);
    writeFileSync(join(root, "journal"), `${journal.join("\n")}\n`);
    const systemctl = `case "$*" in *kubelet.service) cat ${root}/properties ;; *) echo LoadState=not-found ;; esac`;
    writeFileSync(join(root, "systemctl"), `#!/bin/sh\n${systemctl}\n`, { mode: 0o755 });
    writeFileSync(join(root, "journalctl"), `#!/bin/sh\ncat ${root}/journal\n`, { mode: 0o755 });
    const env = { PATH: `${root}:/usr/bin:/bin`, LC_ALL: "C" };
    const script = renderTemplate(`nodes/diagnostics/${section}`, { etcdUnit: "etcd.service" })
      .replace(/\/etc\/(containerd|default)\//g, `${root}/`)
      .replace("-uid 0", "");
    return spawnSync("sh", ["-c", script], { env, encoding: "utf8" }).stdout;
  }
  const start = (words: string) => `ExecStart={ path=/nowhere/kubelet ; argv[]=/nowhere/kubelet${words} ; pid=0 }`;
  const environment = 'Environment="ARGS=--kubeconfig=/k.conf --manifest-url-header=a:secret" MORE=--config=/c.yaml';
  const flagsOf = (...properties: readonly string[]) =>
    diagnosticParsers.kubelet(run("kubelet", ["MainPID=0", ...properties]))?.unitFlags;

  it("have the unit's flags that are used for diagnosis, and no others", () =>
    expect(flagsOf(start(" $ARGS $MORE"), environment)).to.deep.equal(["--kubeconfig=/k.conf", "--config=/c.yaml"]));

  it("have no flags if the command does not use the unit's variables", () =>
    expect(flagsOf(start(""), environment)).to.deep.equal([]));

  it("leave the flags unknown if a wrapper script starts the kubelet", () =>
    expect(flagsOf("ExecStart={ path=/nowhere/run.sh ; argv[]=/nowhere/run.sh ; pid=0 }")).to.equal(undefined));

  it("have no flag from a comment", () => {
    writeFileSync(join(root, "kubelet"), '#ARGS="--cgroup-driver=cgroupfs"\nARGS="--cgroup-driver=systemd"\n');
    const { flags } = diagnosticParsers.kubelet(run("kubelet", ["MainPID=0"]));
    expect(flags).to.contain("--cgroup-driver=systemd").and.not.to.contain("cgroupfs");
  });

  it("have the cgroup driver of containerd's default runtime", () => {
    const table = (name: string, value: boolean) =>
      `[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.${name}.options]\nSystemdCgroup = ${value}\n`;
    const cgroupsWith = (head: string) => {
      writeFileSync(join(root, "config.toml"), head + table("kata", true) + table("'runc'", false));
      return diagnosticParsers.kubelet(run("kubelet", ["MainPID=0"])).cgroups;
    };
    expect(cgroupsWith("")).to.equal("SystemdCgroup = false");
    expect(cgroupsWith('  default_runtime_name = "kata"\n')).to.equal("SystemdCgroup = true");
    expect(cgroupsWith("systemdCgroup = true\n")).to.equal("systemdCgroup = true");
    expect(cgroupsWith('default_runtime_name = "crun"\n')).to.equal("");
  });

  it("have the program, its exit status and the author of each line, but not the arguments", () => {
    const properties = ["ActiveState=failed", "UnitFileState=disabled", "ExecMainStatus=203", start(" --token=secret")];
    const journal = [
      "3.0 cp-0 systemd[1]: Failed with result",
      "2.0 cp-0 (kubelet)[8]: Failed to locate",
      "1.0 cp-0 kubelet[7]: an error",
    ];
    const output = run("units", properties, journal);
    const [unit] = diagnosticParsers.units(output) ?? [];
    expect(unit).to.include({ isDisabled: true, program: "/nowhere/kubelet", exitStatus: 203 });
    expect(unit?.lines.map(({ isFromSystemd }) => isFromSystemd)).to.deep.equal([undefined, true, true]);
    expect(Buffer.from(output.split(" ")[2] ?? "", "base64").toString())
      .to.contain("ExecStart")
      .and.not.to.contain("secret");
  });
});
