import { expect } from "chai";
import { parseManifest } from "../../src/nodes/manifest-reader";
import { renderManifest } from "../../src/nodes/manifest-text";
import { expectHolds } from "../property/parameters";
import { podWith, readsBackPod } from "../property/text-properties";

describe("renderManifest", () => {
  it("renders the same text regardless of key order", () => {
    const one = renderManifest({ b: 1, a: { d: [{ z: 1, x: 2 }], c: 3 } });
    expect(one).to.equal(renderManifest({ a: { c: 3, d: [{ x: 2, z: 1 }] }, b: 1 }));
    expect(one).to.equal("a:\n  c: 3\n  d:\n  - x: 2\n    z: 1\nb: 1\n");
  });

  it("quotes strings that YAML 1.1 would parse as another type", () => {
    const words = [
      "yes",
      "off",
      "0777",
      "08",
      "1e3",
      "1:30",
      "null",
      "~",
      "",
      "2026-11-21",
      "=",
      "<<",
      ".",
      "0X1F",
      "0O17",
    ];
    const parsed = parseManifest(Buffer.from(renderManifest(podWith({ words }))));
    expect(parsed).to.deep.equal({ kind: "pod", pod: podWith({ words }) });
  });

  it("writes JSON where the kubelet would reject a character in YAML", () => {
    const pod = podWith({ words: ["\u007f", "\u2028 a"] });
    expect(parseManifest(Buffer.from(renderManifest(pod)))).to.deep.equal({ kind: "pod", pod });
  });

  it("does not wrap a long string", () => {
    const text = renderManifest({ word: `--flag=${"a b ".repeat(100)}end` });
    expect(text.trimEnd().split("\n")).to.have.length(1);
  });

  it("round-trips any Pod", async () => {
    await expectHolds(readsBackPod);
  });
});
