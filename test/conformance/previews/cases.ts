// Previews of a hand-written program, each after some faults. test/real/clis/previews.test.ts runs them under the Pulumi CLI and, with
// QUORATE_TEST_GOLDEN=update, records its calls to the plugin in this directory. replay.test.ts sends those calls to the plugin again.

import * as path from "node:path";
import { advance, injectFault } from "../../../src/simulator";
import { kubeadmDeclaration, kubeadmWorld, misspeltScheduler } from "../../simulator/worlds";

const stopped = (node) => ({ kind: "service-stopped", node, service: "kubelet" });
const typo = 'nodes["cp-0"].staticPods["kube-scheduler"].spec.containers[0].command[0]';

/** `paths` is the expected diff of the control plane. */
export const previewCases = [
  {
    name: "drift",
    faults: [misspeltScheduler("cp-0"), stopped("cp-2")],
    paths: [typo, 'nodes["cp-2"].services.kubelet.state'],
  },
  {
    name: "ignored",
    program: { options: `{ ignoreChanges: ['nodes["cp-2"].services'] }` },
    faults: [misspeltScheduler("cp-0"), stopped("cp-2")],
    paths: [typo],
  },
  {
    name: "unknown",
    program: { lastWorld: "(pulumi as any).output(pulumi.unknown)" },
    faults: [],
    paths: ['nodes["cp-2"].access.world'],
  },
];

export const worldAfter = (faults) => advance(faults.reduce(injectFault, kubeadmWorld()), 120);
export const recordingOf = (name) => path.join(__dirname, `${name}.jsonl`);

/** Returns a program for stacks/index.ts. It declares only one pod, so that the recordings stay small. */
export function programOf(world, { name = "prod", options = "{}", lastWorld = "world", more = "" } = {}) {
  const pod = kubeadmDeclaration().nodes["cp-0"].staticPods["kube-scheduler"];
  return `import * as pulumi from "@pulumi/pulumi";
import * as quorate from "./library";

const world = ${JSON.stringify(world)};
new quorate.ControlPlane("${name}", {
  nodes: {
    "cp-0": { access: { kind: "simulated", world }, staticPods: { "kube-scheduler": ${JSON.stringify(pod)} } },
    "cp-1": { access: { kind: "simulated", world } },
    "cp-2": { access: { kind: "simulated", world: ${lastWorld} } },
  },
  services: { kubelet: {} },
}, ${options});
${more}
`;
}
