import { expect } from "chai";
import { parseManifest } from "../../../src/nodes/manifest-reader";
import type { ManifestContent } from "../../../src/nodes/observation";
import { parseManifests } from "../../../src/nodes/probe/manifests";
import { expectHolds } from "../../property/parameters";
import { readsAnyManifest, readsAnyManifestBytes } from "../../property/text-properties";
import { expectWording } from "../../wording";
import { rejected, run } from "./kubelet-manifests";

const base64 = (text: string | Buffer) => Buffer.from(text).toString("base64");

function record(name: string, type: string, attributes: string, ...rest: readonly string[]): string {
  return ["file", base64(name), type, base64(`${attributes}\n`), ...rest].join(" ");
}

const usualPod = "apiVersion: v1\nkind: Pod\nmetadata: {name: a}\nspec: {containers: [{name: a, image: a}]}\n";
const usual = "root root 0 0 600 1795255497";

const reasonOf = (content: ManifestContent) => ("reason" in content ? content.reason : undefined);

describe("parseManifests", () => {
  it("returns the name, owner, four-digit mode, fractional modification time and Pod", () => {
    const pod = {
      apiVersion: "v1",
      kind: "Pod",
      metadata: { name: "a" },
      spec: { containers: [{ name: "a", image: "a" }] },
    };
    const text = JSON.stringify(pod);
    const stdout = `${record("a.yaml", "file", `${usual} ${text.length}`, base64("1795255497.25\n"), base64(text))}\n`;
    expect(parseManifests(stdout, new Set())).to.deep.equal([
      {
        fileName: "a.yaml",
        owner: "root:root",
        mode: "0600",
        modifiedAtSeconds: 1795255497.25,
        content: { kind: "pod", pod },
      },
    ]);
  });

  it("returns the ctime of a file that was moved into place", () => {
    const placedAt = (times: string) => {
      const stdout = `${record("a.yaml", "file", `${usual} ${usualPod.length}`, base64(times), base64(usualPod))}\n`;
      return parseManifests(stdout, new Set()).map((file) => [file.modifiedAtSeconds, file.placedAtSeconds]);
    };
    expect(placedAt("1795255497.25/1795255497")).to.deep.equal([[1795255497.25, undefined]]);
    expect(placedAt("1795255497.25/1795256000")).to.deep.equal([[1795255497.25, 1795256000]]);
  });

  it("reports a file that the kubelet rejected as not a Pod, until the file is rewritten", () => {
    const path = "/etc/kubernetes/manifests/a.yaml";
    const error = JSON.stringify(`${path}: couldn't parse as pod(invalid "x"), please check config file`);
    const line = (at: number) =>
      `${at}.5 cp-0 kubelet[7]: E1218 file.go:187] "Could not process manifest file" err=${error} path="${path}"`;
    const read = (journal: string) =>
      parseManifests(
        `${record("a.yaml", "file", `${usual} ${usualPod.length}`, "", base64(usualPod))}\nrefused ${base64(journal)}`,
        new Set(),
      )[0]?.content;
    const content = read(`${line(1795255498)}\n${line(1795255497)}`);
    expect(content).to.include({
      kind: "not-a-pod",
      reason: `couldn't parse as pod(invalid "x"), please check config file`,
    });
    expect(content).to.have.property("pod");
    for (const before of [1795255400, 1795255497]) expect(read(line(before))?.kind).to.equal("pod");
  });

  it("keeps hostile file names unchanged, and reports numeric IDs for an owner without a name", () => {
    const name = "it's\na $(name) `x`.yaml";
    const [file] = parseManifests(record(name, "file", "UNKNOWN UNKNOWN 4242 7 644 1795255497 0", "", ""), new Set());
    expect([file?.fileName, file?.owner, file?.content.kind]).to.deep.equal([name, "4242:7", "empty"]);
  });

  it("reports an entry that is not a regular file only if it has the name of a declared manifest", () => {
    const stdout = [
      record("old", "directory", `${usual} 4096`, ""),
      record("etcd.yaml", "directory", `${usual} 4096`, ""),
      record("kube-scheduler.yaml", "dangling", `${usual} 8`),
      record("pipe", "other", `${usual} 0`, ""),
    ].join("\n");
    const files = parseManifests(stdout, new Set(["etcd.yaml", "kube-scheduler.yaml"]));
    expect(files.map(({ fileName, content }) => [fileName, content.kind])).to.deep.equal([
      ["etcd.yaml", "unread"],
      ["kube-scheduler.yaml", "unread"],
    ]);
    expectWording(files.map(({ content }) => reasonOf(content)));
  });

  it("reports a file as unread when it was read only partly or permission was denied", () => {
    const cut = record("a", "file", `${usual} 9`, "", base64("a: b"));
    const denied = record("b", "file", `${usual} 9`, "");
    const contents = parseManifests(`${cut}\n${denied}`, new Set()).map(({ content }) => content);
    expect(contents.map(({ kind }) => kind)).to.deep.equal(["unread", "unread"]);
    expectWording(contents.map(reasonOf));
  });

  it("returns no files when the directory is missing", () => {
    expect(parseManifests("missing\n", new Set(["etcd.yaml"]))).to.deep.equal([]);
  });

  it("rejects a record without attributes", () => {
    expect(() => parseManifests(`file ${base64("a.yaml")} file `, new Set())).to.throw("a.yaml");
  });
});

