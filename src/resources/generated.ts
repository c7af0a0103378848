// Generated from the table of all resources (src/provider/declared-resources.ts). Do not edit. To regenerate:
// QUORATE_TEST_GOLDEN=update npx mocha test/resources/generated.test.ts

import type * as pulumi from "@pulumi/pulumi";
import type { UnionInput } from "./inputs";
import type { Pod } from "./pod";
import { resourceClass } from "./resource-class";

/** A control plane: its nodes, static pods and services. Preview shows what broke on the live nodes; up restores it, one step at a time. */
export class ControlPlane extends resourceClass<ControlPlaneArgs, ControlPlaneOutputs>("ControlPlane", [
  "nodes",
  "manifestDirectory",
  "archiveDirectory",
  "containerStartTimeoutSeconds",
  "probeTimeoutSeconds",
  "repairsOnly",
  "revertWorkingChanges",
  "accept",
  "ignoreChanges",
  "rehearse",
  "certificates",
  "backups",
  "backupPolicy",
  "etcd",
  "status",
  "lastApplied",
  "finishedHandovers",
  "unprotected",
  "lastAuthorities",
  "etcdVerdict",
  "etcdLastRevision",
  "etcdLastCluster",
  "etcdLastKubeSystem",
  "etcdLastCreatedBy",
  "etcdLastMarks",
  "etcdGenerations",
  "etcdLastRestore",
  "etcdLastPeerUrls",
  "problems",
]) {}

/** The inputs of a ControlPlane. */
export interface ControlPlaneArgs {
  /** The nodes, by name. */
  readonly nodes: pulumi.Input<Readonly<Record<string, pulumi.Input<ControlPlaneNodeArgs>>>>;
  /** Where the kubelet looks for static pods. Default: "/etc/kubernetes/manifests". */
  readonly manifestDirectory?: pulumi.Input<string>;
  /** The directory on each node where replaced and stray files are archived. Default: "/var/lib/quorate/archive". */
  readonly archiveDirectory?: pulumi.Input<string>;
  /** How long to wait for a new container before restarting the kubelet, in seconds. Default: 90. */
  readonly containerStartTimeoutSeconds?: pulumi.Input<number>;
  /** The timeout for a simple check on a node, in seconds. The timeouts for ssh logins, etcdctl calls and longer checks scale with it. If a node times out, `up` retries with twice and then four times this value. Default: 10. */
  readonly probeTimeoutSeconds?: pulumi.Input<number>;
  /** Repair the faults, and leave edits and working changes as they are on the nodes. Default: false. */
  readonly repairsOnly?: pulumi.Input<boolean>;
  /** Revert every working change without asking. Risks to data, quorum, keys and versions still need consent. Default: false. */
  readonly revertWorkingChanges?: pulumi.Input<boolean>;
  /** The IDs of the risks that `up` may take, as its refusals print them. Default: none. */
  readonly accept?: pulumi.Input<readonly pulumi.Input<string>[]>;
  /** A copy of the resource option `ignoreChanges`, which Pulumi does not pass to a refresh or to the first `up`. The TypeScript class sets it. In other languages, give it the same paths as the option. Default: none. */
  readonly ignoreChanges?: pulumi.Input<readonly pulumi.Input<string>[]>;
  /** Rehearse the plan in the simulator before running it. The rehearsal copies the observed nodes, interrupts the plan after each effect and injects one more fault. If a scenario fails, nothing is changed. If the simulator cannot reproduce the nodes, etcd is not changed. Default: false. */
  readonly rehearse?: pulumi.Input<boolean>;
  /** Keep the certificates and kubeconfigs of these nodes valid. Certificates that expire soon, have expired or were signed by another CA are renewed with the cluster's CA. Default: certificates are not managed. */
  readonly certificates?: pulumi.Input<CertificatesArgs>;
  /** The directory that a backup stack of an earlier release filled, on the machine that runs Quorate. Commands that read backups also look there. */
  readonly backups?: pulumi.Input<string>;
  /** Where `quorate backup` stores this control plane's backups, and for how long. Default: none. */
  readonly backupPolicy?: pulumi.Input<BackupPolicyArgs>;
  /** The etcd cluster on these nodes. Default: none. Quorate then only prevents etcd from starting on a node that has lost its data. */
  readonly etcd?: pulumi.Input<EtcdArgs>;
}

/** The outputs of a ControlPlane: its inputs and its observed state. */
export interface ControlPlaneOutputs {
  /** The nodes, by name. */
  readonly nodes: pulumi.Output<Readonly<Record<string, pulumi.Unwrap<ControlPlaneNodeArgs>>>>;
  /** Where the kubelet looks for static pods. Default: "/etc/kubernetes/manifests". */
  readonly manifestDirectory: pulumi.Output<string>;
  /** The directory on each node where replaced and stray files are archived. Default: "/var/lib/quorate/archive". */
  readonly archiveDirectory: pulumi.Output<string>;
  /** How long to wait for a new container before restarting the kubelet, in seconds. Default: 90. */
  readonly containerStartTimeoutSeconds: pulumi.Output<number>;
  /** The timeout for a simple check on a node, in seconds. The timeouts for ssh logins, etcdctl calls and longer checks scale with it. If a node times out, `up` retries with twice and then four times this value. Default: 10. */
  readonly probeTimeoutSeconds: pulumi.Output<number | undefined>;
  /** Repair the faults, and leave edits and working changes as they are on the nodes. Default: false. */
  readonly repairsOnly: pulumi.Output<boolean | undefined>;
  /** Revert every working change without asking. Risks to data, quorum, keys and versions still need consent. Default: false. */
  readonly revertWorkingChanges: pulumi.Output<boolean | undefined>;
  /** The IDs of the risks that `up` may take, as its refusals print them. Default: none. */
  readonly accept: pulumi.Output<readonly string[] | undefined>;
  /** A copy of the resource option `ignoreChanges`, which Pulumi does not pass to a refresh or to the first `up`. The TypeScript class sets it. In other languages, give it the same paths as the option. Default: none. */
  readonly ignoreChanges: pulumi.Output<readonly string[] | undefined>;
  /** Rehearse the plan in the simulator before running it. The rehearsal copies the observed nodes, interrupts the plan after each effect and injects one more fault. If a scenario fails, nothing is changed. If the simulator cannot reproduce the nodes, etcd is not changed. Default: false. */
  readonly rehearse: pulumi.Output<boolean>;
  /** Keep the certificates and kubeconfigs of these nodes valid. Certificates that expire soon, have expired or were signed by another CA are renewed with the cluster's CA. Default: certificates are not managed. */
  readonly certificates: pulumi.Output<pulumi.Unwrap<CertificatesArgs> | undefined>;
  /** The directory that a backup stack of an earlier release filled, on the machine that runs Quorate. Commands that read backups also look there. */
  readonly backups: pulumi.Output<string | undefined>;
  /** Where `quorate backup` stores this control plane's backups, and for how long. Default: none. */
  readonly backupPolicy: pulumi.Output<pulumi.Unwrap<BackupPolicyArgs> | undefined>;
  /** The etcd cluster on these nodes. Default: none. Quorate then only prevents etcd from starting on a node that has lost its data. */
  readonly etcd: pulumi.Output<pulumi.Unwrap<EtcdArgs> | undefined>;
  /** The current state of each node, by name. */
  readonly status: pulumi.Output<Readonly<Record<string, NodeStatus>>>;
  /** What up last applied, by node and by pod or file: image versions, and digests that tell an edit from a change on the node. */
  readonly lastApplied: pulumi.Output<Readonly<Record<string, Readonly<Record<string, Readonly<Record<string, string>>>>>> | undefined>;
  /** The `handover` of each BoshDeployment that the last up finished repairing once etcd ran. */
  readonly finishedHandovers: pulumi.Output<readonly string[] | undefined>;
  /** What a hand-written program does not declare: "files", "certificates" and "backups". Set once the cluster is healthy. */
  readonly unprotected: pulumi.Output<readonly string[] | undefined>;
  /** The key IDs of the CAs as of the last up, by path. */
  readonly lastAuthorities: pulumi.Output<Readonly<Record<string, readonly string[]>> | undefined>;
  /** The state of the etcd cluster, such as "healthy". Set only if etcd is declared. */
  readonly etcdVerdict: pulumi.Output<string | undefined>;
  /** The highest etcd revision observed as of the last up. A store with a lower revision is not accepted as this cluster. */
  readonly etcdLastRevision: pulumi.Output<number | undefined>;
  /** The ID of the cluster that `etcdLastRevision` belongs to. */
  readonly etcdLastCluster: pulumi.Output<string | undefined>;
  /** The UID of that cluster's kube-system namespace. */
  readonly etcdLastKubeSystem: pulumi.Output<string | undefined>;
  /** The Unix time by which that cluster was created. Unless the UID of kube-system can be compared, a later one is not accepted as this cluster. */
  readonly etcdLastCreatedBy: pulumi.Output<number | undefined>;
  /** Without kube-system: numbers that identify the members' write-ahead logs. One of them must remain. */
  readonly etcdLastMarks: pulumi.Output<readonly number[] | undefined>;
  /** The IDs that the cluster has had, oldest first. They identify its data from before a restore. */
  readonly etcdGenerations: pulumi.Output<readonly EtcdGeneration[] | undefined>;
  /** The name of the declared restore when `etcdLastRevision` was recorded. */
  readonly etcdLastRestore: pulumi.Output<string | undefined>;
  /** The peer URLs of the etcd voters when `etcdLastRevision` was recorded. */
  readonly etcdLastPeerUrls: pulumi.Output<readonly string[] | undefined>;
  /** Why the last refresh found the resource unhealthy, in a few messages. Unset if it was healthy. */
  readonly problems: pulumi.Output<readonly string[] | undefined>;
}

