// Selects the probe output parser for a runner (how etcd runs: under monit, under systemd or as a static pod). All other parsing of
// probe output is the same for every runner.

import type { EtcdMemberSettings } from "../../settings";
import { monitReader } from "./monit";
import type { RunnerReader } from "./runner-reader";
import { staticPodReader } from "./static-pod";
import { systemdReader } from "./systemd";

/** Returns the probe reader for a member with this runner. */
export function runnerReaderOf(runner: EtcdMemberSettings["runner"]): RunnerReader {
  switch (runner.kind) {
    case "monit":
      return monitReader(runner);
    case "systemd":
      return systemdReader(runner);
    case "static-pod":
      return staticPodReader(runner);
  }
}
