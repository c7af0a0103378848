// Renders the shell commands of the step that archives certificates and keys.

import { renderTemplate } from "../../core/template";
import { type CollectPkiStep, collectPki } from "../steps/collect-pki";

/** Returns the step's commands, to run as root on its node. They form one subshell that stops at the first failure. */
export function renderPkiStep(step: CollectPkiStep): string {
  return renderTemplate(`certificates/steps/${step.kind}`, { ...step, ...collectPki.variables(step) });
}
