import { isDeepStrictEqual } from "node:util";
import { expect } from "chai";
import * as fc from "fast-check";
import { advance, type Fault, injectFault, memoryWorld, type World } from "../../src/simulator";
import { propertyParameters, propertyTimeoutMs } from "../property/parameters";
import { anyFault, anyInterruption, convergeOnce, trouble, troubled } from "../property/runs";
import { kubeadmDeclaration, kubeadmWorld } from "./worlds";

/** Returns the world after each second. Every `advance` call checks every node, even if nothing is due. */
function secondBySecond(world: World, seconds: number): readonly World[] {
  const passed = [world];
  for (let next = advance(world, 1); passed.length <= seconds; next = advance(next, 1)) passed.push(next);
  return passed;
}

/** Compares two worlds without a diff, which would take minutes to compute. */
function expectSame(found: World, expected: World | undefined, seconds: number): void {
  expect(isDeepStrictEqual(found, expected), `the same world after ${seconds} s`).to.equal(true);
}

const node = "cp-0";

/** Faults that each leave exactly one kind of pending event on the node. */
const pending: Readonly<Record<string, readonly Fault[]>> = {
  "a script ends": [{ kind: "locked", node, holder: "kim", host: "jump-1", seconds: 33 }],
  "the kubelet lists its files": [
    { kind: "manifest-content", node, fileName: "kube-scheduler.yaml", content: { kind: "empty" } },
  ],
  "services come up": [
    { kind: "power-lost", node },
    { kind: "power-back", node },
  ],
  "an API server has exited": [{ kind: "manifest-removed", node, fileName: "kube-apiserver.yaml" }],
};

describe("the time of a simulated world", function () {
  this.timeout(propertyTimeoutMs);

  for (const [what, faults] of Object.entries(pending))
    it(`stops at the second at which ${what}`, () => {
      const world = faults.reduce(injectFault, advance(kubeadmWorld(1), 30));
      secondBySecond(world, 90).forEach((expected, seconds) => {
        expectSame(advance(world, seconds), expected, seconds);
      });
    });

  it("skips only the seconds in which nothing can happen", () => {
    const faults = (name: string) => fc.oneof({ weight: 3, arbitrary: anyFault(name) }, anyInterruption(name));
    return fc.assert(
      fc.property(trouble(faults, { min: 1, max: 2 }), fc.boolean(), async (given, isConverged) => {
        const holder = memoryWorld(troubled(given));
        if (isConverged) await convergeOnce(holder, kubeadmDeclaration(given.size));
        const world = holder.read();
        expectSame(advance(world, 1000), secondBySecond(world, 1000).at(-1), 1000);
      }),
      propertyParameters("advance", { numRuns: 15 }),
    );
  });
});
