// What the etcd parts of probes and steps are rendered with: how one member's tools are called, and how it is run.

import { dirname } from "node:path";
import { defaultProbeTimeoutSeconds, scaleLimit } from "../../core/probe-timeout";
import { etcdClientFlags } from "../client-words";
import { hashSeconds } from "../probe-sections";
import { podNameOf } from "../runners";
import { disableFileOf, pauseFileOf } from "../runners/systemd";
import type { EtcdMemberSettings } from "../settings";

/** The variables of templates/etcd/parts/questions.hbs, and of the questions that are put by it. */
export function etcdClientVariables(settings: EtcdMemberSettings, timeoutSeconds = defaultProbeTimeoutSeconds) {
  const { client } = settings;
  const limit = (seconds: number) => scaleLimit(seconds, timeoutSeconds);
  // etcdctl gives up before the probe's own limits, so that it can report why.
  const clientTimeouts = [`--dial-timeout=${limit(2)}s`, `--command-timeout=${limit(4)}s`];
  return {
    ...etcdToolVariables(settings, timeoutSeconds),
    clientCommand: client.command,
    clientFlags: etcdClientFlags(client, clientTimeouts),
    fileCommand: client.fileCommand,
    hashSeconds: limit(hashSeconds),
    secondHashWithinSeconds: limit(3),
  };
}

/** The variables of templates/etcd/parts/tools.hbs, by which probes and steps alike find etcd's tools and processes. */
export function etcdToolVariables(settings: EtcdMemberSettings, timeoutSeconds = defaultProbeTimeoutSeconds) {
  const { client, dataDirectory, snapshotDirectory, owner, podManifests } = settings;
  const [program = "etcdctl"] = client.command;
  const keys = [client.ca, client.certificate, client.key].flatMap((path) =>
    path === undefined ? [] : [dirname(path)],
  );
  const mounts = new Map([
    ...keys.map((folder) => [folder, "ro"] as const),
    [dataDirectory, "rw"],
    [snapshotDirectory, "rw"],
  ]);
  const port = Number(/:([0-9]+)$/.exec(client.endpoint)?.[1] ?? 0);
  return {
    dataDirectory,
    databaseFile: `${dataDirectory}/member/snap/db`,
    ownerUser: owner.split(":")[0] ?? "root",
    declaredPrograms: client.declaredPrograms,
    // A tool that is not on PATH may be beside etcdctl.
    toolDirectory: program.startsWith("/") ? dirname(program) : "/usr/local/bin",
    // The tools may be in the image of the member's container alone.
    isContained: podNameOf(settings.runner) !== undefined,
    runtimeLimits: {
      describe: `${scaleLimit(2, timeoutSeconds)}s`,
      connect: `${scaleLimit(5, timeoutSeconds)}s`,
      execSeconds: scaleLimit(60, timeoutSeconds),
    },
    endpoint: client.endpoint,
    // A line of /proc/net/tcp: local address and port, nobody at the other end, state LISTEN.
    listenerPattern: `:${port.toString(16).toUpperCase().padStart(4, "0")} 0+:0000 0A `,
    podManifests: podManifests ?? [],
    toolMounts: [...mounts].map(([folder, mode]) => ({
      folder,
      mount: `type=bind,src=${folder},dst=${folder},options=rbind:${mode}`,
    })),
  };
}

/** How the member is run: exactly one of `unit`, `monit` and `pod` is not empty. */
export function etcdRunnerVariables({ runner }: EtcdMemberSettings) {
  const others = { unit: "", environmentFile: "", monit: "", process: "", peersFile: "", pod: "" };
  if (runner.kind !== "systemd") return { ...others, ...runner, pauseFile: "", disableFile: "" };
  return { ...others, ...runner, pauseFile: pauseFileOf(runner.unit).path, disableFile: disableFileOf(runner.unit) };
}