const parse = (text: string) => parseManifest(Buffer.from(text));

describe("parseManifest", () => {
  for (const { name, text, kind } of [
    { name: "an empty file", text: "", kind: "empty" },
    { name: "only comments and document markers", text: "---\n# nothing\n\n---\n", kind: "empty" },
    { name: "null", text: "null\n", kind: "empty" },
    { name: "a list", text: "- a\n", kind: "not-a-pod" },
    { name: "a Deployment", text: "apiVersion: apps/v1\nkind: Deployment\n", kind: "not-a-pod" },
  ]) {
    it(`returns ${kind} for ${name}`, () => {
      const content = parse(text);
      const reason = reasonOf(content);
      expect(content).to.deep.equal(kind === "empty" ? { kind } : { kind, reason });
      if (kind !== "empty") expectWording(reason);
    });
  }

  it("returns not-yaml with the line number for a syntax error", () => {
    const content = parse("apiVersion: v1\nkind: [Pod\nspec: x\n");
    expect(content).to.have.property("kind", "not-yaml");
    expect(content)
      .to.have.property("reason")
      .that.matches(/line 3/);
  });

  it("rejects aliases that expand exponentially", () => {
    const bomb = [
      "a: &a [x,x,x,x,x,x,x,x,x]",
      "b: &b [*a,*a,*a,*a,*a,*a,*a,*a,*a]",
      "c: &c [*b,*b,*b,*b,*b,*b,*b,*b,*b]",
      "d: [*c,*c,*c,*c,*c,*c,*c,*c,*c]",
    ];
    expect(parse(bomb.join("\n")).kind).to.equal("not-yaml");
  });

  for (const [name, file] of Object.entries(run)) {
    it(`finds the Pod in a file with ${name}, as the kubelet does`, () => {
      expect(parseManifest(Buffer.from(file as string))).to.have.property("kind", "pod");
    });
  }

  for (const [name, file] of Object.entries(rejected)) {
    it(`finds no Pod to run in a file with ${name}, as the kubelet does`, () => {
      expect(parseManifest(Buffer.from(file as string)).kind).to.be.oneOf(["empty", "not-yaml", "not-a-pod"]);
    });
  }

  it("uses the first document, the last of duplicate keys and YAML 1.1 booleans, as the kubelet does", () => {
    const two = `---\r\n${usualPod}on: no\r\non: yes\r\n---\r\nkind: Other\r\n`;
    expect(parse(two)).to.have.property("kind", "pod");
    expect(parse(two)).to.have.nested.property("pod.true", true);
  });

  it("distinguishes numbers from strings as the kubelet does", () => {
    const words = "[2026-01-02, 22:22, ., 0o17, 0X1F, 9007199254740992, 1e3]";
    expect(parse(`${usualPod}words: ${words}\n`))
      .to.have.nested.property("pod.words")
      .that.deep.equals(["2026-01-02", "22:22", ".", 15, 31, 2 ** 53, 1000]);
  });

  it("names the field that makes the kubelet reject a Pod, and keeps the Pod", () => {
    const content = parse(`${usualPod}metadata: {name: a, labels: {tier: on}}\n`);
    expect(content.kind).to.equal("not-a-pod");
    expect(reasonOf(content)).to.contain("metadata.labels.tier");
    expectWording(reasonOf(content));
    expect(content).to.have.nested.property("pod.metadata.labels.tier", true);
  });

  for (const [name, text] of [
    ["a million quotes", '"'.repeat(1_000_000)],
    ["a million brackets", "[".repeat(1_000_000)],
    ["five thousand quotes", `a: ${'"'.repeat(5000)}`],
  ] as const) {
    it(`does not parse ${name}, which would take minutes`, () => {
      expect(parse(text).kind).to.equal("unread");
    });
  }

  it("never throws, for any input", async () => {
    await expectHolds(readsAnyManifest);
    await expectHolds(readsAnyManifestBytes);
  });
});