/** One static pod on one node, outside a declared control plane, such as kube-vip or haproxy. */
export class StaticPod extends resourceClass<StaticPodArgs, StaticPodOutputs>("StaticPod", [
  "node",
  "access",
  "pod",
  "accept",
  "revertWorkingChanges",
  "ignoreChanges",
  "manifestOwner",
  "manifestDirectory",
  "archiveDirectory",
  "containerStartTimeoutSeconds",
  "status",
  "lastApplied",
  "problems",
]) {}

/** The inputs of a StaticPod. */
export interface StaticPodArgs {
  /** The node name that the kubelet uses. */
  readonly node: pulumi.Input<string>;
  /** How to connect to the node. */
  readonly access: UnionInput<AccessArgs>;
  /** The Pod. Its name is used as the manifest's file name. A Pod that runs etcd is not allowed. */
  readonly pod: pulumi.Input<Pod>;
  /** The IDs of the risks that `up` may take, as its refusals print them. Default: none. */
  readonly accept?: pulumi.Input<readonly pulumi.Input<string>[]>;
  /** Revert every working change without asking. Risks to data, quorum, keys and versions still need consent. Default: false. */
  readonly revertWorkingChanges?: pulumi.Input<boolean>;
  /** A copy of the resource option `ignoreChanges`, which Pulumi does not pass to a refresh or to the first `up`. The TypeScript class sets it. In other languages, give it the same paths as the option. Default: none. */
  readonly ignoreChanges?: pulumi.Input<readonly pulumi.Input<string>[]>;
  /** user:group of the manifests. Default: "root:root". */
  readonly manifestOwner?: pulumi.Input<string>;
  /** Where the kubelet looks for static pods. Default: "/etc/kubernetes/manifests". */
  readonly manifestDirectory?: pulumi.Input<string>;
  /** The directory on each node where replaced and stray files are archived. Default: "/var/lib/quorate/archive". */
  readonly archiveDirectory?: pulumi.Input<string>;
  /** How long to wait for a new container before restarting the kubelet, in seconds. Default: 90. */
  readonly containerStartTimeoutSeconds?: pulumi.Input<number>;
}

/** The outputs of a StaticPod: its inputs and its observed state. */
export interface StaticPodOutputs {
  /** The node name that the kubelet uses. */
  readonly node: pulumi.Output<string>;
  /** How to connect to the node. */
  readonly access: pulumi.Output<pulumi.Unwrap<AccessArgs>>;
  /** The Pod. Its name is used as the manifest's file name. A Pod that runs etcd is not allowed. */
  readonly pod: pulumi.Output<pulumi.Unwrap<Pod>>;
  /** The IDs of the risks that `up` may take, as its refusals print them. Default: none. */
  readonly accept: pulumi.Output<readonly string[] | undefined>;
  /** Revert every working change without asking. Risks to data, quorum, keys and versions still need consent. Default: false. */
  readonly revertWorkingChanges: pulumi.Output<boolean | undefined>;
  /** A copy of the resource option `ignoreChanges`, which Pulumi does not pass to a refresh or to the first `up`. The TypeScript class sets it. In other languages, give it the same paths as the option. Default: none. */
  readonly ignoreChanges: pulumi.Output<readonly string[] | undefined>;
  /** user:group of the manifests. Default: "root:root". */
  readonly manifestOwner: pulumi.Output<string>;
  /** Where the kubelet looks for static pods. Default: "/etc/kubernetes/manifests". */
  readonly manifestDirectory: pulumi.Output<string>;
  /** The directory on each node where replaced and stray files are archived. Default: "/var/lib/quorate/archive". */
  readonly archiveDirectory: pulumi.Output<string>;
  /** How long to wait for a new container before restarting the kubelet, in seconds. Default: 90. */
  readonly containerStartTimeoutSeconds: pulumi.Output<number>;
  /** The current state of each node, by name. */
  readonly status: pulumi.Output<Readonly<Record<string, NodeStatus>>>;
  /** What up last applied, by node and by pod or file: image versions, and digests that tell an edit from a change on the node. */
  readonly lastApplied: pulumi.Output<Readonly<Record<string, Readonly<Record<string, Readonly<Record<string, string>>>>>> | undefined>;
  /** Why the last refresh found the resource unhealthy, in a few messages. Unset if it was healthy. */
  readonly problems: pulumi.Output<readonly string[] | undefined>;
}

/** One systemd unit or monit process on one node, outside a declared control plane. */
export class NodeService extends resourceClass<NodeServiceArgs, NodeServiceOutputs>("NodeService", [
  "node",
  "access",
  "service",
  "manager",
  "accept",
  "ignoreChanges",
  "status",
  "problems",
]) {}

/** The inputs of a NodeService. */
export interface NodeServiceArgs {
  /** The node's name. */
  readonly node: pulumi.Input<string>;
  /** How to connect to the node. */
  readonly access: UnionInput<AccessArgs>;
  /** The name of the unit or process. The kubelet and etcd are not allowed here; declare them in a ControlPlane. */
  readonly service: pulumi.Input<string>;
  /** The service manager that starts and monitors the service. Default: "systemd". */
  readonly manager?: pulumi.Input<"systemd" | "monit">;
  /** The IDs of the risks that `up` may take, as its refusals print them. Default: none. */
  readonly accept?: pulumi.Input<readonly pulumi.Input<string>[]>;
  /** A copy of the resource option `ignoreChanges`, which Pulumi does not pass to a refresh or to the first `up`. The TypeScript class sets it. In other languages, give it the same paths as the option. Default: none. */
  readonly ignoreChanges?: pulumi.Input<readonly pulumi.Input<string>[]>;
}

/** The outputs of a NodeService: its inputs and its observed state. */
export interface NodeServiceOutputs {
  /** The node's name. */
  readonly node: pulumi.Output<string>;
  /** How to connect to the node. */
  readonly access: pulumi.Output<pulumi.Unwrap<AccessArgs>>;
  /** The name of the unit or process. The kubelet and etcd are not allowed here; declare them in a ControlPlane. */
  readonly service: pulumi.Output<string>;
  /** The service manager that starts and monitors the service. Default: "systemd". */
  readonly manager: pulumi.Output<"systemd" | "monit">;
  /** The IDs of the risks that `up` may take, as its refusals print them. Default: none. */
  readonly accept: pulumi.Output<readonly string[] | undefined>;
  /** A copy of the resource option `ignoreChanges`, which Pulumi does not pass to a refresh or to the first `up`. The TypeScript class sets it. In other languages, give it the same paths as the option. Default: none. */
  readonly ignoreChanges: pulumi.Output<readonly string[] | undefined>;
  /** The current state of each node, by name. */
  readonly status: pulumi.Output<Readonly<Record<string, NodeStatus>>>;
  /** Why the last refresh found the resource unhealthy, in a few messages. Unset if it was healthy. */
  readonly problems: pulumi.Output<readonly string[] | undefined>;
}

/** The recovery inventory of a kubespray site, with its variables, preparation playbook, command and proof. Preview shows which rules the inventory meets or why it cannot be written, and reports when the files on disk no longer meet the rules. */
export class RecoveryInventory extends resourceClass<RecoveryInventoryArgs, RecoveryInventoryOutputs>("RecoveryInventory", [
  "programFolder",
  "inventory",
  "additionalInventories",
  "output",
  "flavor",
  "brokenEtcd",
  "brokenControlPlane",
  "replacements",
  "snapshot",
  "sourceSurvivor",
  "backup",
  "at",
  "filesFrom",
  "backupPolicy",
  "identity",
  "accept",
  "extraVars",
  "kubesprayDirectory",
  "kubesprayVersion",
  "pkiBackup",
  "facts",
  "observe",
  "sshConfig",
  "ansible",
  "followUp",
  "brokenGroups",
  "folder",
  "firstProgramFolder",
  "script",
  "procedure",
  "command",
  "digest",
  "ansibleRequirement",
  "problems",
]) {}

