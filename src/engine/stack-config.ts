// Reads and edits the stack config file, Pulumi.<stack>.yaml. Secrets are stored encrypted, and edits preserve comments.

import { existsSync, mkdirSync, realpathSync, statSync } from "node:fs";
import { join } from "node:path";
import { lock } from "proper-lockfile";
import type { Document } from "yaml";
import { advice, quorate } from "../core/advice";
import { replaceFile } from "../core/durable-file";
import { didYouMean } from "../core/edit-distance";
import { inputError } from "../core/errors";
import { isJsonObject, mapValues, parsedJson } from "../core/json";
import type { PathPart } from "../core/property-path";
import { readUserText } from "../core/user-file";
import { parseUserDocument, renderUserDocument } from "../core/user-yaml";
import { checkedAliases } from "../core/yaml-text";
import { containsEncryptedValue, findPathConflict, isSealed, memberOf, structureOf } from "./config-value";
import { cliOnlyError } from "./errors";
import type { Crypter } from "./passphrase";
import type { Project } from "./project";

/** The configuration passed to the program. Keys are <namespace>:<name>. */
export interface PlainConfig {
  /** Objects and lists are JSON strings, as with the Pulumi CLI. */
  readonly values: Readonly<Record<string, string>>;
  readonly secretKeys: readonly string[];
}

/** Matches config keys outside the `quorate:` namespace. Their values may be any text, including characters such as curly quotes. */
const foreignKeys = /^(?!quorate:)[\w.-]+:[\w.-]+$/;

export class StackConfig {
  private constructor(
    readonly path: string,
    private readonly document: Document,
    private readonly projectName: string,
  ) {}

  /** @throws RecoveryError "input" when the file is not YAML. */
  static read(project: Project, stack: string): StackConfig {
    const path = join(project.stackConfigDirectory, `Pulumi.${stack}.yaml`);
    return new StackConfig(path, readConfigDocument(path), project.name);
  }

  /** Runs `change` on the config under a file lock, so that concurrent processes do not overwrite each other's edits. */
  static async change<T>(project: Project, stack: string, change: (config: StackConfig) => Promise<T>): Promise<T> {
    const { path } = StackConfig.read(project, stack);
    if (!existsSync(path)) return change(StackConfig.read(project, stack));
    const release = await lock(path, { retries: { retries: 100, minTimeout: 10, maxTimeout: 100 } });
    try {
      return await change(StackConfig.read(project, stack));
    } finally {
      await release();
    }
  }

  /** @throws RecoveryError "unsupported" for secrets providers and environments, which only the Pulumi CLI can open. */
  requireSupported(): void {
    for (const key of ["secretsprovider", "encryptedkey", "environment"]) {
      const value = this.field(key);
      if (value === undefined || (key === "secretsprovider" && value === "passphrase")) continue;
      throw cliOnlyError(`${this.path} sets ${key}`);
    }
  }

  get secretsProvider(): string | undefined {
    return this.field("secretsprovider")?.toString();
  }

  /** The salt of the stack's passphrase; undefined before the first secret. */
  findSalt(): string | undefined {
    const salt = this.field("encryptionsalt");
    return typeof salt === "string" ? salt : undefined;
  }

  /** Records the salt; `write` saves it. */
  setSalt(salt: string): void {
    this.document.set("encryptionsalt", salt);
  }

  hasSecrets(): boolean {
    return containsEncryptedValue(this.stored());
  }

  /** Checks whether a value contains a secret. In all methods, `path` selects a nested value within the key's value. */
  isSecret(key: string, path: readonly PathPart[] = []): boolean {
    return containsEncryptedValue(this.storedAt(key, path));
  }

  /** True if the file exists. A stack without a config file has an empty configuration. */
  get isFile(): boolean {
    return existsSync(this.path);
  }

  /** Returns all values, with each secret passed through `crypter`, which may decrypt or mask it. */
  decrypt(crypter: Pick<Crypter, "decrypt"> | undefined): PlainConfig {
    const entries = Object.entries(this.stored())
      .map(([key, stored]) => ({ key: this.fullKey(key), ...this.entryOf(stored, crypter) }))
      .sort((left, right) => (left.key < right.key ? -1 : 1));
    return {
      values: Object.fromEntries(entries.map(({ key, value }) => [key, value])),
      secretKeys: entries.filter(({ secret }) => secret).map(({ key }) => key),
    };
  }

