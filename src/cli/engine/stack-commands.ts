// `quorate stack init | select | ls | export | import | output | rm`, and `quorate cancel`.

import { createReadStream, writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { text } from "node:stream/consumers";
import type { Command } from "commander";
import { advice, quorate } from "../../core/advice";
import { inputError } from "../../core/errors";
import { readSelectedStack, writeSelectedStack } from "../../engine/project";
import { type PropertyMap, withoutSecrets } from "../../engine/property-value";
import { findProject, findStack, missingStackError, withSimilarStack } from "../../engine/stack";
import { stackType } from "../../engine/urn";
import { stackEngine, stackNames } from "../../stack/choose-engine";
import {
  type CommandContext,
  confirm,
  type LocationOptions,
  locate,
  renderResult,
  requireConsent,
  runCommand,
  withLocation,
} from "../context";
import { writeData } from "../screen";
import { maskMap, renderInline, renderValue } from "./display/values";

type Json = Readonly<Record<string, unknown>>;

interface StackOptions extends LocationOptions {
  readonly json?: boolean;
  readonly yes?: boolean;
  readonly force?: boolean;
  readonly file?: string;
  readonly showSecrets?: boolean;
  readonly create?: boolean;
}

async function init(context: CommandContext, name: string, options: StackOptions): Promise<void> {
  const location = locate(context, options, name);
  const created = findStack(location);
  await stackEngine(location, created).create();
  writeSelectedStack(created.project, context.env, created.reference ?? created.name);
  context.stdout.write(`Created stack '${created.name}'\n`);
}

async function select(context: CommandContext, name: string, options: StackOptions): Promise<void> {
  const found = findStack(locate(context, options, name));
  const engine = stackEngine(locate(context, options, name), found);
  if (!(await engine.exists())) {
    if (options.create === true) return init(context, name, options);
    throw inputError(`stack ${name} of project ${found.project.name} not found in ${found.backend.url}`, {
      hint: withSimilarStack(found, advice`create it with ${quorate("stack", "init", name)}`, await engine.list()),
    });
  }
  writeSelectedStack(found.project, context.env, found.reference ?? found.name);
}

async function list(context: CommandContext, options: StackOptions): Promise<void> {
  const { project, backend } = findProject(locate(context, options));
  const current = readSelectedStack(project, context.env);
  const stacks = (await stackNames(locate(context, options))).map((name) => ({
    name,
    current: name.split("/").at(-1) === current,
  }));
  if (options.json === true) context.stdout.write(renderResult(stacks));
  else for (const stack of stacks) context.stdout.write(`${stack.name}${stack.current ? "*" : ""}\n`);
  // Write to stderr, so that scripts do not mistake the message for a stack name.
  if (stacks.length === 0) context.stderr.write(`project ${project.name} has no stacks in ${backend.url}\n`);
}

async function exportState(context: CommandContext, options: StackOptions): Promise<void> {
  const json = await stackEngine(locate(context, options)).exportState();
  if (options.file === undefined) writeData(context.stdout, json);
  else writeFileSync(resolve(context.cwd, options.file), json, { mode: 0o600 });
}

const exportFirst = advice`use a file written by ${quorate("stack", "export")}`;

async function importState(context: CommandContext, options: StackOptions): Promise<void> {
  const engine = stackEngine(locate(context, options));
  let given: string;
  try {
    given = await text(
      options.file === undefined ? context.stdin : createReadStream(resolve(context.cwd, options.file)),
    );
  } catch (cause) {
    throw inputError(`could not read ${options.file ?? "standard input"}`, {
      cause,
      hint: exportFirst,
    });
  }
  let exported: Json;
  try {
    exported = Object(JSON.parse(given)) as Json;
  } catch (cause) {
    throw inputError("the state to import is not valid JSON", { cause, hint: exportFirst });
  }
  if (exported.deployment === undefined)
    throw inputError('the state to import has no "deployment" field', { hint: exportFirst });
  await engine.importState(given);
  context.stdout.write("Import complete.\n");
}

async function output(context: CommandContext, name: string | undefined, options: StackOptions): Promise<void> {
  const stack = await stackEngine(locate(context, options)).state();
  const root = stack.checkpoint.resources.find(({ type }) => type === stackType);
  const recorded = root?.outputs ?? {};
  const outputs = (options.showSecrets === true ? withoutSecrets(recorded) : recorded) as PropertyMap;
  if (name !== undefined && !Object.hasOwn(outputs, name)) {
    throw inputError(`stack ${stack.name} has no output ${name}`, {
      hint: `available outputs: ${Object.keys(outputs).join(", ") || "none"}`,
    });
  }
  if (options.json === true) {
    const masked = maskMap(outputs);
    context.stdout.write(renderResult(name === undefined ? masked : masked[name]));
    return;
  }
  if (name !== undefined) {
    const value = outputs[name] ?? null;
    const plain = typeof value === "string" ? value : (renderInline(value) ?? JSON.stringify(maskMap({ value }).value));
    writeData(context.stdout, `${plain}\n`);
    return;
  }
  const width = Math.max(0, ...Object.keys(outputs).map((key) => key.length));
  for (const key of Object.keys(outputs).sort()) {
    context.stdout.write(`${key.padEnd(width)}  ${renderValue(outputs[key], 0, " ").join("\n")}\n`);
  }
}

async function remove(context: CommandContext, name: string | undefined, options: StackOptions): Promise<number> {
  const engine = stackEngine(locate(context, options, name));
  const found = await engine.state();
  const count = found.checkpoint.resources.length;
  if (count > 0 && options.force !== true) {
    throw inputError(`stack ${found.name} still has ${count} ${count === 1 ? "resource" : "resources"}`, {
      hint: advice`run ${quorate("destroy")} first, or pass --force to remove the stack anyway`,
    });
  }
  requireConsent(context, options, "stack rm");
  if (options.yes !== true && !(await confirm(context, `Remove stack ${found.name}?`))) return 1;
  const backup = (await engine.remove()) ? "; its last state is kept as a .bak file" : "";
  if (readSelectedStack(found.project, context.env) === found.name) {
    writeSelectedStack(found.project, context.env, undefined);
  }
  context.stdout.write(`Stack '${found.name}' has been removed${backup}\n`);
  return 0;
}

async function cancel(context: CommandContext, name: string | undefined, options: StackOptions): Promise<number> {
  const found = findStack(locate(context, options, name));
  const engine = stackEngine(locate(context, options, name), found);
  if (!(await engine.exists())) throw missingStackError(found);
  requireConsent(context, options, "cancel");
  if (options.yes !== true && !(await confirm(context, `Remove the locks of stack ${found.name}?`))) return 1;
  const removed = await engine.cancel();
  for (const line of removed) context.stdout.write(`${line}\n`);
  if (removed.length === 0) context.stdout.write(`stack ${found.name} is not locked\n`);
  return 0;
}

export function addStackCommands(program: Command, context: CommandContext): void {
  const run = (work: Parameters<typeof runCommand>[1]) => runCommand(context, work);
  const stack = program.command("stack").description("manage stacks and their state");
  withLocation(
    stack
      .command("init")
      .argument("<name>", "name of the new stack")
      .description("create an empty stack and select it"),
  )
    .addHelpText("after", "\nExample:\n  PULUMI_CONFIG_PASSPHRASE=... quorate stack init prod")
    .action((name: string, options: StackOptions) => run(() => init(context, name, options)));
  withLocation(
    stack
      .command("select")
      .argument("<stack>", "name of the stack")
      .description("set the default stack for other commands"),
  )
    .option("-c, --create", "create the stack if it does not exist")
    .action((name: string, options: StackOptions) => run(() => select(context, name, options)));
  withLocation(stack.command("ls").description("list the project's stacks"))
    .option("-j, --json", "print the result as JSON")
    .action((options: StackOptions) => run(() => list(context, options)));
  withLocation(stack.command("export").description("export the stack's state; secrets stay encrypted"))
    .option("--file <path>", "write to a file instead of standard output")
    .addHelpText("after", "\nExample:\n  quorate stack export --file prod.json")
    .action((options: StackOptions) => run(() => exportState(context, options)));
  withLocation(stack.command("import").description("replace the stack's state with an exported state"))
    .option("--file <path>", "read from a file instead of standard input")
    .action((options: StackOptions) => run(() => importState(context, options)));
  withLocation(
    stack.command("output").argument("[name]", "print only this output").description("show the stack's outputs"),
  )
    .option("-j, --json", "print the result as JSON")
    .option("--show-secrets", "show secret values in plain text")
    .action((name: string | undefined, options: StackOptions) => run(() => output(context, name, options)));
  withLocation(
    stack
      .command("rm")
      .argument("[stack]", "the same as --stack")
      .description("remove a stack but keep its config file"),
  )
    .option("-y, --yes", "skip the confirmation prompt; required without a terminal")
    .option("--force", "remove the stack even if it still has resources")
    .action((name: string | undefined, options: StackOptions) => run(() => remove(context, name, options)));
  withLocation(
    program
      .command("cancel")
      .argument("[stack]", "the same as --stack")
      .description("remove stack locks left by an interrupted run"),
  )
    .option("-y, --yes", "skip the confirmation prompt; required without a terminal")
    .addHelpText("after", "\nExample:\n  quorate cancel prod --yes")
    .action((name: string | undefined, options: StackOptions) => run(() => cancel(context, name, options)));
}
