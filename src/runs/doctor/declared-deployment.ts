// Finds the BOSH deployment of a stack that has no nodes, such as a Cloud Foundry, for `quorate doctor`.

import { resolve } from "node:path";
import { z } from "zod";
import { type DirectorInput, directorField } from "../../bosh/director-declaration";
import { foundationSchema } from "../../bosh/foundation";
import { advice, quorate } from "../../core/advice";
import { inputError } from "../../core/errors";
import { objectAt, textAt } from "../../core/json";
import type { ResourceState } from "../../engine/resource-state";
import { wireInputsOf } from "../../stack/recorded-control-plane";
import type { RecordedStack } from "../../stack/stack-engine";
import { maskSecrets, unwrapProperties } from "../state/property-value";
import { maskSecretProperties } from "../state/verbose-secrets";
import type { NamedDeployment } from "./deployment";

/**
 * Returns undefined if the stack has no deployment. Uses the state if the program failed, and `declared` is therefore undefined.
 * @throws RecoveryError "input" if it is not clear which deployment to check.
 */
export function declaredDeployment(
  stack: RecordedStack,
  declared: readonly ResourceState[] | undefined,
): NamedDeployment | undefined {
  const resources = declared ?? stack.checkpoint.resources;
  for (const resource of resources) maskSecretProperties(wireInputsOf(resource));
  const inputsOf = (name: string) =>
    resources
      .filter(({ type }) => type === `quorate:index:${name}`)
      .map((state) => unwrapProperties(wireInputsOf(state)));
  const foundations = inputsOf("Foundation");
  const deployments = inputsOf("BoshDeployment");
  const all = [...foundations, ...deployments];
  const deployment = textAt(all[0]?.value, "deployment");
  if (deployment === undefined) return undefined;
  const hint = advice`run ${quorate("preview")}, or name one deployment with --deployment`;
  if (foundations.length > 1 || deployments.length > 1 || all.some(({ value }) => value.deployment !== deployment))
    throw inputError(`stack ${stack.name} declares several BOSH deployments`, { hint });
  if (all.some(({ unknownPaths }) => unknownPaths.length > 0))
    throw inputError(`the deployment of stack ${stack.name} depends on values that are not known yet`, { hint });
  const [foundation] = foundations;
  return {
    deployment,
    director: resolveCaPath(directorField.parse(all[0]?.value.director), stack.project.programDirectory),
    declared: {
      foundation: foundation && z.object(foundationSchema.shape).parse(foundation.value),
      quorumGroups: deployments[0] && Object.keys(objectAt(deployments[0].value, "quorumGroups")),
      isFromState: declared === undefined,
      mask: (text) => (foundation === undefined ? text : maskSecrets(text, foundation)),
    },
  };
}

/** Resolves a relative path against the program's directory, as the plugin does. */
function resolveCaPath(director: DirectorInput, directory: string): DirectorInput {
  const { caCert } = director;
  if (caCert === undefined || caCert.includes("BEGIN") || caCert.startsWith("~/")) return director;
  return { ...director, caCert: resolve(directory, caCert) };
}
