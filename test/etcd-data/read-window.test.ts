// Reads ranges of a file through the window that reads ahead.

import { randomBytes } from "node:crypto";
import { expect } from "chai";
import * as fc from "fast-check";
import { ReadWindow } from "../../src/etcd-data/bolt/read-window";
import { propertyParameters } from "../property/parameters";

const pageBytes = 1024;
const pageCount = 400;

describe("ReadWindow", () => {
  const content = randomBytes(pageCount * pageBytes);

  function openWindow() {
    const reads: number[] = [];
    const readInto = (target: Buffer, position: number): boolean => {
      reads.push(target.length);
      return content.copy(target, 0, position) === target.length;
    };
    const file = { path: "db", name: "db", bytes: content.length, readInto, close: () => undefined };
    return { reads, window: new ReadWindow(file, pageBytes, content.length) };
  }

  it("gives the right bytes after any jumps, and never changes bytes that it gave earlier", async () => {
    const jumps = fc.oneof(fc.integer({ min: -9, max: 9 }), fc.integer({ min: -pageCount, max: pageCount }));
    const requests = fc.array(fc.tuple(jumps, fc.constantFrom(1, 2, 5, 150)), { maxLength: 60, size: "max" });
    const property = fc.property(requests, (all) => {
      const { window } = openWindow();
      const given: [position: number, bytes: Buffer][] = [];
      let id = 0;
      for (const [jump, pages] of all) {
        id = (id + jump + pageCount) % pageCount;
        const [position, length] = [id * pageBytes, pages * pageBytes];
        const isCovered = window.cover(position, length);
        expect(isCovered).to.equal(id + pages <= pageCount);
        if (!isCovered) continue;
        const bytes = window.bytes.subarray(position - window.start).subarray(0, length);
        expect(bytes.length).to.equal(length);
        given.push([position, bytes]);
      }
      return given.every(([position, bytes]) => bytes.equals(content.subarray(position, position + bytes.length)));
    });
    await fc.assert(property, propertyParameters("read window"));
  });

  it("reads adjacent pages in large blocks in both directions, and scattered pages in small ones", () => {
    const readsFor = (ids: readonly number[]) => {
      const { reads, window } = openWindow();
      for (const id of ids) window.cover(id * pageBytes, pageBytes);
      return reads;
    };
    const ids = [...Array(pageCount).keys()];
    expect(readsFor(ids).length).to.be.below(15);
    expect(readsFor(ids.toReversed()).length).to.be.below(15);
    expect(Math.max(...readsFor(ids.map((id) => (id * 171 + 50) % pageCount)))).to.equal(4 * pageBytes);
  });
});
