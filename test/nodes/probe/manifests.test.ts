import { expect } from "chai";
import { parseManifest } from "../../../src/nodes/manifest-reader";
import { parseManifests } from "../../../src/nodes/probe/manifests";
import { expectHolds } from "../../property/parameters";
import { readsAnyManifest, readsAnyManifestBytes } from "../../property/text-properties";
import { rejected, run } from "./kubelet-manifests";

const base64 = (text: string | Buffer) => Buffer.from(text).toString("base64");

function record(name: string, type: string, attributes: string, ...rest: readonly string[]): string {
  return ["file", base64(name), type, base64(`${attributes}\n`), ...rest].join(" ");
}

const usualPod = "apiVersion: v1\nkind: Pod\nmetadata: {name: a}\nspec: {containers: [{name: a, image: a}]}\n";
const usual = "root root 0 0 600 1795255497";

describe("parseManifests", () => {
  it("tells name, owner, mode with four digits, time with its fraction, and the Pod", () => {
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

  it("believes the kubelet that it refuses what reads like a Pod, until the file is written anew", () => {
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

  it("keeps hostile names as they are and tells ids where an owner has no name", () => {
    const name = "it's\na $(name) `x`.yaml";
    const [file] = parseManifests(record(name, "file", "UNKNOWN UNKNOWN 4242 7 644 1795255497 0", "", ""), new Set());
    expect([file?.fileName, file?.owner, file?.content.kind]).to.deep.equal([name, "4242:7", "empty"]);
  });

  it("tells of what is no file only where it stands in a declared manifest's place", () => {
    const stdout = [
      record("old", "directory", `${usual} 4096`, ""),
      record("etcd.yaml", "directory", `${usual} 4096`, ""),
      record("kube-scheduler.yaml", "dangling", `${usual} 8`),
      record("pipe", "other", `${usual} 0`, ""),
    ].join("\n");
    const files = parseManifests(stdout, new Set(["etcd.yaml", "kube-scheduler.yaml"]));
    expect(files.map(({ fileName, content }) => [fileName, content])).to.deep.equal([
      ["etcd.yaml", { kind: "unread", reason: "it is a directory" }],
      ["kube-scheduler.yaml", { kind: "unread", reason: "it is a symbolic link that leads nowhere" }],
    ]);
  });

  it("tells that a file is unread when it is too long, changes while it is read, or may not be read", () => {
    const cut = record("a", "file", `${usual} 9`, "", base64("a: b"));
    const denied = record("b", "file", `${usual} 9`, "");
    expect(parseManifests(`${cut}\n${denied}`, new Set()).map(({ content }) => content)).to.deep.equal([
      { kind: "unread", reason: "it has 9 bytes, of which 4 could be read" },
      { kind: "unread", reason: "there is no right to read it" },
    ]);
  });

  it("knows no files where the directory is missing", () => {
    expect(parseManifests("missing\n", new Set(["etcd.yaml"]))).to.deep.equal([]);
  });

  it("refuses a record without attributes", () => {
    expect(() => parseManifests(`file ${base64("a.yaml")} file `, new Set())).to.throw("a.yaml");
  });
});

const parse = (text: string) => parseManifest(Buffer.from(text));

describe("parseManifest", () => {
  for (const { name, text, want } of [
    { name: "empty for no text", text: "", want: { kind: "empty" } },
    { name: "empty for comments and markers alone", text: "---\n# nothing\n\n---\n", want: { kind: "empty" } },
    { name: "empty for null", text: "null\n", want: { kind: "empty" } },
    {
      name: "not a Pod for a list",
      text: "- a\n",
      want: { kind: "not-a-pod", reason: "it is a list" },
    },
    {
      name: "not a Pod for another kind",
      text: "apiVersion: apps/v1\nkind: Deployment\n",
      want: { kind: "not-a-pod", reason: 'it is "Deployment" of "apps/v1", not Pod of v1' },
    },
  ]) {
    it(`says ${name}`, () => {
      expect(parse(text)).to.deep.equal(want);
    });
  }

  it("says not YAML with the place for a text that is none", () => {
    const content = parse("apiVersion: v1\nkind: [Pod\nspec: x\n");
    expect(content).to.have.property("kind", "not-yaml");
    expect(content)
      .to.have.property("reason")
      .that.matches(/line 3/);
  });

  it("refuses aliases that multiply without end", () => {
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

  it("takes the first document, the last of two equal keys and YAML 1.1's booleans, as the kubelet does", () => {
    const two = `---\r\n${usualPod}on: no\r\non: yes\r\n---\r\nkind: Other\r\n`;
    expect(parse(two)).to.have.property("kind", "pod");
    expect(parse(two)).to.have.nested.property("pod.true", true);
  });

  it("tells numbers from texts as the kubelet does", () => {
    const words = "[2026-01-02, 22:22, ., 0o17, 0X1F, 9007199254740992, 1e3]";
    expect(parse(`${usualPod}words: ${words}\n`))
      .to.have.nested.property("pod.words")
      .that.deep.equals(["2026-01-02", "22:22", ".", 15, 31, 2 ** 53, 1000]);
  });

  it("names what the kubelet rejects a Pod for, and keeps the Pod", () => {
    const content = parse(`${usualPod}metadata: {name: a, labels: {tier: on}}\n`);
    expect(content).to.include({ kind: "not-a-pod", reason: "metadata.labels.tier must be text" });
    expect(content).to.have.nested.property("pod.metadata.labels.tier", true);
  });

  for (const [name, text] of [
    ["a million quotes", '"'.repeat(1_000_000)],
    ["a million brackets", "[".repeat(1_000_000)],
    ["five thousand quotes", `a: ${'"'.repeat(5000)}`],
  ] as const) {
    it(`leaves ${name} unparsed: the parser would take minutes`, () => {
      expect(parse(text).kind).to.equal("unread");
    });
  }

  it("never throws, whatever the text", () => {
    expectHolds(readsAnyManifest);
    expectHolds(readsAnyManifestBytes);
  });
});
