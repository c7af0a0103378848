// Changed properties as the response to Pulumi's Diff call.

import * as wire from "@pulumi/pulumi/proto/provider_pb";
import type { PropertyChange } from "../core/property-diff";

export function diffResponse(changes: readonly PropertyChange[]): wire.DiffResponse {
  const { DIFF_SOME, DIFF_NONE } = wire.DiffResponse.DiffChanges;
  const { ADD, DELETE, UPDATE } = wire.PropertyDiff.Kind;
  const response = new wire.DiffResponse().setChanges(changes.length > 0 ? DIFF_SOME : DIFF_NONE);
  const roots = changes.map((change) => /^[^.[]+/.exec(change.path)?.[0] ?? change.path);
  response.setDiffsList([...new Set(roots)]).setHasdetaileddiff(true);
  // The engine looks both values up at one path, so a value that has also moved is a deletion and an addition.
  const deleted = new Set(
    changes.filter((one) => one.observed !== undefined).map((one) => one.observedPath ?? one.path),
  );
  const added = new Set(changes.filter((one) => one.desired !== undefined).map((one) => one.path));
  for (const path of new Set([...deleted, ...added])) {
    const kind = !deleted.has(path) ? ADD : added.has(path) ? UPDATE : DELETE;
    response.getDetaileddiffMap().set(path, new wire.PropertyDiff().setKind(kind));
  }
  return response;
}
