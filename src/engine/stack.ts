// Finds, opens and creates stacks. An open stack has its state, its config and the keys that decrypt them.

import { existsSync } from "node:fs";
import { type Advice, advice, quorate } from "../core/advice";
import { didYouMean } from "../core/edit-distance";
import { inputError, invariantError, isRecoveryError, type RecoveryError } from "../core/errors";
import {
  type Checkpoint,
  emptyCheckpoint,
  findSalt,
  openCheckpoint,
  parseCheckpoint,
  renderCheckpoint,
} from "./checkpoint";
import { isCliOnly } from "./errors";
import {
  type FileBackend,
  findBackend,
  isCloud,
  listStacks,
  openBackend,
  readState,
  stateFile,
  writeState,
} from "./file-backend";
import { type Crypter, findPassphrase, openCrypter } from "./passphrase";
import { checkStackName, type Project, readProject, readSelection } from "./project";
import { organization } from "./run-context";
import { StackConfig } from "./stack-config";

/** Where to look for a project and its stack. */
export interface StackLocation {
  /** For a run that saves nothing: a stack that has a config file but no state is read as empty. Default: false. */
  readonly isStateOptional?: boolean;
  /** The project directory or one of its subdirectories. */
  readonly cwd: string;
  /** Default: PULUMI_STACK, or else the selected stack. */
  readonly stack: string | undefined;
  readonly env: NodeJS.ProcessEnv;
  /** Prompts for the passphrase if the environment does not provide it. Undefined if prompting is not possible. */
  readonly askPassphrase?: ((isNew: boolean) => Promise<string>) | undefined;
}

/**
 * Returns the stack's passphrase. `isNew` is true if there is no salt yet against which it could be checked.
 * @throws RecoveryError "input" if it is not set and prompting is not possible.
 */
export async function passphraseFor(
  { env, askPassphrase }: Pick<StackLocation, "env" | "askPassphrase">,
  isNew = false,
) {
  const isSet = env.PULUMI_CONFIG_PASSPHRASE !== undefined || (env.PULUMI_CONFIG_PASSPHRASE_FILE ?? "") !== "";
  return isSet || askPassphrase === undefined ? findPassphrase(env) : askPassphrase(isNew);
}

/** Checks whether a passphrase protects the stack's secrets, rather than Pulumi Cloud or a key service. */
export function usesPassphrase({ project, backend, name }: FoundStack): boolean {
  const config = StackConfig.read(project, name);
  const { secretsProvider = "default" } = config;
  if (secretsProvider !== "default") return secretsProvider === "passphrase";
  return !isCloud(backend) || config.findSalt() !== undefined;
}

/** Returns the environment with the stack's passphrase, if it has one. Prompts if necessary. */
export async function withPassphrase(
  location: StackLocation,
  stack: FoundStack,
  isNew = false,
): Promise<NodeJS.ProcessEnv> {
  const { env } = location;
  if (env.PULUMI_CONFIG_PASSPHRASE !== undefined || !usesPassphrase(stack)) return env;
  return { ...env, PULUMI_CONFIG_PASSPHRASE: await passphraseFor(location, isNew) };
}

/** A stack that has been located but not read. */
export interface FoundStack {
  readonly project: Project;
  readonly backend: FileBackend;
  readonly name: string;
  /** Only on Pulumi Cloud: the name as it was given, with its organization if it has one. */
  readonly reference?: string;
}

/** A stack that has been read. */
export interface OpenStack extends FoundStack {
  readonly checkpoint: Checkpoint;
  readonly config: StackConfig;
  /** Encrypts and decrypts secrets in the state. The config uses the same key unless it has its own salt. */
  readonly crypter: Crypter;
  readonly configCrypter: Crypter;
}

export function findProject(location: StackLocation): Omit<FoundStack, "name"> {
  const project = readProject(location.cwd);
  const backend = findBackend(project, location.cwd, location.env);
  try {
    openBackend(backend);
  } catch (error) {
    if (!isCliOnly(error)) throw error;
  }
  return { project, backend };
}

/**
 * Finds the specified or selected stack.
 *
 * @throws RecoveryError "input" if no stack is specified or selected.
 */
export function findStack(location: StackLocation): FoundStack {
  const found = findProject(location);
  const name = selectedStack(found.project, location);
  const reference = isCloud(found.backend) ? givenName(found.project, location) : undefined;
  if (name !== undefined) return { ...found, name, ...(reference !== undefined && { reference }) };
  throw inputError("no stack is selected", {
    hint: advice`pass --stack or run ${quorate("stack", "select", "NAME")}; in a fresh clone with no stack yet, run ${quorate("stack", "init", "NAME")}`,
  });
}

/** Returns the name of the specified or selected stack, if any. */
export function selectedStack(project: Project, location: Pick<StackLocation, "stack" | "env">) {
  const named = givenName(project, location);
  return named === undefined ? undefined : checkStackName(withoutOrganization(named));
}

function givenName(project: Project, { stack, env }: Pick<StackLocation, "stack" | "env">): string | undefined {
  return stack ?? (env.PULUMI_STACK || readSelection(project, env));
}

