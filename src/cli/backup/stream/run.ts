// Implements `quorate backup stream`: runs the journal until a signal stops it, and reports events and metrics.

import { resolve } from "node:path";
import { realEtcdOf } from "../../../backup/create/live-snapshot";
import { createBackup, requireOwnStore } from "../../../backup/create/policy-backup";
import { type StreamStatus, streamJournal } from "../../../backup/journal/stream";
import type { StreamNotice } from "../../../backup/journal-format";
import { openStore } from "../../../backup/repository/open-store";
import { observeSkippingHashes } from "../../../control-plane/converge/round";
import { findLoggedNodes, refuseLoggedNodes } from "../../../control-plane/plan/gate/sudo-log";
import { advice, quorate } from "../../../core/advice";
import { replaceFile } from "../../../core/durable-file";
import { unsupportedError } from "../../../core/errors";
import { oneLine } from "../../../core/printable";
import { findStack } from "../../../engine/stack";
import { isQueriedDirectly } from "../../../etcd/settings";
import { runResult } from "../../../reports/run-result";
import { exitCodes } from "../../../reports/text/verdict";
import { zonedTimeText } from "../../../runs/backup/point";
import { openNodes } from "../../../runs/open/nodes";
import { parseInterval } from "../../../watch/schedule";
import { type CommandContext, listenForInterrupts, locate } from "../../context";
import { metricsFile } from "../../watch/run";
import { recordedPoint } from "../create/run";
import { withGrowingHeap } from "../growing-heap";
import { findSite, policyOf, type SiteOptions } from "../site";
import { renderStreamMetrics } from "./metrics";

/** Leaves three of the five seconds that may be lost for the upload. */
const flushEveryMs = 2000;

/** Returns the exit code. */
export async function stream(
  context: CommandContext,
  options: SiteOptions & { readonly backupAfter: string; readonly metrics?: string; readonly json?: boolean },
): Promise<number> {
  const backupAfterMs = parseInterval("--backup-after", options.backupAfter) * 1000;
  const metrics = options.metrics === undefined ? undefined : metricsFile(resolve(context.cwd, options.metrics));
  const site = await findSite(context, options);
  const { controlPlane } = site;
  const policy = policyOf(site);
  const etcd = realEtcdOf(controlPlane);
  const members = Object.keys(etcd.members);
  if (!members.some((node) => isQueriedDirectly(etcd, node)))
    throw unsupportedError("cannot follow etcd: no member has an https client URL without a client command", {
      hint: advice`declare each member's https clientUrl and client certificate, or schedule ${quorate("backup", "create")} instead`,
    });
  const store = openStore(policy.store, context.env);
  const warn = (text: string): void => void context.stderr.write(`${oneLine(text)}\n`);
  const onNotice = ({ kind, message }: StreamNotice): void => {
    const at = zonedTimeText(Math.floor(Date.now() / 1000) * 1000);
    context.stdout.write(`${options.json === true ? JSON.stringify({ at, kind, message }) : `${at}  ${message}`}\n`);
  };
  const labels = {
    stack: findStack(locate(context, options)).name,
    control_plane: site.resource.replace(/^ControlPlane /, ""),
  };
  const onStatus = metrics === undefined ? () => undefined : metricsWriter(metrics, labels, warn);
  const { nodes, clock } = await openNodes(controlPlane, warn);
  const request = { controlPlane, policy, nodes, store, clock: { ...clock, nowMs: Date.now } };
  const takeBackup = async (signal: AbortSignal) =>
    (await withGrowingHeap(() => createBackup({ ...request, signal, recorded: recordedPoint(site) }))).record;
  const checkCluster = (signal: AbortSignal) => requireOwnStore({ ...request, signal });
  const { signal, stop } = listenForInterrupts(context);
  // The stream would retry for ever. It does not wait for this probe, because a dead node would delay the journal.
  const refused = new AbortController();
  observeSkippingHashes(controlPlane, nodes)
    .then((observations) => refuseLoggedNodes(findLoggedNodes(observations)))
    .catch((error: unknown) => refused.abort(error));
  let status: StreamStatus;
  try {
    const timing = { backupAfterMs, flushEveryMs, nowMs: Date.now };
    status = await streamJournal({
      store,
      policy,
      nodes,
      members,
      takeBackup,
      checkCluster,
      signal: AbortSignal.any([signal, refused.signal]),
      onNotice,
      onStatus,
      ...timing,
    });
    refused.signal.throwIfAborted();
  } finally {
    stop();
    await nodes.close();
  }
  onStatus(status);
  const { stored, hasBase, gaps } = status;
  const exitCode = hasBase ? exitCodes.asWanted : exitCodes.findings;
  const verdict =
    stored !== undefined && hasBase
      ? `Stopped. The journal ends at revision ${stored.revision}, ${zonedTimeText(stored.observedAtMs)}.`
      : "Stopped. The journal has no backup to start from; run `quorate backup create`.";
  const details = { store: store.location, revision: stored?.revision, hasBase, gaps };
  const result = runResult({ command: "backup stream", about: site.resource, verdict, exitCode, details });
  context.stdout.write(`${options.json === true ? JSON.stringify(result) : verdict}\n`);
  return exitCode;
}

/** A failure to write the metrics must not stop the journal, and is reported once. */
function metricsWriter(file: string, labels: Readonly<Record<string, string>>, warn: (text: string) => void) {
  let isFailing = false;
  return (status: StreamStatus): void => {
    try {
      replaceFile(file, renderStreamMetrics(status, labels, Date.now()), { backup: false, mode: 0o644 });
      isFailing = false;
    } catch (error) {
      if (!isFailing) warn(`warning: could not write ${file}: ${(error as Error).message}`);
      isFailing = true;
    }
  };
}
