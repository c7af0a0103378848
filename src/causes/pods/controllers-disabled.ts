// Detects a controller manager that runs without the controllers that every cluster needs.

import type { Cause } from "../cause";

/** Each also has the name NAME-controller. Source: kubernetes cmd/kube-controller-manager/names. */
const essential = [
  "daemonset",
  "deployment",
  "endpointslice",
  "job",
  "namespace",
  "replicaset",
  "serviceaccount",
  "statefulset",
];

export const controllersDisabled: Cause = {
  code: "controllers-disabled",
  explanation: {
    meaning: "The controller manager is healthy, but it does not run a controller that workloads need.",
    cause:
      "`--controllers` lists the controller with a minus sign, or lacks `*`, which stands for the default controllers.",
    act: "Correct the flag. kubeadm sets `--controllers=*,bootstrapsigner,tokencleaner`.",
  },
  find: (node) => {
    const server = node.server("kube-controller-manager");
    // The flag may be repeated, and its values then add up.
    const listed = (server?.args ?? []).flatMap((word) => /^--controllers=(.*)$/.exec(word)?.[1]?.split(",") ?? []);
    if (server === undefined || listed.length === 0) return [];
    const names = listed.map((name) => name.replace(/-controller$/, ""));
    const isOn = (name: string) => names.includes(name) || (names.includes("*") && !names.includes(`-${name}`));
    const off = essential.filter((name) => !isOn(name));
    if (off.length === 0) return [];
    return [
      {
        about: server.name,
        cause: `--controllers turns off ${off.join(", ")}, so kube-controller-manager does not act on those objects`,
        evidence: `--controllers=${listed.join(",")}`,
        nextStep: `unless another controller manager runs them, start --controllers with * in ${server.fileName}, and remove the entries that turn them off`,
      },
    ];
  },
};
