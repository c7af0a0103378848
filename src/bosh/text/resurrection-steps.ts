// Describes each resurrector change as a step, with its reason and the equivalent `bosh` command.

import { unreachable } from "../../core/errors";
import type { PlannedStep } from "../../core/planned-step";
import { quoteWord } from "../../core/quote";
import { parseYamlText } from "../../core/yaml-text";
import type { ResurrectionDrift } from "../plan/resurrection";
import { renderRules } from "../resurrection";

/** `reason` is a complete sentence that describes the difference. */
type ResurrectionStep = Required<Pick<PlannedStep, "kind" | "subject" | "title" | "reason" | "command">>;

export function resurrectionStep(drift: ResurrectionDrift): ResurrectionStep {
  switch (drift.kind) {
    case "switch": {
      const [found, wanted] = drift.wantedOn ? ["off", "on"] : ["on", "off"];
      return {
        kind: "setResurrection",
        subject: wanted,
        title: `turn the resurrector ${wanted} for every deployment`,
        reason: `the resurrector is ${found} for all deployments, but is declared ${wanted}`,
        command: `bosh -n update-resurrection ${wanted}`,
      };
    }
    case "config-missing":
    case "config-differs": {
      const { name, rules } = drift;
      const isMissing = drift.kind === "config-missing";
      // Use JSON, which is valid YAML, so that the command fits on one line and can be copied from a plan.
      const content = JSON.stringify(parseYamlText(renderRules(rules)));
      return {
        kind: "writeResurrectionConfig",
        subject: name,
        title: `${isMissing ? "write" : "replace"} the resurrection config '${name}'`,
        reason: `the resurrection config '${name}' ${isMissing ? "is missing" : "differs from the declaration"}`,
        command: `printf %s ${quoteWord(content)} | bosh -n update-config --type=resurrection --name=${quoteWord(name)} /dev/stdin`,
      };
    }
    case "pause-left":
      return {
        kind: "removeResurrectionConfig",
        subject: drift.name,
        title: `remove the leftover pause '${drift.name}'`,
        reason: `an interrupted repair left the pause '${drift.name}' behind`,
        command: `bosh -n delete-config --type=resurrection --name=${quoteWord(drift.name)}`,
      };
    default:
      return unreachable(drift);
  }
}
