// `quorate config ls | get | set | rm`: reads and edits the stack config file, like the Pulumi CLI.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import type { Command } from "commander";
import { advice, quorate, stackKey } from "../../core/advice";
import { inputError } from "../../core/errors";
import { nextStepLine } from "../../core/finding-text";
import { parsedJson } from "../../core/json";
import { packageRoot } from "../../core/package-root";
import { parsePath } from "../../core/property-path";
import { tableLines } from "../../core/table";
import { memberOf, structureOf } from "../../engine/config-value";
import { findStack, withPassphrase, withSimilarStack } from "../../engine/stack";
import { StackConfig } from "../../engine/stack-config";
import { stackEngine } from "../../stack/choose-engine";
import type { ConfigPlace } from "../../stack/stack-engine";
import {
  askHidden,
  type CommandContext,
  type LocationOptions,
  locate,
  renderResult,
  runCommand,
  withLocation,
} from "../context";
import { writeData } from "../screen";

interface ConfigOptions extends LocationOptions {
  readonly path?: boolean;
  readonly secret?: boolean;
  readonly showSecrets?: boolean;
  readonly json?: boolean;
}

const passwordKeys = ["quorate:sudoPassword", "quorate:etcdPassword", "quorate:backupKey"];

/** A stand-in decrypter that masks every secret. */
const blinded = { decrypt: () => "[secret]" };

function parsePlace(text: string, isPath: boolean): ConfigPlace {
  if (!isPath) {
    if (/^([\w.-]+:)?[\w.-]+$/.test(text)) return { key: text, path: [] };
    throw inputError(`invalid config key ${JSON.stringify(text)}: must be <name> or <namespace>:<name>`, {
      hint: advice`use --path to address a nested value, such as ${stackKey("nodes.cp-0")}`,
    });
  }
  const [, namespace = "", rest = ""] = /^([\w.-]+:)?(.*)$/s.exec(text) ?? [];
  const [name, ...path] = parsePath(rest);
  if (typeof name !== "string" || !/^[\w.-]+$/.test(name) || path.includes("*"))
    throw inputError(`invalid path ${JSON.stringify(text)}: must start with a key, such as quorate:nodes.cp-0`);
  return { key: `${namespace}${name}`, path };
}

async function list(context: CommandContext, options: ConfigOptions): Promise<void> {
  const location = locate(context, options);
  const found = findStack(location);
  const config = StackConfig.read(found.project, found.name);
  const isShown = options.showSecrets === true;
  const { values, secretKeys } = isShown ? await stackEngine(location, found).config() : config.decrypt(blinded);
  if (options.json === true) {
    const entries = Object.entries(values).map(([key, value]) => {
      const secret = secretKeys.includes(key);
      return [key, secret && !isShown ? { secret } : { ...valuesOf(value), secret }] as const;
    });
    writeData(context.stdout, renderResult(Object.fromEntries(entries)));
    return;
  }
  const prefix = `${found.project.name}:`;
  const rows = Object.entries(values).map(([key, value]) => [
    key.startsWith(prefix) ? key.slice(prefix.length) : key,
    value,
  ]);
  writeData(context.stdout, `${tableLines([["KEY", "VALUE"], ...rows]).join("\n")}\n`);
}

/** Returns the value as a string. For a map or a list, also returns the parsed value as `objectValue`. */
function valuesOf(value: string) {
  const objectValue = parsedJson(value);
  return typeof objectValue === "object" && objectValue !== null ? { value, objectValue } : { value };
}

async function set(
  context: CommandContext,
  name: string,
  given: string | undefined,
  options: ConfigOptions,
): Promise<void> {
  const { key, path } = parsePlace(name, options.path === true);
  const isPassword = passwordKeys.includes(key);
  if (isPassword && options.secret !== true)
    throw inputError(`${key} must be a secret`, { hint: advice`run ${quorate("config", "set", "--secret", key)}` });
  const location = locate(context, options);
  const found = findStack(location);
  const engine = stackEngine(location, found);
  const stored = StackConfig.read(found.project, found.name);
  const { isFile, path: file } = stored;
  if (!isFile && !(await engine.exists()))
    throw inputError(`stack ${found.name} not found, and ${file} does not exist`, {
      hint: withSimilarStack(
        found,
        advice`run ${quorate("stack", "init", found.name)}, or select another stack with --stack`,
      ),
    });
  // Prompt for the passphrase before the value is read from the terminal.
  if (options.secret === true) await withPassphrase(location, found, stored.findSalt() === undefined);
  const value = given ?? (await readValue(context, key, isPassword));
  if (options.secret === true) await engine.setSecret({ key, path }, value);
  else
    await StackConfig.change(found.project, found.name, async (config) => {
      if (config.isSecret(key, path))
        throw inputError(`${name} is a secret in ${file}; refusing to replace it with plain text`, {
          hint: advice`pass --secret; to store plain text, first run ${quorate("config", "rm", ...(options.path === true ? ["--path"] : []), name)}`,
        });
      config.set(key, value, undefined, path);
      config.write();
    });
  const quorateKey = `quorate:${key}`;
  if (found.project.name !== "quorate" && isQuorateKey(quorateKey))
    context.stderr.write(
      `warning: ${name} was set for this project's program, but quorate reads ${quorateKey}\n  ${nextStepLine(`to configure quorate, set ${quorateKey} instead`)}\n`,
    );
}

