import { expect } from "chai";
import { observeFoundation } from "../../../src/bosh/converge/observe";
import type { FoundationDeclaration } from "../../../src/bosh/foundation";
import { summarizeManifest } from "../../../src/bosh/manifest-summary";
import { isFoundation, quorumGroupsIn } from "../../../src/bosh/plan/discover-foundation";
import { checkFoundation } from "../../../src/bosh/plan/foundation";
import { accessDirectly } from "../../../src/bosh/simulated/direct-access";
import type { SimulatedDirector } from "../../../src/bosh/simulated/simulated-director";
import { renderWithLevel } from "../../../src/bosh/text/foundation-text";
import { valueIn } from "../../../src/nodes/observation";
import { expectWording } from "../../wording";
import { controller, credential, directorWith, renamed, s3, webdav } from "../foundation-fixtures";

async function discover(director: SimulatedDirector, declared: Partial<FoundationDeclaration> = {}) {
  const observation = await observeFoundation(accessDirectly(director), "cf");
  expect(JSON.stringify(observation)).not.to.contain(credential);
  const findings = checkFoundation({ deployment: "cf", discover: true, mandatory: [], ...declared }, observation);
  const rules = (kind: string) => [
    ...new Set(findings.filter((found) => found.kind === kind).map(({ about }) => about)),
  ];
  return { ...observation.layout, rules, lines: findings.map(renderWithLevel) };
}

