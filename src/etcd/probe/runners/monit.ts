// etcd as a process of monit's, in a job of a BOSH release: its wrapper reads the membership from a file of its own.

import { decodeText, valuesOf } from "../../../core/probe-output";
import { definitionOf } from "./definition";
import { readManaged } from "./managed-service";
import type { RunnerLook, RunnerOf } from "./member-look";

export function lookAtMonit(runner: RunnerOf<"monit">): RunnerLook {
  return {
    readDefinition: ({ definition }) => {
      if (definition === undefined) return definitionOf("unknown");
      const [peers] = valuesOf(definition, "peers");
      const settings: Readonly<Record<string, string | undefined>> = {
        "initial-cluster": decodeText(peers?.[0] ?? ""),
        // The wrapper takes a member directory, even an empty one, for that of a member that there is.
        "initial-cluster-state": valuesOf(definition, "member-directory").length > 0 ? "existing" : undefined,
      };
      return definitionOf(peers === undefined ? "absent" : "in-place", (flag) => settings[flag]);
    },
    readService: ({ service, hasProcess }) => {
      const { state, paused, detail } = readManaged(service, "monit", runner.process);
      // monit says so between a process's end and its next start; that alone is no failure to start.
      const isAbsent = state === "failed" && /^does not exist/i.test(detail);
      if (isAbsent) return { state: "stopped", isPaused: paused, isRestarting: true, detail };
      // It shows "Initializing" for as long as every start fails.
      if (state === "starting" && hasProcess === false) return { state, isPaused: paused, isRestarting: true, detail };
      return { state, isPaused: paused, detail };
    },
  };
}
