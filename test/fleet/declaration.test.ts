// What fleet.yaml may say.

import { expect } from "chai";
import type { RecoveryError } from "../../src/core/errors";
import { parseFleet } from "../../src/fleet/declaration";

describe("the declaration of a fleet", () => {
  it("gives each cluster the defaults below its own settings, in the order of the file", () => {
    const text =
      "defaults: { etcd: { owner: etcd }, list: [1] }\nclusters:\n  z: { etcd: { token: t }, list: [2] }\n  a:\n";
    expect(parseFleet("fleet.yaml", text)).to.deep.equal([
      { name: "z", settings: { etcd: { owner: "etcd", token: "t" }, list: [2] } },
      { name: "a", settings: { etcd: { owner: "etcd" }, list: [1] } },
    ]);
  });

  for (const [text, says] of [
    ["", "clusters: "],
    ["clusters: { a: &a { nodes: { n: { access: { host: h } } } }, b: *a }", "a and b both have the node at h:22"],
    [
      "clusters: { a: { nodes: { n: { access: { host: h } } } }, b: { nodes: { m: { access: { host: H, port: 22, user: u } } } } }",
      "a and b both have the node at h:22",
    ],
    ["clusters: { a: { deployment: cf }, b: { deployment: cf } }", "a and b both have the deployment cf"],
    ["clusters: { a: &a { topology: backup, directory: /b }, b: *a }", "a and b both have the folder /b"],
    ["{ defaults: { etcd: { acceptRevision: 1 } }, clusters: { a: {} } }", "defaults.etcd.acceptRevision: belongs"],
    ["clusters: { a: { nodes: { n: { access: { director: { clientSecret: x } } } } } }", "clientSecret: belongs"],
    [`clusters: { a: { etcd: '{"restore":{}}' } }`, "clusters.a.etcd: is written without quotes"],
    ["clusters: {}", "at least one cluster"],
    ["clusters: { a: {}, a: {} }", "must be unique at line 1"],
    ["clusters: &all { a: *all }", "exceeds the nesting limit"],
    ["clusters: { ../a: {} }", "clusters.../a: must be a letter"],
    ["clusters: { --yes: {} }", "clusters.--yes: must be a letter"],
    ["{ default: {}, clusters: { a: {} } }", "default"],
    ["{ defaults: { nodes: {} }, clusters: { a: {} } }", "defaults.nodes: belongs to one cluster"],
    ["clusters: { a: { etcd: { restore: {} } } }", "clusters.a.etcd.restore: belongs in the stack's own file"],
    ["clusters: { a: { clientSecret: x } }", "clusters.a.clientSecret: belongs in the stack's own file"],
    ["clusters: { a: { 'quorate:rehearse': true } }", "is written without `quorate:`"],
  ] as const)
    it(`is refused when it is ${JSON.stringify(text)}`, () => {
      expect(() => parseFleet("fleet.yaml", text))
        .to.throw()
        .that.satisfies(
          ({ code, message, problems }: RecoveryError) =>
            code === "input" && [message, ...problems].join().includes(says),
        );
    });
});
