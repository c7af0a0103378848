// Stops the API servers (the "writers" to etcd) while a lost cluster is restored.

import { basename } from "node:path";
import { onNode } from "../../core/disturbance";
import { noOutputExpected } from "../../core/step-kind";
import { pausedDirectoryOf } from "../../nodes/declaration";
import type { EtcdWriter } from "../declared-fields";
import type { Planning } from "../planning";
import { writersOf } from "../settings";
import { changeOwnNode, type EtcdStepKind, keepVotes, stepOn } from "./step-kind";

export function stopWriters(planning: Planning, node: string) {
  const { input } = planning;
  const reason = `nothing on ${node} may write to etcd during the restore`;
  const separate = input.separateWriters?.find((each) => each.node === node);
  // A node without a member has no settings. The script needs only the runner, which all members share.
  const member = separate === undefined ? node : (planning.settings[0]?.node ?? node);
  return {
    ...stepOn("etcdStopWriters", planning, member, "writers", reason),
    node,
    writers: separate?.writers ?? writersOf(input.etcd),
    manifestDirectory: input.manifestDirectory,
    pausedDirectory: pausedDirectoryOf(input),
  };
}

export const stoppingWriters: EtcdStepKind<ReturnType<typeof stopWriters>, "stopEtcdWriters"> = {
  kind: "etcdStopWriters",
  effects: ["stopEtcdWriters"],
  needs: ["service"],
  disturbs: (step) =>
    onNode(step, "process", ...step.writers.map((writer) => (writer.kind === "static-pod" ? writer.pod : writer.name))),
  describe: () => "stop the API server",
  variables: ({ at: { runner }, manifestDirectory, pausedDirectory, writers }) => {
    const monit = "monit" in runner ? runner.monit : "monit";
    const pods = podsOf(writers);
    const ofManager = (manager: "systemd" | "monit") =>
      writers
        .filter((writer) => writer.kind === "service")
        .filter((writer) => writer.manager === manager)
        .map(({ name }) => name);
    return {
      manifestDirectory,
      pausedDirectory,
      podWriters: pods.map((pod) => ({
        manifest: `${manifestDirectory}/${pod}.yaml`,
        pausedManifest: `${pausedDirectory}/${pod}.yaml`,
      })),
      systemdWriters: ofManager("systemd"),
      monitWriters: ofManager("monit").map((name) => ({ monit, name })),
      processes: [
        ...pods.map((pod) => processOf(pod, container)),
        ...ofManager("systemd").map((name) => processOf(name, `/${basename(name, ".service")}[.]service|${container}`)),
        // monit does not give its processes a separate cgroup.
        ...ofManager("monit").map((name) => processOf(name, "/")),
      ],
    };
  },
  guide: () => ({
    title: "Stop the API server",
    expected: noOutputExpected,
    verification: { command: "pidof kube-apiserver", shows: "nothing" },
    stop: "Stop if an API server is still running: anything that it writes now will be lost.",
  }),
  votesAfter: keepVotes,
  act: changeOwnNode(() => ({ isWriterRunning: false })),
  moveManifests: ({ writers, pausedDirectory }) =>
    podsOf(writers).flatMap((pod) => [
      { kind: "pause-pod", pod, pausedDirectory },
      { kind: "end", program: pod },
    ]),
};

function podsOf(writers: readonly EtcdWriter[]): readonly string[] {
  return writers.filter((writer) => writer.kind === "static-pod").map(({ pod }) => pod);
}

/** Matches a container ID, which every runtime includes in the container's cgroup name. */
const container = "[0-9a-f]{64}";

/** Returns the name and cgroup by which the script finds a process. The kernel truncates process names to 15 characters. */
function processOf(name: string, cgroupPattern: string) {
  return { name: basename(name, ".service").slice(0, 15), cgroupPattern };
}
