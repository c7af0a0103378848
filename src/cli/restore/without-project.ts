// `quorate restore` with node options: derives a private project with the code of `init`, and runs the ordinary restore in it.

import * as fs from "node:fs";
import * as path from "node:path";
import { beforePowerOn } from "../../control-plane/converge/dead-machines";
import { type ControlPlaneDeclaration, overrideProbeTimeout } from "../../control-plane/declaration";
import { inputError } from "../../core/errors";
import { nextStepLine } from "../../core/finding-text";
import { printable } from "../../core/printable";
import { quoteWord } from "../../core/quote";
import { createStack } from "../../engine/stack";
import { resolveMembers } from "../../etcd/settings";
import { exitCodes } from "../../reports/text/verdict";
import { type Derivation, deriveControlPlane } from "../../runs/restore/derive";
import { DerivedProject, derivedStack } from "../../runs/restore/derived-project";
import { openWithConsent } from "../backup/source-consents";
import { prepareCapture } from "../capture/prepare";
import { ask, type CommandContext, commandName, hasTerminal, locate, requireConsent } from "../context";
import { nodeArguments, nodesToExamine } from "../doctor/nodes";
import { markProjectless } from "../error-hint";
import { requireEmptyDirectory } from "../init";
import type { ProjectlessOptions, RestoreOptions } from "./options";
import { restore } from "./run";

type Print = (...lines: readonly string[]) => void;

/** Returns the exit code. */
export async function restoreWithoutProject(
  context: CommandContext,
  options: RestoreOptions,
  given: ProjectlessOptions,
): Promise<number> {
  requireSource(options);
  if (options.previewOnly !== true) requireConsent(context, options, "restore");
  const cwd = path.resolve(context.cwd, options.cwd ?? ".");
  const kept = given.keepProject === undefined ? undefined : path.resolve(cwd, given.keepProject);
  // An earlier run of the same command may have written it.
  if (kept !== undefined && !isProject(kept)) requireEmptyDirectory(kept);
  const output = options.json === true ? context.stderr : context.stdout;
  const print: Print = (...lines) => void output.write(`${printable(lines.join("\n"))}\n`);

  const { nodes } = await nodesToExamine(context, { ...options, ...given });
  markProjectless(context, nodeArguments(given, nodes));
  const unfinished = DerivedProject.findUnfinished(context.env, nodes);
  unfinished?.resume(Date.now());
  if (unfinished !== undefined) print(`Using the declaration of the unfinished restore, in ${unfinished.folder}`, "");
  const { opened, ...consented } = await openWithConsent(context, "restore", options, async (consents) =>
    unfinished
      ? { project: unfinished, dead: [] as readonly string[] }
      : writeDerived(context, { ...options, consents }, given, nodes, print),
  );
  const { project, dead } = opened;
  const quorate = commandName(context.env);
  const living = given.node.filter((value) => !dead.includes(value.split("=")[0] ?? ""));
  const nodeOptions = nodeArguments({ ...given, node: living }, nodes);
  const exitCode = await restore(
    { ...context, env: { ...context.env, ...project.environment } },
    {
      ...options,
      ...consented,
      projectDirectory: project.folder,
      stack: derivedStack,
      derived: { nodeOptions },
    },
  );
  const progress = project.progress();
  const mayAsk = progress === "finished" && options.yes !== true && hasTerminal(context);
  const folder = kept ?? (mayAsk ? await askForDirectory(context, cwd) : undefined);
  if (progress !== "unused" && dead.length > 0) print(nextStepLine(beforePowerOn(dead)));
  if (folder !== undefined) await keep(context, project, folder, print);
  else if (progress === "finished")
    print(nextStepLine(`to monitor and back up this cluster, run \`${quorate} init DIR ${nodeOptions}\``));
  if (progress === "unused") project.remove();
  if (exitCode !== exitCodes.asWanted && folder === undefined)
    print("If a step above needs a project, such as `up`, add --keep-project DIR to this command to get one.");
  if (exitCode === exitCodes.unreachable && progress === "unused")
    print("If a machine is gone for good, leave its node out.");
  return exitCode;
}

