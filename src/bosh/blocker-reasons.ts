// Explains each blocker code for BOSH deployments. "several-nodes-down" is defined in src/etcd/blocker-reasons.ts.

import type { Explanation } from "../core/blocker";
import { oneInstanceSince } from "./director-version";

export const boshReasons = {
  "quorum-unknown": {
    meaning: "An instance in a quorum group is not repaired, because the group's quorum status is unknown.",
    cause: "The group's etcd is not declared, or could not be queried.",
    act: "Declare `quorate:etcd`. `quorate capture -s STACK --deployment NAME` writes it.",
  },
  "quorum-would-be-lost": {
    meaning: "The instance is not repaired, because too few healthy voters would remain.",
    cause: "Another member of the same group is down.",
    act: "Recover another member first. If quorum is already lost, restore it first.",
  },
  "disk-needs-a-decision": {
    meaning: "The director offers no resolution for a disk problem that avoids data loss.",
    cause: "A disk is missing, or could not be reattached.",
    act: "Inspect the disk in the IaaS. Then run `bosh cck` and choose a resolution manually.",
    avoid: "Do not let `bosh cck` choose a resolution automatically: it may discard the disk.",
  },
  "zone-down": {
    meaning: "Every VM in the zone is unresponsive. VMs that a reboot did not recover are not recreated.",
    cause: "The zone's hosts have lost power, or its network is down.",
    act: "Bring the zone's hosts back online. Then run `quorate up` again.",
    avoid: "Do not recreate VMs in that zone. BOSH would delete the old VM and find no host for the new one.",
  },
  "agents-silent": {
    meaning: "No agent in the deployment responds to the director.",
    cause:
      "The director's message bus (NATS) is down, its certificates have expired, or the network to the agents is down.",
    act: "On the director VM, check `monit summary`, disk space and the expiry of the NATS certificates. Check whether agents in other deployments respond.",
    avoid: "Do not recreate VMs: the new agents would be unreachable too, and the jobs on the old VMs still work.",
  },
  "vm-disk-full": {
    meaning: "A file system on the VM is full, so its jobs cannot write to it.",
    cause: "Logs, old packages or data have filled it. `bosh instances --vitals` shows the usage of each disk.",
    act: "Use `bosh ssh` to find and remove the files that fill it, or give the instance group a larger disk and deploy.",
    avoid: "Do not recreate the VM to fix a full persistent disk: the new VM gets the same disk.",
  },
  "not-observed": {
    meaning: "The agents were not queried, so the state of the instances is unknown.",
    cause: "The director is too busy for another task, or the task that lists instances timed out.",
    act: "Check `bosh tasks`. Wait until the director is less busy, then run `quorate preview` again.",
  },
  "repair-under-way": {
    meaning: "Another quorate run has paused the resurrector to repair the deployment.",
    cause:
      "Another operator or a scheduled job started that run. Quorate cannot check whether a run on another machine is still active.",
    act: "Wait for that run. If it is no longer running, run `quorate up` on that machine, or remove the pause with the command in the message.",
  },
  "stop-unexplained": {
    meaning: "An unfinished task left the instance stopped, and it is unclear whether it should stay stopped.",
    cause:
      "A deploy or `bosh stop` ran after the unfinished task. The director's task list does not show which of the two it was.",
    act: "To start it, list it in `mustRun`. To keep it stopped, run `bosh stop --no-converge` for it.",
  },
  "needs-whole-deployment": {
    meaning:
      "The instance is not started, because this director cannot start one instance without affecting the others.",
    cause: `Before version ${oneInstanceSince}, \`bosh start\` deploys the last successful manifest to every instance.`,
    act: "If the last deploy failed, fix it and deploy again. Otherwise run `bosh start` for the instance yourself.",
    avoid: "Do not run `bosh start` after a deploy that failed partway. It would roll back the updated instances.",
  },
  "not-carried-out": {
    meaning: "A low-impact step could not be run, so the repair does not escalate to a more disruptive one.",
    cause: "An ssh session to the instance could not be opened, or the director refused the step.",
    act: "Find out why `bosh ssh` fails, or run the step manually on the instance. Then run `quorate up` again.",
  },
  "not-agreed": {
    meaning: "The instance now needs a more disruptive step than the ones you approved.",
    cause: "The less disruptive steps did not help, or something else failed in the meantime.",
    act: "Run `quorate up` again. It shows the new step before running it.",
  },
  "unattributed-problem": {
    meaning: "The director lists a problem that belongs to no instance.",
    cause: "The record is stale, or refers to a disk that is no longer used.",
    act: "Scan again with `bosh -d DEPLOYMENT cck --report`. If the problem remains, resolve it manually with `bosh cck`.",
  },
  "no-process-failing": {
    meaning: "The agent reports the instance as failing, but none of its processes is failing.",
    cause:
      "monit also checks files and the system, and one of those checks may be failing. Or monit is not responding.",
    act: "On the VM, read `monit summary` and the agent's log, `/var/vcap/bosh/log/current`, and fix what they report.",
    avoid: "Do not recreate the VM for this alone.",
  },
  "remedies-exhausted": {
    meaning: "Every available repair was tried, and the instance is still failing.",
    cause: "The fault is outside the VM: in the job configuration, a service that the jobs depend on, or the IaaS.",
    act: "Check `bosh logs` and the IaaS. The next `quorate up` starts over from the current state.",
  },
} as const satisfies Readonly<Record<string, Explanation>>;
