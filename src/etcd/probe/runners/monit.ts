// Reads the probe output for an etcd that monit runs in a BOSH job. The job's start script reads the initial cluster from a separate file.

import { decodeText, valuesOf } from "../../../core/probe-output";
import type { EtcdLaunch } from "../../launch";
import { jobScriptOf } from "../../runners/monit";
import { type Texts, textsOf } from "../../unit-text";
import { followCommand } from "../../wrapper-script";
import { fileObstacle } from "../disks";
import { definitionOf } from "./definition";
import { readManaged } from "./managed-service";
import type { RunnerOf, RunnerReader } from "./runner-reader";

/** Returns how the job's script starts etcd. bpm mounts the job's directories at their own paths. */
export function jobLaunch(script: string, texts: Texts): EtcdLaunch | undefined {
  return followCommand(["sh", script], { environment: new Map(), workingDirectory: undefined }, texts);
}

export function monitReader(runner: RunnerOf<"monit">): RunnerReader {
  return {
    readLaunch: ({ definition = [] }) => jobLaunch(jobScriptOf(runner), textsOf(definition)),
    readDefinition: ({ definition }) => {
      if (definition === undefined) return definitionOf("unknown");
      const [peers] = valuesOf(definition, "peers");
      const settings: Readonly<Record<string, string | undefined>> = {
        "initial-cluster": decodeText(peers?.[0] ?? ""),
        // If a member directory exists, even an empty one, the start script makes etcd join an existing cluster.
        "initial-cluster-state": valuesOf(definition, "member-directory").length > 0 ? "existing" : undefined,
      };
      const missing = {
        detail: `the member list cannot be written to ${runner.peersFile}, which does not exist`,
        nextStep: "let BOSH recreate the instance, or set etcd.runner.peersFile to the file that sets etcd_peers",
      };
      const obstacle = peers === undefined ? missing : fileObstacle(definition, runner.peersFile);
      const state = peers === undefined ? "absent" : "in-place";
      return definitionOf(state, (flag) => settings[flag], obstacle && { obstacle });
    },
    readService: ({ service, hasProcess }) => {
      const { state, paused, detail } = readManaged(service, "monit", runner.process);
      // monit reports "does not exist" between a process's exit and its next start, so that status does not prove a failed start.
      const isAbsent = state === "failed" && /^does not exist/i.test(detail);
      if (isAbsent) return { state: "stopped", isPaused: paused, isRestarting: true, detail };
      // monit keeps showing "Initializing" while every start fails.
      if (state === "starting" && hasProcess === false) return { state, isPaused: paused, isRestarting: true, detail };
      return { state, isPaused: paused, detail };
    },
  };
}