function requireSource({ backup, snapshot, survivor, dataDir, store, finish, goBack }: RestoreOptions): void {
  if ((backup ?? snapshot ?? survivor ?? dataDir ?? store ?? finish ?? goBack) !== undefined) return;
  throw inputError("a restore without a project needs a source", {
    hint: "pass --snapshot FILE, --survivor NODE, --data-dir NODE:DIR, a backup's directory, or --store",
  });
}

async function writeDerived(
  context: CommandContext,
  options: RestoreOptions,
  given: ProjectlessOptions,
  nodes: ControlPlaneDeclaration,
  print: Print,
): Promise<{ readonly project: DerivedProject; readonly dead: readonly string[] }> {
  const derivation = await deriveControlPlane(context, options, overrideProbeTimeout(nodes, options.probeTimeout));
  const project = DerivedProject.create(context.env, nodes);
  try {
    const write = await prepareCapture({
      ...given,
      cwd: project.folder,
      stack: derivedStack,
      etcd: true,
      files: false,
      passphrase: { env: project.environment },
      certificates: derivation.getsCaKey ? "always" : true,
      ifBroken: "restore",
      seen: derivation.seen,
    });
    const { written, doubts } = write();
    await createStack({ cwd: project.folder, stack: derivedStack, env: { ...context.env, ...project.environment } });
    print(
      ...declarationLines(derivation, written.files),
      ...doubts,
      ...written.skipped.map((line) => `skipped: ${line}`),
      "",
    );
    return { project, dead: derivation.dead ?? [] };
  } catch (error) {
    project.remove();
    throw error;
  }
}

function declarationLines({ seen: { controlPlane }, origin }: Derivation, files: readonly string[]): readonly string[] {
  const { etcd, nodes } = controlPlane;
  const members = etcd === undefined ? [] : resolveMembers(etcd);
  const lines = Object.entries(nodes).map(([node, { services }]) => {
    const member = members.find((other) => other.node === node);
    const pods = files
      .filter((file) => ["manifests", node].includes(path.basename(path.dirname(file))))
      .map((file) => path.basename(file, ".yaml"));
    const parts = [
      member &&
        `etcd member ${member.name} at ${member.peerUrl} (${etcd?.runner.kind}), data in ${member.dataDirectory}`,
      pods.length > 0 && `pods ${pods.join(", ")}`,
      Object.keys(services).length > 0 && `services ${Object.keys(services).join(", ")}`,
    ];
    return `  ${node}: ${parts.filter(Boolean).join("; ")}`;
  });
  return [`Declaration derived from ${origin}:`, ...lines];
}

function isProject(folder: string): boolean {
  return fs.existsSync(path.join(folder, "Pulumi.yaml"));
}

async function askForDirectory(context: CommandContext, cwd: string): Promise<string | undefined> {
  for (;;) {
    const answer = await ask(context, "To keep this declaration as a project, enter a new directory (or press Enter):");
    if (answer === "") return undefined;
    const folder = path.resolve(cwd, answer.replace(/^~(?=\/)/, context.env.HOME ?? "~"));
    if (!fs.existsSync(folder)) return folder;
    context.stdout.write(`${folder} already exists\n`);
  }
}

async function keep(context: CommandContext, project: DerivedProject, folder: string, print: Print): Promise<void> {
  const quorate = commandName(context.env);
  if (isProject(folder)) {
    print(`${folder} is already a project, and was left unchanged`);
    return;
  }
  if (!(await project.copyTo(folder, locate(context, { cwd: folder })))) {
    print(
      `The declaration was not saved in ${folder}: a manifest contains a credential, and there is no passphrase to encrypt it`,
      nextStepLine(
        `set PULUMI_CONFIG_PASSPHRASE, then run \`${quorate} init ${quoteWord(folder)}\` with the same nodes`,
      ),
    );
    return;
  }
  const steps = [`cd ${quoteWord(folder)}`, `${quorate} stack init ${derivedStack}`, `${quorate} capture --update`];
  print(
    `The declaration was saved as a project in ${folder}`,
    nextStepLine(`once the cluster is healthy: ${steps.join(" && ")}`),
  );
}