  /** Returns "did you mean KEY?" if a similar key is set in the same namespace. */
  suggestKey(key: string): string | undefined {
    const [namespace = "", name = ""] = this.fullKey(key).split(":");
    const prefix = `${namespace}:`;
    const keys = Object.keys(this.stored()).map((stored) => this.fullKey(stored));
    const names = keys.filter((other) => other.startsWith(prefix)).map((other) => other.slice(prefix.length));
    return didYouMean(name, names);
  }

  /** Returns one value, or undefined if it is not set. */
  find(key: string, crypter: Pick<Crypter, "decrypt"> | undefined, path: readonly PathPart[] = []) {
    const stored = this.storedAt(key, path);
    return stored === undefined ? undefined : this.entryOf(stored, crypter);
  }

  /**
   * Sets one value, encrypted if `crypter` is given, and creates missing maps and lists along the path. Call `write` to save it.
   * @throws RecoveryError "input" if the path conflicts with an existing value.
   */
  set(key: string, value: string, crypter: Pick<Crypter, "encrypt"> | undefined, path: readonly PathPart[] = []): void {
    const node =
      crypter === undefined ? (structureIn(value) ?? parseScalar(value)) : { secure: crypter.encrypt(value) };
    const name = this.nameOf(key);
    const root = this.structureAt(key);
    let holder = root;
    for (const part of path) {
      const conflict = findPathConflict(holder, part);
      if (conflict !== undefined)
        throw inputError(`${key}: ${conflict}`, {
          hint: advice`run ${quorate("config", "get", key)} to see the current value; nothing was changed`,
        });
      holder = memberOf(holder, part);
    }
    if (path.length === 0 || root === undefined)
      setConfigValue(this.document, name, typeof path[0] === "number" ? [] : {});
    // Pass a plain value as it is, not as a new YAML node. setIn then updates the existing node, which keeps its comment.
    const stored = typeof node === "object" ? this.document.createNode(node) : node;
    this.edit(key, () => this.document.setIn(["config", name, ...path], stored));
    this.checkHolder(key, path);
  }

  /** Removes one value, or returns false if it was not set. Call `write` to save the change. */
  remove(key: string, path: readonly PathPart[] = []): boolean {
    if (this.storedAt(key, path) === undefined) return false;
    if (path.length > 0) this.structureAt(key);
    this.edit(key, () => this.document.deleteIn(["config", this.nameOf(key), ...path]));
    this.checkHolder(key, path);
    return true;
  }

  write(): void {
    mkdirSync(join(this.path, ".."), { recursive: true });
    // Preserve a symlink, which may point to a shared file, and preserve the file mode.
    const place = existsSync(this.path) ? realpathSync(this.path) : this.path;
    const mode = existsSync(place) ? { mode: statSync(place).mode & 0o777 } : {};
    replaceFile(place, renderUserDocument(this.document), { backup: false, ...mode });
  }

  private field(name: string): unknown {
    return (this.document.toJS(checkedAliases) as Record<string, unknown> | null)?.[name];
  }

  private stored(): Readonly<Record<string, unknown>> {
    const config = this.field("config");
    if (config === undefined || config === null) return {};
    if (typeof config === "object" && !Array.isArray(config)) return config as Record<string, unknown>;
    throw inputError(`${this.path}: config must be a map`);
  }

  /** Returns a value as stored in the file, or undefined if it is not set. */
  private storedAt(key: string, path: readonly PathPart[] = []): unknown {
    const root = Object.entries(this.stored()).find(([name]) => this.fullKey(name) === this.fullKey(key))?.[1];
    return path.length === 0 ? root : path.reduce<unknown>(memberOf, structureOf(root));
  }

  /** Returns a key's value for a nested edit. A value stored as a JSON string is converted to a YAML map or list first. */
  private structureAt(key: string): unknown {
    const stored = this.storedAt(key) ?? undefined;
    const structure = structureOf(stored);
    if (structure !== stored) setConfigValue(this.document, this.nameOf(key), structure);
    return structure;
  }

