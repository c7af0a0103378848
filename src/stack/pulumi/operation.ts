// Runs a preview, update, refresh or destroy with the Pulumi CLI, and reports it as the embedded engine would.

import { advice, quorate } from "../../core/advice";
import { inputError } from "../../core/errors";
import { quoteWord } from "../../core/quote";
import { type EventSink, message, StepTally } from "../../engine/events";
import { lacksRefreshMark, type ResourceState } from "../../engine/resource-state";
import { unknownTargetsText } from "../../engine/targets";
import { isComponentOrProvider, matchesTarget, packageOf, parseUrn } from "../../engine/urn";
import type { RunOptions, RunSummary } from "../stack-engine";
import { automate } from "./automation";
import { DeclarationReader, targetPattern } from "./declaration";
import { EventTranslator } from "./event-translator";
import { errorLine, type PulumiCli } from "./pulumi-cli";
import { ownResources } from "./stand-in";

export async function runOperation(
  cli: PulumiCli,
  recorded: readonly ResourceState[],
  options: RunOptions,
  sink: EventSink,
): Promise<RunSummary> {
  const { kind, previewOf = "up", targets = [] } = options;
  const operation = kind === "preview" ? previewOf : kind;
  const refresh = operation === "up" ? refreshFor(recorded, options.refresh) : options.refresh;
  const tally = new StepTally(operation === "refresh");
  if (operation === "destroy") refuseRealDeletes(cli, recorded, targets);
  const patterns = targetPatterns(options);
  const isNew =
    !recorded.some(({ type }) => packageOf(type) === "quorate") ||
    targets.some((target) => !recorded.some(({ urn }) => matchesTarget(urn, target)));
  if (operation === "up" && patterns.length > 0 && isNew) {
    const reader = new DeclarationReader(cli, recorded);
    // The run itself reports a failing program.
    await reader.read().catch(() => undefined);
    patterns.push(...[...reader.newComponents].map(targetPattern));
  }
  const flags = [`--parallel=${options.parallel}`, ...patterns.map((pattern) => `--target=${pattern}`)];
  if (refresh !== undefined && operation !== "refresh") flags.push(`--refresh=${refresh}`);
  if (kind === "up" || kind === "destroy") flags.push(`--continue-on-error=${options.continueOnError}`);
  const recordedUrns = recorded.map(({ urn }) => urn);
  const urns = new Set(recordedUrns);
  const translator = new EventTranslator((event) => {
    if ("step" in event) urns.add(event.step.urn);
    tally.add(event);
    sink(event);
  });
  const end = await automate(cli, { ...options, flags }, (event) => translator.handle(event));
  translator.flush();
  const isCancelled = options.signal?.aborted === true;
  let error: string | undefined;
  if (end.code !== 0) {
    const known = translator.hasReportedError ? undefined : cli.errorOf(end);
    if (known !== undefined) throw known;
    translator.failUnplanned(recordedUrns);
    if (isCancelled) error = `${kind === "up" ? "update" : kind} cancelled`;
    else if (!translator.hasReportedError) error = errorLine(end);
  } else if (translator.isComplete) error = unknownTargetsText(targets, [...urns]);
  else error = "the Pulumi CLI did not report the whole run, so its result is unknown";
  if (error !== undefined) sink(message("error", "", error));
  const totals = tally.read();
  const succeeded = end.code === 0 && error === undefined && !isCancelled && totals.failedCount === 0;
  return { ...totals, succeeded, isCancelled };
}

/** Without a refresh, the CLI would compare an unmarked resource only with the state, and report a broken cluster as unchanged. */
function refreshFor(recorded: readonly ResourceState[], requested: boolean | undefined): boolean | undefined {
  if (requested === true || !recorded.some(lacksRefreshMark)) return requested;
  if (requested === undefined && recorded.every((state) => isComponentOrProvider(state) || isOwn(state))) return true;
  throw inputError("an older Pulumi CLI wrote this state, so the nodes are read only if all resources are refreshed", {
    hint: advice`add --refresh to ${quorate("preview")} or ${quorate("up")}; for other commands, upgrade the Pulumi CLI and run ${quorate("refresh")} once`,
  });
}

function isOwn({ type }: ResourceState): boolean {
  return /^(quorate|pulumi|command:local):/.test(type);
}

function targetPatterns({ targets = [], onlyPackage, isNodeLimited }: RunOptions): string[] {
  if (onlyPackage === undefined && isNodeLimited !== true) return targets.map(targetPattern);
  if (targets.length === 0) return [ownResources];
  return targets.map((target) => {
    if (!target.startsWith("urn:pulumi:")) return `**quorate:index:*::${target}`;
    if (/(::|\$)quorate:index:\w+::/.test(target)) return targetPattern(target);
    throw inputError(`this run can change only Quorate's resources, and ${target} is not one of them`, {
      hint: "remove that --target",
    });
  });
}

/** `quorate destroy` promises to leave the nodes alone, and another provider's resource may be a node's machine. */
function refuseRealDeletes(cli: PulumiCli, recorded: readonly ResourceState[], targets: readonly string[]): void {
  const chosen = recorded
    .filter((state) => !isComponentOrProvider(state))
    .filter(({ urn }) => targets.length === 0 || targets.some((target) => matchesTarget(urn, target)));
  const others = chosen.filter((state) => !isOwn(state));
  // guard: destroy-other-providers
  if (others.length > 0)
    throw inputError("destroy would delete resources of other providers; nothing was changed", {
      problems: others.map(({ type, urn }) => `${type} ${parseUrn(urn).name}`),
      hint: `name Quorate's resources with --target; to really delete everything, run \`pulumi destroy --stack ${quoteWord(cli.name)}\``,
    });
}
