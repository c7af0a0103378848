import * as fs from "node:fs";
import { tmpdir } from "node:os";
import * as path from "node:path";
import { expect } from "chai";
import { parse } from "yaml";
import type { Captured } from "../../src/control-plane/capture/pods";
import { declaredMasters, writeCaptured } from "../../src/project/captured-files";
import { pod } from "../builders";
import { expectError } from "../wording";

const captured: Captured = {
  common: { "kube-scheduler": pod("kube-scheduler") },
  own: { "cp-1": { "kube-vip": pod("kube-vip") } },
  values: {},
  skipped: [],
};
const settings = { "quorate:topology": "kubeadm", "quorate:nodes": { "cp-0": {} } };

describe("a captured declaration", () => {
  let cwd: string;
  const inStacks = (...names: readonly string[]) => path.join(cwd, "stacks", ...names);
  const write = (file: string, text: string) => {
    fs.mkdirSync(path.dirname(file), { recursive: true });
    fs.writeFileSync(file, text);
  };
  const place = (force: boolean) => ({ cwd, stack: "prod", force });

  beforeEach(() => {
    cwd = fs.mkdtempSync(path.join(tmpdir(), "quorate-captured-"));
    write(path.join(cwd, "Pulumi.yaml"), "name: site\n");
  });
  afterEach(() => fs.rmSync(cwd, { recursive: true }));

  it("keeps the stack's other settings, without --force", () => {
    const file = inStacks("Pulumi.prod.yaml");
    write(file, "encryptionsalt: v1:x\nconfig:\n  quorate:repairsOnly: true # until the move\n");
    writeCaptured(place(false), settings, captured);
    const text = fs.readFileSync(file, "utf8");
    expect(parse(text)).to.deep.equal({
      encryptionsalt: "v1:x",
      config: { "quorate:repairsOnly": true, ...settings },
    });
    expect(text).to.contain("# until the move");
  });

  it("updates the resurrection switch, keeps the operator's own settings, and writes no null", () => {
    const file = inStacks("Pulumi.prod.yaml");
    const configs = { all: { rules: [] } };
    const rewrite = (resurrection: unknown, isSwitchOn: boolean | undefined, ...disabling: readonly string[]) => {
      write(file, JSON.stringify({ config: { "quorate:resurrection": resurrection, "quorate:quorumGroups": ["db"] } }));
      const found = { "quorate:quorumGroups": ["mysql"], "quorate:masters": undefined };
      const disabledBy = disabling.map((config) => ({ config, groups: ["db"] }));
      const verdict = { isOff: false, isSwitchOn, disabledBy, unreadable: [] };
      writeCaptured(place(true), found, captured, {}, { resurrection: verdict });
      const { "quorate:resurrection": declared, ...rest } = parse(fs.readFileSync(file, "utf8")).config;
      expect(rest).to.deep.equal({ "quorate:quorumGroups": ["db"] });
      return declared;
    };
    expect(rewrite({ enabled: true, configs }, false)).to.deep.equal({ enabled: false, configs });
    expect(rewrite({ enabled: true, configs }, undefined)).to.deep.equal({ enabled: true, configs });
    expect(rewrite(false, true)).to.equal(false);
    expect(rewrite(undefined, true, "ops")).to.equal(false);
    expect(rewrite({ configs }, true, "all")).to.deep.equal({ enabled: true, configs });
  });

  it("reads the master names that the file already declares", () => {
    expect(declaredMasters(place(true)).size).to.equal(0);
    write(inStacks("Pulumi.prod.yaml"), "config:\n  quorate:nodes:\n    first: { instance: 774bfafe }\n");
    expect([...declaredMasters(place(true))]).to.deep.equal([["774bfafe", "first"]]);
  });

  it("replaces an earlier capture only with --force, and removes the manifests that no node runs", () => {
    writeCaptured(place(false), settings, captured);
    const old = inStacks("prod/manifests/cp-0/kube-scheduler.yaml");
    write(old, "kind: Pod\n");
    const before = fs.readdirSync(inStacks(), { recursive: true });
    expectError(() => writeCaptured(place(false), settings, captured), "input");
    expect(fs.readdirSync(inStacks(), { recursive: true })).to.deep.equal(before);
    const written = writeCaptured(place(true), settings, { ...captured, own: {} });
    expect(written.removed).to.deep.equal([old, inStacks("prod/manifests/cp-1/kube-vip.yaml")]);
    expect(written.removed.filter((file) => fs.existsSync(file))).to.deep.equal([]);
  });

  it("keeps a declared etcd restore, and marks a broken node with a comment", () => {
    const etcd = { runner: { kind: "static-pod" }, members: { "cp-0": { name: "cp-0" } } };
    writeCaptured(place(false), { ...settings, "quorate:etcd": { ...etcd, restore: { name: "once" } } }, captured);
    const marks = { "cp-0": "compare it" };
    writeCaptured(place(true), { ...settings, "quorate:etcd": etcd }, captured, marks);
    const text = fs.readFileSync(inStacks("Pulumi.prod.yaml"), "utf8");
    expect(parse(text).config["quorate:etcd"]).to.deep.equal({ ...etcd, restore: { name: "once" } });
    expect(text).to.match(/# compare it\n +cp-0:/);
  });

  it("is not written outside a project", () => {
    fs.rmSync(path.join(cwd, "Pulumi.yaml"));
    expectError(() => writeCaptured(place(true), settings, captured), "input");
    expect(fs.readdirSync(cwd)).to.deep.equal([]);
  });
});
