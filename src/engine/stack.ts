// A stack of a project, found and opened: its state, its config, the key to both.

import { inputError, invariantError, isRecoveryError } from "../core/errors";
import {
  type Checkpoint,
  emptyCheckpoint,
  findSalt,
  openCheckpoint,
  parseCheckpoint,
  renderCheckpoint,
} from "./checkpoint";
import { type FileBackend, findBackend, openBackend, readState, stateFile, writeState } from "./file-backend";
import { type Crypter, findPassphrase, openCrypter } from "./passphrase";
import { checkStackName, type Project, readProject, readSelectedStack } from "./project";
import { organization } from "./run-context";
import { StackConfig } from "./stack-config";

/** Where to look for a project and its stack. */
export interface StackLocation {
  /** Folder in which, or in whose parents, the project lies. */
  readonly cwd: string;
  /** Undefined means: PULUMI_STACK, else the selected one. */
  readonly stack: string | undefined;
  readonly env: NodeJS.ProcessEnv;
  /** Asks a person for the passphrase where the environment has none; undefined: nobody can be asked. */
  readonly askPassphrase?: (() => Promise<string>) | undefined;
}

/** The passphrase of the stack's secrets. @throws RecoveryError "input" when it is not set and nobody can be asked. */
export async function passphraseFor({ env, askPassphrase }: Pick<StackLocation, "env" | "askPassphrase">) {
  const isSet = env.PULUMI_CONFIG_PASSPHRASE !== undefined || (env.PULUMI_CONFIG_PASSPHRASE_FILE ?? "") !== "";
  return isSet || askPassphrase === undefined ? findPassphrase(env) : askPassphrase();
}

/** A stack whose place is known; nothing of it has been read. */
export interface FoundStack {
  readonly project: Project;
  readonly backend: FileBackend;
  readonly name: string;
}

/** A stack that has been read. */
export interface OpenStack extends FoundStack {
  readonly checkpoint: Checkpoint;
  readonly config: StackConfig;
  /** Encrypts and decrypts what is in state and, unless the config file has a salt of its own, in config. */
  readonly crypter: Crypter;
  readonly configCrypter: Crypter;
}

export function findProject(location: StackLocation): Omit<FoundStack, "name"> {
  const project = readProject(location.cwd);
  const backend = findBackend(project, location.cwd, location.env);
  openBackend(backend);
  return { project, backend };
}

/**
 * Finds the stack that is meant.
 *
 * @throws RecoveryError "input" when none is named or selected.
 */
export function findStack(location: StackLocation): FoundStack {
  const found = findProject(location);
  const name = selectedStack(found.project, location);
  if (name !== undefined) return { ...found, name };
  throw inputError("no stack is selected", {
    hint: "name one with --stack, or select one with `quorate stack select <name>`",
  });
}

/** The name of the stack that is meant; undefined when none is named or selected. */
export function selectedStack(project: Project, { stack, env }: Pick<StackLocation, "stack" | "env">) {
  const fromEnv = env.PULUMI_STACK;
  const named = stack ?? (fromEnv === "" ? undefined : fromEnv) ?? readSelectedStack(project, env);
  return named === undefined ? undefined : checkStackName(withoutOrganization(named));
}

// As the Pulumi CLI takes it: [organization/[project/]]name. Anything else with a slash is not a name.
function withoutOrganization(named: string): string {
  const parts = named.split("/");
  const isQualified = parts.length <= 3 && parts.every((part) => /^[A-Za-z0-9_.-]*[A-Za-z0-9_-]$/.test(part));
  return isQualified ? (parts.at(-1) ?? named) : named;
}

/** The state of a stack as it is written. @throws RecoveryError "input" where there is no such stack. */
export function requireState({ backend, project, name }: FoundStack): string {
  const text = readState(backend, project.name, name);
  if (text !== undefined) return text;
  throw inputError(`there is no stack ${name} of project ${project.name} in ${backend.url}`, {
    hint: `set PULUMI_BACKEND_URL to where its state is; if there never was one, make it with \`quorate stack init ${name}\``,
  });
}