/** The inputs of a RecoveryInventory. */
export interface RecoveryInventoryArgs {
  /** The directory that relative paths are resolved against, relative to the program. The TypeScript class sets it. Default: ".". */
  readonly programFolder?: pulumi.Input<string>;
  /** The site's inventory: a directory, or an INI or YAML file with group_vars and host_vars next to it. */
  readonly inventory: pulumi.Input<string>;
  /** Additional files or directories, merged after `inventory` in this order, like repeated `-i` options in Ansible. */
  readonly additionalInventories?: pulumi.Input<readonly pulumi.Input<string>[]>;
  /** The directory to write. It must not exist yet, or must contain an earlier recovery that was never started. */
  readonly output: pulumi.Input<string>;
  /** The project whose recovery playbook is used. Default: "kubespray". */
  readonly flavor?: pulumi.Input<"kubespray" | "taco">;
  /** Hosts whose etcd is broken. Default: the hosts found by `facts` or `observe`. A list that contradicts those findings is refused. */
  readonly brokenEtcd?: pulumi.Input<readonly pulumi.Input<string>[]>;
  /** Hosts whose control plane is broken. Default: the hosts found by `facts` or `observe`. */
  readonly brokenControlPlane?: pulumi.Input<readonly pulumi.Input<string>[]>;
  /** Hosts that replace other hosts, with another name, another address or both. */
  readonly replacements?: pulumi.Input<readonly pulumi.Input<HostReplacementArgs>[]>;
  /** If quorum is lost, opts in to restoring this snapshot. */
  readonly snapshot?: pulumi.Input<string>;
  /** If quorum is lost, opts in to rebuilding the cluster from this host's data. */
  readonly sourceSurvivor?: pulumi.Input<string>;
  /** If quorum is lost: restore this Quorate backup and its certificates. An ID, or `latest` for the newest state when the directory is written. */
  readonly backup?: pulumi.Input<string>;
  /** Like `backup`, for the state at this time, such as `2026-03-01T14:02:00Z`. */
  readonly at?: pulumi.Input<string>;
  /** Take only the certificates from this Quorate backup: an ID, or `latest`. */
  readonly filesFrom?: pulumi.Input<string>;
  /** The control plane's backup policy, which names the store. Required with `backup`, `at` or `filesFrom`. */
  readonly backupPolicy?: pulumi.Input<BackupPolicyArgs>;
  /** The file with the age private key of encrypted backups. Default: QUORATE_AGE_IDENTITY_FILE. */
  readonly identity?: pulumi.Input<string>;
  /** The IDs of the risks that `up` may take, as its refusals print them. Default: none. */
  readonly accept?: pulumi.Input<readonly pulumi.Input<string>[]>;
  /** The site's own `-e @FILE` files, under the kubespray tree or the program's directory. */
  readonly extraVars?: pulumi.Input<readonly pulumi.Input<string>[]>;
  /** The kubespray (or tacoplay) tree that will be used. */
  readonly kubesprayDirectory?: pulumi.Input<string>;
  /** The kubespray tag, such as `v2.28.1`. Needed if the tree is not on this machine or does not state its version. */
  readonly kubesprayVersion?: pulumi.Input<string>;
  /** A tar.gz of /etc/kubernetes and /etc/ssl/etcd. Used if the first etcd or control-plane host has lost its certificates. */
  readonly pkiBackup?: pulumi.Input<string>;
  /** A JSON file of previously observed facts. Cannot be combined with `observe`. Default: the quorum is derived from the number of hosts listed as broken. */
  readonly facts?: pulumi.Input<string>;
  /** Observe the live hosts in every preview and up, and detect broken hosts from their etcd members and static pods. Default: false. */
  readonly observe?: pulumi.Input<boolean>;
  /** With `observe`: the ssh configuration file to use, instead of the operator's own file or one that the inventory specifies. */
  readonly sshConfig?: pulumi.Input<string>;
  /** The ansible-playbook that will be used. Rejected if the kubespray tag does not support its version. Default: the version is checked at run time. */
  readonly ansible?: pulumi.Input<string>;
  /** Run cluster.yml on all hosts (without `--limit`) afterwards. Default: false. */
  readonly followUp?: pulumi.Input<boolean>;
  /** Write only an inventory with `[broken_etcd]` filled in, for kubespray's own procedure. Nothing checks the hosts, and it cannot be run from here. Default: false. */
  readonly brokenGroups?: pulumi.Input<boolean>;
}

/** The outputs of a RecoveryInventory: its inputs and its observed state. */
export interface RecoveryInventoryOutputs {
  /** The directory that relative paths are resolved against, relative to the program. The TypeScript class sets it. Default: ".". */
  readonly programFolder: pulumi.Output<string>;
  /** The site's inventory: a directory, or an INI or YAML file with group_vars and host_vars next to it. */
  readonly inventory: pulumi.Output<string>;
  /** Additional files or directories, merged after `inventory` in this order, like repeated `-i` options in Ansible. */
  readonly additionalInventories: pulumi.Output<readonly string[] | undefined>;
  /** The directory to write. It must not exist yet, or must contain an earlier recovery that was never started. */
  readonly output: pulumi.Output<string>;
  /** The project whose recovery playbook is used. Default: "kubespray". */
  readonly flavor: pulumi.Output<"kubespray" | "taco">;
  /** Hosts whose etcd is broken. Default: the hosts found by `facts` or `observe`. A list that contradicts those findings is refused. */
  readonly brokenEtcd: pulumi.Output<readonly string[] | undefined>;
  /** Hosts whose control plane is broken. Default: the hosts found by `facts` or `observe`. */
  readonly brokenControlPlane: pulumi.Output<readonly string[] | undefined>;
  /** Hosts that replace other hosts, with another name, another address or both. */
  readonly replacements: pulumi.Output<readonly pulumi.Unwrap<HostReplacementArgs>[]>;
  /** If quorum is lost, opts in to restoring this snapshot. */
  readonly snapshot: pulumi.Output<string | undefined>;
  /** If quorum is lost, opts in to rebuilding the cluster from this host's data. */
  readonly sourceSurvivor: pulumi.Output<string | undefined>;
  /** If quorum is lost: restore this Quorate backup and its certificates. An ID, or `latest` for the newest state when the directory is written. */
  readonly backup: pulumi.Output<string | undefined>;
  /** Like `backup`, for the state at this time, such as `2026-03-01T14:02:00Z`. */
  readonly at: pulumi.Output<string | undefined>;
  /** Take only the certificates from this Quorate backup: an ID, or `latest`. */
  readonly filesFrom: pulumi.Output<string | undefined>;
  /** The control plane's backup policy, which names the store. Required with `backup`, `at` or `filesFrom`. */
  readonly backupPolicy: pulumi.Output<pulumi.Unwrap<BackupPolicyArgs> | undefined>;
  /** The file with the age private key of encrypted backups. Default: QUORATE_AGE_IDENTITY_FILE. */
  readonly identity: pulumi.Output<string | undefined>;
  /** The IDs of the risks that `up` may take, as its refusals print them. Default: none. */
  readonly accept: pulumi.Output<readonly string[] | undefined>;
  /** The site's own `-e @FILE` files, under the kubespray tree or the program's directory. */
  readonly extraVars: pulumi.Output<readonly string[]>;
  /** The kubespray (or tacoplay) tree that will be used. */
  readonly kubesprayDirectory: pulumi.Output<string | undefined>;
  /** The kubespray tag, such as `v2.28.1`. Needed if the tree is not on this machine or does not state its version. */
  readonly kubesprayVersion: pulumi.Output<string | undefined>;
  /** A tar.gz of /etc/kubernetes and /etc/ssl/etcd. Used if the first etcd or control-plane host has lost its certificates. */
  readonly pkiBackup: pulumi.Output<string | undefined>;
  /** A JSON file of previously observed facts. Cannot be combined with `observe`. Default: the quorum is derived from the number of hosts listed as broken. */
  readonly facts: pulumi.Output<string | undefined>;
  /** Observe the live hosts in every preview and up, and detect broken hosts from their etcd members and static pods. Default: false. */
  readonly observe: pulumi.Output<boolean>;
  /** With `observe`: the ssh configuration file to use, instead of the operator's own file or one that the inventory specifies. */
  readonly sshConfig: pulumi.Output<string | undefined>;
  /** The ansible-playbook that will be used. Rejected if the kubespray tag does not support its version. Default: the version is checked at run time. */
  readonly ansible: pulumi.Output<string | undefined>;
  /** Run cluster.yml on all hosts (without `--limit`) afterwards. Default: false. */
  readonly followUp: pulumi.Output<boolean>;
  /** Write only an inventory with `[broken_etcd]` filled in, for kubespray's own procedure. Nothing checks the hosts, and it cannot be run from here. Default: false. */
  readonly brokenGroups: pulumi.Output<boolean | undefined>;
  /** The absolute path of the directory that contains the files. */
  readonly folder: pulumi.Output<string>;
  /** The program's directory when the resource was created. It stays the same if the project is copied. */
  readonly firstProgramFolder: pulumi.Output<string>;
  /** The absolute path of recover.sh. Empty if the hosts were observed and none is broken. */
  readonly script: pulumi.Output<string>;
  /** A short summary of the procedure. */
  readonly procedure: pulumi.Output<string>;
  /** The ansible-playbook command, without the preparation. */
  readonly command: pulumi.Output<string>;
  /** The SHA-256 of all written files. It differs for each recovery. */
  readonly digest: pulumi.Output<string>;
  /** The pip requirement for an Ansible version that the kubespray tag supports, such as `ansible-core>=2.18.0,<2.19.0`. */
  readonly ansibleRequirement: pulumi.Output<string>;
  /** Why the last refresh found the resource unhealthy, in a few messages. Unset if it was healthy. */
  readonly problems: pulumi.Output<readonly string[] | undefined>;
}

/** A BOSH deployment in which every instance must run unless an operator stopped it. Preview shows the problems of each instance; up repairs them, least disruptive remedy first. */
export class BoshDeployment extends resourceClass<BoshDeploymentArgs, BoshDeploymentOutputs>("BoshDeployment", [
  "director",
  "deployment",
  "quorumGroups",
  "mustRun",
  "accept",
  "massRecovery",
  "monitorIntervalSeconds",
  "snapshotDirectory",
  "status",
  "repairs",
  "putOff",
  "handover",
  "recoveredOutage",
  "problems",
]) {}

