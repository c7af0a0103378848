// Explains each reason for refusing to change a node, by code. The etcd reasons are in src/etcd/blocker-reasons.ts.

import type { Explanation } from "../core/blocker";
import { gateReasons } from "../core/gate";
import { restoreReasons } from "./restore-reasons";

export const controlPlaneReasons = {
  "node-unreachable": {
    meaning: "The node is unreachable. The other nodes are still repaired.",
    cause: "The machine is off, the network is down, the host key has changed, ssh rejects the login, or sudo fails.",
    act: "If the message is about sudo, apply its fix. Otherwise run `ssh` to the node and read the error. Check your own ssh settings too: user, key, agent, jump host and ~/.ssh/config. If the machine was reinstalled, run `quorate trust HOST`.",
  },
  "observation-unknown": {
    meaning: "Part of the node's state could not be read. That part counts as neither healthy nor broken.",
    cause: "The disk is full, the output was truncated, or the service manager is not running.",
    act: "Fix the error shown in the message. Then run `quorate preview` again.",
  },
  "observation-timeout": {
    meaning:
      "The node is up, but a check on it timed out. A timeout does not show whether the node is healthy or broken.",
    cause: "The node is short of CPU or memory, a disk is slow, or its service manager or container runtime hangs.",
    act: "Allow more time with `--probe-timeout` or `quorate:probeTimeoutSeconds`. If that does not help, check the node's load and its disks.",
    avoid: "Do not restore or replace anything because of a timeout.",
  },
  "observation-pending": {
    meaning:
      "A component started less than a minute ago, and has not shown yet that it works. The node counts as neither healthy nor broken.",
    cause:
      "The kubelet, the API server, the scheduler, the controller manager or etcd was restarted, or keeps restarting. Or etcd's certificates were just renewed.",
    act: "Run the command again in a minute; `up` waits by itself. If the code stays, find out why the component keeps restarting.",
  },
  "shell-not-permitted": {
    meaning: "The masters and their etcd were not observed. Only the BOSH director's view of them is shown.",
    cause:
      "The client is valid but read-only, for example with the `bosh.read` scope. `bosh ssh` needs admin rights on the deployment.",
    act: "Use a client with `bosh.admin` or the admin scope of the deployment's team to check or repair etcd.",
  },
  "sudo-log": {
    meaning:
      "sudo records the input or output of Quorate's scripts, so no secret is sent to the node or read from it. That blocks backups, restores, and repairs that copy a key or etcd's data. Other repairs go on.",
    cause: "The sudoers file sets `log_input` or `log_output`.",
    act: "Add the sudoers rule in the message. If the log may hold private keys and etcd's data, accept the risk instead. For scheduled backups, put its ID in `quorate:accept`.",
  },
  "node-locked": {
    meaning: "Another run holds the node's lock, so this run changes no node.",
    cause:
      "Another operator is changing the cluster, the last script of an interrupted run is still running, or kubeadm or a package manager is changing the node.",
    act: "Wait for that run or script to finish, which releases the lock. The message shows who holds the lock.",
  },
  "run-overtaken": {
    meaning: "The run stopped, because someone else has worked on the cluster since its last step.",
    cause: "This machine was suspended or disconnected, and another operator may have repaired the cluster meanwhile.",
    act: "Ask the other operator, and run `quorate doctor`.",
    avoid: "Do not repeat a restore if the cluster works again: that would discard the writes since its repair.",
  },
  "plan-changed": {
    meaning: "`quorate up` made no changes, because the plan now has steps that you did not approve.",
    cause: "The nodes changed between the preview and your approval.",
    act: "Run `quorate up` again to review the current plan.",
  },
  "ignored-part-needed": {
    meaning: "A repair cannot finish without changing a node, pod, service or etcd member that `ignoreChanges` covers.",
    cause:
      "The broken part depends on the ignored one. For example, a pod needs its kubelet, and a restore changes every etcd member.",
    act: "Remove that path from `ignoreChanges` in the program, or repair the ignored part yourself. Then run `quorate up`.",
  },
  "manifest-unproven": {
    meaning:
      "Quorate does not apply a new setting to a running pod. The setting has failed on another node, and has not worked on any node yet.",
    cause: "The declared manifest has a mistake, or the other node has a local problem, such as a missing image.",
    act: "Correct the declared manifest. If it is already correct, fix the other node, or accept the risk by its ID.",
  },
  "manifest-unverified": {
    meaning:
      "Quorate does not replace the manifest of a running pod with one that was captured from a broken cluster. Nor does it copy such a cluster's encryption configuration, or restart a working API server with it.",
    cause:
      "`quorate init` adopted the cluster while it was broken, and the manifest has changed since, on the node or in the project, or a repair needs the encryption configuration.",
    act: "Run `quorate capture --update` to adopt the node's manifest. To apply the declared one, or after you have checked the encryption keys, accept the printed risk.",
  },
  "file-rejected": {
    meaning:
      "A declared file broke a working component on one node. Quorate put the old file back, and writes it to no other node.",
    cause:
      "The declared file has a mistake, or something else failed on that node while the change was being verified.",
    act: "Correct the declared file or manifest, or run `quorate capture --update` to keep the live one. To try it again, accept the printed risk.",
  },
  "file-needs-healthy-peers": {
    meaning:
      "A working component must restart to load a file. Quorate does that only while the other nodes can take over.",
    cause: "Another node could not be checked, or the same component, etcd or the API server is down there.",
    act: "Repair or retire the other node. To restart a component other than etcd anyway, accept the printed risk.",
  },
  "file-needs-test": {
    meaning:
      "One node has an edit of a kubelet or runtime file that can break ordinary pods. The other nodes wait for your test.",
    cause:
      "Static pods use the host network and already have their images, so no check of `up` can show such a mistake. Only a few settings, such as logging and a higher `maxPods`, need no test.",
    act: "Start a pod with a new image on that node, and check that it reaches a Service. Then accept the printed risks.",
  },
  "file-not-loadable": {
    meaning: "A file is not changed, because its reader cannot be restarted safely.",
    cause:
      "The reader has lost a program or a key, its name is misspelled, or it is etcd and the stack does not declare etcd. Or the file would give etcd too small a quota, or another directory, name or URL than the declared one. Or an edit's effect on these cannot be worked out. Or a hosts entry would give the node an address that it does not have.",
    act: "Fix the problem in the message. Then run `quorate up`.",
    avoid: "Do not restart the reader or reboot the node before that. The reader may not start again.",
  },
  "file-not-restorable": {
    meaning:
      "A file of which the project has no copy is missing, or a program was altered or cannot be executed. Quorate installs no packages.",
    cause:
      "A package was removed, or its upgrade was interrupted or moved the file. Or a file that a declared pod or setting names was deleted.",
    act: "Reinstall the package, or put the file back. If it is no longer needed, remove the setting that names it, or run `quorate capture --update`.",
    avoid: "Do not restart the file's reader or reboot the node before that. The reader may not start again.",
  },
  "etcd-data-empty": {
    meaning: "Quorate skips the steps that would start etcd, because the member's data is gone.",
    cause: "The data directory was deleted, or its disk is not mounted.",
    act: "If a disk is missing, mount it. Otherwise declare `quorate:etcd` so that Quorate can replace the member.",
    avoid: "Do not start the kubelet by hand. etcd could bootstrap a new, empty cluster that reports itself healthy.",
  },
  "etcd-data-unknown": {
    meaning: "Quorate skips the steps that would start etcd, because it could not read the etcd data directory.",
    cause: "The directory is unreadable, or the disk hangs.",
    act: "Find out why the directory cannot be read. Then run `quorate preview` again.",
    avoid: "Do not start the kubelet by hand. etcd could bootstrap a new, empty cluster that reports itself healthy.",
  },
  "certificates-clock": {
    meaning:
      "A node's clock differs from the other nodes' clocks by more than 60 seconds, so its certificates are not checked or renewed.",
    cause: "Time synchronization is off, or the machine booted with a wrong hardware clock.",
    act: "Correct the clock. Then run `quorate preview` again.",
    avoid:
      "Do not renew certificates on that node until its clock is correct. If the clock is ahead, the other nodes reject the new certificates as not yet valid.",
  },
  "certificates-not-signable": {
    meaning: "Certificates have expired or are rejected, and cannot be renewed on their node.",
    cause: "The CA key is not on the node, the CA itself has expired, or the node's clock is wrong.",
    act: "If the clock is wrong, correct it first. Then restore the CA key, or create signing requests with the commands in the message and have the CA sign them.",
    avoid: "Do not create a new CA on one node. The other nodes would reject every certificate that it signs.",
  },
  "key-file-lost": {
    meaning:
      "A declared CA, key or encryption configuration is missing or damaged, and `up` has no copy that is safe to use.",
    cause: "No other node or readable backup has the declared version, or the key was rotated after the last capture.",
    act: "For encrypted backups, set `QUORATE_AGE_IDENTITY_FILE` and run `quorate up`. After a rotation, put the current file back and run `quorate capture --update`. If a backup was taken after the rotation, `quorate restore ID --files-only --path NODE:PATH` restores the file from it.",
    avoid:
      "Do not restart an API server whose encryption configuration is lost: it can still read the Secrets, so export them first. An older configuration cannot read what a newer key encrypted.",
  },
  "key-file-changed": {
    meaning:
      "A key file is valid, but does not have the declared fingerprint. `up` does not overwrite it without consent.",
    cause: "The key was rotated after the last capture, or was replaced by mistake.",
    act: "After a rotation, run `quorate capture --update`. Otherwise accept the printed risk; `up` then archives the file and restores the declared version from another node or a backup.",
  },
  "key-only-in-memory": {
    meaning: "A restore would stop an API server whose memory may hold the only copy of an encryption key.",
    cause: "The encryption configuration was lost or changed after the API server had loaded it.",
    act: "Save the Secrets from that API server with the printed command. Then put the file that it has loaded back. If the file on the node is right, or the key is no longer needed, restart the API server instead. Then run the restore again.",
    avoid:
      "Do not restart the API server first. Without its key, what it has encrypted is unreadable in every snapshot.",
  },
  "certificates-lost": {
    meaning: "A control-plane node has no CA, and no other reachable control-plane node has the cluster's CA.",
    cause: "Every control-plane node, or the only one, lost its disk.",
    act: "Bring another control-plane node back. If there is none, restore the certificates and keys from a backup with `quorate restore --files-only`.",
    avoid: "Do not let kubeadm create a new CA. The workers and your users' kubeconfigs trust the old CA.",
  },
  "certificates-disputed": {
    meaning:
      "One control-plane node has a different CA. Quorate replaces it only if two other nodes agree on the CA certificate and key.",
    cause: "`kubeadm init` was run on a reinstalled machine, and only one other control-plane node is reachable.",
    act: "Make a third control-plane node reachable. Or restore the CAs from a backup with `quorate restore --files-only --replace-authorities`.",
    avoid:
      "Do not assume that a node has the right CA because its control plane is running. A new, empty cluster also looks healthy.",
  },
  "former-host-declared": {
    meaning:
      "The declaration would add a host that has left etcd to a manifest, a file or a certificate that works without it.",
    cause: "Another tool, such as kubespray, has replaced or removed a control-plane host since the capture.",
    act: "Run `quorate capture --update`. If the stack still lists the old hosts, name the current ones with `--inventory` or `--node`.",
  },
  "certificates-ca-replaced": {
    meaning:
      "A CA on the node is not the cluster's earlier CA. Quorate signs nothing with it, and changes neither the node nor etcd.",
    cause: "The certificate directory was removed and kubeadm created new CAs, or a CA was rotated on purpose.",
    act: "Put the old CA back from a backup that is older than the change. In the project, run `quorate restore --files-only --replace-authorities`, with `--identity` or `--passphrase-file` if the backup is encrypted. It also signs the node's certificates again if they or `certificates` are declared. If etcd's data is lost too, run `quorate restore --files replace` instead. If the change was deliberate, accept the printed risk.",
    avoid: "Do not renew the kubeconfigs with an accidental CA. The workers and your users trust only the old CA.",
  },
  ...restoreReasons,
  ...gateReasons,
  "node-reset": {
    meaning:
      "A node has lost its manifests, certificates and kubeconfigs. If no etcd member has data, `up` leaves it unchanged.",
    cause: "`kubeadm reset` was run on the node.",
    act: "Run `quorate restore`, which brings back the files and etcd's data from a backup. If another member has the data, run `quorate up`.",
    avoid: "Do not run `kubeadm init`. That creates an empty cluster with new CAs.",
  },
  "machine-not-prepared": {
    meaning:
      "A new machine is not ready to be a control-plane node. No keys are copied to it, and no etcd member is changed.",
    cause:
      "The container runtime, the kubelet, openssl or an image is not installed, the kubelet version is different, or the hostname does not match.",
    act: "Install or configure the items listed in the message. Then run `quorate preview` again.",
    avoid: "Do not run `kubeadm init` on the machine. That creates a separate cluster.",
  },
  "address-not-changed": {
    meaning:
      "A node is declared at a new address, but the machines do not confirm the move. Neither the node nor etcd is changed.",
    cause: "The address has a typo, the machine has not been moved yet, or the old machine is or may be still running.",
    act: "Move the machine, or power off the old machine. If it is gone but its address is only silent, accept the printed risk. If the new address is wrong, declare the old address again with `quorate readdress`.",
  },
  "undo-changed": {
    meaning: "`quorate undo` restores nothing. A file was changed or deleted after the run that you want to undo.",
    cause: "A later run or a manual edit changed the file, or another file that the same restart would load.",
    act: "Find out what changed the file. If it was a later run, undo that run first.",
  },
  "undo-etcd": {
    meaning: "`quorate undo` refuses to restore this manifest or settings file of etcd.",
    cause:
      "The old file has a different data directory, member name or peer URL, or it could bootstrap a new cluster. `quorate undo` also refuses if the stack does not declare etcd, or if etcd needs a repair other than a restart.",
    act: "Declare the etcd settings that you want. Then run `quorate up`.",
  },
  "undo-unusable": {
    meaning: "`quorate undo` cannot use the old file.",
    cause:
      "The old file is damaged, its program could not start with it, it is key material, or the archive no longer has it. The archive keeps the latest 20 versions of each file.",
    act: "Read the old file on the node, and copy the settings that you need into the declaration.",
  },
  "rehearsal-failed": {
    meaning:
      "Quorate rehearsed the plan in a simulator with injected faults, and the plan violated a safety rule. Quorate runs no step of the plan.",
    cause: "One more fault at the wrong time would make this plan lose quorum or data. This is a bug in Quorate.",
    act: "Report the bug, and include the sequence that the rehearsal prints. Run `quorate runbook` to review the steps yourself.",
    avoid: "Do not disable the rehearsal to run this plan.",
  },
  "rehearsal-impossible": {
    meaning:
      "The simulator cannot reproduce the state of the nodes, so the plan could not be rehearsed. The etcd steps are not run.",
    cause: "The simulator does not model something on the nodes. This does not mean that the plan is wrong.",
    act: "Read the plan. To run it without a rehearsal, set `quorate:rehearse: false`.",
  },
} as const satisfies Readonly<Record<string, Explanation>>;
