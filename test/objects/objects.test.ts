// Tests how stored objects are identified, decoded and decrypted, also when they are damaged.

import { expect } from "chai";
import fc from "fast-check";
import { isRecoveryError } from "../../src/core/errors";
import { parseCbor } from "../../src/objects/cbor";
import { dataOf, decodeObject } from "../../src/objects/decode";
import {
  decryptValue,
  keyStatus,
  parseEncryptionConfig,
  surveyEncryption,
  withoutKms,
} from "../../src/objects/encryption";
import { identifyObject } from "../../src/objects/identify";
import { keySpaceOf, keyValue } from "../etcd-data/key-spaces";
import { propertyParameters } from "../property/parameters";
import { expectError } from "../wording";
import { coreEntry, encrypted, encryptionConfig, field, protobufObject, testKey } from "./stored-objects";

const secret = coreEntry("secrets", "Secret", "shop/db", { password: "hunter2" });
const widget = Buffer.from(
  JSON.stringify({ apiVersion: "example.com/v1", kind: "Widget", metadata: { name: "blue" } }),
);
/** A CBOR byte string, which is how Kubernetes writes a string. */
const cborText = (text: string): string => (0x40 + text.length).toString(16) + Buffer.from(text).toString("hex");
const cborWidget = Buffer.from(
  `d9d9f7a3${["apiVersion", "example.com/v1", "kind", "Widget", "metadata"].map(cborText).join("")}a1${cborText("name")}${cborText("blue")}`,
  "hex",
);

describe("identifyObject", () => {
  const known: readonly (readonly [string, Buffer | undefined, string])[] = [
    ["/registry/pods/shop/web", undefined, " pods Pod shop web"],
    ["/registry/minions/cp-0", undefined, " nodes Node  cp-0"],
    ["/registry/services/specs/shop/web", undefined, " services Service shop web"],
    ["/registry/services/endpoints/shop/web", undefined, " endpoints Endpoints shop web"],
    ["/registry/ingress/shop/web", undefined, "networking.k8s.io ingresses Ingress shop web"],
    [
      "/registry/apiregistration.k8s.io/apiservices/v1.",
      undefined,
      "apiregistration.k8s.io apiservices APIService  v1.",
    ],
    ["/registry/example.com/widgets/shop/blue", widget, "example.com widgets Widget shop blue"],
    ["/registry/example.com/widgets/blue", undefined, "example.com widgets widgets  blue"],
    ["/registry/news/a", protobufObject("next.k8s.io/v1", "New", "a"), "next.k8s.io news New  a"],
    ["/custom/secrets/shop/db", secret.value, " secrets Secret shop db"],
    [
      Buffer.from("/registry/clusterroles/größe").toString("latin1"),
      undefined,
      "rbac.authorization.k8s.io clusterroles ClusterRole  größe",
    ],
  ];
  for (const [key, value, expected] of known) {
    it(`identifies ${key}`, () => {
      expect(Object.values(identifyObject(key, value) ?? {}).join(" ")).to.equal(expected);
    });
  }

  it("finds no object in the API server's bookkeeping or in other programs' keys", () => {
    const keys = [
      "compact_rev_key",
      "/registry/masterleases/10.0.0.1",
      "/registry/ranges/serviceips",
      "/registry/health",
      "/calico/pods/a/b",
      "/registry/pods/a/b/c",
      "/registry/pods//b",
    ];
    expect(keys.filter((key) => identifyObject(key, Buffer.from("{}")) !== undefined)).to.deep.equal([]);
  });
});

describe("decodeObject", () => {
  it("reads the metadata and data of a protobuf object", () => {
    const owner = field(
      13,
      field(1, "Job"),
      field(3, "load"),
      field(4, "u1"),
      field(5, "batch/v1"),
      Buffer.from([0x30, 1]),
    );
    const label = field(11, field(1, "app"), field(2, "shop"));
    const object = decodeObject(
      protobufObject("v1", "Secret", "shop/db", { a: "b" }, field(5, "u2"), field(9), label, owner),
    );
    expect(object?.metadata).to.deep.equal({
      name: "db",
      namespace: "shop",
      uid: "u2",
      isTerminating: true,
      labels: { app: "shop" },
      annotations: {},
      owners: [{ apiVersion: "batch/v1", kind: "Job", name: "load", uid: "u1", isController: true }],
    });
    expect(object && [...dataOf(object)]).to.deep.equal([["a", Buffer.from("b")]]);
  });

  it("reads CBOR as the same object as JSON", () => {
    expect(decodeObject(cborWidget)).to.deep.equal(decodeObject(widget)).and.include({ kind: "Widget" });
  });

  it("converts each kind of CBOR item", () => {
    const items = {
      "1903e8": 1000,
      "3863": -100,
      f93e00: 1.5,
      fa47c35000: 100_000,
      f6: null,
      "8201f5": [1, true],
      d6426869: "aGk=",
    };
    for (const [hex, value] of Object.entries(items))
      expect(parseCbor(Buffer.from(hex, "hex")), hex).to.deep.equal(value);
  });

  it("rejects CBOR that is endless, too deep or claims more items than it has", () => {
    for (const hex of ["9f01ff", "81".repeat(100_000), "9bffffffffffffffff", "0101"])
      expect(parseCbor(Buffer.from(hex, "hex"))).to.equal(undefined);
  });
});