/** The inputs of a BoshDeployment. */
export interface BoshDeploymentArgs {
  /** The BOSH director. Default: taken from the BOSH_* variables and ~/.bosh/config. */
  readonly director?: pulumi.Input<DirectorArgs>;
  /** The name of the deployment on the director. */
  readonly deployment: pulumi.Input<string>;
  /** Quorum settings by instance group name. Groups that run etcd, MySQL, Consul, RabbitMQ or ZooKeeper count without an entry. */
  readonly quorumGroups?: pulumi.Input<Readonly<Record<string, pulumi.Input<QuorumGroupArgs>>>>;
  /** Instances, as group/uuid, that must run even if an operator stopped them. */
  readonly mustRun?: pulumi.Input<readonly pulumi.Input<string>[]>;
  /** The IDs of the risks that `up` may take, as its refusals print them. Default: none. */
  readonly accept?: pulumi.Input<readonly pulumi.Input<string>[]>;
  /** Requests a recovery after many VMs have failed at once. Choose any name for the outage. Instead of querying each agent, one scan finds the unresponsive ones. One VM is repaired first, and then all others together. Runs once per name. */
  readonly massRecovery?: pulumi.Input<string>;
  /** How often the health monitor reads resurrection configs (`hm.intervals` of the director). Quorate waits one interval before the first destructive step. Default: 60. */
  readonly monitorIntervalSeconds?: pulumi.Input<number>;
  /** The directory on this machine where snapshots are stored before destructive steps. Default: ~/.local/state/quorate/snapshots/DEPLOYMENT. */
  readonly snapshotDirectory?: pulumi.Input<string>;
}

/** The outputs of a BoshDeployment: its inputs and its observed state. */
export interface BoshDeploymentOutputs {
  /** The BOSH director. Default: taken from the BOSH_* variables and ~/.bosh/config. */
  readonly director: pulumi.Output<pulumi.Unwrap<DirectorArgs>>;
  /** The name of the deployment on the director. */
  readonly deployment: pulumi.Output<string>;
  /** Quorum settings by instance group name. Groups that run etcd, MySQL, Consul, RabbitMQ or ZooKeeper count without an entry. */
  readonly quorumGroups: pulumi.Output<Readonly<Record<string, pulumi.Unwrap<QuorumGroupArgs>>>>;
  /** Instances, as group/uuid, that must run even if an operator stopped them. */
  readonly mustRun: pulumi.Output<readonly string[]>;
  /** The IDs of the risks that `up` may take, as its refusals print them. Default: none. */
  readonly accept: pulumi.Output<readonly string[] | undefined>;
  /** Requests a recovery after many VMs have failed at once. Choose any name for the outage. Instead of querying each agent, one scan finds the unresponsive ones. One VM is repaired first, and then all others together. Runs once per name. */
  readonly massRecovery: pulumi.Output<string | undefined>;
  /** How often the health monitor reads resurrection configs (`hm.intervals` of the director). Quorate waits one interval before the first destructive step. Default: 60. */
  readonly monitorIntervalSeconds: pulumi.Output<number>;
  /** The directory on this machine where snapshots are stored before destructive steps. Default: ~/.local/state/quorate/snapshots/DEPLOYMENT. */
  readonly snapshotDirectory: pulumi.Output<string | undefined>;
  /** The condition of each instance, by "group/uuid". */
  readonly status: pulumi.Output<Readonly<Record<string, string>>>;
  /** The steps of the last repair, one line each. */
  readonly repairs: pulumi.Output<readonly string[]>;
  /** Repairs that wait for etcd, one message each. The ControlPlane of the masters finishes them. Without one, the up fails. */
  readonly putOff: pulumi.Output<readonly string[]>;
  /** Identifies the repairs that this up has left to the ControlPlane. */
  readonly handover: pulumi.Output<string | undefined>;
  /** The name of the last outage that was recovered. Unset if there was none. */
  readonly recoveredOutage: pulumi.Output<string | undefined>;
  /** Why the last refresh found the resource unhealthy, in a few messages. Unset if it was healthy. */
  readonly problems: pulumi.Output<readonly string[] | undefined>;
}

/** The resurrector of a BOSH director: whether it is on, and its rules. A pause left over from an interrupted repair counts as drift. */
export class BoshResurrection extends resourceClass<BoshResurrectionArgs, BoshResurrectionOutputs>("BoshResurrection", [
  "director",
  "enabled",
  "configs",
  "deployments",
  "configNames",
  "problems",
]) {
  constructor(name: string, args: BoshResurrectionArgs = {}, options?: pulumi.CustomResourceOptions) {
    super(name, args, options);
  }
}

/** The inputs of a BoshResurrection. */
export interface BoshResurrectionArgs {
  /** The BOSH director. Default: taken from the BOSH_* variables and ~/.bosh/config. */
  readonly director?: pulumi.Input<DirectorArgs>;
  /** Whether the director recreates lost VMs of `deployments`. `up` sets the global switch, which applies to every deployment of the director. Default: true. */
  readonly enabled?: pulumi.Input<boolean>;
  /** Resurrection configs by name. Their rules are the exceptions to `enabled`. Another config is never changed, but is a difference if it disables more. */
  readonly configs?: pulumi.Input<Readonly<Record<string, pulumi.Input<ResurrectionConfigArgs>>>>;
  /** Deployments for which `enabled` must hold, and whose leftover pauses are removed (all deployments if empty). For each listed deployment, preview reports how many VMs must be down before the resurrector stops acting. */
  readonly deployments?: pulumi.Input<readonly pulumi.Input<string>[]>;
}

/** The outputs of a BoshResurrection: its inputs and its observed state. */
export interface BoshResurrectionOutputs {
  /** The BOSH director. Default: taken from the BOSH_* variables and ~/.bosh/config. */
  readonly director: pulumi.Output<pulumi.Unwrap<DirectorArgs>>;
  /** Whether the director recreates lost VMs of `deployments`. `up` sets the global switch, which applies to every deployment of the director. Default: true. */
  readonly enabled: pulumi.Output<boolean>;
  /** Resurrection configs by name. Their rules are the exceptions to `enabled`. Another config is never changed, but is a difference if it disables more. */
  readonly configs: pulumi.Output<Readonly<Record<string, pulumi.Unwrap<ResurrectionConfigArgs>>>>;
  /** Deployments for which `enabled` must hold, and whose leftover pauses are removed (all deployments if empty). For each listed deployment, preview reports how many VMs must be down before the resurrector stops acting. */
  readonly deployments: pulumi.Output<readonly string[]>;
  /** The names of the declared configs. */
  readonly configNames: pulumi.Output<readonly string[]>;
  /** Why the last refresh found the resource unhealthy, in a few messages. Unset if it was healthy. */
  readonly problems: pulumi.Output<readonly string[] | undefined>;
}

/** The availability rules of a Cloud Foundry installation. Changes nothing; preview shows which rules are violated. */
export class Foundation extends resourceClass<FoundationArgs, FoundationOutputs>("Foundation", [
  "director",
  "deployment",
  "discover",
  "zones",
  "hasExternalLoadBalancer",
  "blobstore",
  "hasExternalDatabase",
  "release",
  "cells",
  "mandatory",
  "findings",
  "problems",
]) {}

/** The inputs of a Foundation. */
export interface FoundationArgs {
  /** The BOSH director. Default: taken from the BOSH_* variables and ~/.bosh/config. */
  readonly director?: pulumi.Input<DirectorArgs>;
  /** The cf deployment on the director. */
  readonly deployment: pulumi.Input<string>;
  /** Read omitted settings from the director instead of using their defaults. A rule whose setting stays unknown is reported as not checked. Default: false. */
  readonly discover?: pulumi.Input<boolean>;
  /** Names of the availability zones. Required unless `discover` is set. */
  readonly zones?: pulumi.Input<readonly pulumi.Input<string>[]>;
  /** Whether a redundant external load balancer is in front of the routers. Default: false. */
  readonly hasExternalLoadBalancer?: pulumi.Input<boolean>;
  /** Which blobstore is used. Default: {"kind":"internal"}. */
  readonly blobstore?: UnionInput<ExternalBlobstoreArgs | PlannedBlobstoreArgs | InternalBlobstoreArgs>;
  /** Whether an external database is used. If so, MySQL needs no instances. Default: false. */
  readonly hasExternalDatabase?: pulumi.Input<boolean>;
  /** The PAS release, such as "2.4". Selects the recommended instance counts. Default: the newest known release. */
  readonly release?: pulumi.Input<string>;
  /** Memory allocation of the Diego cells. Default: capacity is not checked. */
  readonly cells?: pulumi.Input<CellCapacityArgs>;
  /** Rules that fail `preview` and `up` when violated. All other findings are warnings. */
  readonly mandatory?: pulumi.Input<readonly pulumi.Input<"external-load-balancer" | "blobstore" | "zone-count" | "instance-counts" | "zone-spread" | "cell-capacity" | "cell-scale-up" | "resurrector" | "singletons" | "quorum-spread">[]>;
}