/**
 * Reads a stack.
 *
 * @throws RecoveryError "input" when it does not exist or the passphrase is wrong, "unsupported" or "state" for its state.
 */
export async function openStack(location: StackLocation): Promise<OpenStack> {
  const sealed = readSealedStack(location);
  const keys = await deriveKeys(sealed, await passphraseFor(location));
  return { ...unseal(sealed, keys), ...keys };
}

/** The same, but one without secrets does not wait for its key. `unlocked` rejects when the passphrase is wrong. */
export async function openStackEarly(location: StackLocation) {
  const sealed = readSealedStack(location);
  const unlocked = deriveKeys(sealed, await passphraseFor(location));
  return { stack: unsealWithoutKeys(sealed) ?? unseal(sealed, await unlocked), unlocked };
}

/** A stack as it is written, with its secrets encrypted. */
interface SealedStack extends FoundStack {
  readonly file: ReturnType<typeof openCheckpoint>;
  readonly config: StackConfig;
}

type Keys = Pick<OpenStack, "crypter" | "configCrypter">;

/** A stack that can be looked at, and not written. */
export type ReadStack = Omit<OpenStack, "crypter">;

function readSealedStack(location: StackLocation): SealedStack {
  const found = findStack(location);
  return { ...found, file: openCheckpoint(requireState(found)), config: StackConfig.read(found.project, found.name) };
}

/** Takes a third of a second, on another thread. @throws RecoveryError "input" when the passphrase is wrong. */
async function deriveKeys({ file, config }: SealedStack, passphrase: string): Promise<Keys> {
  const configSalt = config.findSalt();
  const crypter = await openCrypter(passphrase, findSalt(file) ?? configSalt);
  return { crypter, configCrypter: await openCrypter(passphrase, configSalt ?? crypter.salt) };
}

function unseal({ file, ...stack }: SealedStack, { crypter, configCrypter }: Keys): ReadStack {
  return { ...stack, checkpoint: parseCheckpoint(file, crypter), configCrypter };
}

/** undefined where it holds a secret, or cannot be read: {@link unseal} says why. */
function unsealWithoutKeys(sealed: SealedStack): ReadStack | undefined {
  const refuse = () => {
    throw invariantError("a secret is read without its key");
  };
  const none = { salt: "", encrypt: refuse, decrypt: refuse };
  try {
    sealed.config.decrypt(none);
    return unseal(sealed, { crypter: none, configCrypter: none });
  } catch (error) {
    if (isRecoveryError(error)) return undefined;
    throw error;
  }
}

/** Makes a new, empty stack and records its salt in its config file. `newSalt`: for one whose file has none; default: a random one. */
export async function createStack(
  location: StackLocation & { readonly stack: string },
  newSalt?: string,
): Promise<FoundStack> {
  const found = findProject(location);
  const name = checkStackName(location.stack);
  if (readState(found.backend, found.project.name, name) !== undefined) {
    throw inputError(`stack ${name} exists already: ${stateFile(found.backend, found.project.name, name)}`, {
      hint: `use it with \`quorate stack select ${name}\``,
    });
  }
  const config = StackConfig.read(found.project, name);
  const salt = config.findSalt();
  const crypter = await openCrypter(await passphraseFor(location), salt ?? newSalt);
  const checkpoint = emptyCheckpoint(`${organization}/${found.project.name}/${name}`);
  writeState(found.backend, found.project.name, name, renderCheckpoint(checkpoint, crypter, new Date()));
  if (salt === undefined) {
    config.setSalt(crypter.salt);
    config.write();
  }
  return { ...found, name };
}

export function saveStack(stack: OpenStack, checkpoint: Checkpoint): void {
  const text = renderCheckpoint(checkpoint, stack.crypter, new Date());
  writeState(stack.backend, stack.project.name, stack.name, text);
}
