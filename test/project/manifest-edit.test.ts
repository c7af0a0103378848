import { expect } from "chai";
import fc from "fast-check";
import { parse } from "yaml";
import type { JsonObject } from "../../src/core/json";
import { fillTemplate, type TemplateNode } from "../../src/nodes/pod-template";
import { editManifest, rendersToPod } from "../../src/project/update/manifest-edit";
import { fileOfPod, updateManifests } from "../../src/project/update/manifest-layout";
import { expectError } from "../wording";

const nodeOf = (index: number): TemplateNode => ({
  name: `cp-${index}`,
  values: { address: `10.0.0.1${index}`, registry: "mirror.example" },
});
const node = nodeOf(0);
const text = `# Owned by the platform team.
kind: Pod
apiVersion: v1
metadata:
  name: etcd
  creationTimestamp: null
spec:
  containers:
  - name: etcd
    image: "{{registry}}/etcd:3.5.21" # pinned
    command:
    - etcd
    # Raised for the big cluster.
    - --quota-backend-bytes=8
    - --initial-cluster-state=existing
    - --name={{name}}
    - --v=1 # quiet
`;
const podOf = (template: string, on = node) => fillTemplate(parse(template), on) as JsonObject;

describe("editManifest", () => {
  const edits: readonly (readonly [string, string, string])[] = [
    ["changes an image behind a placeholder", "3.5.21", "3.6.5"],
    ["changes a flag", "bytes=8", "bytes=9"],
    ["adds a flag with the node's address", "    - etcd\n", "    - etcd\n    - --listen=https://{{address}}:1\n"],
    ["removes a flag", "    - --name={{name}}\n", ""],
    ["adds a key", "quiet\n", "quiet\n  hostNetwork: true\n"],
  ];
  for (const [name, from, to] of edits)
    it(`${name}, and leaves every other line as it is`, () => {
      const wanted = text.replace(from, to);
      expect(editManifest("etcd.yaml", text, node, podOf(wanted))).to.equal(wanted);
    });

  it("writes out an alias whose anchor changes", () => {
    const aliased = "metadata: {name: &n a, labels: {app: *n}}\n";
    const live = { metadata: { name: "b", labels: { app: "a" } } };
    expect(podOf(editManifest("a.yaml", aliased, node, live))).to.deep.equal(live);
  });

  it("refuses a live value that would be read as a placeholder", () => {
    const live = JSON.parse(JSON.stringify(podOf(text)).replace("--v=1", "--format={{level}}"));
    expectError(() => editManifest("etcd.yaml", text, node, live), "input");
  });

  it("yields the live Pod for any two commands", async () => {
    const command = fc.array(fc.constantFrom("--a=1", "--a=2", "--b", "-c", "run", "--", "yes", "1", "10.0.0.10"));
    const pod = (words: readonly string[]) => ({ spec: { containers: [{ name: "a", command: ["a", ...words] }] } });
    await fc.assert(
      fc.property(command, command, (declared, live) =>
        rendersToPod(editManifest("a.yaml", JSON.stringify(pod(declared)), node, pod(live)), node, pod(live)),
      ),
      { seed: 1, numRuns: 300 },
    );
  });
});

describe("updateManifests", () => {
  const nodes = [0, 1, 2].map(nodeOf);
  const version = (minor: number) => text.replace("3.5.21", `3.${minor}.21`);
  const adopt = (index: number, minor: number) => ({
    node: `cp-${index}`,
    pod: "etcd",
    manifest: podOf(version(minor), nodeOf(index)),
  });
  const start = new Map([["etcd.yaml", text]]);

  it("edits the common file without regard to a node whose role does not use it", () => {
    const all = [...nodes, { ...nodeOf(3), role: "worker" }];
    const files = updateManifests(start, all, [adopt(0, 6), adopt(1, 6), adopt(2, 6)]);
    expect([...files]).to.deep.equal([["etcd.yaml", version(6)]]);
    const own = new Map([...start, ["cp-3/etcd.yaml", version(5)]]);
    expect(updateManifests(own, all, [adopt(0, 6)]).has("cp-3/etcd.yaml")).to.equal(true);
  });

  it("edits the common file when all nodes have the same change", () => {
    const files = updateManifests(start, nodes, [adopt(0, 6), adopt(1, 6), adopt(2, 6)]);
    expect([...files]).to.deep.equal([["etcd.yaml", version(6)]]);
  });

  it("uses a node's own file during a rolling upgrade, and removes it at the end", () => {
    const half = updateManifests(start, nodes, [adopt(0, 6)]);
    expect(Object.fromEntries(half)).to.deep.equal({ "etcd.yaml": text, "cp-0/etcd.yaml": version(6) });
    expect([...updateManifests(half, nodes, [adopt(1, 6), adopt(2, 6)])]).to.deep.equal([["etcd.yaml", version(6)]]);
  });

  it("keeps a node's own file if it has an extra comment", () => {
    const own = new Map([...start, ["cp-0/etcd.yaml", `# cp-0 goes first\n${version(6)}`]]);
    expect(updateManifests(own, nodes, [adopt(1, 6), adopt(2, 6)]).has("cp-0/etcd.yaml")).to.equal(true);
  });

  it("gives every node its own version after any sequence of changes", async () => {
    const round = fc.tuple(...nodes.map(() => fc.option(fc.integer({ min: 4, max: 6 }), { nil: undefined, freq: 2 })));
    await fc.assert(
      fc.property(fc.array(round, { maxLength: 4 }), (rounds) => {
        let files: ReadonlyMap<string, string> = start;
        let minors = [5, 5, 5];
        for (const changed of rounds) {
          const adopted = changed.flatMap((minor, index) => (minor === undefined ? [] : [adopt(index, minor)]));
          files = updateManifests(files, nodes, adopted);
          minors = minors.map((minor, index) => changed[index] ?? minor);
        }
        expect(nodes.map(({ name }) => files.get(fileOfPod(files, "etcd", name) ?? ""))).to.deep.equal(
          minors.map(version),
        );
      }),
      { seed: 1, numRuns: 50 },
    );
  });
});