/** The outputs of a Foundation: its inputs and its observed state. */
export interface FoundationOutputs {
  /** The BOSH director. Default: taken from the BOSH_* variables and ~/.bosh/config. */
  readonly director: pulumi.Output<pulumi.Unwrap<DirectorArgs>>;
  /** The cf deployment on the director. */
  readonly deployment: pulumi.Output<string>;
  /** Read omitted settings from the director instead of using their defaults. A rule whose setting stays unknown is reported as not checked. Default: false. */
  readonly discover: pulumi.Output<boolean | undefined>;
  /** Names of the availability zones. Required unless `discover` is set. The output is unset if the input is. */
  readonly zones: pulumi.Output<readonly string[]>;
  /** Whether a redundant external load balancer is in front of the routers. Default: false. */
  readonly hasExternalLoadBalancer: pulumi.Output<boolean>;
  /** Which blobstore is used. Default: {"kind":"internal"}. */
  readonly blobstore: pulumi.Output<pulumi.Unwrap<ExternalBlobstoreArgs> | pulumi.Unwrap<PlannedBlobstoreArgs> | pulumi.Unwrap<InternalBlobstoreArgs>>;
  /** Whether an external database is used. If so, MySQL needs no instances. Default: false. */
  readonly hasExternalDatabase: pulumi.Output<boolean>;
  /** The PAS release, such as "2.4". Selects the recommended instance counts. Default: the newest known release. */
  readonly release: pulumi.Output<string | undefined>;
  /** Memory allocation of the Diego cells. Default: capacity is not checked. */
  readonly cells: pulumi.Output<pulumi.Unwrap<CellCapacityArgs> | undefined>;
  /** Rules that fail `preview` and `up` when violated. All other findings are warnings. */
  readonly mandatory: pulumi.Output<readonly ("external-load-balancer" | "blobstore" | "zone-count" | "instance-counts" | "zone-spread" | "cell-capacity" | "cell-scale-up" | "resurrector" | "singletons" | "quorum-spread")[]>;
  /** The violated rules, one message each, mandatory rules first. */
  readonly findings: pulumi.Output<readonly string[]>;
  /** Why the last refresh found the resource unhealthy, in a few messages. Unset if it was healthy. */
  readonly problems: pulumi.Output<readonly string[] | undefined>;
}

/** One node of a control plane. */
export interface ControlPlaneNodeArgs {
  /** How to connect to the node. */
  readonly access: UnionInput<AccessArgs>;
  /** Static pods by name. Each is written to <name>.yaml. */
  readonly staticPods?: pulumi.Input<Readonly<Record<string, pulumi.Input<Pod>>>>;
  /** Services by name. */
  readonly services?: pulumi.Input<Readonly<Record<string, pulumi.Input<ServiceArgs>>>>;
  /** The other files that the control plane needs, by path. Default: none. */
  readonly files?: pulumi.Input<Readonly<Record<string, UnionInput<NodeFileArgs>>>>;
  /** Why the node's manifests are not known to work. While this is set, `up` does not replace the manifest of a running pod on the node. Default: verified. */
  readonly unverified?: pulumi.Input<string>;
  /** user:group of the manifests. Default: "root:root". */
  readonly manifestOwner?: pulumi.Input<string>;
}

/** Connect with OpenSSH. Settings that are not given come from the operator's ssh config. */
export interface SshAccessArgs {
  readonly kind: "ssh";
  /** Host name, IP address or Host alias from the ssh config. */
  readonly host: pulumi.Input<string>;
  /** TCP port. */
  readonly port?: pulumi.Input<number>;
  /** Remote user. */
  readonly user?: pulumi.Input<string>;
  /** Private key on the operator's machine. */
  readonly identityFile?: pulumi.Input<string>;
  /** The text of a private key without a passphrase, instead of `identityFile`. It is not used for jump hosts. In a stack config file, set `quorate:privateKey` instead. */
  readonly privateKey?: pulumi.Input<string>;
  /** Passed to ssh as ProxyJump. */
  readonly jumpHost?: pulumi.Input<string>;
  /** Private key for the jump hosts. Default: as the ssh config says. */
  readonly jumpIdentityFile?: pulumi.Input<string>;
  /** ssh config file to use instead of the operator's default. */
  readonly configFile?: pulumi.Input<string>;
  /** The host's public key. If set, only this key is accepted. Otherwise the operator's known_hosts is used. */
  readonly hostKey?: pulumi.Input<string>;
  /** Run commands with sudo. Default: true unless the user is root. */
  readonly sudo?: pulumi.Input<boolean>;
  /** The password for sudo, sent only if sudo asks for it. In a stack config file, set `quorate:sudoPassword` instead. Default: QUORATE_SUDO_PASSWORD, or a prompt. */
  readonly sudoPassword?: pulumi.Input<string>;
}

/** The machine that quorate itself runs on. */
export interface LocalAccessArgs {
  readonly kind: "local";
  /** Run commands with sudo. Default: true unless running as root. */
  readonly sudo?: pulumi.Input<boolean>;
  /** The password for sudo, sent only if sudo asks for it. In a stack config file, set `quorate:sudoPassword` instead. Default: QUORATE_SUDO_PASSWORD, or a prompt. */
  readonly sudoPassword?: pulumi.Input<string>;
}

/** A simulated node. */
export interface SimulatedAccessArgs {
  readonly kind: "simulated";
  /** File that stores the simulated world, shared by all of its nodes. */
  readonly world: pulumi.Input<string>;
}

/** An instance in a BOSH deployment. Quorate connects the same way as `bosh ssh`, so no address is needed. */
export interface BoshAccessArgs {
  readonly kind: "bosh";
  /** The BOSH director. Default: taken from the BOSH_* variables and ~/.bosh/config. */
  readonly director?: pulumi.Input<DirectorArgs>;
  /** The deployment name, as shown by `bosh deployments`. */
  readonly deployment: pulumi.Input<string>;
  /** group/uuid, as shown by `bosh instances`. */
  readonly instance: pulumi.Input<string>;
}

/** A BOSH director. Omitted settings come from BOSH_ENVIRONMENT, BOSH_CLIENT, BOSH_CLIENT_SECRET, BOSH_CA_CERT and ~/.bosh/config. */
export interface DirectorArgs {
  /** URL, host, host:port, or an alias from ~/.bosh/config. */
  readonly environment?: pulumi.Input<string>;
  /** Client or user name for logging in to the director. */
  readonly client?: pulumi.Input<string>;
  /** Client secret or password. */
  readonly clientSecret?: pulumi.Input<string>;
  /** The director's CA certificate: PEM text or a path. */
  readonly caCert?: pulumi.Input<string>;
}

/** How to connect to a node. */
export type AccessArgs = SshAccessArgs | LocalAccessArgs | SimulatedAccessArgs | BoshAccessArgs;

/** A systemd unit or monit process that must be running. */
export interface ServiceArgs {
  /** The service manager that starts and monitors the service. Default: "systemd". */
  readonly manager?: pulumi.Input<"systemd" | "monit">;
}

/** A file that the control plane needs in order to start. */
export type NodeFileArgs = ConfigurationFileArgs | KeyFileArgs | IssuedFileArgs | PackagedFileArgs | SharedFileArgs;

/** Settings, a unit or a drop-in. `up` restores it. */
export interface ConfigurationFileArgs {
  readonly kind: "configuration";
  /** The file's text. Required unless `absent` is set. */
  readonly content?: pulumi.Input<string>;
  /** Write the text with its CRLF line endings and its byte order mark. Default: false. */
  readonly keepLineEndings?: pulumi.Input<boolean>;
  /** Refuse a text that is not valid in the file's format, such as YAML or TOML. Default: true. */
  readonly checkSyntax?: pulumi.Input<boolean>;
  /** The file must not exist. A `*` in its name matches every file that is not declared; `**` as a directory covers a whole tree. Default: false. */
  readonly absent?: pulumi.Input<boolean>;
  /** The program that rewrites the file before its readers start. Valid content that they run with is then no drift. Default: none. */
  readonly writtenBy?: pulumi.Input<string>;
  /** The services that read the file. Default: none. */
  readonly services?: pulumi.Input<readonly pulumi.Input<string>[]>;
  /** The static pods that read the file. Default: none. */
  readonly pods?: pulumi.Input<readonly pulumi.Input<string>[]>;
  /** The version of each service or pod when the file was captured. Default: as of the last `up`. */
  readonly versions?: pulumi.Input<Readonly<Record<string, pulumi.Input<string>>>>;
  /** user:group. Default: not compared. */
  readonly owner?: pulumi.Input<string>;
  /** Four octal digits. Default: not compared. */
  readonly mode?: pulumi.Input<string>;
  /** The SELinux type, or `default` for the policy's. Default: the policy's, unless the live one may be deliberate. */
  readonly label?: pulumi.Input<string>;
}

