// Explains each violation code: the reasons why quorate may refuse to write a recovery inventory.

import type { Explanation } from "../core/blocker";

/** The way on for a site with an etcd-events cluster. The preflight prints it too. */
export const eventsAdvice =
  "it holds only Events, so turn it off: set etcd_events_cluster_enabled to false, run `systemctl disable --now etcd-events` on the etcd hosts, " +
  "and remove etcd-servers-overrides from the API server manifests and from the ConfigMap kubeadm-config";

export const violationCodes = {
  "ansible-version": {
    meaning: "This kubespray release does not support the version of the specified `ansible-playbook`.",
    cause: "Each kubespray release supports a narrow range of Ansible versions.",
    act: "Install a supported version in a virtual environment, as shown in the message.",
  },
  "contradicting-variable": {
    meaning: "A host has two different values for a variable that the recovery depends on.",
    cause: "The host is listed twice in the inventory. Ansible silently uses the last value.",
    act: "Delete the wrong value. The message shows both lines.",
  },
  "control-plane-group-missing": {
    meaning: "The inventory has no hosts in the control-plane group.",
    cause: "This kubespray version uses a different name for the group.",
    act: "List the control-plane hosts under the group shown in the message.",
  },
  "data-source-behind": {
    meaning: "Another survivor has newer data than the specified survivor.",
    cause: "The survivors stopped at different times.",
    act: "Use the survivor shown in the message.",
  },
  "data-source-missing": {
    meaning: "etcd has no quorum, and no restore source was specified.",
    cause: "More than half of the etcd hosts are broken.",
    act: "Pass `--survivor HOST`, or `--snapshot FILE` if no host still has its data.",
  },
  "data-source-not-a-survivor": {
    meaning: "The specified survivor is broken, or is not an etcd host.",
    cause: "The same host is specified both as broken and as the source, or its name is misspelled.",
    act: "Use one of the hosts listed in the message.",
  },
  "data-source-not-needed": {
    meaning: "A restore source was specified, but etcd has quorum. Joining members copy the data from their peers.",
    cause: "Fewer hosts are broken than expected, or some broken hosts were not listed.",
    act: "Remove the source option. If quorum really is lost, list every broken host or use `--observe`.",
  },
  "data-source-used": {
    meaning:
      "Quorum is lost again, and an earlier recovery already used the specified source. Its data may now be far out of date.",
    cause: "The settings from the earlier recovery were not updated.",
    act: "Specify a new output directory and the source to restore from now.",
  },
  "declared-broken-but-healthy": {
    meaning: "A host is listed as broken, but it is healthy.",
    cause: "The wrong host was listed, or the host has recovered.",
    act: "Remove the host from the list. Otherwise the recovery would stop it and move its data aside.",
  },
  "duplicate-member-name": {
    meaning: "Two hosts would have the same etcd member name.",
    cause: "Hosts were added or reordered, so kubespray's numbering produces different names than before.",
    act: "Set `etcd_member_name` on each host to the name that `etcdctl member list` shows, or use `--observe`.",
  },
  "etcd-events": {
    meaning: "An etcd host is broken, and the site has a separate etcd cluster for Events.",
    cause: "kubespray's recovery neither removes nor restores the members of that cluster.",
    act: "Turn the etcd-events cluster off, as shown in the message. Only Events are lost.",
  },
  "etcd-group-missing": {
    meaning: "The inventory has no hosts in the `etcd` group.",
    cause: "The wrong inventory was specified, or kubeadm manages etcd.",
    act: "List the etcd hosts under `[etcd]`. If kubeadm runs etcd, set `etcd_deployment_type: kubeadm`.",
  },
  "even-etcd-count": {
    meaning: "kubespray requires an odd number of etcd hosts.",
    cause: "A host was added or removed.",
    act: "Add a host to `[etcd]`, or remove a host from `[etcd]` and its member from the cluster.",
  },
  "extra-vars-override": {
    meaning: "One of the site's extra variables overrides a variable that the recovery must set.",
    cause: "A file passed with `-e @FILE` sets the variable.",
    act: "Remove the variable from that file. The message shows the line.",
  },
  "half-made-recovery-inventory": {
    meaning: "The inventory was already edited manually for a recovery.",
    cause:
      "Hosts were moved from `[etcd]` to `[broken_etcd]`, as the kubespray documentation advises. This loses the order of the members.",
    act: "Move the hosts back to their original positions and leave `[broken_etcd]` empty. Pass the broken hosts with `--broken-etcd`.",
  },
  "kubeadm-etcd": {
    meaning: "kubeadm runs etcd, and the inventory or the outage does not allow a recovery of that kind.",
    cause: "The inventory describes another kind of etcd, or every control-plane host is lost.",
    act: "Correct the inventory. If no host is left, install them as a new cluster and run `quorate restore --files replace`.",
  },
  "kubespray-version-unknown": {
    meaning: "The kubespray version is unknown, and the playbook's behaviour depends on it.",
    cause: "Neither a kubespray checkout nor a version was specified.",
    act: "Pass `--kubespray-dir DIR` or `--kubespray-version vX.Y.Z`. Use the version that the cluster was installed with.",
  },
  "kubespray-version-unsupported": {
    meaning: "quorate does not support the playbooks of this kubespray version.",
    cause:
      "The kubespray version is too old, or newer than the last reviewed release. A checkout of the development branch counts as the next release.",
    act: "Use a kubespray release in the range that the message shows. The release must also support the installed Kubernetes version.",
  },
  "main-address-unknown": {
    meaning: "A host has no address variable, and this kubespray version requires one.",
    cause: "The inventory lists only the host's DNS name.",
    act: "Set `ip=ADDRESS` for the host in the inventory, or use `--observe`.",
  },
  "member-name-pinned-elsewhere": {
    meaning: "A variables file sets a different `etcd_member_name` than the recovery needs.",
    cause: "`host_vars` or `group_vars` override the inventory.",
    act: "Delete the line shown in the message.",
  },
  "nothing-broken": {
    meaning: "There is nothing to recover.",
    cause: "No broken hosts were specified, or all hosts are healthy.",
    act: "List the broken hosts, or keep using the current inventory.",
  },
  "observed-broken-not-declared": {
    meaning: "A host is broken, but you did not list it.",
    cause: "More hosts are broken than expected.",
    act: "Add the host to the list of broken hosts. Or pass no such list, so that quorate uses the observed state.",
  },
  "proof-failed": {
    meaning: "The recovery inventory does not meet every rule.",
    cause: "The files were edited or damaged, or quorate generated them incorrectly. The message has the details.",
    act: "Regenerate the recovery inventory. If the error persists, report it as a bug.",
    avoid: "Do not run the existing recovery files.",
  },
  "replacement-name": {
    meaning: "The specified host replacement is invalid.",
    cause:
      "The old host is not in the inventory, the new name or address is already in use, or `host_vars` set the old address.",
    act: "Correct the replacement as described in the message.",
  },
  "stock-recovery-harms": {
    meaning:
      "With these hosts in `[broken_etcd]`, kubespray's recovery role is known to lose data or to stop the cluster.",
    cause: "`--broken-groups` was given. The message names the defect of the role.",
    act: "Remove `--broken-groups`. Quorate's own preparation does not have the defect.",
  },
  "unknown-host": {
    meaning: "A specified host is not in the expected inventory group.",
    cause: "The name is misspelled, or is an etcd member name instead of a host name.",
    act: "Use the host names from the inventory. The message lists them.",
  },
  "unreachable-not-named": {
    meaning:
      "A host is unreachable, and was not listed as broken or still answers. It may still be running and in use.",
    cause: "The host is powered off, the network is down, or the login failed.",
    act: "Restore access to the host. If it is permanently lost, list it as broken. Without a quorum, a host that answers must be reachable or off.",
  },
  verdict: {
    meaning: "etcd is in a state that kubespray's playbook would make worse.",
    cause:
      "The database is full, certificates have expired, the cluster has forked, or members only need to be started.",
    act: "Fix that problem first. Run `quorate preview` for a plan.",
    avoid: "Do not run `recover-control-plane.yml` in this state.",
  },
} as const satisfies Readonly<Record<string, Explanation>>;
