version: 1
name: seed-004-outage-2
title: A Cloud Foundry loses a zone without singletons; cck mends it
source: seed 004, second outage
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
    given: the log has pushes failing throughout; with one Cloud Controller, the blobstore and room on the cells left, the model has no cause for it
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
  - {at: "15:43", says: the rest normal, shows: {apps: [up, partial]}}
  - {at: "15:43", says: apps cannot be pushed, shows: {push: [down]}}
  - {at: "15:52", says: Healthwatch lacks some indicators, shows: {healthwatch: [partial]}}
  - {at: "15:53", says: servers started again, event: power-back}
  - {at: "16:09", says: bosh cck -n, event: bosh-cck}
  - {at: "16:35", says: done, event: recovered}
assumptions:
  - "The text has log-in and push fail now and then, the log has push fail without a break: the log is followed, as given. In the model both fail now and then while routers still know the lost Cloud Controller."
  - "cellsAllocated at 67 or more gives push a modelled cause: the cells that are left have no room to stage. Nothing tells how full they were."
  - "Apps Manager is taken to have had its one instance in az2, where the first outage may have moved it; Healthwatch elsewhere."
  - "The log's 3:41 and so on are taken as afternoon: the first outage was in the morning."
  - "How many VMs were checked at 16:09 is not told; 16 as in the first outage. vmReboot is from the first outage, so 16:35 is predicted by it."
advice:
  - {when: at once, what: nothing; apps with two instances go on and the others start elsewhere within a minute or two}
  - {when: while the zone is dark, what: "leave bosh vms and bosh logs alone"}
  - {when: power is back, what: "run cck at once: the log waited 16 minutes", command: "bosh cck -d cf-54c9c2f906b6aba996cd --resolution=reboot_vm --resolution=recreate_vm -n"}
  - {when: cck is done, what: "restart apps with all instances on one side: Diego does not move running ones back"}
