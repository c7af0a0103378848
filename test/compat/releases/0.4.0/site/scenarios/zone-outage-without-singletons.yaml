version: 1
name: zone-outage-without-singletons
title: Cloud Foundry loses a zone that has no single-instance jobs; `bosh cck` recovers the VMs
source: a report of a Cloud Foundry zone outage test, second outage
startsAt: "15:41"
topology:
  kind: cloud-foundry
  directorZone: az3
  apps:
    - {name: apps-manager, instances: 1, zone: az2}
    - {name: healthwatch, instances: 1, zone: az3}
faults:
  - {at: "15:41", fault: {kind: zone-power-lost, zone: az2}}
  - at: "15:43"
    fault: {kind: service-held-down, service: push, zone: az2}
    given: the log shows pushes failing throughout; the model has no cause for this, because a Cloud Controller, the blobstore and enough cell memory remain
  - {at: "15:53", fault: {kind: zone-power-back, zone: az2}}
operator:
  - {at: "16:09", action: {kind: bosh-cck, resolutions: [reboot_vm]}}
objective:
  rto: {entry: 1m, apps: 5m, push: 60m, apps-manager: 5m, healthwatch: 60m, vms: 60m}
  rpoWrites: 0
log:
  - {at: "15:41", says: az2 shut down, event: power-lost}
  - {at: "15:42", says: Apps Manager unreachable, shows: {apps-manager: [down]}}
  - {at: "15:43", says: "Apps Manager normal, a short interruption", shows: {apps-manager: [up]}}
  - {at: "15:43", says: everything else normal, shows: {apps: [up, partial]}}
  - {at: "15:43", says: apps cannot be pushed, shows: {push: [down]}}
  - {at: "15:52", says: Healthwatch lacks some indicators, shows: {healthwatch: [partial]}}
  - {at: "15:53", says: servers started again, event: power-back}
  - {at: "16:09", says: bosh cck -n, event: bosh-cck}
  - {at: "16:35", says: done, event: recovered}
assumptions:
  - "The report says that login and push failed intermittently, but its log shows push failing throughout. The drill follows the log. In the model, both fail intermittently while routers still have routes to the lost Cloud Controller."
  - "With cellsAllocated at 67 or more, the model explains the push failures: the remaining cells have no memory for staging. The report does not say how full they were."
  - "Apps Manager is assumed to have its only instance in az2, where the first outage may have moved it. Healthwatch is in another zone."
  - "Log times such as 3:41 are read as afternoon, because the first outage was in the morning."
  - "The report does not say how many VMs were checked at 16:09, so the drill uses 16, as in the first outage. vmReboot comes from the first outage, so 16:35 is a real prediction."
advice:
  - {when: immediately, what: do nothing; apps with two instances keep running and the others restart elsewhere within a minute or two}
  - {when: while the zone is down, what: "avoid `bosh vms` and `bosh logs`"}
  - {when: power is back, what: "run cck immediately; the operators in the report waited 16 minutes", command: "bosh cck -d cf-54c9c2f906b6aba996cd --resolution=reboot_vm --resolution=recreate_vm -n"}
  - {when: cck has finished, what: "restart apps whose instances are all in one zone; Diego does not rebalance running instances"}
