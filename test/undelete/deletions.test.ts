// Which deletions a search finds in stretches of etcd's past, and which versions they bring back.

import { expect } from "chai";
import type { JsonObject } from "../../src/core/json";
import type { KeyValue } from "../../src/etcd-data/key-space";
import { contenders, findDeletions } from "../../src/objects/plan/deletions";
import { parseSelection } from "../../src/objects/plan/selection";
import { type Lives, recordStretch } from "../../src/objects/undelete/lives";
import { documentIn, indexVersions } from "../../src/objects/undelete/object-index";
import { namespace, ownedBy, stored } from "./objects";

/** A put, a deletion, or a pause in seconds. Each takes one revision. */
type Write = KeyValue | { readonly remove: KeyValue } | number;

const options = { keys: [], namespaces: ["shop"] };
const terminating = { deletionTimestamp: "2026-01-01T00:00:00Z" };
const leavingNamespace = stored("Namespace", "shop", {}, terminating);
const secret = (name: string, n: number, metadata: JsonObject = {}) =>
  stored("Secret", `shop/${name}`, { n }, metadata);
const remove = (entry: KeyValue) => ({ remove: entry });

/** Each stretch is the number of writes before its start and before its end. They are recorded in the given order. */
function search(writes: readonly Write[], stretches: readonly (readonly [number, number])[] = [[0, writes.length]]) {
  const origin = { kind: "history", name: "test" } as const;
  const keys = new Map<string, KeyValue>();
  let atMs = 0;
  const steps = [0, ...writes].map((write, revision) => {
    if (typeof write === "number") atMs += write * 1000;
    else if ("remove" in write) keys.delete(write.remove.key);
    else {
      const createRevision = keys.get(write.key)?.createRevision ?? revision;
      keys.set(write.key, { ...write, createRevision, modRevision: revision });
    }
    return { write, keys: new Map(keys), moment: { revision, atMs, origin } };
  });
  const lives: Lives = new Map();
  for (const [from, until] of stretches) {
    const [start = expect.fail("no start"), ...rest] = steps.slice(from, until + 1);
    const stretch = recordStretch(lives, start.keys.values(), start.moment, options);
    for (const { write, keys: after, moment } of rest) {
      if (typeof write === "number") continue;
      const { revision } = moment;
      if ("remove" in write) stretch.add({ kind: "delete", revision, key: write.remove.key }, moment);
      else stretch.add({ kind: "put", revision, entry: after.get(write.key) ?? write }, moment);
    }
    stretch.finish((rest.at(-1) ?? start).moment);
  }
  const deletions = findDeletions(lives, indexVersions(keys.values(), options), parseSelection([], ["shop"], []));
  return contenders(deletions).map(({ objects, staleSince, isCut }) => {
    const index = objects();
    const versions = [...index].flatMap(([id, { identity }]) => {
      const n = documentIn(index, id)?.json.n;
      return n === undefined ? [] : `${identity.name}${n}`;
    });
    return [...versions.sort(), ...(isCut ? ["cut"] : staleSince ? ["stale"] : [])].join(" ");
  });
}

describe("finding deletions", () => {
  const wholeDeletion = [
    ...[namespace, secret("a", 1), secret("b", 1), 60, secret("a", 2), secret("c", 1), leavingNamespace, 60],
    ...[remove(secret("b", 1)), secret("a", 3), 60, secret("a", 4, terminating), remove(secret("a", 4))],
    ...[remove(secret("c", 1)), remove(namespace)],
  ];

  it("has the state before the namespace was marked, wherever a backup splits or repeats the writes", () => {
    const end = wholeDeletion.length;
    for (let split = 0; split <= end; split += 1)
      for (const overlap of [0, 3]) {
        const stretches = [[split, end] as const, [0, Math.min(end, split + overlap)] as const];
        expect(search(wholeDeletion, stretches), `at ${split}`).to.deep.equal(["a2 b1 c1"]);
      }
  });

  it("is exact only if the start of the deletion is recorded", () => {
    const end = wholeDeletion.length;
    expect(
      search(wholeDeletion, [
        [end, end],
        [0, 8],
      ]),
    ).to.deep.equal(["a2 b1 c1"]);
    expect(
      search(wholeDeletion, [
        [end, end],
        [3, 3],
      ]),
    ).to.deep.equal(["a1 b1 stale"]);
    expect(
      search(wholeDeletion, [
        [9, end],
        [3, 3],
      ]),
    ).to.deep.equal(["a3 b1 c1 stale"]);
    expect(search(wholeDeletion, [[9, end]])).to.deep.equal(["a3 c1 cut"]);
  });

  it("joins removals that follow each other closely, and separates the others", () => {
    const [a, b, c] = [secret("a", 1), secret("b", 1), secret("c", 1)];
    const writes = [namespace, a, b, c, remove(a), 2, secret("b", 2), remove(b), 60, remove(c)];
    expect(search(writes)).to.deep.equal(["a1 b2", "c1"]);
    expect(
      search(writes, [
        [9, 10],
        [4, 4],
      ]),
    ).to.deep.equal(["a1 b1 stale", "c1"]);
    expect(search([...writes, c])).to.deep.equal(["a1 b2", "c1"]);
  });

  it("leaves out what was deleted before its namespace, and ignores what controllers delete", () => {
    const [old, kept] = [secret("old", 1), secret("kept", 1)];
    const pod = stored("Pod", "shop/p", {}, ownedBy("apps/v1", "ReplicaSet", "web"));
    const deleted = [namespace, old, kept, remove(old), 60, leavingNamespace, remove(kept), remove(namespace)];
    expect(search(deleted)).to.deep.equal(["kept1"]);
    expect(search([namespace, old, pod, remove(old), 60, remove(pod)])).to.deep.equal(["old1"]);
  });

  it("does not return to a version or a deletion that a restore has reverted", () => {
    const lives: Lives = new Map();
    const at = (revision: number) => ({ revision, atMs: 0, origin: { kind: "history", name: "test" } }) as const;
    const [good, bad] = [secret("a", 1), { ...secret("a", 2), modRevision: 5 }];
    const restored = recordStretch(lives, [good], at(1000), options);
    restored.add({ kind: "delete", revision: 1001, key: good.key }, at(1001));
    const reverted = recordStretch(lives, [good], at(4), options);
    reverted.add({ kind: "put", revision: 5, entry: bad }, at(5));
    reverted.add({ kind: "delete", revision: 6, key: good.key }, at(6));
    const [deletion] = findDeletions(lives, new Map(), parseSelection([], ["shop"], []));
    expect(deletion?.began.revision).to.equal(1001);
    expect([...(deletion?.objects().values() ?? [])][0]?.read()).to.have.nested.property("json.n", 1);
  });

  it("has a dependent as it was before its owner's finalizer changed it", () => {
    const widget = (metadata = {}) => stored("Widget", "shop/blue", {}, metadata);
    const owned = (n: number) => secret("a", n, ownedBy("example.com/v1", "Widget", "blue"));
    const writes = [
      namespace,
      widget(),
      owned(1),
      widget(terminating),
      owned(2),
      60,
      remove(widget()),
      remove(owned(2)),
    ];
    expect(search(writes)).to.deep.equal(["a1"]);
  });
});