// Accepts [organization/[project/]]name, like the Pulumi CLI. Any other value with a slash fails validation later.
function withoutOrganization(named: string): string {
  const parts = named.split("/");
  const isQualified = parts.length <= 3 && parts.every((part) => /^[A-Za-z0-9_.-]*[A-Za-z0-9_-]$/.test(part));
  return isQualified ? (parts.at(-1) ?? named) : named;
}

/** Returns the contents of a stack's state file. @throws RecoveryError "input" if the stack does not exist. */
export function requireState(found: FoundStack, isOptional = false): string {
  const { backend, project, name } = found;
  openBackend(backend);
  const text = readState(backend, project.name, name);
  if (text !== undefined) return text;
  if (isOptional && existsSync(StackConfig.read(project, name).path))
    return JSON.stringify({ version: 3, checkpoint: { stack: `${organization}/${project.name}/${name}` } });
  throw missingStackError(found);
}

export function missingStackError(found: FoundStack): RecoveryError {
  const { backend, project, name } = found;
  return inputError(`stack ${name} of project ${project.name} not found in ${backend.url}`, {
    hint: withSimilarStack(
      found,
      advice`set PULUMI_BACKEND_URL to the backend that stores its state, or create a new stack with ${quorate("stack", "init", name)}`,
    ),
  });
}

/** Returns the hint for a stack that was not found. It starts with a similar stack, or else with all of them. */
export function withSimilarStack(
  { backend, project, name }: FoundStack,
  hint: Advice,
  stacks: readonly string[] = listStacks(backend, project.name),
): Advice {
  const any =
    stacks.length === 0 ? undefined : `did you mean ${stacks.length === 1 ? "" : "one of "}${stacks.join(", ")}?`;
  const suggestion = didYouMean(name, stacks) ?? any;
  return suggestion === undefined ? hint : advice`${suggestion} If not, ${hint}`;
}

/**
 * Reads a stack.
 *
 * @throws RecoveryError "input" if the stack does not exist or the passphrase is wrong, "unsupported" or "state" for unusable state.
 */
export async function openStack(location: StackLocation): Promise<OpenStack> {
  const sealed = readSealedStack(location);
  const keys = await deriveKeys(sealed, await passphraseFor(location));
  return { ...unseal(sealed, keys), ...keys };
}

/**
 * Like {@link openStack}, but faster for a stack without secrets: it does not wait until the encryption key has been derived.
 * The returned promise `unlocked` rejects if the passphrase is wrong.
 */
export async function openStackEarly(location: StackLocation) {
  const sealed = readSealedStack(location);
  const unlocked = deriveKeys(sealed, await passphraseFor(location));
  return { stack: unsealWithoutKeys(sealed) ?? unseal(sealed, await unlocked), unlocked };
}

/** A stack as stored on disk, with its secrets still encrypted. */
interface SealedStack extends FoundStack {
  readonly file: ReturnType<typeof openCheckpoint>;
  readonly config: StackConfig;
}

type Keys = Pick<OpenStack, "crypter" | "configCrypter">;

/** A read-only stack. */
export type ReadStack = Omit<OpenStack, "crypter">;

function readSealedStack(location: StackLocation): SealedStack {
  const found = findStack(location);
  const file = openCheckpoint(requireState(found, location.isStateOptional));
  const config = StackConfig.read(found.project, found.name);
  config.requireSupported();
  // Report another secrets provider before the passphrase is requested.
  findSalt(file);
  return { ...found, file, config };
}

/** Derives the keys, which takes a third of a second on another thread. @throws RecoveryError "input" if the passphrase is wrong. */
async function deriveKeys({ file, config }: SealedStack, passphrase: string): Promise<Keys> {
  const configSalt = config.findSalt();
  const crypter = await openCrypter(passphrase, findSalt(file) ?? configSalt);
  return { crypter, configCrypter: await openCrypter(passphrase, configSalt ?? crypter.salt) };
}

function unseal({ file, ...stack }: SealedStack, { crypter, configCrypter }: Keys): ReadStack {
  return { ...stack, checkpoint: parseCheckpoint(file, crypter), configCrypter };
}

/** Reads a stack without its keys. Returns undefined if it contains a secret or cannot be parsed; {@link unseal} reports any error. */
function unsealWithoutKeys(sealed: SealedStack): ReadStack | undefined {
  const refuse = () => {
    throw invariantError("a secret was read before its key was derived");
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

/** Creates an empty stack. If its config file has no encryption salt yet, writes `newSalt` or a random salt to that file. */
export async function createStack(
  location: StackLocation & { readonly stack: string },
  newSalt?: string,
): Promise<FoundStack> {
  const found = findProject(location);
  openBackend(found.backend);
  const name = checkStackName(location.stack);
  if (readState(found.backend, found.project.name, name) !== undefined) {
    throw inputError(`stack ${name} already exists: ${stateFile(found.backend, found.project.name, name)}`, {
      hint: advice`select it with ${quorate("stack", "select", name)}`,
    });
  }
  const config = StackConfig.read(found.project, name);
  config.requireSupported();
  const salt = config.findSalt();
  const crypter = await openCrypter(await passphraseFor(location, (salt ?? newSalt) === undefined), salt ?? newSalt);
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