  private checkHolder(key: string, path: readonly PathPart[]): void {
    if (path.length === 0 || !isSealed(this.storedAt(key, path.slice(0, -1)))) return;
    throw inputError(`${key}: a map whose only key is "secure" is reserved for encrypted values`, {
      hint: "use a different key; nothing was changed",
    });
  }

  /** Returns the key as spelled in the file, which may omit the namespace. */
  private nameOf(key: string): string {
    return Object.keys(this.stored()).find((name) => this.fullKey(name) === this.fullKey(key)) ?? this.fullKey(key);
  }

  /** Applies an edit. Fails if the edit involves a YAML anchor or alias, because it would also change a value elsewhere in the file. */
  private edit(key: string, change: () => void): void {
    try {
      change();
      this.document.toString();
    } catch (cause) {
      throw inputError(`cannot change ${key}: it uses a YAML anchor or alias in ${this.path}`, {
        hint: "edit the file manually, or replace the anchor or alias with a plain value first",
        cause,
      });
    }
  }

  fullKey(key: string): string {
    return key.includes(":") ? key : `${this.projectName}:${key}`;
  }

  private entryOf(stored: unknown, crypter: Pick<Crypter, "decrypt"> | undefined) {
    const plain = this.open(stored, crypter);
    return {
      value: typeof plain === "object" ? JSON.stringify(plain) : String(plain),
      secret: containsEncryptedValue(stored),
    };
  }

  private open(stored: unknown, crypter: Pick<Crypter, "decrypt"> | undefined): unknown {
    if (Array.isArray(stored)) return stored.map((item) => this.open(item, crypter));
    if (!isSealed(stored)) {
      return isJsonObject(stored) ? mapValues(stored, (value) => this.open(value, crypter)) : stored;
    }
    if (crypter !== undefined) return crypter.decrypt(stored.secure);
    throw inputError(`${this.path} contains secrets but no encryptionsalt`, {
      hint: advice`restore the file's encryptionsalt line, or set the secrets again with ${quorate("config", "set", "--secret", "KEY")}`,
    });
  }
}

/** Adds the values and defaults in Pulumi.yaml for the keys that the stack does not set. */
export function withProjectConfig(project: Project, config: PlainConfig): PlainConfig {
  const values = { ...config.values };
  for (const [name, entry] of Object.entries(project.config)) {
    const value = isJsonObject(entry) ? (entry.value ?? entry.default) : entry;
    const key = name.includes(":") ? name : `${project.name}:${name}`;
    if (value !== undefined && value !== null)
      values[key] ??= typeof value === "string" ? value : JSON.stringify(value);
  }
  return { ...config, values };
}

/** Parses a stack config file. A missing file is treated as empty. @throws RecoveryError "input" for invalid YAML. */
export function readConfigDocument(path: string): Document {
  return parseUserDocument(path, existsSync(path) ? readUserText(path) : "", { proseKeys: foreignKeys });
}

/** Sets one value under `config` by its full key. Preserves the rest of the file, including comments. */
export function setConfigValue(document: Document, key: string, value: unknown): void {
  // setIn creates missing nested maps, but an empty file has no root map to start from.
  if (document.contents === null) document.contents = document.createNode({});
  if (!document.hasIn(["config"]) || document.getIn(["config"]) === null)
    document.setIn(["config"], document.createNode({}));
  document.setIn(["config", key], document.createNode(value));
}

/** Parses booleans and integers, so that they are stored unquoted, as in a handwritten file. */
function parseScalar(value: string): string | number | boolean {
  if (value === "true" || value === "false") return value === "true";
  return /^(0|[1-9]\d{0,14})$/.test(value) ? Number(value) : value;
}

/** Parses a JSON map or list, so that it can be stored as editable YAML. The program receives the same value either way. */
function structureIn(text: string): object | undefined {
  // Keep the text as a string if it contains a number with 16 or more digits, because JavaScript could round that number.
  if (/(?<![\w.])-?\d{16,}(?![\w.])/.test(text)) return undefined;
  const value = parsedJson(text);
  return typeof value === "object" && value !== null && !containsEncryptedValue(value) ? value : undefined;
}
