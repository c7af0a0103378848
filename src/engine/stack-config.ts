// Pulumi.<stack>.yaml: the stack's configuration, its secrets encrypted. Comments survive a change.

import { existsSync, mkdirSync, realpathSync, statSync } from "node:fs";
import { join } from "node:path";
import { lock } from "proper-lockfile";
import type { Document } from "yaml";
import { replaceFile } from "../core/durable-file";
import { inputError } from "../core/errors";
import { isJsonObject, mapValues, parsedJson } from "../core/json";
import { readUserText } from "../core/user-file";
import { parseUserDocument, renderUserDocument } from "../core/user-yaml";
import { checkedAliases } from "../core/yaml-text";
import { holdsSecret, isSealed, memberOf, refusePart, structureOf } from "./config-value";
import type { Crypter } from "./passphrase";
import type { Project } from "./project";
import type { PathPart } from "./property-path";
import { cliOnlyError } from "./refusals";

/** Configuration as the program gets it. Keys are <namespace>:<name>. */
export interface PlainConfig {
  /** Objects and lists are JSON text, as the Pulumi CLI hands them over. */
  readonly values: Readonly<Record<string, string>>;
  readonly secretKeys: readonly string[];
}

/** Settings of other programs and providers, which may hold any text. */
const foreignKeys = /^(?!quorate:)[\w.-]+:[\w.-]+$/;

export class StackConfig {
  private constructor(
    readonly path: string,
    private readonly document: Document,
    private readonly projectName: string,
  ) {}

  /** @throws RecoveryError "input" when the file is not YAML, "unsupported" for secrets providers and environments. */
  static read(project: Project, stack: string): StackConfig {
    const path = join(project.stackConfigDirectory, `Pulumi.${stack}.yaml`);
    const document = readConfigDocument(path);
    const config = new StackConfig(path, document, project.name);
    for (const key of ["secretsprovider", "encryptedkey", "environment"]) {
      const value = config.field(key);
      if (value === undefined || (key === "secretsprovider" && value === "passphrase")) continue;
      throw cliOnlyError(`${path} sets ${key}`);
    }
    return config;
  }