describe("the discovery of a Cloud Foundry", () => {
  it("recognises renamed groups and colocated jobs, and external services", async () => {
    const found = await discover(directorWith(renamed, { web: { lb_target_groups: ["routers"] } }));
    expect(isFoundation(found)).to.equal(true);
    expect(found.settings).to.deep.equal({
      zones: ["z1", "z2", "z3"],
      hasExternalLoadBalancer: true,
      blobstore: { kind: "external" },
      hasExternalDatabase: true,
    });
    expect([quorumGroupsIn(found), found.rules("rule-broken"), found.rules("rule-unchecked")]).to.deep.equal([
      [],
      [],
      ["cell-capacity"],
    ]);
  });

  it("finds the singletons and the release of a small footprint, and ignores empty groups and errands", async () => {
    const found = await discover(
      directorWith({
        database: { counts: [1], jobs: ["nats", "proxy", "pxc-mysql"] },
        blobstore: { counts: [1], jobs: ["blobstore"] },
        control: {
          counts: [1, 1],
          jobs: [controller(webdav, { build: "2.4.11-build.7" }), "bbs", "auctioneer", "uaa"],
        },
        compute: { counts: [2, 1], jobs: ["rep"] },
        router: { counts: [0, 1], jobs: ["gorouter"] },
        mysql_monitor: { counts: [1], jobs: ["replication-canary"] },
        ha_proxy: { counts: [0], jobs: ["haproxy"] },
        smoke: { counts: [0, 0, 1], jobs: ["smoke_tests"], lifecycle: "errand" },
      }),
    );
    expect(found.settings).to.deep.equal({
      zones: ["z1", "z2"],
      blobstore: { kind: "internal" },
      hasExternalDatabase: false,
      release: "2.4",
    });
    expect(found.rules("rule-broken")).to.deep.equal(["blobstore", "zone-count", "singletons", "instance-counts"]);
    expectWording(found.lines);
  });

  it("requires only redundancy of a control group, so that a mandatory rule does not block a sound foundation", async () => {
    const faults = async (counts: readonly number[]) => {
      const brains = { counts, jobs: [...renamed.brains.jobs, "doppler", "credhub"] };
      const declared = {
        discover: false,
        zones: ["z1", "z2", "z3"],
        mandatory: ["instance-counts", "zone-spread"],
      } as const;
      const { lines } = await discover(directorWith({ ...renamed, brains }), declared);
      return lines.filter((line) => line.startsWith("mandatory")).join();
    };
    expect([await faults([1, 1, 1]), await faults([1, 1])]).to.deep.equal(["", ""]);
    expect(await faults([2])).to.contain("zone-spread");
    expect(await faults([1])).to.contain("instance-counts");
  });

  it("uses cf-deployment's own counts, and does not take PostgreSQL for Galera", async () => {
    const groups = {
      ...renamed,
      runners: { counts: [1, 1], jobs: ["rep"] },
      database: { counts: [1], jobs: ["postgres"] },
    };
    const found = await discover(directorWith(groups, { head: { manifest_version: "v40.0.0" } }));
    expect([found.rules("rule-broken"), quorumGroupsIn(found)]).to.deep.equal([["singletons"], []]);
  });

  it("finds quorums by their jobs, and one that depends on a single zone", async () => {
    const server = { name: "consul_agent", properties: { consul: { agent: { mode: "server" } } } };
    const groups = {
      ...renamed,
      sql: { counts: [2, 1], jobs: ["pxc-mysql"] },
      kv: { counts: [1, 1, 1], jobs: [server] },
      mysql: { counts: [1, 1, 1], jobs: ["our-galera"] },
    };
    const found = await discover(directorWith(groups));
    expect([quorumGroupsIn(found), found.rules("rule-broken")]).to.deep.equal([
      ["kv", "mysql", "sql"],
      ["quorum-spread"],
    ]);
    expectWording(found.lines[0]);
  });

  it("reports two HAProxies in the same zone, although no count is recommended for them", async () => {
    const found = await discover(directorWith({ ...renamed, front: { counts: [2], jobs: ["haproxy"] } }));
    expect(found.rules("rule-broken")).to.deep.equal(["zone-spread"]);
  });

  it("does not count an isolation segment's cells and routers as spares", async () => {
    const rep = { name: "rep", properties: { diego: { rep: { placement_tags: ["bank"] } } } };
    const router = { name: "gorouter", properties: { router: { routing_table_sharding_mode: "segments" } } };
    const groups = {
      brains: renamed.brains,
      shared: { counts: [1], jobs: ["rep", "gorouter"] },
      bank: { counts: [1, 1, 1], jobs: [rep, router] },
    };
    expect((await discover(directorWith(groups))).lines[0]).to.contain("shared (Diego Cell, Router)");
  });

  for (const [name, store, vms, kind] of [
    ["S3 with a leftover blobstore VM", s3, 1, "external"],
    ["storage-cli with GCS", { blobstore_type: "storage-cli", blobstore_provider: "gcs" }, 0, "external"],
    ["storage-cli with WebDAV", { blobstore_type: "storage-cli", blobstore_provider: "dav" }, 1, "internal"],
    ["a fog connection in a variable", { fog_connection: "((fog))" }, 0, "external"],
    ["WebDAV in another deployment", webdav, 0, undefined],
    ["an NFS mount", { fog_connection: { provider: "Local" } }, 0, undefined],
    [
      "S3 on a BOSH VM",
      { fog_connection: { provider: "AWS", endpoint: "http://q-s0.minio.a.b.bosh:9000" } },
      0,
      undefined,
    ],
  ] as const)
    it(`takes ${name} for an ${kind ?? "unknown"} blobstore`, async () => {
      const groups = {
        api: { counts: [1, 1], jobs: [controller(store)] },
        files: { counts: [vms], jobs: ["blobstore"] },
      };
      const { settings, rules } = await discover(directorWith(groups));
      expect([settings.blobstore?.kind, rules("rule-unchecked").includes("blobstore")]).to.deep.equal([
        kind,
        kind === undefined,
      ]);
    });

  it("leaves the load balancer unknown unless all routers, or several HAProxies, are attached to one", async () => {
    const web = { nsxt: { lb: { server_pools: [{ name: "web" }] } } };
    const plain = { counts: [1], jobs: ["gorouter"] };
    const front = (...counts: number[]) => ({ counts, jobs: ["haproxy"], vm_extensions: ["web"] });
    for (const [director, expected] of [
      [directorWith(renamed, { web: { elbs: [] } }), undefined],
      [directorWith({ ...renamed, plain }, { web }), undefined],
      [directorWith({ plain, front: front(1) }, { web }), undefined],
      [directorWith({ plain, front: front(1, 1) }, { web }), true],
    ] as const)
      expect((await discover(director)).settings.hasExternalLoadBalancer).to.equal(expected);
  });

  it("keeps a zone whose VMs are lost or stopped, and starts no task", async () => {
    const before = await discover(directorWith(renamed));
    for (const state of ["started", "detached"]) {
      const director = directorWith(renamed);
      for (const instance of director.deployment("cf").instances)
        if (instance.zone === "z2") Object.assign(instance, { vm: undefined, state });
      const { settings, groups } = await discover(director);
      expect([settings, groups, director.tasks.list()]).to.deep.equal([before.settings, before.groups, []]);
    }
  });

  it("invents no zone for instances that have none", async () => {
    const director = directorWith(renamed);
    for (const instance of director.deployment("cf").instances) Object.assign(instance, { zone: null });
    const { settings, rules } = await discover(director);
    expect(settings.zones).to.equal(undefined);
    expect(rules("rule-unchecked")).to.include.members(["zone-count", "zone-spread"]);
  });

  it("passes no rule that needs the manifest if the manifest is unusable", async () => {
    for (const manifest of ["", `a: [${credential}`, `a: |${credential}\n`, `a: {<<: ${credential}}`, "name: cf"]) {
      const director = directorWith(renamed);
      director.deployment("cf").manifest = manifest;
      const { settings, rules } = await discover(director, { mandatory: ["singletons", "blobstore"] });
      expect(Object.keys(settings)).to.deep.equal(["zones"]);
      expect(rules("mandatory-rule-unchecked")).to.deep.equal(["blobstore", "instance-counts"]);
    }
  });

  it("does not take other products for a foundation because of their group names", async () => {
    const group = { counts: [1], jobs: ["nginx"] };
    expect(isFoundation(await discover(directorWith({ api: group, compute: group, router: group })))).to.equal(false);
  });

  it("reads merge keys, and the `templates` and inherited properties of older manifests", () => {
    const manifest = `
base: &base { templates: [{ name: consul_agent }] }
properties: { consul: { agent: { mode: client } } }
jobs:
- { <<: *base, name: a, properties: { consul: { agent: { mode: server } } } }
- { <<: *base, name: b }
- { name: c, templates: [{ name: ((job)) }] }
`;
    const groups = valueIn(summarizeManifest(manifest))?.groups;
    expect(groups?.map(({ components }) => components)).to.deep.equal([["Consul"], [], undefined]);
  });
});