/** Key material. `up` restores a lost file from a copy that matches. */
export interface KeyFileArgs {
  readonly kind: "key";
  /** Identifies the content, which stays on the nodes and in backups. Without `contains`, it is a secret. */
  readonly fingerprint: pulumi.Input<string>;
  /** The type of content. Certificates and keys are compared by their public keys. Default: any bytes. */
  readonly contains?: pulumi.Input<"certificate" | "private-key" | "public-key" | "encryption">;
  /** The encryption keys as PROVIDER:NAME:DIGEST, to detect a new secret under an old name. Default: unknown. */
  readonly keyDigests?: pulumi.Input<readonly pulumi.Input<string>[]>;
  /** The encrypted resources other than Secrets, each with the names of its keys. Default: none. */
  readonly otherResources?: pulumi.Input<Readonly<Record<string, pulumi.Input<readonly pulumi.Input<string>[]>>>>;
  /** Encryption keys that no data needs, although etcd's database may name them, as PROVIDER:NAME. Default: none. */
  readonly retiredKeys?: pulumi.Input<readonly pulumi.Input<string>[]>;
  /** The services that read the file. Default: none. */
  readonly services?: pulumi.Input<readonly pulumi.Input<string>[]>;
  /** The static pods that read the file. Default: none. */
  readonly pods?: pulumi.Input<readonly pulumi.Input<string>[]>;
  /** The version of each service or pod when the file was captured. Default: as of the last `up`. */
  readonly versions?: pulumi.Input<Readonly<Record<string, pulumi.Input<string>>>>;
  /** user:group. Default: not compared. */
  readonly owner?: pulumi.Input<string>;
  /** Four octal digits. Default: not compared. */
  readonly mode?: pulumi.Input<string>;
  /** The SELinux type, or `default` for the policy's. Default: the policy's, unless the live one may be deliberate. */
  readonly label?: pulumi.Input<string>;
}

/** A certificate or kubeconfig. `up` issues it again from the recorded CA. */
export interface IssuedFileArgs {
  readonly kind: "issued";
  /** The certificate's subject, such as /O=system:nodes/CN=system:node:cp-0. */
  readonly subject: pulumi.Input<string>;
  /** The certificate's SANs, such as DNS:cp-0 and IP:10.0.0.10. It may have more. Default: none. */
  readonly names?: pulumi.Input<readonly pulumi.Input<string>[]>;
  /** The extended key usages. Default: any. */
  readonly usages?: pulumi.Input<readonly pulumi.Input<"serverAuth" | "clientAuth">[]>;
  /** The certificate of the signing CA. Default: a CA that is not on the node. */
  readonly authority?: pulumi.Input<string>;
  /** The private key. Default: NAME.key for NAME.crt, NAME-key.pem for NAME.pem. */
  readonly keyPath?: pulumi.Input<string>;
  /** The file is a kubeconfig. Default: false. */
  readonly kubeconfig?: pulumi.Input<boolean>;
  /** A kubeconfig's server. Default: the node's own API server, at its declared address and port. */
  readonly server?: pulumi.Input<string>;
  /** The certificate that a kubeconfig refers to. Default: it embeds one. */
  readonly certificatePath?: pulumi.Input<string>;
  /** The kubelet creates this certificate itself. Default: false. */
  readonly selfSigned?: pulumi.Input<boolean>;
  /** The private key's user:group. Default: not compared. */
  readonly keyOwner?: pulumi.Input<string>;
  /** The private key's mode. Default: not compared. */
  readonly keyMode?: pulumi.Input<string>;
  /** The services that read the file. Default: none. */
  readonly services?: pulumi.Input<readonly pulumi.Input<string>[]>;
  /** The static pods that read the file. Default: none. */
  readonly pods?: pulumi.Input<readonly pulumi.Input<string>[]>;
  /** The version of each service or pod when the file was captured. Default: as of the last `up`. */
  readonly versions?: pulumi.Input<Readonly<Record<string, pulumi.Input<string>>>>;
  /** user:group. Default: not compared. */
  readonly owner?: pulumi.Input<string>;
  /** Four octal digits. Default: not compared. */
  readonly mode?: pulumi.Input<string>;
  /** The SELinux type, or `default` for the policy's. Default: the policy's, unless the live one may be deliberate. */
  readonly label?: pulumi.Input<string>;
}

/** A program or vendor unit. `up` restores only its mode. */
export interface PackagedFileArgs {
  readonly kind: "packaged";
  /** The CRC and the size, as `cksum` prints them. Another CRC at the same size is drift. Default: not compared. */
  readonly checksum?: pulumi.Input<string>;
  /** The services that read the file. Default: none. */
  readonly services?: pulumi.Input<readonly pulumi.Input<string>[]>;
  /** The static pods that read the file. Default: none. */
  readonly pods?: pulumi.Input<readonly pulumi.Input<string>[]>;
  /** The version of each service or pod when the file was captured. Default: as of the last `up`. */
  readonly versions?: pulumi.Input<Readonly<Record<string, pulumi.Input<string>>>>;
  /** user:group. Default: not compared. */
  readonly owner?: pulumi.Input<string>;
  /** Four octal digits. Default: not compared. */
  readonly mode?: pulumi.Input<string>;
  /** The SELinux type, or `default` for the policy's. Default: the policy's, unless the live one may be deliberate. */
  readonly label?: pulumi.Input<string>;
}

/** A hosts file. `up` restores these entries, and keeps all others. */
export interface SharedFileArgs {
  readonly kind: "shared";
  /** The IP addresses of each host name. */
  readonly entries: pulumi.Input<Readonly<Record<string, pulumi.Input<readonly pulumi.Input<string>[]>>>>;
  /** The services that read the file. Default: none. */
  readonly services?: pulumi.Input<readonly pulumi.Input<string>[]>;
  /** The static pods that read the file. Default: none. */
  readonly pods?: pulumi.Input<readonly pulumi.Input<string>[]>;
  /** The version of each service or pod when the file was captured. Default: as of the last `up`. */
  readonly versions?: pulumi.Input<Readonly<Record<string, pulumi.Input<string>>>>;
}

/** Settings for keeping certificates and kubeconfigs valid. */
export interface CertificatesArgs {
  /** Renew certificates that expire within this many days. Default: 30. */
  readonly renewBeforeDays?: pulumi.Input<number>;
  /** Extra names and IP addresses (SANs) that the API server certificates must include, such as a load balancer's. */
  readonly names?: pulumi.Input<readonly pulumi.Input<string>[]>;
  /** Extra names and IP addresses (SANs) by node name. The node's API server and etcd certificates must include them. */
  readonly nodeNames?: pulumi.Input<Readonly<Record<string, pulumi.Input<readonly pulumi.Input<string>[]>>>>;
}

/** The settings of `quorate backup`, `restore`, `undelete` and `salvage`. */
export interface BackupPolicyArgs {
  /** Where backups are stored. */
  readonly store: UnionInput<DirectoryStoreArgs | S3StoreArgs>;
  /** The age public keys that backups are encrypted to. Without one, no backup is taken unless `unencrypted` is set. */
  readonly recipients?: pulumi.Input<readonly pulumi.Input<string>[]>;
  /** Without `recipients`, stores the CA keys and every Secret in plain text. Default: false. */
  readonly unencrypted?: pulumi.Input<boolean>;
  /** How long to keep backups. Default: hourly for 24 hours, daily for 7 days and weekly for 4 weeks. */
  readonly keep?: pulumi.Input<BackupRetentionArgs>;
  /** More paths to archive from each node. Files that its manifests, units and kubelet name are always archived. */
  readonly extraPaths?: pulumi.Input<readonly pulumi.Input<string>[]>;
}

/** Backups in a directory. */
export interface DirectoryStoreArgs {
  readonly kind: "directory";
  /** A directory on the machine that runs Quorate. Use one for each control plane. */
  readonly path: pulumi.Input<string>;
}

/** Backups in S3 or a compatible store. */
export interface S3StoreArgs {
  readonly kind: "s3";
  /** The bucket. It must exist. */
  readonly bucket: pulumi.Input<string>;
  /** The path in the bucket. Use one for each control plane. Default: none. */
  readonly prefix?: pulumi.Input<string>;
  /** The URL of an S3-compatible server. Default: the server in the AWS environment or profile, or AWS S3. */
  readonly endpoint?: pulumi.Input<string>;
  /** Whether the bucket is in the URL's path or host name. Default: virtual-host for AWS S3, else path. */
  readonly addressing?: pulumi.Input<"path" | "virtual-host">;
  /** The bucket's region. Default: AWS_REGION, the profile's region, or us-east-1. */
  readonly region?: pulumi.Input<string>;
  /** The CA certificate of the endpoint. Default: the CAs of Node.js. */
  readonly caFile?: pulumi.Input<string>;
  /** The ID of the access key. Default: AWS_ACCESS_KEY_ID. */
  readonly accessKeyId?: pulumi.Input<string>;
  /** The secret of the access key. Default: AWS_SECRET_ACCESS_KEY. */
  readonly secretAccessKey?: pulumi.Input<string>;
  /** The AWS profile to take credentials from. Default: AWS_PROFILE. */
  readonly profile?: pulumi.Input<string>;
  /** Takes credentials from the EC2 instance metadata service. Default: false. */
  readonly instanceRole?: pulumi.Input<boolean>;
  /** Makes the server encrypt each file. Default: the bucket's own setting. */
  readonly serverSideEncryption?: pulumi.Input<ServerSideEncryptionArgs>;
  /** Protects backups from deletion. Default: the bucket's own setting. */
  readonly objectLock?: pulumi.Input<ObjectLockArgs>;
}

/** Encryption by the S3 server, in addition to `recipients`. */
export interface ServerSideEncryptionArgs {
  /** AES256 uses the server's own keys, and aws:kms a key in a KMS. */
  readonly algorithm: pulumi.Input<"AES256" | "aws:kms">;
  /** The ID, alias or ARN of the key for aws:kms. Default: the server's default key. */
  readonly kmsKeyId?: pulumi.Input<string>;
}

