// An undelete does not plan from facts that are ambiguous, incomplete, or about another cluster.

import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { expect } from "chai";
import { directoryStore } from "../../src/backup/stores/directory";
import { readRequest } from "../../src/cli/undelete/request";
import { encodeRevision } from "../../src/etcd-data/key-record";
import type { KeyEvent, KeyValue } from "../../src/etcd-data/key-space";
import type { ApiRequest } from "../../src/nodes/api/client";
import { listObjects } from "../../src/objects/undelete/list-objects";
import { indexVersions } from "../../src/objects/undelete/object-index";
import { findPlan } from "../../src/runs/undelete/find-plan";
import { storeBackup } from "../backup/repository/stored-backups";
import { TestContext } from "../cli/test-context";
import { writeHistory } from "../etcd-data/key-spaces";
import { useScratchDirectory } from "../etcd-data/scratch-directory";
import { namespace, stored } from "./objects";

describe("finding the plan of an undelete", () => {
  const scratch = useScratchDirectory();
  const system = stored("Namespace", "kube-system");
  const secret = stored("Secret", "shop/db");

  /** A string deletes that key. */
  function historyOf(name: string, writes: readonly (KeyValue | string)[], buckets = {}) {
    const events = writes.map((write, index): KeyEvent => {
      const revision = index + 2;
      if (typeof write === "string") return { kind: "delete", revision, key: write };
      return { kind: "put", revision, entry: { ...write, createRevision: revision, modRevision: revision } };
    });
    writeHistory(scratch(name), events, buckets);
    return scratch(name);
  }

  async function planFrom(writes: readonly (KeyValue | string)[], deletion?: string, live = [system, namespace]) {
    const snapshot = historyOf("history.db", writes);
    const options = { keys: [], namespaces: ["shop"] };
    const objects = indexVersions(live, options);
    const unused = () => expect.fail("not needed");
    const sources = { secrets: { identities: [] }, places: unused };
    const target = { about: "", objects, options, sources, hasStore: false, connect: unused };
    const request = readRequest(new TestContext(), [], { namespace: ["shop"], snapshot, deletion }, 0);
    return findPlan({ directory: "", notify: unused, own: (open) => open }, target, request);
  }

  it("refuses to choose between deletions [guard: undelete-one-of-several-deletions]", async () => {
    const writes = [system, namespace, secret, secret.key, secret, secret.key];
    const { plan, source } = await planFrom(writes);
    expect([plan.steps, plan.blockers[0]?.reason]).to.deep.equal([[], "undelete-several-deletions"]);
    expect(source.others.map(({ began }) => began.revision)).to.deep.equal([5, 7]);
    expect((await planFrom(writes, "5")).plan.steps).to.have.length(1);
  });

  it("is partial if a namespace was emptied before it was deleted [guard: undelete-after-earlier-deletion]", async () => {
    const writes = [system, namespace, secret, secret.key, secret, secret.key, namespace.key];
    const { source } = await planFrom(writes, undefined, [system]);
    expect(source.doubts.join()).to.match(/Secret shop\/db .* is not reverted.* --deletion 5/);
    expect((await planFrom(writes, "8", [system])).source.doubts).to.deep.equal([]);
  });

  it("is partial if the records have a gap after the deletion [guard: undelete-before-gap]", async () => {
    const bytes = readFileSync(historyOf("backup.db", [system, namespace, secret, secret.key]));
    const store = directoryStore(scratch("store"));
    await storeBackup(
      store,
      Date.now(),
      { revision: 5 },
      Buffer.concat([bytes, createHash("sha256").update(bytes).digest()]),
    );
    const doubtsIfCompactedAt = async (revision: number) => {
      const meta = [{ key: Buffer.from("finishedCompactRev"), value: encodeRevision(revision, 0, false) }];
      const file = historyOf(`live-${revision}.db`, [system, namespace, "/a", "/a", "/a", "/a", "/a"], { meta });
      const options = { keys: [], namespaces: ["shop"] };
      const sources = { secrets: { identities: [] }, places: async () => ({ store }) };
      const objects = indexVersions([system, namespace], options);
      const target = { about: "", objects, options, sources, hasStore: true, etcd: { file } };
      const request = readRequest(new TestContext(), [], { namespace: ["shop"] }, 0);
      const opened = [];
      const own = (open) => opened[opened.push(open) - 1];
      const { source } = await findPlan({ directory: "", notify: () => undefined, own }, target, request);
      for (const open of opened) open.close();
      return source.doubts;
    };
    expect(await doubtsIfCompactedAt(5)).to.deep.equal([]);
    expect((await doubtsIfCompactedAt(8)).join()).to.contain("there may be a later deletion");
  });

  it("gives the start of etcd's history as a revision if no lease dates it", async () => {
    const file = historyOf("live.db", [system, namespace]);
    const options = { keys: [], namespaces: ["shop"] };
    const target = { objects: indexVersions([system, namespace], options), options, hasStore: false, etcd: { file } };
    const request = readRequest(new TestContext(), [], { namespace: ["shop"] }, 0);
    const { source } = await findPlan({ directory: "", notify: () => undefined, own: (open) => open }, target, request);
    expect(source.description).to.equal("the deletions since revision 0, back to etcd's history");
  });

  it("takes no deletion from another cluster [guard: undelete-search-other-cluster]", async () => {
    const other = stored("Namespace", "kube-system", {}, { uid: "other" });
    const { plan } = await planFrom([other, namespace, secret, secret.key]);
    expect([plan.steps, plan.blockers[0]?.reason]).to.deep.equal([[], "undelete-other-cluster"]);
  });
});

describe("listing a cluster's objects", () => {
  function list(failing: string, status: number, warnings: string[] = []) {
    const served = (name: string) => ({ resources: [{ name, kind: name, verbs: ["create", "list"] }] });
    const bodies: Readonly<Record<string, object>> = {
      "/apis": { groups: [{ versions: [{ groupVersion: "example.com/v1" }] }] },
      "/api/v1": served("persistentvolumes"),
      "/apis/example.com/v1": served("widgets"),
    };
    const request = async ({ path }: ApiRequest) => {
      const isFirst = path.endsWith("continue=");
      const page = { items: [{ metadata: { name: `${isFirst}` } }], metadata: { continue: isFirst ? "next" : "" } };
      const body = JSON.stringify(bodies[path] ?? page);
      return { kind: "answered", status: path.includes(failing) ? status : 200, body } as const;
    };
    return listObjects({ request, close: async () => {} }, [], (text) => warnings.push(text));
  }

  it("reads every page, and warns about an extension that is down", async () => {
    const warnings: string[] = [];
    expect((await list("widgets", 503, warnings)).size).to.equal(2);
    expect(warnings).to.have.length(1);
  });

  it("does not take the objects that it cannot list for deleted [guard: undelete-with-unlisted-objects]", async () => {
    for (const [type, status] of [
      ["persistentvolumes", 500],
      ["widgets", 403],
    ] as const)
      expect(await list(type, status).catch(({ code }) => code)).to.equal("command-failed");
  });
});
