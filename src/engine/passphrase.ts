// Implements Pulumi's passphrase secrets provider (PBKDF2 or Argon2id, and AES-256-GCM) and reads the passphrase from the environment.

import { argon2, createCipheriv, createDecipheriv, createHash, pbkdf2, randomBytes } from "node:crypto";
import { promisify } from "node:util";
import { inputError, isRecoveryError, type RecoveryError, stateError } from "../core/errors";
import { readUserBytes } from "../core/user-file";
import { cliOnlyError } from "./errors";

const keyBytes = 32;
const nonceBytes = 12;
const tagBytes = 16;
const saltBytes = 16;
/** A known plaintext, stored encrypted with the salt to detect a wrong passphrase. */
const probe = "pulumi";

/** The key function of each salt version. Other parameters would give another key. Source: pkg/secrets/passphrase/kdf.go. */
const keyFunctions = {
  v1: (passphrase: string, salt: Buffer): Promise<Buffer> =>
    promisify(pbkdf2)(passphrase, salt, 1_000_000, keyBytes, "sha256"),
  v2: (message: string, nonce: Buffer): Promise<Buffer> =>
    promisify(argon2)("argon2id", { message, nonce, passes: 3, memory: 65_536, parallelism: 4, tagLength: keyBytes }),
};

/** Encrypts and decrypts the secrets of one stack. */
export interface Crypter {
  /** `<version>:<salt>:<encrypted probe>`, as recorded in the state and the stack config file. */
  readonly salt: string;
  /** `v1:<nonce>:<ciphertext>`, both base64. */
  encrypt(plaintext: string): string;
  /** @throws RecoveryError "state" if the ciphertext was not encrypted with this key. */
  decrypt(ciphertext: string): string;
}

function encryptWith(key: Buffer, plaintext: string): string {
  const nonce = randomBytes(nonceBytes);
  const cipher = createCipheriv("aes-256-gcm", key, nonce);
  const sealed = Buffer.concat([cipher.update(plaintext, "utf8"), cipher.final(), cipher.getAuthTag()]);
  return `v1:${nonce.toString("base64")}:${sealed.toString("base64")}`;
}

function decryptWith(key: Buffer, ciphertext: string): string | undefined {
  const [version, nonce, sealed, ...more] = ciphertext.split(":");
  if (version !== "v1" || nonce === undefined || sealed === undefined || more.length > 0) return undefined;
  const bytes = Buffer.from(sealed, "base64");
  const nonceBuffer = Buffer.from(nonce, "base64");
  if (nonceBuffer.length !== nonceBytes || bytes.length < tagBytes) return undefined;
  const decipher = createDecipheriv("aes-256-gcm", key, nonceBuffer);
  decipher.setAuthTag(bytes.subarray(bytes.length - tagBytes));
  try {
    const body = bytes.subarray(0, bytes.length - tagBytes);
    return Buffer.concat([decipher.update(body), decipher.final()]).toString("utf8");
  } catch {
    return undefined;
  }
}

function crypterOf(salt: string, key: Buffer): Crypter {
  return {
    salt,
    encrypt: (plaintext) => encryptWith(key, plaintext),
    decrypt: (ciphertext) => {
      const plaintext = decryptWith(key, ciphertext);
      if (plaintext !== undefined) return plaintext;
      throw stateError("could not decrypt a secret: it is damaged or was encrypted with a different passphrase");
    },
  };
}

/** Derived keys, cached by a digest of version, salt and passphrase because each derivation takes half a second. */
const knownKeys = new Map<string, Promise<Buffer>>();

function deriveKey(version: keyof typeof keyFunctions, passphrase: string, salt: Buffer): Promise<Buffer> {
  const digest = createHash("sha256").update(version).update(salt).update("\0").update(passphrase).digest("hex");
  const known = knownKeys.get(digest);
  if (known !== undefined) return known;
  const key = keyFunctions[version](passphrase, salt);
  knownKeys.set(digest, key);
  return key;
}

/**
 * Creates a stack's crypter from its recorded salt. Generates a salt if the stack has none yet.
 *
 * @throws RecoveryError "input" if the passphrase is wrong, "state" if the recorded salt is malformed, "unsupported" if it has a newer version.
 */
export async function openCrypter(passphrase: string, salt: string | undefined): Promise<Crypter> {
  if (salt === undefined) {
    const newSalt = randomBytes(saltBytes);
    // Like Pulumi, create the version that every CLI can read.
    const key = await deriveKey("v1", passphrase, newSalt);
    return crypterOf(`v1:${newSalt.toString("base64")}:${encryptWith(key, probe)}`, key);
  }
  const [version = "", encoded = "", ...rest] = salt.split(":");
  const bytes = Buffer.from(encoded, "base64");
  const isKnown = version === "v1" || version === "v2";
  if (!isKnown && /^v\d+$/.test(version))
    throw cliOnlyError(`the stack's encryption salt has version ${version}, but only v1 and v2 are supported`, {
      hint: "upgrade Quorate, or use the Pulumi CLI that wrote the salt",
    });
  if (!isKnown || rest.length !== 3 || (version === "v2" && bytes.length !== saltBytes))
    throw stateError("the stack's encryption salt is not a valid <version>:<salt>:<check>; restore it from a backup");
  const key = await deriveKey(version, passphrase, bytes);
  // guard: state-with-wrong-passphrase
  if (decryptWith(key, rest.join(":")) !== probe) {
    throw wrongPassphraseError();
  }
  return crypterOf(salt, key);
}

/**
 * Returns the passphrase from PULUMI_CONFIG_PASSPHRASE (even if empty), or else from the file in PULUMI_CONFIG_PASSPHRASE_FILE.
 *
 * @throws RecoveryError "input" when neither is set or the file cannot be read.
 */
export function findPassphrase(env: NodeJS.ProcessEnv): string {
  const direct = env.PULUMI_CONFIG_PASSPHRASE;
  if (direct !== undefined) return direct;
  const file = env.PULUMI_CONFIG_PASSPHRASE_FILE;
  if (file !== undefined && file !== "") {
    try {
      return readUserBytes(file).toString("utf8").trim();
    } catch (cause) {
      if (isRecoveryError(cause)) throw cause;
      throw inputError(`could not read the passphrase file ${file} (PULUMI_CONFIG_PASSPHRASE_FILE)`, {
        cause,
        hint: "set PULUMI_CONFIG_PASSPHRASE_FILE to a readable file that contains the passphrase",
      });
    }
  }
  throw inputError("the stack's passphrase is not set: it is required to encrypt secrets in the state and config", {
    hint: "set PULUMI_CONFIG_PASSPHRASE or PULUMI_CONFIG_PASSPHRASE_FILE",
  });
}

export function wrongPassphraseError(): RecoveryError {
  return inputError("incorrect passphrase for this stack", {
    hint: "set PULUMI_CONFIG_PASSPHRASE or PULUMI_CONFIG_PASSPHRASE_FILE to the stack's passphrase",
  });
}
