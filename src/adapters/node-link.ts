// Builds a `NodeAccess` from the connections to single nodes.

import { type ControlPlaneDeclaration, probeTimeoutOf } from "../control-plane/declaration";
import type { NodeAccess } from "../control-plane/node-access";
import type { LockOutcome } from "../core/step";
import { EarlyDownload } from "./early-download";
import { StoppedMembers } from "./etcd-client/stopped-members";
import { type NodeObserver, openObserver } from "./node-observer";
import type { NodeShell } from "./node-shell";
import { applyThrough, collectThrough, deliverThrough, type RunScript, recordThrough } from "./script-run";
import { SudoLogGuard } from "./sudo-log-guard";
import { withVerboseLog } from "./verbose-nodes";
import { watchNode } from "./watch-node";

/** The connection to one node. It connects on first use. */
export interface NodeLink extends NodeShell {
  /** Runs the script of a step. Never retries. */
  readonly run: RunScript;
  /** See `NodeAccess.lock`. */
  lock(): Promise<LockOutcome>;
  unlock(): void;
  close(): Promise<void>;
}

interface OpenNode {
  /** Only for the lock and the record of a restore, which have no secret. */
  readonly link: NodeLink;
  readonly guard: SudoLogGuard;
  readonly observer: NodeObserver;
}

/** Calls `linkTo` once for each node that is used. */
export function accessByLinks(controlPlane: ControlPlaneDeclaration, linkTo: (node: string) => NodeLink): NodeAccess {
  const opened = new Map<string, OpenNode>();
  const stopped = new StoppedMembers();
  const open = (node: string) => {
    const known = opened.get(node);
    if (known !== undefined) return known;
    const link = linkTo(node);
    const guard = new SudoLogGuard(controlPlane, node, link);
    const entry = { link, guard, observer: openObserver(controlPlane, node, guard.probes, stopped) };
    opened.set(node, entry);
    return entry;
  };
  const afterStep = (step: Parameters<NodeObserver["afterStep"]>[0]) => () => {
    for (const { observer } of opened.values()) observer.afterStep(step);
  };
  /** The download that began with the last step. */
  let early: EarlyDownload | undefined;
  const takeEarly = () => {
    const taken = early;
    early = undefined;
    return taken;
  };
  return withVerboseLog({
    observe: async (node, wish) => open(node).guard.describe(await open(node).observer.observe(wish)),
    watch: async (node, request) => watchNode(open(node).observer, request),
    checkApi: async (node, request, timeoutSeconds) => open(node).observer.checkApi(request, timeoutSeconds),
    openEtcd: async (node) => {
      const { openEtcdConnection } = require("./etcd-client/connection") as typeof import("./etcd-client/connection");
      return openEtcdConnection(controlPlane.etcd, node, open(node).guard.secret, probeTimeoutOf(controlPlane));
    },
    openApi: async (node, kubeconfigs) =>
      (require("./api-client") as typeof import("./api-client")).openApiClient(open(node).guard.secret, kubeconfigs),
    copyWal: async (node, ...paths) =>
      (require("./wal-download") as typeof import("./wal-download")).downloadWal(open(node).guard.secret, ...paths),
    recordRestore: (node, record) => recordThrough(open(node).link.run, node, controlPlane.archiveDirectory, record),
    lock: async (node) => open(node).link.lock(),
    unlock: async (node) => opened.get(node)?.link.unlock(),
    apply: async (step) => {
      await takeEarly()?.discard();
      const { guard } = open(step.node);
      if (step.kind === "etcdSaveSnapshot") early = EarlyDownload.start(guard.secret.run, step);
      const outcome = await applyThrough(guard.runnerOf(step), step).finally(afterStep(step));
      if (outcome.kind !== "done") await takeEarly()?.discard();
      return outcome;
    },
    collect: async (step, into) =>
      (step.kind === "etcdCollectSnapshot" ? await takeEarly()?.finish(step, into) : undefined) ??
      collectThrough(open(step.node).guard.secret.run, step, into),
    deliver: async (step, from) =>
      deliverThrough(open(step.node).guard.secret.run, step, from).finally(afterStep(step)),
    close: async () => {
      await takeEarly()?.discard();
      const entries = [...opened.values()];
      opened.clear();
      await Promise.all(entries.map(({ link, observer }) => observer.close().finally(() => link.close())));
    },
  });
}
