// Tests the validation of fleet.yaml.

import { expect } from "chai";
import type { RecoveryError } from "../../src/core/errors";
import { parseFleet } from "../../src/fleet/declaration";
import { expectError } from "../wording";

describe("the declaration of a fleet", () => {
  it("merges each cluster's settings over the defaults, in file order", () => {
    const text =
      "defaults: { etcd: { owner: etcd }, list: [1] }\nclusters:\n  z: { etcd: { token: t }, list: [2] }\n  a:\n";
    expect(parseFleet("fleet.yaml", text)).to.deep.equal([
      { name: "z", settings: { etcd: { owner: "etcd", token: "t" }, list: [2] } },
      { name: "a", settings: { etcd: { owner: "etcd" }, list: [1] } },
    ]);
  });

  for (const [text, value] of [
    ["", "clusters: "],
    ["clusters: { a: &a { nodes: { n: { access: { host: h } } } }, b: *a }", "h:22"],
    [
      "clusters: { a: { nodes: { n: { access: { host: h } } } }, b: { nodes: { m: { access: { host: H, port: 22, user: u } } } } }",
      "h:22",
    ],
    ["clusters: { a: { deployment: cf }, b: { deployment: cf } }", "deployment cf"],
    ["{ defaults: { accept: [last-copy-0a1b2c3d4e] }, clusters: { a: {} } }", "defaults.accept: "],
    ["{ defaults: { etcd: { restore: {} } }, clusters: { a: {} } }", "defaults.etcd.restore: "],
    ["clusters: { a: { nodes: { n: { access: { director: { clientSecret: x } } } } } }", "clientSecret: "],
    [`clusters: { a: { etcd: '{"restore":{}}' } }`, "clusters.a.etcd: "],
    ["clusters: {}", "clusters: "],
    ["clusters: { a: {}, a: {} }", "line 1"],
    ["clusters: &all { a: *all }", "nesting limit"],
    ["clusters: { ../a: {} }", "clusters.../a: "],
    ["clusters: { --yes: {} }", "clusters.--yes: "],
    ["{ default: {}, clusters: { a: {} } }", "default"],
    ["{ defaults: { nodes: {} }, clusters: { a: {} } }", "defaults.nodes: "],
    ["clusters: { a: { etcd: { restore: {} } } }", "clusters.a.etcd.restore: "],
    ["clusters: { a: { clientSecret: x } }", "clusters.a.clientSecret: "],
    ["clusters: { a: { 'quorate:rehearse': true } }", "`quorate:`"],
  ] as const)
    it(`is refused when it is ${JSON.stringify(text)}`, () => {
      expect(() => parseFleet("fleet.yaml", text))
        .to.throw()
        .that.satisfies(({ message, problems }: RecoveryError) => [message, ...problems].join().includes(value));
      expectError(() => parseFleet("fleet.yaml", text), "input");
    });
});
