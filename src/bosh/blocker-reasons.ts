// Explains each blocker code for BOSH deployments. "several-nodes-down" is defined in src/etcd/blocker-reasons.ts.

import type { Explanation } from "../core/blocker";
import { oneInstanceSince } from "./director-version";

/** The causes that defeat a remedy. */
export const causeReasons = {
  "zone-down": {
    meaning:
      "Every VM in the zone is unresponsive. One VM is rebooted, and the others only if it comes back. None is deleted.",
    cause: "The zone's hosts have lost power, or its network is down.",
    act: "Bring the zone's hosts back online; if they are, power on one of its VMs. Then run `quorate up` again.",
    avoid: "Do not recreate VMs in that zone. BOSH would delete the old VM and find no host for the new one.",
  },
  "agents-silent": {
    meaning:
      "No agent in the deployment responds to the director, and none of another deployment is known to. No VM is changed.",
    cause:
      "The director's message bus (NATS) is down, its certificates have expired, the network to the agents is down, or all VMs are off.",
    act: "On the director VM, check `monit summary`, disk space and the expiry of the NATS certificates. Check in the IaaS whether the VMs are on.",
    avoid: "Do not recreate VMs: the new agents would be unreachable too, and the jobs on the old VMs may still work.",
  },
  "director-certificate-expired": {
    meaning:
      "A certificate of the director's message bus (NATS) or blobstore has expired. No VM is rebooted or replaced.",
    cause:
      "These certificates usually last one year. An agent that is still connected keeps working until it connects again.",
    act: "Rotate the director's certificates, and deploy as BOSH's guide to that rotation says. `bosh env --details` lists them.",
    avoid: "Do not reboot or recreate VMs before that: their agents could not connect.",
  },
  "vm-disk-full": {
    meaning: "A file system on the VM is full, so its jobs cannot write to it.",
    cause: "Logs, old packages or data have filled it. `bosh instances --vitals` shows the usage of each disk.",
    act: "Use `bosh ssh` to find and remove the files that fill it, or give the instance group a larger disk and deploy.",
    avoid: "Do not recreate the VM to fix a full persistent disk: the new VM gets the same disk.",
  },
  "job-certificate-expired": {
    meaning: "A process fails, and a certificate among its job's files has expired. Its VM is not replaced.",
    cause: "The certificate was not rotated in time.",
    act: "Rotate the certificate in CredHub, Ops Manager or the variables file, and deploy.",
    avoid: "Do not recreate the VM: the new VM gets the same certificate.",
  },
  "database-without-quorum": {
    meaning:
      "Most members of a database such as MySQL are down. Their processes are restarted, but their VMs are not replaced.",
    cause: "A Galera cluster that has lost its quorum does not start again by itself.",
    act: "Bootstrap the database as its release describes, for MySQL with `bosh run-errand bootstrap`. Then run `quorate up` again.",
    avoid: "Do not recreate the members: a new VM gets the same data, and cannot join either.",
  },
  "etcd-not-running": {
    meaning: "etcd fails on a master, or has no quorum. The jobs that depend on it are repaired afterwards.",
    cause: "Only a ControlPlane resource that declares etcd can check a member's data before it starts.",
    act: "If the program has no ControlPlane that declares etcd and depends on the deployment, `quorate init DIR --deployment NAME` writes one that does.",
    avoid: "Do not restart etcd or recreate the VM. On an empty store, etcd may start a new cluster.",
  },
} as const satisfies Readonly<Record<string, Explanation>>;

export const boshReasons = {
  ...causeReasons,
  "quorum-unknown": {
    meaning: "An instance in a quorum group is not repaired, because the group's quorum status is unknown.",
    cause: "The group's etcd is not declared, or could not be queried.",
    act: "Declare `quorate:etcd`. `quorate capture -s STACK --deployment NAME` writes it.",
  },
  "quorum-would-be-lost": {
    meaning: "The instance is not repaired, because it votes or may vote, and too few working voters would remain.",
    cause: "Another member of the same group is down, stopped or silent.",
    act: "Recover the other member first. A member that is shown to be down is repaired without a quorum.",
  },
  "disk-needs-a-decision": {
    meaning: "The director offers no resolution for a disk problem that avoids data loss.",
    cause: "A disk is missing, or could not be reattached.",
    act: "Inspect the disk in the IaaS. Then run `bosh cck` and choose a resolution manually.",
    avoid: "Do not let `bosh cck` choose a resolution automatically: it may discard the disk.",
  },
  "trial-failed": {
    meaning: "A repair did not help the first VM that it was tried on, so it is not repeated on the others.",
    cause: "The VMs probably share a cause that the repair does not remove, or the IaaS cannot create VMs.",
    act: "Read the director's task and the instance's logs. If that VM has a problem of its own, accept the printed risk.",
    avoid: "Do not delete more VMs while one could not be created again.",
  },
  "not-observed": {
    meaning: "The agents were not queried, so the state of the instances is unknown.",
    cause: "The director is too busy for another task, or the task that lists instances timed out.",
    act: "Check `bosh tasks`. Wait until the director is less busy, or restart its workers if no task starts. Then run `quorate preview` again.",
  },
  "repair-under-way": {
    meaning: "Another quorate run has paused the resurrector to repair the deployment.",
    cause:
      "Another operator or a scheduled job started that run. Quorate cannot check whether a run on another machine is still active.",
    act: "Wait for that run. If it is no longer running, run `quorate up` on that machine, or remove the pause with the command in the message.",
  },
  "resurrection-overridden": {
    meaning:
      "Resurrection is declared on, but an undeclared resurrection config disables it. That config is not changed.",
    cause:
      "An operator or a tool wrote the config, often for maintenance. One disabled rule wins over the switch and all enabled rules.",
    act: "Read it with `bosh config --type=resurrection --name=NAME`. Remove it if its owner no longer needs it, or declare it under `configs`.",
    avoid: "Do not add a config with `enabled: true`: it overrides nothing.",
  },
  "resurrection-unknown": {
    meaning: "It is unknown whether the director resurrects as declared.",
    cause:
      "A resurrection config cannot be parsed, a deployment cannot be listed, or the director does not report the switch to this client.",
    act: "Correct or remove the named config. For the switch, use a client with the bosh.admin scope and director 270.8 or newer, or set `quorate:resurrection` to `false`.",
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
