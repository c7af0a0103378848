// Stored objects survive reading and writing, and damaged ones never throw.

import { expect } from "chai";
import fc from "fast-check";
import { listFields } from "../../src/core/protobuf";
import { parseReply } from "../../src/nodes/probe/api-session";
import { fromProtobuf, toProtobuf } from "../../src/objects/protobuf-fields";
import { readDocument, requestBody } from "../../src/objects/undelete/document";
import { renderUndeletePlan } from "../../src/objects/undelete/undelete-text";
import { propertyParameters, propertyTimeoutMs } from "../property/parameters";
import { plan, shop, volume } from "./objects";

const bodyOf = (value: Buffer): Buffer => requestBody(readDocument(value) ?? expect.fail("unreadable")).bytes;

describe("a stored object", function () {
  this.timeout(propertyTimeoutMs);
  it("keeps integers that a JavaScript number would round, and strings that look like them", () => {
    const text = String.raw`{"apiVersion":"a/v1","kind":"A","n":[9007199254740993,-9223372036854775808,0.5],"s":"\":12345678901234567890"}`;
    expect(bodyOf(Buffer.from(text)).toString()).to.equal(text);
  });

  it("keeps the protobuf fields that Quorate does not know", () => {
    // Field 3 is the integer -1, and field 99 occurs twice.
    const message = Buffer.from("18ffffffffffffffffff01" + "9a060161" + "9a060162", "hex");
    const json = fromProtobuf("apps/v1", "Deployment", message) ?? expect.fail("unreadable");
    expect(listFields(toProtobuf("apps/v1", "Deployment", json).subarray(4))?.[1]).to.deep.equal([2, message]);
  });

  it("keeps any labels and finalizers through protobuf", async () => {
    const labels = fc.dictionary(fc.string(), fc.string({ unit: "grapheme" }), { minKeys: 1 });
    const property = fc.property(labels, fc.array(fc.string(), { minLength: 1 }), (map, finalizers) => {
      const object = { apiVersion: "v1", kind: "Pod", metadata: { labels: { ...map }, finalizers } };
      expect(readDocument(toProtobuf("v1", "Pod", object))?.json).to.deep.equal(object);
    });
    await fc.assert(property, propertyParameters("undelete labels", { numRuns: 100 }));
  });

  it("leads to a plan or a refusal when it is cut off or changed", async () => {
    const asProtobuf = (value: Buffer): Buffer => {
      const { apiVersion, kind, metadata, spec } = JSON.parse(value.toString());
      return toProtobuf(apiVersion, kind, { metadata, ...(spec && { spec }) });
    };
    const damage = fc.record({
      index: fc.nat(shop.length - 1),
      at: fc.nat(),
      byte: fc.option(fc.nat(255), { freq: 4 }),
    });
    const property = fc.property(damage, fc.boolean(), ({ index, at, byte }, isProtobuf) => {
      const source = shop.map((entry, position) => {
        if (position !== index) return entry;
        const value = isProtobuf ? asProtobuf(entry.value) : Buffer.from(entry.value);
        if (byte !== null) value[at % value.length] = byte;
        return { ...entry, value: byte === null ? value.subarray(0, at % value.length) : value };
      });
      const found = plan(source, [volume("Retain")]);
      expect(found.steps.length > 0).to.equal(found.blockers.length === 0);
      for (const step of found.steps) {
        expect(step.path).to.match(/^\/apis?\/[!-~]+$/);
        if (step.kind === "create") expect(requestBody(step.document).bytes).not.to.be.empty;
      }
      expect(renderUndeletePlan(found).join("")).not.to.match(/\p{Cc}/u);
    });
    await fc.assert(property, propertyParameters("undelete damage", { numRuns: 250 }));
  });
});

describe("a reply of the API session", () => {
  it("never has part of a response in its error", () => {
    const reply = parseReply(`18 ${btoa('{"data":{"key":"secret"curl: (18) transfer closed\n\n200')}`);
    expect(reply).to.deep.equal({ kind: "failed", message: "curl: (18) transfer closed" });
  });

  it("is an answer only if curl succeeded and printed a status", async () => {
    const property = fc.property(fc.constantFrom("0", "7", ""), fc.string(), fc.nat(999), (code, body, status) => {
      const reply = parseReply(`${code} ${btoa(`${body}\n${status}`)}`);
      if (code === "0" && status >= 100 && status < 600)
        expect(reply).to.deep.equal({ kind: "answered", status, body });
      else expect(reply.kind).to.equal("failed");
    });
    await fc.assert(property, propertyParameters("api reply", { numRuns: 200 }));
  });
});
