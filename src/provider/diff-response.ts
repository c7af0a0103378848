// Converts property changes to the response for Pulumi's Diff call.

import * as wire from "@pulumi/pulumi/proto/provider_pb";
import type { PropertyChange } from "../core/property-diff";
import { problemsOutput } from "./problems";

/** Returns the difference of an unhealthy resource whose inputs are as declared: an update would remove the output `problems`. */
export function problemsResponse(): wire.DiffResponse {
  const response = diffResponse([], true).setDiffsList([problemsOutput]);
  response.getDetaileddiffMap().set(problemsOutput, new wire.PropertyDiff().setKind(wire.PropertyDiff.Kind.DELETE));
  return response;
}

export function diffResponse(changes: readonly PropertyChange[], needsUpdate = changes.length > 0): wire.DiffResponse {
  const { DIFF_SOME, DIFF_NONE } = wire.DiffResponse.DiffChanges;
  const { ADD, DELETE, UPDATE } = wire.PropertyDiff.Kind;
  const response = new wire.DiffResponse().setChanges(needsUpdate ? DIFF_SOME : DIFF_NONE);
  const roots = changes.map((change) => /^[^.[]+/.exec(change.path)?.[0] ?? change.path);
  response.setDiffsList([...new Set(roots)]).setHasdetaileddiff(true);
  // The engine looks up the old and the new value at the same path. If a changed value has also moved to another path, report it as a
  // deletion at the old path and an addition at the new path.
  const deleted = new Set(
    changes.filter((change) => change.observed !== undefined).map((change) => change.observedPath ?? change.path),
  );
  const added = new Set(changes.filter((change) => change.desired !== undefined).map((change) => change.path));
  for (const path of new Set([...deleted, ...added])) {
    let kind = ADD;
    if (deleted.has(path)) kind = added.has(path) ? UPDATE : DELETE;
    response.getDetaileddiffMap().set(path, new wire.PropertyDiff().setKind(kind).setInputdiff(true));
  }
  return response;
}
