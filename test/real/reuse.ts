// Compares an observation that may reuse sections with one that reads everything.

import { isDeepStrictEqual } from "node:util";
import { expect } from "chai";
import { roundSections } from "../../src/control-plane/converge/freshness";
import type { NodeAccess } from "../../src/control-plane/node-access";
import type { SectionRequests } from "../../src/control-plane/sections";
import type { JsonValue } from "../../src/core/json";
import { diffProperties } from "../../src/core/property-diff";
import type { NodeObservation, ObservedNode } from "../../src/nodes/observation";
import { waitUntil } from "./lab/wait-until";

/** Returns the request of a round that reuses as much as possible, and leaves out nothing but the hash. */
function laterRound(): SectionRequests {
  return { ...roundSections(false), "etcd-log": "if-changed" };
}

/** These differ between any two observations. etcd's answers are never reused. */
const movingKeys = [
  "readings",
  "timeSeconds",
  "freeBytes",
  "databaseBytes",
  "processAgeSeconds",
  "status",
  "read",
  "hash",
  "keyCount",
];

function comparable(node: NodeObservation): JsonValue {
  const byText = (a: unknown, b: unknown) => JSON.stringify(a).localeCompare(JSON.stringify(b));
  return JSON.parse(
    JSON.stringify(node, (key, value) => {
      if (movingKeys.includes(key)) return undefined;
      // curl's error says how long it tried to connect.
      if (typeof value === "string") return value.replace(/ after \d+ ms:/, ":");
      return key === "containers" && Array.isArray(value) ? value.toSorted(byText) : value;
    }),
  );
}

export function reusedSections({ readings = {} }: ObservedNode): string[] {
  return Object.keys(readings).filter((name) => readings[name]?.state === "reused");
}

export class ReuseCheck {
  constructor(
    private readonly nodes: NodeAccess,
    private readonly node: string,
  ) {}

  async observe(sections: SectionRequests = laterRound()): Promise<ObservedNode> {
    const observed = await this.nodes.observe(this.node, { sections });
    return observed.kind === "observed" ? observed : expect.fail(JSON.stringify(observed));
  }

  /** Observes until these sections are reused. */
  async untilReused(...sections: readonly string[]): Promise<void> {
    await waitUntil(
      "the sections are reused",
      async () => {
        expect(reusedSections(await this.observe())).to.include.members(sections);
        return true;
      },
      { deadlineMs: 15_000 },
    );
  }

  /**
   * Checks that an observation with reuse equals a fresh one, and returns it. The node may change by itself, so the observation is taken
   * between two fresh ones, and is compared only if those two are equal.
   */
  async expectFresh(): Promise<ObservedNode> {
    // An observation without `sections` does not replace the output that is kept for reuse.
    const readAll = async () => comparable(await this.nodes.observe(this.node));
    for (let attempt = 0; attempt < 20; attempt += 1) {
      const [before, observed, after] = [await readAll(), await this.observe(), await readAll()];
      if (!isDeepStrictEqual(before, after)) continue;
      const differences = JSON.stringify(diffProperties(comparable(observed), after));
      expect(comparable(observed), `reused: ${reusedSections(observed).join()}; ${differences}`).to.deep.equal(after);
      return observed;
    }
    return expect.fail("the node keeps changing");
  }

  /** Makes a change while `section` is being reused. Checks that the change shows, and that the observation equals a fresh one. */
  async expectNoticed(section: string, change: () => unknown): Promise<void> {
    await this.untilReused(section);
    const before = comparable(await this.observe());
    await change();
    expect(comparable(await this.expectFresh()), "the change has no effect").not.to.deep.equal(before);
  }
}