  /** Reads, has it changed, and writes it, while no other process does: each would take back what the other has set. */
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
    return holdsSecret(this.stored());
  }

  /** `path`, here and below: from the value of the key to one inside of it. */
  isSecret(key: string, path: readonly PathPart[] = []): boolean {
    return holdsSecret(this.storedAt(key, path));
  }

  /** Does the file exist? A stack without one has an empty configuration. */
  get isFile(): boolean {
    return existsSync(this.path);
  }

  /** Everything decrypted, for the program; or blinded, by who decrypts. */
  decrypt(crypter: Pick<Crypter, "decrypt"> | undefined): PlainConfig {
    const entries = Object.entries(this.stored())
      .map(([key, stored]) => ({ key: this.fullKey(key), ...this.entryOf(stored, crypter) }))
      .sort((left, right) => (left.key < right.key ? -1 : 1));
    return {
      values: Object.fromEntries(entries.map(({ key, value }) => [key, value])),
      secretKeys: entries.filter(({ secret }) => secret).map(({ key }) => key),
    };
  }

  /** One value; undefined when it is not set. */
  find(key: string, crypter: Crypter | undefined, path: readonly PathPart[] = []) {
    const stored = this.storedAt(key, path);
    return stored === undefined ? undefined : this.entryOf(stored, crypter);
  }

  /**
   * Sets one value, encrypted when there is a crypter for it; `write` saves it. Maps and lists on the path are made where nothing is.
   * @throws RecoveryError "input" where something else is.
   */
  set(key: string, value: string, crypter: Crypter | undefined, path: readonly PathPart[] = []): void {
    const node =
      crypter === undefined ? (structureIn(value) ?? parseScalar(value)) : { secure: crypter.encrypt(value) };
    const name = this.nameOf(key);
    const root = this.structureAt(key);
    let holder = root;
    for (const part of path) {
      const flaw = refusePart(holder, part);
      if (flaw !== undefined)
        throw inputError(`${key}: ${flaw}`, {
          hint: `\`quorate config get ${key}\` shows what is there; nothing was changed`,
        });
      holder = memberOf(holder, part);
    }
    if (path.length === 0 || root === undefined)
      setConfigValue(this.document, name, typeof path[0] === "number" ? [] : {});
    // A plain value is put into the existing scalar, which keeps its comment.
    const stored = typeof node === "object" ? this.document.createNode(node) : node;
    this.edit(key, () => this.document.setIn(["config", name, ...path], stored));
    this.checkHolder(key, path);
  }

  /** Takes one value out; `write` saves that. False: there was none. */
  remove(key: string, path: readonly PathPart[] = []): boolean {
    if (this.storedAt(key, path) === undefined) return false;
    if (path.length > 0) this.structureAt(key);
    this.edit(key, () => this.document.deleteIn(["config", this.nameOf(key), ...path]));
    this.checkHolder(key, path);
    return true;
  }

  write(): void {
    mkdirSync(join(this.path, ".."), { recursive: true });
    // A link goes on leading to the file that several share, and who could read it still can.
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
    throw inputError(`${this.path}: config has to be a map of keys to values`);
  }

  /** A value as the file has it; undefined when it is not set. */
  private storedAt(key: string, path: readonly PathPart[] = []): unknown {
    const root = Object.entries(this.stored()).find(([name]) => this.fullKey(name) === this.fullKey(key))?.[1];
    return path.length === 0 ? root : path.reduce<unknown>(memberOf, structureOf(root));
  }

  /** The value of a key to be changed inside. What was set as JSON text is a structure in the file from then on. */
  private structureAt(key: string): unknown {
    const stored = this.storedAt(key) ?? undefined;
    const structure = structureOf(stored);
    if (structure !== stored) setConfigValue(this.document, this.nameOf(key), structure);
    return structure;
  }

  private checkHolder(key: string, path: readonly PathPart[]): void {
    if (path.length === 0 || !isSealed(this.storedAt(key, path.slice(0, -1)))) return;
    throw inputError(`${key}: a map with nothing but "secure" in it stands for an encrypted value`, {
      hint: "use another name; nothing was changed",
    });
  }

  /** The key as the file has it: a name alone, where somebody wrote it so. */
  private nameOf(key: string): string {
    return Object.keys(this.stored()).find((name) => this.fullKey(name) === this.fullKey(key)) ?? this.fullKey(key);
  }

  /** An alias stands for a value elsewhere in the file, which would be changed too. */
  private edit(key: string, change: () => void): void {
    try {
      change();
      this.document.toString();
    } catch (cause) {
      throw inputError(`${key} is written in ${this.path} by a YAML anchor or alias, and is not changed`, {
        hint: "change it by hand, or write the value out there first",
        cause,
      });
    }
  }

  private fullKey(key: string): string {
    return key.includes(":") ? key : `${this.projectName}:${key}`;
  }

  private entryOf(stored: unknown, crypter: Pick<Crypter, "decrypt"> | undefined) {
    const plain = this.open(stored, crypter);
    return { value: typeof plain === "object" ? JSON.stringify(plain) : String(plain), secret: holdsSecret(stored) };
  }

  private open(stored: unknown, crypter: Pick<Crypter, "decrypt"> | undefined): unknown {
    if (Array.isArray(stored)) return stored.map((item) => this.open(item, crypter));
    if (!isSealed(stored)) {
      return isJsonObject(stored) ? mapValues(stored, (value) => this.open(value, crypter)) : stored;
    }
    if (crypter !== undefined) return crypter.decrypt(stored.secure);
    throw inputError(`${this.path} holds secrets and no encryptionsalt`, {
      hint: "restore the file's encryptionsalt line, or set the secrets anew with `quorate config set --secret KEY`",
    });
  }
}

/** The text of a stack's config file, empty where there is none. @throws RecoveryError "input" when it is not YAML. */
export function readConfigDocument(path: string): Document {
  return parseUserDocument(path, existsSync(path) ? readUserText(path) : "", { proseKeys: foreignKeys });
}

/** Sets one value below `config`, by its full key. Everything else in the file stays, comments too. */
export function setConfigValue(document: Document, key: string, value: unknown): void {
  // setIn puts maps in where the file has none; an empty file has no map at all.
  if (document.contents === null) document.contents = document.createNode({});
  if (!document.hasIn(["config"]) || document.getIn(["config"]) === null)
    document.setIn(["config"], document.createNode({}));
  document.setIn(["config", key], document.createNode(value));
}

/** `true` and numbers stay what they are, so that the file reads as one written by hand. */
function parseScalar(value: string): string | number | boolean {
  if (value === "true" || value === "false") return value === "true";
  return /^(0|[1-9]\d{0,14})$/.test(value) ? Number(value) : value;
}

/** A map or list that is given as JSON, to be kept so that a person can go on editing it; a program is handed the same. */
function structureIn(text: string): object | undefined {
  // JavaScript would round a longer number.
  if (/(?<![\w.])-?\d{16,}(?![\w.])/.test(text)) return undefined;
  const value = parsedJson(text);
  return typeof value === "object" && value !== null && !holdsSecret(value) ? value : undefined;
}
