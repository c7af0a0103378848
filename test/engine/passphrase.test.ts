import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { findPassphrase, openCrypter } from "../../src/engine/passphrase";
import { testArgon2Salt } from "../stack-secrets";
import { expectError, expectRejection } from "../wording";

// Written by the Pulumi CLI with the passphrase "correct-horse" (recordings/pulumi/basic/Pulumi.prod.yaml).
const salt = "v1:SBn8034WIEg=:v1:I32Lp5IHjag4k3VN:Bc4chwaB1JKCl0XUH47LnwR/yQgMjg==";
const ciphertext = "v1:8bPQdtDpwP6aqwHq:97r00Hk6Eo4CWjjAeAKwUKI8HCxGqw==";

describe("openCrypter", () => {
  it("decrypts a value that the Pulumi CLI encrypted", async () => {
    expect((await openCrypter("correct-horse", salt)).decrypt(ciphertext)).to.equal("s3cr3t");
  });

  it("refuses a wrong passphrase before anything is decrypted [guard: state-with-wrong-passphrase]", async () => {
    await expectRejection(openCrypter("wrong", salt), "input");
  });

  it("refuses an invalid salt", async () => {
    await expectRejection(openCrypter("correct-horse", "v2:x"), "state");
  });

  it("opens an Argon2id salt with the right passphrase only, and keeps the salt", async () => {
    const crypter = await openCrypter("correct-horse", testArgon2Salt);
    // Written by `pulumi config set --secret` of 3.281.
    expect(crypter.decrypt("v1:eqJNLVhRBwlArlEt:phQ1GfAzJjc5nQGg0AtJ2f4Uv6AIQA==")).to.equal("s3cr3t");
    expect(crypter.salt).to.equal(testArgon2Salt);
    await expectRejection(openCrypter("wrong", testArgon2Salt), "input");
    await expectRejection(openCrypter("correct-horse", testArgon2Salt.replace("v2", "v1")), "input");
  });

  it("calls a short Argon2id salt damaged, and a newer version unsupported", async () => {
    await expectRejection(openCrypter("correct-horse", salt.replace("v1", "v2")), "state");
    await expectRejection(openCrypter("correct-horse", "v3:a:b"), "unsupported");
  });

  it("refuses a damaged ciphertext", async () => {
    const crypter = await openCrypter("correct-horse", salt);
    for (const damaged of [ciphertext.replace("97r0", "97r1"), "v1:short:x", "plain", "v2:a:b", ""]) {
      expectError(() => crypter.decrypt(damaged), "state");
    }
  });
});

describe("openCrypter without a salt", () => {
  it("creates a salt that opens only with the same passphrase", async () => {
    const made = await openCrypter("new one", undefined);
    expect(made.salt).to.match(/^v1:[\w+/]{22}==:/);
    const sealed = made.encrypt("päss ☂");
    expect((await openCrypter("new one", made.salt)).decrypt(sealed)).to.equal("päss ☂");
    await expectRejection(openCrypter("other", made.salt), "input");
  });

  it("encrypts the same text differently each time", async () => {
    const crypter = await openCrypter("correct-horse", salt);
    expect(crypter.encrypt("x")).to.not.equal(crypter.encrypt("x"));
  });
});

describe("findPassphrase", () => {
  it("prefers the variable to the file, even if it is empty", () => {
    expect(findPassphrase({ PULUMI_CONFIG_PASSPHRASE: "", PULUMI_CONFIG_PASSPHRASE_FILE: "/nowhere" })).to.equal("");
  });

  it("reads the file without its trailing newline", () => {
    const folder = mkdtempSync(join(tmpdir(), "quorate-pass-"));
    const file = join(folder, "passphrase");
    writeFileSync(file, "from file\n");
    expect(findPassphrase({ PULUMI_CONFIG_PASSPHRASE_FILE: file })).to.equal("from file");
    rmSync(folder, { recursive: true });
  });

  it("names the variables when neither is set, and the file when it cannot be read", () => {
    expect(() => findPassphrase({}))
      .to.throw()
      .with.property("hint")
      .that.includes("PULUMI_CONFIG_PASSPHRASE");
    expectError(() => findPassphrase({}), "input");
    expect(() => findPassphrase({ PULUMI_CONFIG_PASSPHRASE_FILE: "/nowhere" })).to.throw("/nowhere");
  });
});
