// Every reason not to change a node, by its code; those about etcd are in src/etcd/blocker-reasons.ts.

import type { Explanation } from "../core/blocker";

export const controlPlaneReasons = {
  "node-unreachable": {
    meaning: "The node cannot be reached. The others are repaired all the same.",
    cause: "The machine is off, the network is cut, its host key has changed, or ssh refuses the login.",
    act: "Try `ssh` by hand, and mend what it says. If the machine was set up anew, run `quorate trust HOST`.",
  },
  "observation-unknown": {
    meaning: "A part of the node could not be read. Unknown is not healthy, and not broken.",
    cause: "A full disk, output that was cut off, or a service manager that does not run.",
    act: "Mend what the message names. Then run `quorate preview` again.",
  },
  "observation-timeout": {
    meaning:
      "The node is up, and a check on it timed out. That proves neither that it is healthy nor that it is broken.",
    cause: "The node is short of CPU or memory, a disk is slow, or its service manager or container runtime hangs.",
    act: "Allow more time with `--probe-timeout` or `quorate:probeTimeoutSeconds`. If that does not help, check the node's load and its disks.",
    avoid: "Do not restore or replace anything because of a timeout.",
  },
  "shell-not-permitted": {
    meaning: "The masters and their etcd were not observed. Only the BOSH director's view of them is shown.",
    cause:
      "The client is valid but may only read, as with `bosh.read`. `bosh ssh` needs admin rights on the deployment.",
    act: "Use a client with `bosh.admin` or the admin scope of the deployment's team to check or repair etcd.",
  },
  "node-locked": {
    meaning: "Somebody's step runs on the node.",
    cause: "A second person, or a run that was cut off and whose last script still goes on.",
    act: "Wait. The lock ends with that script. The message says who holds it.",
  },
  "plan-changed": {
    meaning: "`quorate up` does nothing: the plan has steps that it had not when you agreed to it.",
    cause: "Something on the nodes changed between the preview and your answer.",
    act: "Run `quorate up` again. It shows the plan as it is now.",
  },
  "manifest-unproven": {
    meaning: "A pod that runs is not given a setting with which it fails on another node and runs on none.",
    cause: "A mistake in the declared manifest, or a trouble of that other node's own, such as a missing image.",
    act: "Correct the declared manifest. If it is right, mend the other node, or name the nodes to change with `--node`.",
  },
  "etcd-data-empty": {
    meaning: "What would start etcd is not started, because the member's data is gone.",
    cause: "The data folder was deleted, or its disk is not mounted.",
    act: "If a disk is missing, mount it. Otherwise declare `quorate:etcd`, so that the member is replaced.",
    avoid: "Do not start the kubelet by hand. etcd could begin a new, empty cluster that answers as healthy.",
  },
  "etcd-data-unknown": {
    meaning: "What would start etcd is not started, because nobody could see what is in its data folder.",
    cause: "The folder cannot be read, or the disk hangs.",
    act: "Find out why the folder cannot be read. Then run `quorate preview` again.",
    avoid: "Do not start the kubelet by hand. etcd could begin a new, empty cluster that answers as healthy.",
  },
  "certificates-clock": {
    meaning:
      "The clock of a node is minutes away from those of the others, so that nothing is said or done about its certificates.",
    cause: "Time synchronisation is off, or the machine came back with a wrong hardware clock.",
    act: "Set the clock right. Then run `quorate preview` again.",
    avoid:
      "Do not renew certificates on that node before: those that a clock signs that runs ahead are refused by everybody else.",
  },
  "certificates-not-signable": {
    meaning: "Certificates have ended or are refused, and cannot be signed anew on their node.",
    cause:
      "The key of their authority is kept elsewhere, the authority has ended itself, or the node's clock is wrong.",
    act: "Put the key of the authority back, or have it sign requests that the message shows how to make. A wrong clock is set right first.",
    avoid: "Do not make a new authority on one node: the others would refuse all that it signs.",
  },
  "certificates-lost": {
    meaning: "A master has no certificate authority, and no other master is there that has the cluster's.",
    cause: "The only master, or all of them, lost their disks.",
    act: "Bring another master back. If there is none, put the certificates and keys of a backup in place with `quorate restore-pki`. Then run `quorate up` again.",
    avoid: "Do not let kubeadm make a new authority: workers, and the kubeconfigs of people, trust the old one.",
  },
  "certificates-disputed": {
    meaning:
      "A master has a certificate authority that no other has, and no two others agree on one whose key they have.",
    cause: "`kubeadm init` was run on a machine that was set up anew, and only one other master answers.",
    act: "Bring a third master back. Or give the wrong one the authorities of a backup: `quorate restore-pki` with `--replace-authorities`.",
    avoid: "Do not go by which master runs. A new, empty cluster runs well.",
  },
  "machine-not-prepared": {
    meaning: "A new machine lacks what a master needs. It gets no key, and no member of etcd is changed.",
    cause:
      "The runtime, the kubelet, openssl or an image is not installed, the kubelet is of another version, or the host has another name.",
    act: "Install or set what the message names. Then run `quorate preview` again.",
    avoid: "Do not run `kubeadm init` on it: that begins another cluster.",
  },
  "address-not-changed": {
    meaning:
      "A node is declared at another address than before, and the machines do not show that. Nothing is changed on it, nor of etcd.",
    cause: "A typing error, a move that is declared before it is made, or an old machine that still runs.",
    act: "Move the machine, or switch the old one off. To take a wrong address back, declare the old one again with `quorate readdress`.",
  },
  "undo-changed": {
    meaning: "`quorate undo` puts nothing back: the file was written again since that run, or is gone.",
    cause: "A later run, or somebody by hand.",
    act: "Find out by whom. If it was a later run, undo that one first.",
  },
  "undo-etcd": {
    meaning: "`quorate undo` does not put back this manifest of etcd.",
    cause:
      "It has another data directory, name or peer URL, or could start a new cluster. Or etcd needs more than a restart, or is not declared.",
    act: "Declare what etcd has to run with. Then run `quorate up`.",
  },
  "undo-unusable": {
    meaning: "`quorate undo` cannot use the old file.",
    cause:
      "The kubelet would not run it, or the archive no longer has it: of each file the newest twenty versions are kept.",
    act: "Read it on the node. What is right in it belongs into the declaration.",
  },
  "rehearsal-failed": {
    meaning: "A case of the rehearsal breaks a rule. Nothing of the plan is run.",
    cause: "With one more fault at a bad moment, this plan would lose the quorum or data. That is a fault of quorate.",
    act: "Report it with the sequence that the rehearsal prints. `quorate runbook` prints the steps for a person to judge.",
    avoid: "Do not switch the rehearsal off to run this plan.",
  },
  "rehearsal-impossible": {
    meaning: "The simulator cannot show what the nodes show, so that nothing is proved. The steps of etcd are not run.",
    cause: "Something on the nodes has no counterpart in the simulator. That is no fault of the plan.",
    act: "Read the plan. To run it without a rehearsal, set `quorate:rehearse: false`.",
  },
} as const satisfies Readonly<Record<string, Explanation>>;
