// Asks the operator for the facts about a Cloud Foundry that neither the director nor an option has given.

import type { DiscoveredSettings } from "../../bosh/foundation";
import { askOrCancel } from "../ask-or-cancel";
import type { CommandContext } from "../context";
import { releasePattern } from "../options/foundation";

/** Returns the answers. A skipped question leaves its setting unknown. @throws RecoveryError "input" after ^C. */
export async function askForUnknown(
  context: CommandContext,
  known: DiscoveredSettings,
  isCfDeployment: boolean,
): Promise<DiscoveredSettings> {
  let answers: DiscoveredSettings = {};
  if (known.hasExternalLoadBalancer === undefined) {
    const isThere = await askYesOrNo(context, "Is a redundant external load balancer in front of the routers?");
    if (isThere !== undefined) answers = { hasExternalLoadBalancer: isThere };
  }
  if (known.blobstore === undefined) {
    const isExternal = await askYesOrNo(context, "Is the blobstore an external service, such as S3?");
    if (isExternal !== undefined) answers = { ...answers, blobstore: { kind: isExternal ? "external" : "internal" } };
  }
  if ((answers.blobstore ?? known.blobstore)?.kind === "internal") {
    const plan = await askFor(context, "Where is the restore plan for the internal blobstore?", "a link or title", /./);
    if (!/^(n|no|none)?$/i.test(plan))
      answers = { ...answers, blobstore: { kind: "internal-with-restore-plan", plan } };
  }
  if (known.release === undefined && !isCfDeployment) {
    const release = await askFor(context, "Which PAS or TAS release is this?", "such as 2.4", releasePattern);
    if (release !== "") answers = { ...answers, release };
  }
  return answers;
}

async function askYesOrNo(context: CommandContext, question: string): Promise<boolean | undefined> {
  const answer = await askFor(context, question, "yes or no", /^(y|yes|n|no)$/i);
  return answer === "" ? undefined : /^y/i.test(answer);
}

/** Repeats the question until the answer is valid or empty. */
async function askFor(context: CommandContext, question: string, format: string, valid: RegExp): Promise<string> {
  // After the end of input, no answer can arrive.
  while (context.stdin.readable) {
    const answer = await askOrCancel(context, `${question} (${format}; Enter to skip):`);
    if (answer === "" || valid.test(answer)) return answer;
  }
  return "";
}
