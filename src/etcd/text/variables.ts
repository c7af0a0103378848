// Template variables for the etcd parts of probes and steps: how to call a member's tools, and how the member runs.

import { dirname } from "node:path";
import { defaultProbeTimeoutSeconds, scaleLimit } from "../../core/probe-timeout";
import { parseUrl } from "../../core/url";
import { smallDatabaseBytes } from "../database-size";
import { etcdClientFlags } from "../etcdctl-command";
import { callSeconds, hashSeconds } from "../probe-sections";
import { podNameOf } from "../runners";
import { jobScriptOf } from "../runners/monit";
import { disableFileOf, fullUnitName, pauseFileOf } from "../runners/systemd";
import type { EtcdMemberSettings } from "../settings";
import { storageVariables, walVariables } from "./storage-variables";

/** Returns the variables of templates/etcd/parts/questions.hbs and of the templates in templates/etcd/probe that include it. */
export function etcdClientVariables(settings: EtcdMemberSettings, timeoutSeconds = defaultProbeTimeoutSeconds) {
  const { client } = settings;
  const limit = (seconds: number) => scaleLimit(seconds, timeoutSeconds);
  // etcdctl must time out before the probe does, so that it can report the cause.
  const clientTimeouts = [`--dial-timeout=${limit(2)}s`, `--command-timeout=${limit(callSeconds)}s`];
  return {
    ...etcdToolVariables(settings, timeoutSeconds),
    ...storageVariables(settings),
    clientCommand: client.command,
    clientFlags: etcdClientFlags(client, clientTimeouts),
    fileCommand: client.fileCommand,
    hashSeconds: limit(hashSeconds),
    smallDatabaseBytes,
  };
}

/** Returns the variables of templates/etcd/parts/tools.hbs, which probes and steps use to find etcd's tools and processes. */
export function etcdToolVariables(settings: EtcdMemberSettings, timeoutSeconds = defaultProbeTimeoutSeconds) {
  const { client, dataDirectory, snapshotDirectory, owner, podManifests } = settings;
  const [program = "etcdctl"] = client.command;
  const keyDirectories = [client.ca, client.certificate, client.key]
    .filter((path) => path !== undefined)
    .map((path) => dirname(path));
  const mounts = new Map([
    ...keyDirectories.map((directory) => [directory, "ro"] as const),
    [dataDirectory, "rw"],
    [snapshotDirectory, "rw"],
  ]);
  const port = parseUrl(client.endpoint)?.port ?? 0;
  return {
    dataDirectory,
    ...walVariables(settings),
    databaseFile: `${dataDirectory}/member/snap/db`,
    ownerUser: owner.split(":")[0] ?? "root",
    clientProgram: program,
    declaredPrograms: client.declaredPrograms,
    // A tool that is not on PATH may be in etcdctl's directory.
    toolDirectory: program.startsWith("/") ? dirname(program) : "/usr/local/bin",
    // The tools may exist only in the member's container image.
    isContained: podNameOf(settings.runner) !== undefined,
    runtimeLimits: {
      describe: `${scaleLimit(2, timeoutSeconds)}s`,
      connect: `${scaleLimit(5, timeoutSeconds)}s`,
      execSeconds: scaleLimit(60, timeoutSeconds),
    },
    endpoint: client.endpoint,
    // Matches a line of /proc/net/tcp: the local port, no remote address, state LISTEN.
    listenerPattern: `:${port.toString(16).toUpperCase().padStart(4, "0")} 0+:0000 0A `,
    podManifests: podManifests ?? [],
    restoreImage: settings.restoreImage ?? "",
    toolMounts: [...mounts].map(([directory, mode]) => ({
      directory,
      mount: `type=bind,src=${directory},dst=${directory},options=rbind:${mode}`,
      volume: `${directory}:${directory}:${mode}`,
    })),
  };
}

/** Returns the variables for how etcd runs (its runner). Exactly one of `unit`, `monit` and `pod` is non-empty. */
export function etcdRunnerVariables({ runner }: EtcdMemberSettings) {
  const jobScript = runner.kind === "monit" ? jobScriptOf(runner) : "";
  const others = { unit: "", environmentFile: "", monit: "", process: "", peersFile: "", pod: "", jobScript };
  if (runner.kind !== "systemd") return { ...others, ...runner, pauseFile: "", disableFile: "" };
  return {
    ...others,
    ...runner,
    unitFileName: fullUnitName(runner.unit),
    pauseFile: pauseFileOf(runner.unit).path,
    disableFile: disableFileOf(runner.unit),
  };
}
