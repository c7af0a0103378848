version: 1
name: pks-lost-job-directory
title: A PKS master loses a job directory; `bosh cck` finds nothing, `bosh recreate` fails, and a new VM fixes it
source: a report of a PKS recovery exercise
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
  - {at: "01:15:08", says: "recreate the master", event: bosh-recreate}
  - {at: "01:16:04", says: "Stopping services '[fluentd]' errored", event: bosh-recreate-failed}
  - {at: "01:22:12", says: "delete the master's VM by hand", event: looked}
  - {at: "01:22:42", says: "VM successfully deleted", event: deleteVm-done}
  - {at: "01:23:12", says: "recreate the master, which now has no VM", event: recreateInstance}
  - {at: "01:29:57", says: "task 203108 done", event: recreateInstance-done}
assumptions:
  - "The report does not say when the directory was deleted. The drill uses 01:12, two minutes before the cloud check."
  - "From 01:22:12, the operator in the report does by hand what quorate does here; `--compare operator` runs both. Quorate deletes the VM a minute later, because it first takes a snapshot, pauses the resurrector and waits for the health monitor to notice."
  - "The report does not say whether the resurrector was enabled; `--compare resurrector` runs both cases."
advice:
  - {when: "monit reports that a job's executable is missing", what: "do not expect cck to help; it checks VMs and disks, not jobs", command: "bosh -d service-instance_56c19cfc-d5d7-4e11-aee2-78c81f4e7ad4 is --ps"}
  - {when: "recreate fails with 'Stopping services errored'", what: "delete the VM without stopping its jobs; the agent cannot stop a job whose control script is missing"}
  - {when: "before you delete a master's VM", what: "check that the other masters have quorum, store a verified snapshot elsewhere, and pause the resurrector for the deployment", command: "quorate preview"}
  - {when: "the VM is deleted", what: "recreate it immediately; otherwise the resurrector, if enabled, starts a minute or two later and competes with you for the deployment lock", command: "quorate up"}
  - {when: "the master is running again", what: "check the etcd members directly, not only `bosh is`; the persistent disk still has its old data"}
