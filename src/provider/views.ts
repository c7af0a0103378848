// Shows the drifted parts of a resource as rows of `pulumi preview`, through Pulumi's view resources. Views are published only in
// previews, so they never reach the state: see docs/decisions/0054-views-exist-only-in-previews.md.

import { credentials, Metadata } from "@grpc/grpc-js";
import type { CreateRequest, UpdateRequest } from "@pulumi/pulumi/proto/provider_pb";
import { type JsonObject, mapStrings } from "../core/json";
import { printable } from "../core/printable";
import type { DriftedPart } from "../runs/state/drifted-part";
import { structOf } from "../wire/struct";

const summariesMax = 3;
const timeoutMs = 10_000;

/**
 * Publishes one row for each part. Several entries for one part are merged. Does nothing if the engine has no views, and ignores a
 * failure, because the log has the same differences.
 */
export async function publishViews(
  request: CreateRequest | UpdateRequest,
  resource: string,
  parts: readonly DriftedPart[],
  mask: (text: string) => string,
): Promise<void> {
  const address = request.getResourceStatusAddress();
  if (address === "" || parts.length === 0) return;
  // Loaded only for a preview that has found drift under the Pulumi CLI.
  const { ResourceStatusClient } =
    require("@pulumi/pulumi/proto/resource_status_grpc_pb") as typeof import("@pulumi/pulumi/proto/resource_status_grpc_pb");
  const { PublishViewStepsRequest, ViewStep, ViewStepState } =
    require("@pulumi/pulumi/proto/resource_status_pb") as typeof import("@pulumi/pulumi/proto/resource_status_pb");
  const shown = (text: string): string => printable(mask(text));
  const steps = mergeParts(parts).map((part) => {
    const type = `quorate:view:${part.type}`;
    // Pulumi computes a row's own short diff only from a stored state, so the name carries it.
    const name = shown(`${resource}/${part.name} [${part.summary}]`);
    const details = Object.entries(part.details).map(([key, value]) => [shown(key), mapStrings(value, shown)]);
    const state = new ViewStepState()
      .setType(type)
      .setName(name)
      .setInputs(structOf(Object.fromEntries(details)));
    return new ViewStep().setOp(ViewStep.Op.UPDATE).setType(type).setName(name).setNew(state);
  });
  const client = new ResourceStatusClient(address, credentials.createInsecure(), { "grpc.enable_http_proxy": 0 });
  const published = new PublishViewStepsRequest().setToken(request.getResourceStatusToken()).setStepsList(steps);
  const deadline = Date.now() + timeoutMs;
  await new Promise((resolve) => client.publishViewSteps(published, new Metadata(), { deadline }, resolve));
  client.close();
}

function mergeParts(parts: readonly DriftedPart[]): readonly DriftedPart[] {
  const keyOf = ({ type, name }: DriftedPart): string => `${name} ${type}`;
  const distinct = [...new Map(parts.map((part) => [keyOf(part), part]))].sort(([a], [b]) => (a < b ? -1 : 1));
  return distinct.map(([key, part]) => {
    const own = parts.filter((other) => keyOf(other) === key);
    const summaries = [...new Set(own.map(({ summary }) => summary))];
    const more = summaries.length > summariesMax ? ["..."] : [];
    const details: JsonObject = Object.assign({}, ...own.map((entry) => entry.details));
    return { ...part, summary: [...summaries.slice(0, summariesMax), ...more].join(", "), details };
  });
}
