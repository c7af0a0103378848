// Records the updates of a plain `pulumi up` in the stack's history, and ends each resource's log with a verdict.

import type { PluginHistory } from "../stack/plugin-history";
import type { EngineLog } from "./engine-log";
import type { ProviderOptions } from "./server";

export function updateRecorder(
  engineLog: EngineLog,
  cwd: string,
  env: NodeJS.ProcessEnv,
): NonNullable<ProviderOptions["recordUpdate"]> {
  let history: PluginHistory | undefined;
  return async (urn, update, isCancelled) => {
    // Loaded lazily: a `quorate` command records its own runs.
    const { PluginHistory } = require("../stack/plugin-history") as typeof import("../stack/plugin-history");
    history ??= new PluginHistory(cwd, env, (text) => void engineLog.log("", "warning", text));
    const state = await history.record(urn, update, isCancelled);
    // A ControlPlane finishes the handover of a deployment, and its verdict covers both.
    const verdict = state.outputs.handover === undefined ? history.takeVerdict(isCancelled()) : undefined;
    if (verdict !== undefined) await engineLog.log(urn, "info", verdict);
    return state;
  };
}