/** S3 object lock. The bucket must have it enabled. */
export interface ObjectLockArgs {
  /** S3's retention mode. */
  readonly mode: pulumi.Input<"GOVERNANCE" | "COMPLIANCE">;
  /** How long each backup is protected from deletion, in days. */
  readonly days: pulumi.Input<number>;
}

/** How long backups are kept. */
export interface BackupRetentionArgs {
  /** For how many hours to keep one backup per hour. Default: 24. */
  readonly hours?: pulumi.Input<number>;
  /** For how many days to keep one backup per day. Default: 7. */
  readonly days?: pulumi.Input<number>;
  /** For how many weeks to keep one backup per week. Default: 4. */
  readonly weeks?: pulumi.Input<number>;
}

/** The etcd cluster of a control plane. Defaults for omitted fields depend on `runner`. */
export interface EtcdArgs {
  /** How etcd runs: as a monit process, a systemd unit or a static pod. */
  readonly runner: UnionInput<EtcdByMonitArgs | EtcdBySystemdArgs | EtcdByStaticPodArgs>;
  /** Node name -> the member that runs there. */
  readonly members: pulumi.Input<Readonly<Record<string, pulumi.Input<EtcdMemberArgs>>>>;
  /** Node name -> a member to remove from the cluster. `quorate retire` writes it. Default: no member is removed. */
  readonly retired?: pulumi.Input<Readonly<Record<string, pulumi.Input<EtcdRetiredMemberArgs>>>>;
  /** etcd's data directory on the nodes. Default: depends on `runner`. */
  readonly dataDirectory?: pulumi.Input<string>;
  /** etcd's `--wal-dir`, as a path on the nodes. Default: <dataDirectory>/member/wal. */
  readonly walDirectory?: pulumi.Input<string>;
  /** The directory for archived data. If it is not on the same disk as the data directory, <dataDirectory>/.quorate-archive is used. */
  readonly archiveDirectory?: pulumi.Input<string>;
  /** The directory for snapshots on the nodes. Default: <dataDirectory>-snapshots. */
  readonly snapshotDirectory?: pulumi.Input<string>;
  /** The user:group that owns the data directory. Default: depends on `runner`. */
  readonly owner?: pulumi.Input<string>;
  /** The etcd version to assume if no server or tool reports one. */
  readonly version?: pulumi.Input<string>;
  /** How to query etcd on each node. Default: with the node's own etcd certificates. */
  readonly client?: pulumi.Input<EtcdClientArgs>;
  /** The certificate files to check on each node. Default: depends on `runner`. */
  readonly certificates?: pulumi.Input<readonly pulumi.Input<EtcdCertificateArgs>[]>;
  /** The cluster token for added members. etcd ignores it once the member has data. Default: "etcd-cluster". */
  readonly token?: pulumi.Input<string>;
  /** Before a destructive step, a new snapshot is taken if the latest one is older than this. Default: 60. */
  readonly snapshotMaxAgeMinutes?: pulumi.Input<number>;
  /** The etcd clients to stop while a lost cluster is restored. Default: the API servers. */
  readonly writers?: pulumi.Input<readonly UnionInput<WriterInStaticPodArgs | WriterInServiceArgs>[]>;
  /** The directory on the operator's machine for copies of etcd's data. Default: ~/.local/state/quorate/snapshots. */
  readonly storedSnapshots?: pulumi.Input<string>;
  /** The old name of `storedSnapshots`, from the first release. */
  readonly keptSnapshots?: pulumi.Input<string>;
  /** Allows restoring the cluster from this source, and only this source, after quorum is lost. Default: no restore is allowed. */
  readonly restore?: pulumi.Input<EtcdRestoreArgs>;
  /** The API server's `--etcd-prefix`. Default: /registry. */
  readonly keyPrefix?: pulumi.Input<string>;
  /** The UID of the kube-system namespace or, without Kubernetes, the cluster ID, optionally with `@` and a Unix time by which the cluster was created, and with `+` before each mark of its logs. `init` writes it, and it identifies the cluster until the stack's state does. Default: the first `up` adopts the running cluster. */
  readonly identity?: pulumi.Input<string>;
  /** @deprecated Leave it out. */
  readonly strayMembers?: pulumi.Input<readonly pulumi.Input<string>[]>;
  /** @deprecated Leave it out. */
  readonly alarms?: pulumi.Input<readonly pulumi.Input<string>[]>;
}

/** etcd as a monit process, as on PKS. */
export interface EtcdByMonitArgs {
  readonly kind: "monit";
  /** The process name in monit. Default: "etcd". */
  readonly process?: pulumi.Input<string>;
  /** The path of the monit binary. Default: "/var/vcap/bosh/bin/monit". */
  readonly monit?: pulumi.Input<string>;
  /** The shell file whose etcd_peers="..." line sets the initial cluster of a joining member. Default: "/var/vcap/jobs/etcd/bin/utils.sh". */
  readonly peersFile?: pulumi.Input<string>;
}

/** etcd as a systemd unit, as installed by kubespray. */
export interface EtcdBySystemdArgs {
  readonly kind: "systemd";
  /** The name of the unit. Default: "etcd.service". */
  readonly unit?: pulumi.Input<string>;
  /** The environment file that the unit reads. If it points to an etcd configuration file, that file is used instead. Default: "/etc/etcd.env". */
  readonly environmentFile?: pulumi.Input<string>;
}

/** etcd as a static pod, as installed by kubeadm. */
export interface EtcdByStaticPodArgs {
  readonly kind: "static-pod";
  /** The Pod's name. Default: "etcd". */
  readonly pod?: pulumi.Input<string>;
}

/** A member of etcd. */
export interface EtcdMemberArgs {
  /** The member's etcd name. Must be unique in the cluster. */
  readonly name: pulumi.Input<string>;
  /** The member's peer URL, such as https://host:2380. */
  readonly peerUrl: pulumi.Input<string>;
  /** The member's other peer URLs, such as its second address on a dual-stack network. Default: not managed, and a member that has other peer URLs is not replaced or restored. */
  readonly otherPeerUrls?: pulumi.Input<readonly pulumi.Input<string>[]>;
  /** The member's peer URL before its machine changed address. Never set automatically, because the member may still be running at the old address. Default: none. */
  readonly formerPeerUrl?: pulumi.Input<string>;
  /** The member's client URL, such as https://host:2379. Queries from the node itself also use it. */
  readonly clientUrl: pulumi.Input<string>;
  /** Overrides `runner.unit` on this node. */
  readonly unit?: pulumi.Input<string>;
  /** Overrides the cluster's `dataDirectory` on this node. */
  readonly dataDirectory?: pulumi.Input<string>;
  /** Overrides the cluster's `walDirectory` on this node. */
  readonly walDirectory?: pulumi.Input<string>;
  /** Overrides the cluster's `client` settings on this node. */
  readonly client?: pulumi.Input<EtcdClientArgs>;
  /** This node's certificate files. Overrides the cluster's `certificates`. */
  readonly certificates?: pulumi.Input<readonly pulumi.Input<EtcdCertificateArgs>[]>;
  /** @deprecated Leave it out. */
  readonly state?: pulumi.Input<"voting">;
}

/** How to query etcd on a node. */
export interface EtcdClientArgs {
  /** The command that runs etcdctl, as an argument list. */
  readonly command?: pulumi.Input<readonly pulumi.Input<string>[]>;
  /** The command that runs etcdutl (etcd 3.5 and later). */
  readonly fileCommand?: pulumi.Input<readonly pulumi.Input<string>[]>;
  /** The path of etcdctl. It is run only if no user but root can modify it. Default: depends on `runner`. */
  readonly etcdctl?: pulumi.Input<string>;
  /** The path of etcdutl, with the same check. Default: next to `etcdctl`, or on PATH. */
  readonly etcdutl?: pulumi.Input<string>;
  /** The CA certificate that verifies the servers, as a path on the node. */
  readonly ca?: pulumi.Input<string>;
  /** The client certificate, as a path on the node. */
  readonly certificate?: pulumi.Input<string>;
  /** The client key, as a path on the node. */
  readonly key?: pulumi.Input<string>;
  /** The etcd user that `password` belongs to. It needs the root role. Not for a single member. Default: root. */
  readonly user?: pulumi.Input<string>;
  /** The password, if etcd has authentication enabled. Not for a single member. In a stack config file, set `quorate:etcdPassword` instead. Default: etcd takes the user from the common name of `certificate`. */
  readonly password?: pulumi.Input<string>;
}

/** A certificate file on a node. */
export interface EtcdCertificateArgs {
  /** The certificate's purpose. Certificates are verified against `ca`, and `peer` against `peer-ca` if there is one. */
  readonly role: pulumi.Input<"ca" | "server" | "peer" | "client" | "peer-ca">;
  /** The file's path on the node. */
  readonly path: pulumi.Input<string>;
}

