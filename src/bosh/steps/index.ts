// Lists every kind of BOSH repair step; ../step.ts is built from this list. To add a kind: write its module, export it here, add a
// template in templates/bosh/steps and a row in test/bosh/text/step-command.test.ts, and use it in ../plan.

export { createVm } from "./create-vm";
export { deleteVm } from "./delete-vm";
export { recreateInstance } from "./recreate-instance";
export { resolveProblems } from "./resolve-problems";
export { restartProcess } from "./restart-process";
export { pauseResurrection, resumeResurrection, undoPause } from "./resurrection-pause";
export { scanProblems } from "./scan-problems";
export { startInstance } from "./start-instance";
export { takeEtcdSnapshot } from "./take-etcd-snapshot";
export { waitForInstance } from "./wait-for-instance";
export { waitForMonitor } from "./wait-for-monitor";
export { waitForTask } from "./wait-for-task";
