import { createHash, generateKeyPairSync } from "node:crypto";
import { expect } from "chai";
import { inputError } from "../../src/core/errors";
import { withoutKeys } from "../../src/core/key-text";
import { lastError } from "../../src/core/last-error";
import { withoutPasswords } from "../../src/core/password";

const bytesOf = (seed: number): Buffer => createHash("sha256").update(String(seed)).digest();
const body = "QPZRY9X8GF2TVDW0S3JN54KHCE6MUA7LQPZRY9X8GF2TVDW0S3JN54KHCE";
const identities = ["AGE-SECRET-KEY-1", "AGE-SECRET-KEY-PQ-1", "AGE-PLUGIN-YUBIKEY-1", "AGE-PLUGIN-FIDO2-HMAC-1"]
  .map((prefix) => prefix + body)
  .flatMap((identity) => [identity, identity.toLowerCase()]);

describe("withoutKeys", () => {
  const pem = String(generateKeyPairSync("ed25519").privateKey.export({ type: "pkcs8", format: "pem" }));

  it("masks every type of age identity, as withoutPasswords does", () => {
    for (const mask of [withoutKeys, withoutPasswords])
      for (const identity of identities) expect(mask(`read ${identity} once`)).to.equal("read [secret] once");
  });

  it("masks a PEM key that is whole, cut off at either end, or escaped", () => {
    const [, line = ""] = pem.split("\n");
    for (const text of [pem, pem.slice(0, 70), pem.slice(40), JSON.stringify(pem.slice(40))])
      expect(withoutKeys(text)).not.to.contain(line.slice(20, 40));
    expect(withoutKeys("-----BEGIN PGP PRIVATE KEY BLOCK-----\n\nlQOY\n")).to.equal("[secret]");
  });

  it("masks keys without a label: an encryption key, a JWK's number and an encoded PEM file", () => {
    const seeds = Array.from({ length: 100 }, (_, seed) => bytesOf(seed));
    const keys = [
      ...seeds.map((bytes) => bytes.toString("base64")),
      ...seeds.map((bytes) => bytes.subarray(0, 16).toString("base64")),
      ...seeds.map((bytes) => bytes.subarray(0, 24).toString("base64")),
      ...seeds.map((bytes) => bytes.toString("base64url")),
      Buffer.from(pem).toString("base64"),
    ];
    expect(keys.filter((key) => withoutKeys(`invalid value "${key}"`) !== 'invalid value "[secret]"')).to.deep.equal(
      [],
    );
  });

  it("keeps what is public, and long names", () => {
    const encoded = bytesOf(1).toString("base64");
    const texts = [
      `-----BEGIN CERTIFICATE-----\n${encoded}\n-----END CERTIFICATE-----`,
      `ED25519 SHA256:${encoded.slice(0, -1)}`,
      `ssh-ed25519 AAAAC3NzaC1lZDI1NTE5${encoded}`,
      `sha256:${bytesOf(1).toString("hex")}`,
      "/var/lib/kubelet/pods/0f1e2d3c-4b5a-6978-8796-a5b4c3d2e1f0/volumes/kubernetes.io~configmap",
      "/tmp/quorate-Xk3ZpQ/before-restore-20270108T175616Z/snapshot.db",
      "KubeletServiceAccountTokenForCredentialProviders=true,RotateKubeletServerCertificate=",
      "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256 ETCD_EXPERIMENTAL_INITIAL_CORRUPT_CHECK=",
      "PreventStaticPodAPIReferences ControlPlaneKubeletLocalModeForIPv6",
      "a line that starts with AGE-SECRET-KEY-",
    ];
    expect(texts.map(withoutKeys)).to.deep.equal(texts);
  });

  it("is applied to the errors of nodes, and to our own", () => {
    const [identity] = identities;
    const error = inputError(`${identity} not found`, { problems: [`no ${identity}`] });
    expect([lastError([`E0108 bad ${identity}`]), error.message, ...error.problems].join()).not.to.contain(body);
  });
});