/** A member to remove from etcd permanently. */
export interface EtcdRetiredMemberArgs {
  /** The member's etcd name. A member with another name is not removed. */
  readonly name: pulumi.Input<string>;
  /** Its peer URL. A member at another URL is not removed. */
  readonly peerUrl: pulumi.Input<string>;
  /** Its other peer URLs. */
  readonly otherPeerUrls?: pulumi.Input<readonly pulumi.Input<string>[]>;
  /** Its previous peer URL, if a change of address was not finished. */
  readonly formerPeerUrl?: pulumi.Input<string>;
  /** Its client URL. Required with `access`. */
  readonly clientUrl?: pulumi.Input<string>;
  /** Overrides `runner.unit` on this node. */
  readonly unit?: pulumi.Input<string>;
  /** Overrides the cluster's `dataDirectory` on this node. */
  readonly dataDirectory?: pulumi.Input<string>;
  /** Overrides the cluster's `walDirectory` on this node. */
  readonly walDirectory?: pulumi.Input<string>;
  /** Overrides the cluster's `client` settings on this node. */
  readonly client?: pulumi.Input<EtcdClientArgs>;
  /** This node's certificate files. Overrides the cluster's `certificates`. */
  readonly certificates?: pulumi.Input<readonly pulumi.Input<EtcdCertificateArgs>[]>;
  /** How to reach the machine. Used to stop its etcd and API server and to archive its data. Default: the machine is never contacted. */
  readonly access?: UnionInput<AccessArgs>;
}

/** An API server that is a static pod. */
export interface WriterInStaticPodArgs {
  readonly kind: "static-pod";
  /** The Pod's name. */
  readonly pod: pulumi.Input<string>;
}

/** An API server that is a systemd unit or monit process. */
export interface WriterInServiceArgs {
  readonly kind: "service";
  /** The service manager that runs the API server. */
  readonly manager: pulumi.Input<"systemd" | "monit">;
  /** The name of the unit or process. */
  readonly name: pulumi.Input<string>;
}

/** Opt-in to rebuild the cluster when its quorum is lost. */
export interface EtcdRestoreArgs {
  /** A unique name for this restore. The new cluster token is derived from the name, so each name can be used only once. */
  readonly name: pulumi.Input<string>;
  /** The data to restore from. */
  readonly source: UnionInput<EtcdSnapshotSourceArgs | EtcdSurvivorSourceArgs | EtcdBackupSourceArgs>;
}

/** A snapshot file. */
export interface EtcdSnapshotSourceArgs {
  readonly kind: "snapshot";
  /** Snapshot file on the operator's machine. */
  readonly file: pulumi.Input<string>;
  /** SHA-256 checksum of the file. */
  readonly sha256: pulumi.Input<string>;
  /** The snapshot's revision, as printed by `snapshot status`. */
  readonly revision: pulumi.Input<number>;
  /** How the nodes' record of the restore names the source. Default: `file`. */
  readonly description?: pulumi.Input<string>;
  /** The node to restore first. Default: the first member by name. */
  readonly node?: pulumi.Input<string>;
  /** The key IDs of the snapshot's CAs. Nodes that have them do not count as having a replaced CA. Default: none. */
  readonly authorities?: pulumi.Input<readonly pulumi.Input<string>[]>;
  /** Files to write before the data. The nodes are also checked for the CA and the encryption keys that the snapshot needs. Default: no files are written or checked. */
  readonly files?: pulumi.Input<EtcdRestoreFilesArgs>;
  /** The highest revision that clients may have seen. The restored cluster starts above it, if etcd can raise revisions. Default: the recorded revision. */
  readonly aboveRevision?: pulumi.Input<number>;
}

/** The certificates, keys and settings that belong to a snapshot. */
export interface EtcdRestoreFilesArgs {
  /** Node name -> its files. A node without an entry is only checked. */
  readonly archives: pulumi.Input<Readonly<Record<string, pulumi.Input<EtcdRestoreArchiveArgs>>>>;
  /** Write only the files that a node lacks, or also archive and replace the files that differ. Default: "missing". */
  readonly mode?: pulumi.Input<"missing" | "replace">;
  /** Restore with the declared manifests and files, although the archives have others. Default: refuse. */
  readonly settings?: pulumi.Input<"declared">;
  /** When the backup was taken. It shows which API servers run with its encryption keys. Default: unknown. */
  readonly takenAt?: pulumi.Input<string>;
}

/** The files of one node in a backup. */
export interface EtcdRestoreArchiveArgs {
  /** A .tar.gz on the operator's machine, decrypted. */
  readonly file: pulumi.Input<string>;
  /** SHA-256 checksum of the file. */
  readonly sha256: pulumi.Input<string>;
  /** The archived node, if it is another one. Only the files that nodes share are used. Default: this node. */
  readonly from?: pulumi.Input<string>;
}

/** The data of a surviving member. */
export interface EtcdSurvivorSourceArgs {
  readonly kind: "survivor";
  /** The node whose data is restored. */
  readonly node: pulumi.Input<string>;
}

/** A backup in the control plane's store, or a time in its journal. */
export interface EtcdBackupSourceArgs {
  readonly kind: "backup";
  /** The backup's ID. Set either this or `at`. */
  readonly id?: pulumi.Input<string>;
  /** A time that the journal reaches, such as 2026-03-01T14:02:00Z. Set either this or `id`. */
  readonly at?: pulumi.Input<string>;
  /** The age private key that opens a policy's backup. In a stack config file, set `quorate:backupKey` instead. Default: the key in the file that QUORATE_AGE_IDENTITY_FILE names. */
  readonly privateKey?: pulumi.Input<string>;
  /** The passphrase of a backup stack's backup. In a stack config file, set `quorate:backupKey` instead. */
  readonly passphrase?: pulumi.Input<string>;
  /** Which of the backup's certificates and settings to write, as with `--files`. Default: missing. */
  readonly files?: pulumi.Input<"missing" | "replace" | "none">;
  /** Restore with the declared manifests and files, although the backup has others. Default: refuse. */
  readonly settings?: pulumi.Input<"declared">;
  /** The node to restore first. Default: the first member by name. */
  readonly node?: pulumi.Input<string>;
}

/** The current state of a node. */
export interface NodeStatus {
  /** Whether the node responded. */
  readonly isReachable: boolean;
  /** The state of each pod, by name: "running", "not running" or "unknown". */
  readonly pods: Readonly<Record<string, string>>;
  /** The state of each service, by name. */
  readonly services: Readonly<Record<string, string>>;
  /** The state of the etcd member on this node: "voting" when healthy. Set only if etcd is declared. */
  readonly etcd?: string;
}

/** A cluster from its bootstrap or restore until the next restore. */
export interface EtcdGeneration {
  /** etcd's cluster ID, in hex. */
  readonly clusterId: string;
  /** It existed at this Unix time. */
  readonly createdBySeconds?: number;
  /** True if it is known not to come from a restore. */
  readonly startedEmpty?: boolean;
  /** Numbers that identify its members' write-ahead logs. */
  readonly marks?: readonly number[];
}

/** A host that replaces another host. */
export interface HostReplacementArgs {
  /** The inventory name of the host to replace. */
  readonly oldHost: pulumi.Input<string>;
  /** The name of the new host. */
  readonly newHost: pulumi.Input<string>;
  /** The address of the new host. */
  readonly address: pulumi.Input<string>;
}

/** A group whose instances form a quorum. */
export interface QuorumGroupArgs {
  /** The etcd cluster that the instances run, as in ControlPlane. Members are named by instance UUID and reached as with `bosh ssh`. Default: discovered on the instances, if they run etcd. For another quorum, such as Galera, the agents' reports count. */
  readonly etcd?: pulumi.Input<EtcdArgs>;
}

/** A resurrection config. */
export interface ResurrectionConfigArgs {
  /** The rules, in the order in which the director stores them. */
  readonly rules: pulumi.Input<readonly pulumi.Input<ResurrectionRuleArgs>[]>;
}

/** A resurrection rule. If several rules match an instance, it is resurrected only if all of them are enabled. */
export interface ResurrectionRuleArgs {
  /** Whether the resurrector may recreate the matching instances. */
  readonly enabled: pulumi.Input<boolean>;
  /** Instances that the rule applies to. Default: all. */
  readonly include?: pulumi.Input<ResurrectionFilterArgs>;
  /** Instances that the rule does not apply to. Default: none. */
  readonly exclude?: pulumi.Input<ResurrectionFilterArgs>;
}

/** Selects the instances for a rule. If both lists are given, both must match. */
export interface ResurrectionFilterArgs {
  /** Deployments to match. Default: all. */
  readonly deployments?: pulumi.Input<readonly pulumi.Input<string>[]>;
  /** Instance groups to match. Default: all. */
  readonly instanceGroups?: pulumi.Input<readonly pulumi.Input<string>[]>;
}

/** A blobstore outside BOSH. */
export interface ExternalBlobstoreArgs {
  readonly kind: "external";
}

/** The internal blobstore, with a documented restore plan. */
export interface PlannedBlobstoreArgs {
  readonly kind: "internal-with-restore-plan";
  /** Where the restore plan is documented. */
  readonly plan: pulumi.Input<string>;
}

/** The internal blobstore, on a single BOSH VM. */
export interface InternalBlobstoreArgs {
  readonly kind: "internal";
}

/** Total and allocated memory of the Diego cells. */
export interface CellCapacityArgs {
  /** All Diego cells. */
  readonly cells: pulumi.Input<readonly pulumi.Input<CellArgs>[]>;
  /** Memory of the largest app instance, in MB. It must fit on a single cell. */
  readonly largestInstanceMb: pulumi.Input<number>;
}

/** One Diego cell. */
export interface CellArgs {
  /** The cell's availability zone. */
  readonly zone: pulumi.Input<string>;
  /** Total memory available to apps, in MB. */
  readonly totalMb: pulumi.Input<number>;
  /** Memory allocated to apps, in MB. */
  readonly allocatedMb: pulumi.Input<number>;
}
