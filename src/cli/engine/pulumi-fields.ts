// Adds the `pulumi preview --json` fields to a deployment's result: config, diagnostics, duration and changeSummary.

import { mapValues } from "../../core/json";
import type { EngineEvent } from "../../engine/events";
import type { FoundStack } from "../../engine/stack";
import { StackConfig } from "../../engine/stack-config";
import type { OldFields } from "../../reports/old-fields";
import { hasCredential } from "../../runs/state/known-secrets";
import type { RunSummary } from "../../stack/stack-engine";

const masked = "[secret]";

/** Collects a run's messages and builds the fields when the run finishes. */
export class PulumiFields {
  private readonly diagnostics: { urn: string; message: string; severity: string }[] = [];
  /** Maps a stream to the index of its diagnostic. All chunks of a stream are joined into one message. */
  private readonly streams = new Map<string, number>();

  handleEvent(event: EngineEvent): void {
    if (event.kind !== "message" || event.ephemeral || event.severity === "debug") return;
    const { urn, text, severity, streamId } = event;
    const stream = `${urn} ${severity} ${streamId}`;
    const earlier = this.diagnostics[this.streams.get(stream) ?? -1];
    if (earlier !== undefined) {
      earlier.message += text;
      return;
    }
    if (streamId !== 0) this.streams.set(stream, this.diagnostics.length);
    this.diagnostics.push({ urn, message: text, severity });
  }

  read({ project, name }: FoundStack, { counts, durationMs }: RunSummary): OldFields {
    const { refresh: _refreshed, ...changeSummary } = counts;
    return {
      config: maskedConfig(StackConfig.read(project, name)),
      ...(this.diagnostics.length === 0 ? {} : { diagnostics: this.diagnostics }),
      duration: Math.round(durationMs * 1_000_000),
      changeSummary,
    };
  }
}

/** Masks encrypted values, and credentials that the user left unencrypted. Nothing is decrypted. */
function maskedConfig(config: StackConfig): Record<string, string> {
  const { values, secretKeys } = config.decrypt({ decrypt: () => masked });
  return mapValues(values, (value, key) =>
    secretKeys.includes(key) || hasCredential(key.slice(key.indexOf(":") + 1), value) ? masked : value,
  );
}
