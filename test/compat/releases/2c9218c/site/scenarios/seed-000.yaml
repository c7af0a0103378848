version: 1
name: seed-000
title: A PKS master loses the directory of one job; cck finds nothing, recreate cannot stop it, a new VM mends it
source: seed 000
startsAt: "01:12"
topology: {kind: pks, resurrector: true}
faults:
  - {at: "01:12", fault: {kind: job-directory-lost, instance: master/2, job: fluentd}}
operator:
  - {at: "01:13:50", action: {kind: bosh-cck}}
  - {at: "01:15:08", action: {kind: bosh-recreate, instance: master/2}}
  - {at: "01:22:12", action: {kind: quorate-up}}
byHand:
  - {at: "01:13:50", action: {kind: bosh-cck}}
  - {at: "01:15:08", action: {kind: bosh-recreate, instance: master/2}}
  - {at: "01:22:12", action: {kind: bosh-delete-vm, instance: master/2}}
  - {at: "01:23:12", action: {kind: bosh-recreate, instance: master/2}}
objective:
  rto: {api: 0s, redundancy: 20m, jobs: 25m}
  rpoWrites: 0
log:
  - {at: "01:13:50", says: "cck: scanning 4 VMs and 4 persistent disks", event: bosh-cck}
  - {at: "01:14:38", says: "0 problems", event: bosh-cck-done}
  - {at: "01:15:08", says: "recreate of the master", event: bosh-recreate}
  - {at: "01:16:04", says: "Stopping services '[fluentd]' errored", event: bosh-recreate-failed}
  - {at: "01:22:12", says: "delete-vm of the master, by hand", event: looked}
  - {at: "01:22:42", says: "its VM is successfully deleted", event: deleteVm-done}
  - {at: "01:23:12", says: "recreate of the master, which has no VM now", event: recreateInstance}
  - {at: "01:29:57", says: "task 203108 done", event: recreateInstance-done}
assumptions:
  - "When the directory was deleted is not told; 01:12, two minutes before the check."
  - "The seed's operator does by hand from 01:22:12 on what quorate does here; `--compare operator` plays both. Quorate keeps a snapshot, pauses the resurrector and waits until the monitor knows, so its deletion comes a minute later."
  - "Whether the seed's director had the resurrector is not told; `--compare resurrector` plays both."
advice:
  - {when: "monit calls a job's executable missing", what: "do not expect cck to help: it looks at VMs and disks, not at jobs", command: "bosh -d service-instance_56c19cfc-d5d7-4e11-aee2-78c81f4e7ad4 is --ps"}
  - {when: "recreate ends with 'Stopping services errored'", what: "the agent cannot stop a job whose control script is gone; the VM has to be deleted without asking it"}
  - {when: "before a VM of a master is deleted", what: "see that the other masters hold the majority, keep a verified snapshot off them, and keep the resurrector away from the deployment", command: "quorate preview"}
  - {when: "the VM is deleted", what: "recreate at once: with the resurrector deployed the health monitor does it by itself a minute or two later, and the two meet at the deployment's lock", command: "quorate up"}
  - {when: "the master runs again", what: "look at the members of etcd themselves, not at bosh is alone: the persistent disk came back with its data"}
