import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect } from "chai";
import type { NodeObservation } from "../../../src/nodes/observation";
import { runResult } from "../../../src/reports/run-result";
import { bundleFiles, writeBundle } from "../../../src/runs/doctor/bundle";
import { observed, pod, seen } from "../../builders";
import { TestCa } from "../../causes/certificates";
import { expectError } from "../../wording";

const result = runResult({
  command: "doctor",
  about: "master-a, master-b",
  verdict: "1 problem found on 2 nodes.",
  exitCode: 2,
  findings: [
    {
      severity: "fault",
      where: "master-a",
      cause: "kube-apiserver is not running",
      evidence:
        "dial tcp 10.1.2.3:2379 of https://api.prod.corp:6443: --db-password=hunter22 Bearer abcdefgh12345678 abcdef.0123456789abcdef at 06:27:29",
      nextStep: "check master-a",
    },
  ],
});
const observations = [
  { kind: "unreachable", node: "master-a", level: "connect", detail: "10.1.2.3 and fd00::12 refuse" },
  { kind: "unreachable", node: "master-b", level: "connect", detail: "10.1.2.3, v3.5.21, 127.0.0.1, fd00::12" },
] as unknown as readonly NodeObservation[];

describe("the support bundle of doctor", () => {
  it("contains no passwords, and lists its files", () => {
    const files = bundleFiles(result, observations, { isAnonymous: false });
    const text = JSON.stringify(files);
    for (const secret of ["hunter22", "abcdefgh12345678", "abcdef.0123456789abcdef"])
      expect(text).not.to.contain(secret);
    expect(text).to.contain("06:27:29").and.contain("master-a").and.contain("10.1.2.3");
    for (const name of Object.keys(files).slice(1)) expect(files["READ-ME-FIRST.txt"]).to.contain(name);
  });

  it("anonymizes an IPv6 address in a certificate's names", () => {
    const detail = "IP:2A01:4F8:0:0:0:0:0:5, IP Address:2A01:4F8:0:0:0:0:0:6";
    const seenNodes = [{ kind: "unreachable", node: "master-a", level: "connect", detail }];
    const files = bundleFiles(result, seenNodes as unknown as readonly NodeObservation[], { isAnonymous: true });
    expect(JSON.stringify(files)).to.contain("IP:2001:db8::").and.not.to.contain("2A01");
  });

  it("anonymizes names and addresses consistently on request", () => {
    const files = bundleFiles(result, observations, { isAnonymous: true });
    const text = JSON.stringify(files);
    for (const name of ["master-a", "master-b", "10.1.2.3", "fd00::12", "prod.corp", os.hostname()])
      expect(text.match(new RegExp(`(?<![\\w-])${name.replaceAll(".", "\\.")}(?![\\w-])`)), name).to.equal(null);
    const [first, second] = [files["seen/node-1.json"] ?? "", files["seen/node-2.json"] ?? ""];
    const [, address = "none"] = /(198\.51\.100\.\d+) and/.exec(first) ?? [];
    expect(second).to.contain(`${address}, v3.5.21, 127.0.0.1, 2001:db8::`);
    expect(files["findings.html"]).to.contain("anonymous on anonymous");
    expect(files["findings.txt"]).to.contain(`dial tcp ${address}:2379 of https://host-1.example:6443`);
  });

  it("anonymizes pod names, certificates, images and multi-line text", () => {
    const authority = new TestCa("corp-ca");
    const { certificate } = authority.sign("seoul-master-1", "DNS:api.bank.internal,IP:10.20.30.40");
    authority.close();
    const image = { ...pod("kube-scheduler"), image: "registry.bank.internal:5000/kube-scheduler:v1" };
    const node = observed("cp-0", [image], {
      host: seen({ hostName: "seoul-master-1", kubeletNodeName: "seoul-master-1.bank.internal", timeSeconds: 1 }),
      clues: { certificates: seen({ certificates: [{ path: "/a", pem: certificate }] }) } as never,
    });
    const evidence = "pod kube-apiserver-seoul-master-1 says\n10.20.30.40:6443: refused";
    const withPodName = {
      ...result,
      findings: [{ severity: "fault" as const, where: "cp-0", cause: "it exits", evidence }],
    };
    const text = JSON.stringify(bundleFiles(withPodName, [node], { isAnonymous: true }));
    expect(text).to.not.match(/seoul|bank|10\.20\.30\.40|BEGIN CERTIFICATE/);
    expect(text)
      .to.match(/kube-apiserver-node-1 says/)
      .and.match(/\[certificate: CN=node-1/);
  });

  it("is a tar archive that only its owner can read", () => {
    const folder = fs.mkdtempSync(path.join(os.tmpdir(), "quorate-bundle-"));
    try {
      const file = path.join(folder, "night.tar.gz");
      writeBundle(file, bundleFiles(result, observations, { isAnonymous: false }));
      expect(fs.statSync(file).mode & 0o777).to.equal(0o600);
      const names = execFileSync("tar", ["-tzf", file], { encoding: "utf8" }).trim().split("\n");
      expect(names).to.include.members(["night/READ-ME-FIRST.txt", "night/findings.txt", "night/seen/master-a.json"]);
      expectError(() => writeBundle(path.join(folder, "no/such.tgz"), {}), "input");
    } finally {
      fs.rmSync(folder, { recursive: true });
    }
  });
});
