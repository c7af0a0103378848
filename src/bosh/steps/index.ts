// Every kind of step of a BOSH repair; what can be asked of any step follows from this list, in ../step.ts. A new one is its module,
// its name here, its template in templates/bosh/steps, its row in test/bosh/text/step-command.test.ts, and the place in ../plan that
// asks for it.

export { createVm } from "./create-vm";
export { deleteVm } from "./delete-vm";
export { recreateInstance } from "./recreate-instance";
export { resolveProblems } from "./resolve-problems";
export { restartProcess } from "./restart-process";
export { pauseResurrection, resumeResurrection, undoPause } from "./resurrection-pause";
export { startInstance } from "./start-instance";
export { takeEtcdSnapshot } from "./take-etcd-snapshot";
export { waitForInstance } from "./wait-for-instance";
export { waitForMonitor } from "./wait-for-monitor";
export { waitForTask } from "./wait-for-task";
