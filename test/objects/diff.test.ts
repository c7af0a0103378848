// Tests the comparison of two states of etcd, and the cost of a restore that follows from it.

import { expect } from "chai";
import { diffKeySpaces } from "../../src/objects/diff";
import { renderRestoreCost } from "../../src/objects/text/diff-text";
import { keySpaceOf, keyValue } from "../etcd-data/key-spaces";
import { expectWording } from "../wording";
import { coreEntry, encrypted, testKey } from "./stored-objects";

const configMap = (path: string, value = "1", revision = 2) =>
  coreEntry("configmaps", "ConfigMap", path, { value }, revision);

describe("diffKeySpaces", () => {
  it("compares content and not revisions, and sets transient objects apart", () => {
    const from = [
      configMap("a/same"),
      configMap("a/gone"),
      configMap("a/edited"),
      configMap("a/again"),
      keyValue("compact_rev_key", "1"),
    ];
    const to = [
      configMap("a/same", "1", 9),
      configMap("a/edited", "2"),
      configMap("a/again", "2", 7),
      keyValue("/calico/x", "1"),
      coreEntry("events", "Event", "a/e"),
      keyValue("/registry/masterleases/10.0.0.1", "1"),
    ];
    const { changes, transientChanges, unchanged } = diffKeySpaces(keySpaceOf(from), keySpaceOf(to));
    expect(changes.map(({ change, key, object }) => `${change} ${object?.name ?? key}`)).to.deep.equal([
      "added /calico/x",
      "recreated again",
      "changed edited",
      "removed gone",
    ]);
    expect([transientChanges.length, unchanged]).to.deep.equal([1, 1]);
  });

  it("finds no change in a Secret that was only encrypted again, if it has the keys", () => {
    const secret = coreEntry("secrets", "Secret", "shop/db");
    const keys = [testKey("aescbc"), testKey("aesgcm", "key2", 2)] as const;
    const [from, to] = [keySpaceOf([encrypted(secret, keys[0])]), keySpaceOf([encrypted(secret, keys[1])])];
    expect(diffKeySpaces(from, to, keys).changes).to.deep.equal([]);
    expect(diffKeySpaces(from, to).changes).to.have.length(1);
  });
});

describe("renderRestoreCost", () => {
  it("lists volumes and nodes first, and escapes names", () => {
    const live = [
      configMap("a/new\u001b[2J\n"),
      configMap("a/edited"),
      coreEntry("minions", "Node", "worker-9"),
      coreEntry("persistentvolumes", "PersistentVolume", "pv-1"),
    ];
    const restored = [
      configMap("a/edited", "2"),
      coreEntry("persistentvolumeclaims", "PersistentVolumeClaim", "shop/data"),
    ];
    expectWording(renderRestoreCost(diffKeySpaces(keySpaceOf(live), keySpaceOf(restored))));
  });

  it("cuts a long table, but shows every row of volumes", () => {
    const live = Array.from({ length: 60 }, (_, index) => [
      configMap(`n${index}/c`),
      coreEntry("persistentvolumeclaims", "PersistentVolumeClaim", `n${index}/d`),
    ]).flat();
    const text = renderRestoreCost(diffKeySpaces(keySpaceOf(live), keySpaceOf([])));
    expect(text.match(/PersistentVolumeClaim/g)).to.have.length(60);
    expect(text).to.contain("120 objects will vanish").and.contain("and 60 more rows");
  });

  it("says so if nothing changes", () => {
    expectWording(renderRestoreCost(diffKeySpaces(keySpaceOf([]), keySpaceOf([]))));
  });
});
