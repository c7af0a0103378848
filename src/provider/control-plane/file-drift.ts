// Shows the drift of files as a difference in the inputs. Unlike a Pod, a file keeps its declared content during a refresh, and only the
// names of the changed keys are recorded. So nothing that was typed into a live file becomes a value in the state.

import type { Plan } from "../../control-plane/control-plane-plan";
import { isJsonObject, type JsonObject, mapValues, objectAt } from "../../core/json";
import type { PropertyChange } from "../../core/property-diff";
import { type FileDrift, isFileDrift } from "../../nodes/files/drift";

const summariesMax = 10;

/** Sets `fileDrift` on each node that has drifted files, and removes it from the others. */
export function withFileDrift(inputs: JsonObject, { drifts }: Plan): JsonObject {
  const nodes = mapValues(objectAt(inputs, "nodes"), (node, name) => {
    if (!isJsonObject(node)) return node;
    const { fileDrift: _earlier, ...declared } = node;
    const own = drifts.filter(isFileDrift).filter((drift) => drift.node === name);
    const entries = own.map(({ path }) => {
      const differences = own.filter((drift) => drift.path === path).flatMap(summariesOf);
      const shown = differences.slice(0, summariesMax);
      return [path, [...shown, ...(differences.length > shown.length ? ["..."] : [])].join(", ")];
    });
    return own.length === 0 ? declared : { ...declared, fileDrift: Object.fromEntries(entries) };
  });
  return { ...inputs, nodes };
}

const summaries: Readonly<Record<FileDrift["kind"], string>> = {
  "file-differs": "~content",
  "file-attributes": "~attributes",
  "file-missing": "missing",
  "file-stray": "stray file",
  "file-pending": "not confirmed",
};

/** Returns at least one summary. A key has Pulumi's sign for what `up` does to it, such as "~staticPodPath". */
function summariesOf(drift: FileDrift): readonly string[] {
  const changes = "changes" in drift ? drift.changes : [];
  if (changes.length === 0) return [summaries[drift.kind]];
  return changes.map((change) => `${signOf(change)}${change.path || "content"}`);
}

function signOf({ observed, desired }: PropertyChange): string {
  if (observed === undefined) return "+";
  return desired === undefined ? "-" : "~";
}