/** Reads a value from standard input. A terminal does not show a password. */
async function readValue(context: CommandContext, key: string, isPassword: boolean): Promise<string> {
  if (!isPassword || context.stdin.isTTY !== true) return (await text(context.stdin)).replace(/\r?\n$/, "");
  const password = await askHidden(context, context.stderr, `Enter the value of ${key}: `);
  if (password === undefined || password === "") throw inputError("no password entered; nothing was changed");
  return password;
}

/** Checks whether `key` is a Quorate setting, by searching for it in schemas/stack.schema.json. */
function isQuorateKey(key: string): boolean {
  return readFileSync(join(packageRoot, "schemas/stack.schema.json"), "utf8").includes(`"${key}"`);
}

async function get(context: CommandContext, name: string, options: ConfigOptions): Promise<void> {
  const { key, path } = parsePlace(name, options.path === true);
  const location = locate(context, options);
  const found = findStack(location);
  const config = StackConfig.read(found.project, found.name);
  const entry = config.find(key, blinded, path);
  if (entry === undefined) {
    throw inputError(`${name} is not set in ${config.path}`, {
      hint: config.suggestKey(key) ?? advice`run ${quorate("config")} to list the keys that are set`,
    });
  }
  const { secret } = entry;
  let { value } = entry;
  if (secret) {
    const whole = (await stackEngine(location, found).config()).values[config.fullKey(key)];
    const part = path.length === 0 ? whole : path.reduce<unknown>(memberOf, structureOf(whole));
    value = typeof part === "string" ? part : JSON.stringify(part);
  }
  writeData(context.stdout, options.json === true ? renderResult({ name, ...valuesOf(value), secret }) : `${value}\n`);
}

async function remove(context: CommandContext, name: string, options: ConfigOptions): Promise<void> {
  const { key, path } = parsePlace(name, options.path === true);
  const found = findStack(locate(context, options));
  await StackConfig.change(found.project, found.name, async (config) => {
    if (config.remove(key, path)) config.write();
    // As in the Pulumi CLI, removing a key that is not set is not an error, so scripts can be rerun.
    else {
      const suggestion = config.suggestKey(key);
      context.stderr.write(`${name} is not set in ${config.path}: nothing was changed\n`);
      if (suggestion !== undefined) context.stderr.write(`  ${nextStepLine(suggestion)}\n`);
    }
  });
}

export function addConfigCommands(program: Command, context: CommandContext): void {
  const run = (work: Parameters<typeof runCommand>[1]) => runCommand(context, work);
  const withPath = (command: Command) =>
    withLocation(command).option("--path", "treat the key as a path into a map or list, such as a.b[0]");
  const config = program.command("config").description("manage stack configuration");
  withLocation(config.command("ls", { isDefault: true }).description("list configuration values (default)"))
    .option("--show-secrets", "show secret values in plain text")
    .option("-j, --json", "print the result as JSON")
    .addHelpText("after", "\nExample:\n  quorate config --stack prod")
    .action((options: ConfigOptions) => run(() => list(context, options)));
  withPath(
    config
      .command("get")
      .argument("<key>", "the configuration key, such as quorate:etcd")
      .description("print a configuration value; secrets are decrypted"),
  )
    .option("-j, --json", "print the result as JSON")
    .addHelpText("after", "\nExample:\n  quorate config get --path quorate:nodes.cp-0.access.host")
    .action((key: string, options: ConfigOptions) => run(() => get(context, key, options)));
  withPath(
    config
      .command("set")
      .argument("<key>", "the configuration key, such as quorate:etcd")
      .argument("[value]", "the new value (default: read from standard input)")
      .description("set a configuration value"),
  )
    .option("--secret", "encrypt the value with the stack's secrets provider")
    .addHelpText(
      "after",
      "\nExamples:\n  quorate config set --secret quorate:clientSecret < secret.txt\n" +
        "  quorate config set --path quorate:nodes.cp-0.access.host 10.0.0.10\n  quorate config set --path 'names[0]' first",
    )
    .action((key: string, value: string | undefined, options: ConfigOptions) =>
      run(() => set(context, key, value, options)),
    );
  withPath(
    config
      .command("rm")
      .argument("<key>", "the configuration key, such as quorate:etcd")
      .description("remove a configuration value"),
  )
    .addHelpText("after", "\nExample:\n  quorate config rm --path quorate:etcd.restore")
    .action((key: string, options: ConfigOptions) => run(() => remove(context, key, options)));
}
