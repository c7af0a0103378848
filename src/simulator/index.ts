// The simulator's public API.

export { advance } from "./advance";
export { createWorld, kubeadmTopology } from "./create-world";
export { type Fault, injectFault } from "./faults";
export { observeNode } from "./observe/node";
export { kubeadmNodes, readPodDirectory } from "./pod-directory";
export { OperatorKilled, simulatedClock, simulatedNodes } from "./simulated-nodes";
export type { Interruption, World } from "./world";
export { memoryWorld, type WorldHolder } from "./world";
export { createWorldFile, openWorldFile } from "./world-file";
