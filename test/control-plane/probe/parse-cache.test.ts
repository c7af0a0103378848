// A node's output is parsed with the cache from its earlier rounds. The result must be the same as without the cache.

import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { expect } from "chai";
import { controlPlaneSchema } from "../../../src/control-plane/declaration";
import { parseSections } from "../../../src/control-plane/probe/probe";
import { withoutRemovedKeys } from "../../../src/core/consent/removed";
import { ParseCache } from "../../../src/core/parse-cache";
import { splitSections } from "../../../src/core/probe-output";
import { controlPlane, pod } from "../../builders";
import { boundary, sample } from "./probe-properties";

describe("parsing with a cache", () => {
  const declared = controlPlane(["cp-0"], [pod("kube-scheduler")]);
  const sectionsOf = (name: string) => splitSections(sample(name).toString("latin1"), boundary);

  it("does not parse the same output twice", () => {
    const cache = new ParseCache();
    const [first, second] = [1, 2].map(() => parseSections(declared, "cp-0", sectionsOf("healthy-api-up"), cache));
    expect(second?.manifests).to.equal(first?.manifests);
  });

  it("shows every change of a node's pods, and a section that is lost", () => {
    const cache = new ParseCache();
    const rounds = ["healthy-api-up", "scheduler-command-api-up", "kubelet-stopped"].map(sectionsOf);
    for (const sections of [...rounds, new Map()])
      expect(parseSections(declared, "cp-0", sections, cache)).to.deep.equal(parseSections(declared, "cp-0", sections));
  });

  it("shows every change of an etcd member", () => {
    const cache = new ParseCache();
    const directory = join(__dirname, "clusters");
    const recordings = readdirSync(directory).map((name) =>
      JSON.parse(gunzipSync(readFileSync(join(directory, name))).toString()),
    );
    const members = controlPlaneSchema.parse(withoutRemovedKeys(recordings[0].controlPlane));
    for (const { printed } of recordings) {
      const sections = splitSections(printed.node3, boundary);
      expect(parseSections(members, "node3", sections, cache)).to.deep.equal(parseSections(members, "node3", sections));
    }
  });
});
