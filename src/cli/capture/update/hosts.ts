// `quorate capture --update` with an inventory or nodes: takes in a recovery that another tool has made, with its new hosts. It captures
// the cluster again, and records it in the stack's state if that changes no node.

import * as path from "node:path";
import {
  describeHostChanges,
  newClusterConsent,
  type Recovered,
  refuseReplacement,
} from "../../../control-plane/capture/recovered";
import type { DiscoveredControlPlane } from "../../../control-plane/converge/discover";
import { withLivePods } from "../../../control-plane/doctor/live-plan";
import { captureFiles } from "../../../control-plane/plan/changes/file-versions";
import { advice, quorate } from "../../../core/advice";
import { blockedError, inputError } from "../../../core/errors";
import { nextStepLine } from "../../../core/finding-text";
import { mapValues } from "../../../core/json";
import { quoteWord } from "../../../core/quote";
import { type FoundStack, findStack } from "../../../engine/stack";
import { observedNode } from "../../../nodes/observation";
import { captureByHealth } from "../../../project/capture/health";
import { renewal } from "../../../project/capture/protection";
import { declaredConfig } from "../../../project/captured-files";
import { hasHandWrittenProgram } from "../../../project/hand-written";
import { readManifestFiles, whyShared } from "../../../project/update/stack-files";
import { type RunResult, runResult } from "../../../reports/run-result";
import { exitCodes } from "../../../reports/text/verdict";
import { nodeObserver } from "../../../runs/open/observer";
import { stackEngine } from "../../../stack/choose-engine";
import { declaredControlPlanes } from "../../../stack/declared-control-planes";
import { type CommandContext, commandName, confirm, locate, renderResult } from "../../context";
import { type DeployOptions, preview, runAndRecord } from "../../engine/deploy";
import type { NodeOptions } from "../../options/nodes";
import { observeNamedNodes, prepareCapture } from "../prepare";
import type { UpdateOptions } from "./run";

type HostOptions = UpdateOptions & NodeOptions;

/** Returns the exit code. `given` replaces the observation of the named nodes. */
export async function updateHosts(
  context: CommandContext,
  options: HostOptions,
  given?: DiscoveredControlPlane,
): Promise<number> {
  const location = locate(context, options);
  const stack = findStack(location);
  const [own, ...others] = await declaredControlPlanes(location);
  if (
    own?.controlPlane.etcd === undefined ||
    others.length > 0 ||
    hasHandWrittenProgram(location) ||
    !isCaptured(stack)
  )
    throw inputError(`stack ${stack.name} is not laid out as a capture of a cluster with etcd; nothing was written`, {
      hint: advice`edit its hosts by hand, then run ${quorate("capture", "--update")} without --inventory and --node`,
    });
  const target = { ...options, cwd: stack.project.root, stack: stack.name, etcd: true, passphrase: location };
  const seen = given ?? (await observeNamedNodes(target));
  const [broken] = Object.keys(captureByHealth(seen).marks);
  // guard: update-hosts-of-broken-cluster
  if (broken !== undefined)
    throw blockedError(`node ${broken} is not healthy, or cannot be reached; nothing was written`, [], {
      hint: advice`finish the recovery, and make its edits in the inventory; ${quorate("doctor")} with the same hosts shows the fault`,
    });
  const history = { ...own.history(), lastDeclared: own.lastDeclared() };
  const recovered: Recovered = { declared: own.controlPlane, history, ...(await withLiveFiles(seen)) };
  refuseReplacement(recovered, stack.name);
  const write = await prepareCapture({ ...target, force: true, keepsSettings: true, seen });
  const print = (...lines: readonly string[]) => {
    if (options.json !== true) context.stdout.write(lines.map((line) => `${line}\n`).join(""));
  };
  const changes = describeHostChanges(recovered);
  const consent = newClusterConsent(recovered);
  print(
    `This is the cluster of stack ${stack.name}: its CAs, service account key and kube-system are unchanged.`,
    ...[...changes, ...(consent === undefined ? [] : ["etcd has a new cluster ID"])].map((line) => `  ${line}`),
    "The stack gets these hosts, and the manifests, files and certificates that they have now.",
  );
  const end = (verdict: string, exitCode: number, files: readonly string[] = []): number => {
    const about = `${stack.name} of ${stack.project.name}`;
    const details = { isWritten: files.length > 0, hosts: changes, written: files };
    print(verdict);
    if (options.json === true)
      context.stdout.write(renderResult(runResult({ command: "capture", about, verdict, exitCode, details })));
    return exitCode;
  };
  if (options.previewOnly === true) return end("Nothing was written.", exitCodes.asWanted);
  if (options.yes !== true && !(await confirm(context, "Write these changes to the declaration?")))
    return end("Nothing was written.", exitCodes.error);
  const { files, skipped } = write().written;
  print(...skipped.map((line) => `skipped: ${line}`));
  const accept = consent === undefined ? [] : [consent];
  if (isSettled(await record(context, { ...options, accept })))
    return end("The declaration and the stack's state are up to date.", exitCodes.asWanted, files);
  const up = [
    commandName(context.env),
    "up --stack",
    quoteWord(stack.name),
    ...accept.map((id) => `--accept ${quoteWord(id)}`),
  ].join(" ");
  return end(
    `The declaration was written, but the nodes still differ from it.\n${nextStepLine(up)}`,
    exitCodes.findings,
    files,
  );
}

/** A capture writes to fixed places, which no other stack may use. */
function isCaptured({ project, name }: FoundStack): boolean {
  const config = declaredConfig({ cwd: project.root, stack: name });
  const folder = path.join(project.root, "stacks", name, "manifests");
  return (
    config["quorate:manifests"] === `${name}/manifests` &&
    [undefined, `${name}/files`].includes(config["quorate:files"] as string) &&
    whyShared(project, name, folder, readManifestFiles(folder, [])) === undefined
  );
}

async function withLiveFiles(seen: DiscoveredControlPlane): Promise<Pick<Recovered, "live" | "observations">> {
  const controlPlane = { ...withLivePods(seen.controlPlane, seen.observations), certificates: renewal };
  const observations = await nodeObserver(undefined, seen.observations)(controlPlane, { withFileSearch: true });
  const nodes = mapValues(controlPlane.nodes, (node, name) => {
    const observed = observedNode(observations, name);
    return { ...node, files: observed ? captureFiles({ controlPlane, observations }, observed) : {} };
  });
  return { live: { ...controlPlane, nodes }, observations };
}

function isSettled({ plan, blockers, exitCode }: RunResult): boolean {
  return plan.length + blockers.length === 0 && exitCode === exitCodes.asWanted;
}

/** Runs an `up` that is bound to a plan without steps, so it only writes the state. Otherwise returns the preview. */
async function record(context: CommandContext, { stack, cwd, accept }: HostOptions): Promise<RunResult> {
  const deploy = { stack, cwd, accept, json: true, parallel: 1, continueOnError: false } as DeployOptions;
  const engine = stackEngine(locate(context, deploy));
  const { signal } = new AbortController();
  try {
    const before = await preview(context, deploy, engine, "up", signal);
    if (!isSettled(before.result)) return before.result;
    return (await runAndRecord(context, deploy, engine, "up", signal, before)).result;
  } finally {
    await engine.close();
  }
}