describe("encryption at rest", () => {
  for (const provider of ["aescbc", "aesgcm", "secretbox"] as const) {
    it(`decrypts ${provider}, and distinguishes a wrong key from a missing one`, () => {
      const { key, value } = encrypted(secret, testKey(provider));
      const withKeys = (...keys: Parameters<typeof encryptionConfig>[0]) =>
        decryptValue(parseEncryptionConfig(encryptionConfig(keys)), key, value);
      const prefix = `k8s:enc:${provider}:v1:key1`;
      expect(withKeys(testKey(provider, "key1", 2), testKey(provider))).to.deep.equal({
        kind: "plain",
        value: secret.value,
      });
      expect(withKeys(testKey(provider, "key1", 2))).to.deep.equal({ kind: "wrong-key", prefix });
      expect(withKeys(testKey(provider, "key10"))).to.deep.equal({ kind: "no-key", prefix });
    });
  }

  it("accepts no wrong aescbc key, although some yield valid padding", () => {
    const { key, value } = encrypted(secret, testKey("aescbc"));
    const wrong = Array.from({ length: 2000 }, (_, index) => ({
      ...testKey("aescbc"),
      secret: Buffer.alloc(32, `${index}-`),
    }));
    expect(decryptValue(wrong, key, value).kind).to.equal("wrong-key");
  });

  it("counts values by prefix, and finds a key that was replaced under the same name", () => {
    const entries = [
      secret,
      encrypted(coreEntry("secrets", "Secret", "a/old", {}, 3), testKey("aescbc", "key1", 9)),
      encrypted(coreEntry("secrets", "Secret", "a/new", {}, 4), testKey("aescbc")),
      encrypted(coreEntry("secrets", "Secret", "a/gcm"), testKey("aesgcm")),
      keyValue("/registry/secrets/a/kms", "k8s:enc:kms:v2:vault:data"),
    ];
    const keys = [testKey("aescbc"), testKey("aesgcm")];
    expect(
      surveyEncryption(keySpaceOf(entries)).map((group) => [group.prefix, group.values, keyStatus(keys, group)]),
    ).to.deep.equal([
      ["k8s:enc:aescbc:v1:key1", 2, "missing"],
      ["k8s:enc:aesgcm:v1:key1", 1, "included"],
      ["k8s:enc:kms:v2:vault", 1, "kms"],
    ]);
  });

  it("removes KMS providers from a configuration", () => {
    const text =
      "kind: EncryptionConfiguration\nresources: [{resources: [secrets], providers: [{kms: {name: vault}}]}]";
    expect(JSON.parse(withoutKms(text)).resources).to.deep.equal([
      { resources: ["secrets"], providers: [{ identity: {} }] },
    ]);
  });

  it("rejects an invalid configuration without quoting it", () => {
    expectError(() => parseEncryptionConfig("kind: EncryptionConfiguration\nsecret: [c2VjcmV0"), "input");
  });
});

describe("damaged objects", () => {
  const keys = [testKey("aescbc"), testKey("aesgcm"), testKey("secretbox")];
  const damaged = (samples: readonly Buffer[]) =>
    fc
      .tuple(fc.constantFrom(...samples), fc.nat(400), fc.nat(8), fc.uint8Array({ maxLength: 8 }), fc.boolean())
      .map(([sample, seed, cut, added, isTruncated]) => {
        const at = seed % sample.length;
        return Buffer.concat([sample.subarray(0, at), added, sample.subarray(isTruncated ? sample.length : at + cut)]);
      });

  it("never make a reader throw", async () => {
    const values = damaged([secret.value, widget, cborWidget, ...keys.map((key) => encrypted(secret, key).value)]);
    await fc.assert(
      fc.property(values, fc.string(), (value, name) => {
        const object = decodeObject(value);
        if (object !== undefined) expect(dataOf(object)).to.be.instanceOf(Map);
        expect(identifyObject(`/registry/example.com/widgets/${name}`, value)?.group).to.be.oneOf([
          "example.com",
          undefined,
        ]);
        const opened = decryptValue(keys, secret.key, value);
        const isAuthenticated = /^k8s:enc:(aesgcm|secretbox)/.test(value.toString("latin1"));
        if (isAuthenticated && opened.kind === "plain") expect(opened.value).to.deep.equal(secret.value);
      }),
      propertyParameters("stored objects", { numRuns: 3000 }),
    );
  });

  it("make the configuration reader throw only an input error", async () => {
    await fc.assert(
      fc.property(damaged([Buffer.from(encryptionConfig(keys))]), (text) => {
        try {
          return Array.isArray(parseEncryptionConfig(text.toString()));
        } catch (error) {
          return isRecoveryError(error) && error.code === "input";
        }
      }),
      propertyParameters("encryption configuration", { numRuns: 300 }),
    );
  });
});
