// The simulator's public API.

export { advance } from "./advance";
export { createWorld, type KubeadmNode, kubeadmTopology, type NodeTopology, type Topology } from "./create-world";
export { type Fault, injectFault } from "./faults";
export { observeNode } from "./observe/node";
export { kubeadmNodes, readPodDirectory } from "./pod-directory";
export type { Operator } from "./script";
export { OperatorKilled, type SimulatedNodesOptions, simulatedClock, simulatedNodes } from "./simulated-nodes";
export type { Interruption, World } from "./world";
export { memoryWorld, type WorldHolder } from "./world";
export { createWorldFile, openWorldFile } from "./world-file";
