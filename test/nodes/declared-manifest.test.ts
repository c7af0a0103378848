// A declared manifest is parsed exactly as the kubelet parses the same text, wherever it is read or rewritten.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { stringify } from "yaml";
import { privateDirectory } from "../../src/adapters/private-directory";
import { type JsonObject, valueAt } from "../../src/core/json";
import { parseDeclaredManifest } from "../../src/nodes/declared-manifest";
import { parseManifest } from "../../src/nodes/manifest-reader";
import { renderManifest } from "../../src/nodes/manifest-text";
import { writeCaptured } from "../../src/project/captured-files";
import { editManifest, rendersToPod } from "../../src/project/update/manifest-edit";
import { readPodDirectory } from "../../src/simulator/pod-directory";
import { readManifests } from "../../stacks/manifests";
import { expectError } from "../wording";

const node = { name: "cp-0", values: {} };
const octal = fs
  .readFileSync(path.join(__dirname, "../inputs/kube-scheduler-octal.yaml"), "utf8")
  .replace("hostNetwork: true", "hostNetwork: yes")
  .replaceAll("{{address}}", "127.0.0.1");

function livePod(text: string): JsonObject {
  const content = parseManifest(Buffer.from(text));
  return content.kind === "pod" ? content.pod : expect.fail(JSON.stringify(content));
}

function podWith(values: readonly string[]): JsonObject {
  const env = values.map((value, index) => ({ name: `V${index}`, value }));
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: "a" },
    spec: { containers: [{ name: "a", image: "a", env }] },
  };
}

const otherTypes = [
  "yes",
  "No",
  "on",
  "OFF",
  "y",
  "n",
  "0400",
  "0o17",
  "0X1F",
  "0b1",
  "1_000",
  "1e3",
  "~",
  "",
  "22:22",
];
const lookalikes = [
  "\u00a0a",
  "a:\u00a0b",
  "\u201cq\u201d",
  "\u2013flag",
  "\ufffd",
  "a\u2028b",
  "a\u0085b",
  "a\rb",
  "\u007f",
];

describe("a declared manifest", () => {
  let folder: ReturnType<typeof privateDirectory>;
  beforeEach(() => {
    folder = privateDirectory();
  });
  afterEach(() => folder.remove());

  function declared(directory: string, name: string): unknown {
    const { pods, mistakes } = readManifests(directory, [node]);
    expect(mistakes).to.deep.equal([]);
    const template = pods[name];
    return typeof template === "function" ? template(node) : template;
  }

  it("parses 0400 as 256 and yes as true, in the program and in the simulator", () => {
    fs.writeFileSync(path.join(folder.path, "kube-scheduler.yaml"), octal);
    const pod = declared(folder.path, "kube-scheduler") as JsonObject;
    expect(JSON.stringify(pod)).to.contain('"defaultMode":256');
    expect(valueAt(pod, "spec", "hostNetwork")).to.equal(true);
    expect(pod).to.deep.equal(livePod(octal));
    expect(readPodDirectory(folder.path, {})).to.deep.equal([pod]);
    expect(livePod(renderManifest(pod))).to.deep.equal(pod);
  });

  it("reads merge keys, repeated keys and a closing document marker as the kubelet does", () => {
    const text = `${stringify(podWith([]))}x: &x {a: 1, b: 0x10}\nz: {<<: *x, a: 2, a: 3}\n---\n`;
    const { pod } = parseDeclaredManifest("a.yaml", text);
    expect(pod.z).to.deep.equal({ a: 3, b: 16 });
    expect(pod).to.deep.equal(livePod(text));
  });

  it("is rejected if it contains a second document", () => {
    expectError(() => parseDeclaredManifest("a.yaml", `${octal}---\n${octal}`), "input");
  });

  it("keeps the strings that 0.1 captured without quotes", () => {
    const pod = podWith(otherTypes);
    expect(stringify(pod)).to.contain("value: on\n");
    expect(parseDeclaredManifest("a.yaml", stringify(pod)).pod).to.deep.equal(pod);
  });

  it("reads back as it was captured", () => {
    fs.writeFileSync(path.join(folder.path, "Pulumi.yaml"), "name: site\n");
    for (const value of [...otherTypes, ...lookalikes]) {
      const pod = { ...podWith([value]), unlisted: { [value]: value } };
      const captured = { common: { a: pod }, own: {}, values: {}, skipped: [] };
      writeCaptured({ cwd: folder.path, stack: "prod", force: true }, {}, captured);
      expect(declared(path.join(folder.path, "stacks/prod/manifests"), "a"), JSON.stringify(value)).to.deep.equal(pod);
    }
  });

  describe("that capture --update rewrites", () => {
    it("matches the same text on the node, and keeps its spelling", () => {
      expect(rendersToPod(octal, node, livePod(octal))).to.equal(true);
      const changed = octal.replace("v1.33.0", "v1.34.0").replace("0400", "0440");
      const edited = editManifest("a.yaml", octal, node, livePod(changed));
      expect(edited).to.contain("defaultMode: 0440").and.contain("hostNetwork: yes");
      expect(livePod(edited)).to.deep.equal(livePod(changed));
    });

    it("reads back with the adopted values", () => {
      const before = stringify({ ...podWith(["old"]), unlisted: "old" });
      for (const value of [...otherTypes, ...lookalikes]) {
        const pod = { ...podWith([value, value]), unlisted: value };
        const edited = editManifest("a.yaml", before, node, pod);
        expect(parseDeclaredManifest("a.yaml", edited).pod, JSON.stringify(value)).to.deep.equal(pod);
      }
    });
  });
});
