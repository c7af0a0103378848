// Builds and parses the plugin requests and responses that several calls share.

import * as messages from "@pulumi/pulumi/proto/provider_pb";
import type { Struct } from "google-protobuf/google/protobuf/struct_pb";
import { type PropertyMap, parseStruct, renderStruct } from "../property-value";
import type {
  DiffCall,
  DiffKind,
  PropertyDiff,
  ProviderCheckResult,
  ProviderDiffResult,
  ProviderOutcome,
} from "../provider";
import { isProviderType, parseUrn } from "../urn";

/** Indexed by the protocol's enum value. */
const diffKinds: readonly DiffKind[] = ["add", "add-replace", "delete", "delete-replace", "update", "update-replace"];
const diffChanges: readonly ProviderDiffResult["changes"][] = ["unknown", "none", "some"];

export function renderDiff(call: DiffCall, keepSecrets: boolean): messages.DiffRequest {
  const { name, type } = parseUrn(call.urn);
  const request = new messages.DiffRequest().setUrn(call.urn).setName(name).setType(type);
  // The diff request for a provider resource has no id.
  if (!isProviderType(type)) request.setId(call.id);
  request.setOlds(renderStruct(call.oldOutputs, { keepSecrets }));
  request.setOldInputs(renderStruct(call.oldInputs, { keepSecrets }));
  request.setNews(renderStruct(call.newInputs, { keepSecrets }));
  return request.setIgnorechangesList([...call.ignoreChanges]);
}

/** Parses a check response. Uses `fallback` if the response has no inputs. */
export function parseCheckResponse(response: messages.CheckResponse, fallback: PropertyMap): ProviderCheckResult {
  return {
    inputs: response.hasInputs() ? parseStruct(response.getInputs()) : fallback,
    failures: response.getFailuresList().map((failure) => ({
      property: failure.getProperty(),
      reason: failure.getReason(),
    })),
  };
}

export function parseDiffResponse(response: messages.DiffResponse): ProviderDiffResult {
  const detailed = new Map<string, PropertyDiff>();
  for (const [path, diff] of response.getDetaileddiffMap().entries()) {
    detailed.set(path, { kind: diffKinds[diff.getKind()] ?? "update", inputDiff: diff.getInputdiff() });
  }
  return {
    changes: diffChanges[response.getChanges()] ?? "unknown",
    changedKeys: response.getDiffsList(),
    replaceKeys: response.getReplacesList(),
    deleteBeforeReplace: response.getDeletebeforereplace(),
    detailedDiff: response.getHasdetaileddiff() ? detailed : undefined,
  };
}

/** The fields of create, read and update responses and of partial failure details. Each message has a subset of them. */
export interface OutcomeMessage {
  getId?(): string;
  getProperties(): Struct | undefined;
  hasInputs?(): boolean;
  getInputs?(): Struct | undefined;
  getRefreshBeforeUpdate(): boolean;
  getReasonsList?(): readonly string[];
}

export function parseOutcome(message: OutcomeMessage): ProviderOutcome {
  return {
    id: message.getId?.() ?? "",
    outputs: parseStruct(message.getProperties()),
    inputs: message.hasInputs?.() ? parseStruct(message.getInputs?.()) : undefined,
    refreshBeforeUpdate: message.getRefreshBeforeUpdate(),
    unhealthy: message.getReasonsList?.(),
  };
}
