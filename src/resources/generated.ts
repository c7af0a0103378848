// Made of the table of all resources (src/provider/declared-resources.ts) by a test:
// QUORATE_TEST_GOLDEN=update npx mocha test/resources/generated.test.ts

import type * as pulumi from "@pulumi/pulumi";
import type { Pod } from "./pod";
import { resourceClass } from "./resource-class";

/** A control plane: its nodes, static pods and services. Preview shows what broke on the live nodes; up restores it, one step at a time. */
export class ControlPlane extends resourceClass<ControlPlaneArgs, ControlPlaneOutputs>("ControlPlane", [
  "nodes",
  "manifestDirectory",
  "archiveDirectory",
  "containerStartTimeoutSeconds",
  "probeTimeoutSeconds",
  "repairSeveral",
  "allowRollback",
  "rehearse",
  "certificates",
  "backups",
  "etcd",
  "status",
  "lastApplied",
  "etcdVerdict",
  "etcdLastRevision",
  "etcdLastCluster",
  "etcdAcceptedRevision",
  "etcdAcceptedCluster",
  "etcdLastRestore",
  "etcdLastPeerUrls",
]) {}

/** What a ControlPlane is declared with. */
export interface ControlPlaneArgs {
  /** Node name -> the node. */
  readonly nodes: pulumi.Input<Readonly<Record<string, pulumi.Input<ControlPlaneNodeArgs>>>>;
  /** Where the kubelet looks for static pods. Default: "/etc/kubernetes/manifests". */
  readonly manifestDirectory?: pulumi.Input<string>;
  /** Where replaced and stray files go, on each node. Default: "/var/lib/quorate/archive". */
  readonly archiveDirectory?: pulumi.Input<string>;
  /** How long a new container may take to appear before the kubelet is restarted, seconds. Default: 90. */
  readonly containerStartTimeoutSeconds?: pulumi.Input<number>;
  /** How long a simple check on a node may take, seconds. The limits of ssh logins, etcdctl calls and longer checks scale with it. `up` retries a node that timed out with twice and four times as much. Default: 10. */
  readonly probeTimeoutSeconds?: pulumi.Input<number>;
  /** Allow etcd steps while more than one node is down and there is a quorum. Default: false. */
  readonly repairSeveral?: pulumi.Input<boolean>;
  /** Live settings that `up` may revert although that is not safe, such as a newer version or encryption at rest. Default: none. */
  readonly allowRollback?: pulumi.Input<readonly pulumi.Input<RollbackArgs>[]>;
  /** Rehearse the plan in the simulator, on a copy of what was just observed, before any of it runs: prefixes of its effects crossed with one more fault. Nothing is changed if a case fails, and nothing of etcd if the simulator cannot show the nodes. Default: false. */
  readonly rehearse?: pulumi.Input<boolean>;
  /** Keep the certificates and kubeconfigs of these nodes valid: what ends soon, has ended or was signed by another authority is signed anew by the cluster's own. Default: they are left alone. */
  readonly certificates?: pulumi.Input<CertificatesArgs>;
  /** The folder of this control plane's ControlPlaneBackup, on the machine that quorate runs on. Previews tell the age of the newest backup, and where a node has another certificate authority than that. Default: none. */
  readonly backups?: pulumi.Input<string>;
  /** The etcd of these nodes. Default: none; quorate then only prevents it from being started over lost data. */
  readonly etcd?: pulumi.Input<EtcdArgs>;
}

/** What is known of a ControlPlane: its inputs, and what was seen. */
export interface ControlPlaneOutputs {
  /** Node name -> the node. */
  readonly nodes: pulumi.Output<Readonly<Record<string, pulumi.Unwrap<ControlPlaneNodeArgs>>>>;
  /** Where the kubelet looks for static pods. Default: "/etc/kubernetes/manifests". */
  readonly manifestDirectory: pulumi.Output<string>;
  /** Where replaced and stray files go, on each node. Default: "/var/lib/quorate/archive". */
  readonly archiveDirectory: pulumi.Output<string>;
  /** How long a new container may take to appear before the kubelet is restarted, seconds. Default: 90. */
  readonly containerStartTimeoutSeconds: pulumi.Output<number>;
  /** How long a simple check on a node may take, seconds. The limits of ssh logins, etcdctl calls and longer checks scale with it. `up` retries a node that timed out with twice and four times as much. Default: 10. */
  readonly probeTimeoutSeconds: pulumi.Output<number | undefined>;
  /** Allow etcd steps while more than one node is down and there is a quorum. Default: false. */
  readonly repairSeveral: pulumi.Output<boolean>;
  /** Live settings that `up` may revert although that is not safe, such as a newer version or encryption at rest. Default: none. */
  readonly allowRollback: pulumi.Output<readonly pulumi.Unwrap<RollbackArgs>[] | undefined>;
  /** Rehearse the plan in the simulator, on a copy of what was just observed, before any of it runs: prefixes of its effects crossed with one more fault. Nothing is changed if a case fails, and nothing of etcd if the simulator cannot show the nodes. Default: false. */
  readonly rehearse: pulumi.Output<boolean>;
  /** Keep the certificates and kubeconfigs of these nodes valid: what ends soon, has ended or was signed by another authority is signed anew by the cluster's own. Default: they are left alone. */
  readonly certificates: pulumi.Output<pulumi.Unwrap<CertificatesArgs> | undefined>;
  /** The folder of this control plane's ControlPlaneBackup, on the machine that quorate runs on. Previews tell the age of the newest backup, and where a node has another certificate authority than that. Default: none. */
  readonly backups: pulumi.Output<string | undefined>;
  /** The etcd of these nodes. Default: none; quorate then only prevents it from being started over lost data. */
  readonly etcd: pulumi.Output<pulumi.Unwrap<EtcdArgs> | undefined>;
  /** Node name -> what it is at the moment. */
  readonly status: pulumi.Output<Readonly<Record<string, NodeStatus>>>;
  /** Node -> pod -> the versions, and digests of the lasting flags, that an up last applied. */
  readonly lastApplied: pulumi.Output<Readonly<Record<string, Readonly<Record<string, Readonly<Record<string, string>>>>>> | undefined>;
  /** The state of etcd: "healthy" when all is well. Only where etcd is declared. */
  readonly etcdVerdict: pulumi.Output<string | undefined>;
  /** The highest revision that etcd was seen to have by the last up: what is below it is not the cluster. */
  readonly etcdLastRevision: pulumi.Output<number | undefined>;
  /** The cluster that `etcdLastRevision` was recorded of. */
  readonly etcdLastCluster: pulumi.Output<string | undefined>;
  /** `etcd.acceptRevision` as it was declared when `etcdLastRevision` was recorded: used up. */
  readonly etcdAcceptedRevision: pulumi.Output<number | undefined>;
  /** `etcd.acceptCluster` as it was declared then. */
  readonly etcdAcceptedCluster: pulumi.Output<string | undefined>;
  /** The name of the restore that was declared then. */
  readonly etcdLastRestore: pulumi.Output<string | undefined>;
  /** The peer URLs of etcd's voters then. */
  readonly etcdLastPeerUrls: pulumi.Output<readonly string[] | undefined>;
}

/** One static pod on one node, outside a declared control plane: kube-vip, haproxy and the like. */
export class StaticPod extends resourceClass<StaticPodArgs, StaticPodOutputs>("StaticPod", [
  "node",
  "access",
  "pod",
  "allowRollback",
  "manifestOwner",
  "manifestDirectory",
  "archiveDirectory",
  "containerStartTimeoutSeconds",
  "status",
  "lastApplied",
]) {}

/** What a StaticPod is declared with. */
export interface StaticPodArgs {
  /** The node's name: the kubelet's node name. */
  readonly node: pulumi.Input<string>;
  /** How the node is reached. */
  readonly access: pulumi.Input<AccessArgs>;
  /** The Pod; its name is the manifest's file name. A Pod that runs etcd is refused. */
  readonly pod: pulumi.Input<Pod>;
  /** Live settings that `up` may revert although that is not safe, such as a newer version or encryption at rest. Default: none. */
  readonly allowRollback?: pulumi.Input<readonly pulumi.Input<RollbackArgs>[]>;
  /** user:group of the manifests. Default: "root:root". */
  readonly manifestOwner?: pulumi.Input<string>;
  /** Where the kubelet looks for static pods. Default: "/etc/kubernetes/manifests". */
  readonly manifestDirectory?: pulumi.Input<string>;
  /** Where replaced and stray files go, on each node. Default: "/var/lib/quorate/archive". */
  readonly archiveDirectory?: pulumi.Input<string>;
  /** How long a new container may take to appear before the kubelet is restarted, seconds. Default: 90. */
  readonly containerStartTimeoutSeconds?: pulumi.Input<number>;
}

/** What is known of a StaticPod: its inputs, and what was seen. */
export interface StaticPodOutputs {
  /** The node's name: the kubelet's node name. */
  readonly node: pulumi.Output<string>;
  /** How the node is reached. */
  readonly access: pulumi.Output<pulumi.Unwrap<AccessArgs>>;
  /** The Pod; its name is the manifest's file name. A Pod that runs etcd is refused. */
  readonly pod: pulumi.Output<pulumi.Unwrap<Pod>>;
  /** Live settings that `up` may revert although that is not safe, such as a newer version or encryption at rest. Default: none. */
  readonly allowRollback: pulumi.Output<readonly pulumi.Unwrap<RollbackArgs>[] | undefined>;
  /** user:group of the manifests. Default: "root:root". */
  readonly manifestOwner: pulumi.Output<string>;
  /** Where the kubelet looks for static pods. Default: "/etc/kubernetes/manifests". */
  readonly manifestDirectory: pulumi.Output<string>;
  /** Where replaced and stray files go, on each node. Default: "/var/lib/quorate/archive". */
  readonly archiveDirectory: pulumi.Output<string>;
  /** How long a new container may take to appear before the kubelet is restarted, seconds. Default: 90. */
  readonly containerStartTimeoutSeconds: pulumi.Output<number>;
  /** Node name -> what it is at the moment. */
  readonly status: pulumi.Output<Readonly<Record<string, NodeStatus>>>;
  /** Node -> pod -> the versions, and digests of the lasting flags, that an up last applied. */
  readonly lastApplied: pulumi.Output<Readonly<Record<string, Readonly<Record<string, Readonly<Record<string, string>>>>>> | undefined>;
}

/** One systemd unit or monit process on one node, outside a declared control plane. */
export class NodeService extends resourceClass<NodeServiceArgs, NodeServiceOutputs>("NodeService", [
  "node",
  "access",
  "service",
  "manager",
  "status",
]) {}

/** What a NodeService is declared with. */
export interface NodeServiceArgs {
  /** The node's name. */
  readonly node: pulumi.Input<string>;
  /** How the node is reached. */
  readonly access: pulumi.Input<AccessArgs>;
  /** Name of the unit or process. The kubelet and etcd belong to a ControlPlane and are refused. */
  readonly service: pulumi.Input<string>;
  /** What starts and watches the service. Default: "systemd". */
  readonly manager?: pulumi.Input<"systemd" | "monit">;
}

/** What is known of a NodeService: its inputs, and what was seen. */
export interface NodeServiceOutputs {
  /** The node's name. */
  readonly node: pulumi.Output<string>;
  /** How the node is reached. */
  readonly access: pulumi.Output<pulumi.Unwrap<AccessArgs>>;
  /** Name of the unit or process. The kubelet and etcd belong to a ControlPlane and are refused. */
  readonly service: pulumi.Output<string>;
  /** What starts and watches the service. Default: "systemd". */
  readonly manager: pulumi.Output<"systemd" | "monit">;
  /** Node name -> what it is at the moment. */
  readonly status: pulumi.Output<Readonly<Record<string, NodeStatus>>>;
}

/** Routine backups: an etcd snapshot and the certificates and keys of every node. Preview shows when the newest verified one is too old; up takes one, checks it, and removes the oldest beyond `keep`. */
export class ControlPlaneBackup extends resourceClass<ControlPlaneBackupArgs, ControlPlaneBackupOutputs>("ControlPlaneBackup", [
  "nodes",
  "etcd",
  "directory",
  "keep",
  "maxAgeHours",
  "pkiPaths",
  "passphrase",
  "newest",
]) {}

/** What a ControlPlaneBackup is declared with. */
export interface ControlPlaneBackupArgs {
  /** Node name -> how it is reached. */
  readonly nodes: pulumi.Input<Readonly<Record<string, pulumi.Input<BackupNodeArgs>>>>;
  /** The etcd of these nodes, as in ControlPlane. */
  readonly etcd: pulumi.Input<EtcdArgs>;
  /** Folder on the machine that quorate runs on, of this control plane alone. It is made when it is not there. */
  readonly directory: pulumi.Input<string>;
  /** How many of the newest verified backups stay. Default: 7. */
  readonly keep?: pulumi.Input<number>;
  /** How old the newest verified backup may become, hours. Half an hour before that, another is due, and preview shows it. Default: 24. */
  readonly maxAgeHours?: pulumi.Input<number>;
  /** What is archived of every node, where it is there, beside the snapshot. Default: by how etcd is run. */
  readonly pkiPaths?: pulumi.Input<readonly pulumi.Input<string>[]>;
  /** Encrypts all that is stored, so that `openssl enc` opens it. Default: not encrypted, and only this user can read it. */
  readonly passphrase?: pulumi.Input<string>;
}

/** What is known of a ControlPlaneBackup: its inputs, and what was seen. */
export interface ControlPlaneBackupOutputs {
  /** Node name -> how it is reached. */
  readonly nodes: pulumi.Output<Readonly<Record<string, pulumi.Unwrap<BackupNodeArgs>>>>;
  /** The etcd of these nodes, as in ControlPlane. */
  readonly etcd: pulumi.Output<pulumi.Unwrap<EtcdArgs>>;
  /** Folder on the machine that quorate runs on, of this control plane alone. It is made when it is not there. */
  readonly directory: pulumi.Output<string>;
  /** How many of the newest verified backups stay. Default: 7. */
  readonly keep: pulumi.Output<number>;
  /** How old the newest verified backup may become, hours. Half an hour before that, another is due, and preview shows it. Default: 24. */
  readonly maxAgeHours: pulumi.Output<number>;
  /** What is archived of every node, where it is there, beside the snapshot. Default: by how etcd is run. */
  readonly pkiPaths: pulumi.Output<readonly string[] | undefined>;
  /** Encrypts all that is stored, so that `openssl enc` opens it. Default: not encrypted, and only this user can read it. */
  readonly passphrase: pulumi.Output<string | undefined>;
  /** Not there: there is none. */
  readonly newest: pulumi.Output<NewestBackup | undefined>;
}

/** The recovery inventory of a kubespray site, with its variables, the preparation, the command and the proof. Preview shows the rules that it meets, or why it cannot be written, and when what is on disk no longer proves. */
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
  "extraVars",
  "kubesprayDirectory",
  "kubesprayVersion",
  "pkiBackup",
  "facts",
  "observe",
  "sshConfig",
  "ansible",
  "followUp",
  "folder",
  "script",
  "procedure",
  "command",
  "digest",
  "ansibleRequirement",
]) {}

/** What a RecoveryInventory is declared with. */
export interface RecoveryInventoryArgs {
  /** Folder that relative paths start at: the program's own. */
  readonly programFolder: pulumi.Input<string>;
  /** The site's inventory: an INI or YAML file with group_vars and host_vars beside it, or a directory. */
  readonly inventory: pulumi.Input<string>;
  /** More files or directories, merged after `inventory` in this order, like a repeated `-i` of Ansible. */
  readonly additionalInventories?: pulumi.Input<readonly pulumi.Input<string>[]>;
  /** Folder to write. It may be absent, or hold an earlier recovery that was not started. */
  readonly output: pulumi.Input<string>;
  /** Whose playbook. Default: "kubespray". */
  readonly flavor?: pulumi.Input<"kubespray" | "taco">;
  /** Hosts whose etcd is broken. Default: those of `facts` or `observe`; compared with them when both are given. */
  readonly brokenEtcd?: pulumi.Input<readonly pulumi.Input<string>[]>;
  /** Hosts whose control plane is broken. Default: those of `facts` or `observe`. */
  readonly brokenControlPlane?: pulumi.Input<readonly pulumi.Input<string>[]>;
  /** Hosts that take the place of others under new names. */
  readonly replacements?: pulumi.Input<readonly pulumi.Input<HostReplacementArgs>[]>;
  /** Without quorum: the opt-in to restore this snapshot. */
  readonly snapshot?: pulumi.Input<string>;
  /** Without quorum: the opt-in to start from this host's data. */
  readonly sourceSurvivor?: pulumi.Input<string>;
  /** The site's own `-e @FILE`, below the kubespray tree or the program's folder. */
  readonly extraVars?: pulumi.Input<readonly pulumi.Input<string>[]>;
  /** The kubespray (or tacoplay) tree that will be used. */
  readonly kubesprayDirectory?: pulumi.Input<string>;
  /** Its tag, `v2.28.1`, when the tree is not on this machine or does not tell its version. */
  readonly kubesprayVersion?: pulumi.Input<string>;
  /** tar.gz of /etc/kubernetes and /etc/ssl/etcd for a first host that lost them. */
  readonly pkiBackup?: pulumi.Input<string>;
  /** File of facts that were observed before, JSON; not together with `observe`. Default: the quorum is judged by counting the hosts named broken. */
  readonly facts?: pulumi.Input<string>;
  /** Look at the live hosts, in every preview and up: their votes and static pods say what is broken. Default: false. */
  readonly observe?: pulumi.Input<boolean>;
  /** With `observe`: ssh configuration in place of the operator's own and of what the inventory names. */
  readonly sshConfig?: pulumi.Input<string>;
  /** The ansible-playbook that will be used: refused when its version is outside the tag's bound. Default: checked when it runs. */
  readonly ansible?: pulumi.Input<string>;
  /** Run the unlimited cluster.yml afterwards. Default: false. */
  readonly followUp?: pulumi.Input<boolean>;
}

/** What is known of a RecoveryInventory: its inputs, and what was seen. */
export interface RecoveryInventoryOutputs {
  /** Folder that relative paths start at: the program's own. */
  readonly programFolder: pulumi.Output<string>;
  /** The site's inventory: an INI or YAML file with group_vars and host_vars beside it, or a directory. */
  readonly inventory: pulumi.Output<string>;
  /** More files or directories, merged after `inventory` in this order, like a repeated `-i` of Ansible. */
  readonly additionalInventories: pulumi.Output<readonly string[] | undefined>;
  /** Folder to write. It may be absent, or hold an earlier recovery that was not started. */
  readonly output: pulumi.Output<string>;
  /** Whose playbook. Default: "kubespray". */
  readonly flavor: pulumi.Output<"kubespray" | "taco">;
  /** Hosts whose etcd is broken. Default: those of `facts` or `observe`; compared with them when both are given. */
  readonly brokenEtcd: pulumi.Output<readonly string[] | undefined>;
  /** Hosts whose control plane is broken. Default: those of `facts` or `observe`. */
  readonly brokenControlPlane: pulumi.Output<readonly string[] | undefined>;
  /** Hosts that take the place of others under new names. */
  readonly replacements: pulumi.Output<readonly pulumi.Unwrap<HostReplacementArgs>[]>;
  /** Without quorum: the opt-in to restore this snapshot. */
  readonly snapshot: pulumi.Output<string | undefined>;
  /** Without quorum: the opt-in to start from this host's data. */
  readonly sourceSurvivor: pulumi.Output<string | undefined>;
  /** The site's own `-e @FILE`, below the kubespray tree or the program's folder. */
  readonly extraVars: pulumi.Output<readonly string[]>;
  /** The kubespray (or tacoplay) tree that will be used. */
  readonly kubesprayDirectory: pulumi.Output<string | undefined>;
  /** Its tag, `v2.28.1`, when the tree is not on this machine or does not tell its version. */
  readonly kubesprayVersion: pulumi.Output<string | undefined>;
  /** tar.gz of /etc/kubernetes and /etc/ssl/etcd for a first host that lost them. */
  readonly pkiBackup: pulumi.Output<string | undefined>;
  /** File of facts that were observed before, JSON; not together with `observe`. Default: the quorum is judged by counting the hosts named broken. */
  readonly facts: pulumi.Output<string | undefined>;
  /** Look at the live hosts, in every preview and up: their votes and static pods say what is broken. Default: false. */
  readonly observe: pulumi.Output<boolean>;
  /** With `observe`: ssh configuration in place of the operator's own and of what the inventory names. */
  readonly sshConfig: pulumi.Output<string | undefined>;
  /** The ansible-playbook that will be used: refused when its version is outside the tag's bound. Default: checked when it runs. */
  readonly ansible: pulumi.Output<string | undefined>;
  /** Run the unlimited cluster.yml afterwards. Default: false. */
  readonly followUp: pulumi.Output<boolean>;
  /** Folder of the files, absolute. */
  readonly folder: pulumi.Output<string>;
  /** recover.sh, absolute; empty when the hosts were observed and nothing is broken. */
  readonly script: pulumi.Output<string>;
  /** The procedure in a few words. */
  readonly procedure: pulumi.Output<string>;
  /** The ansible-playbook command, without the preparation. */
  readonly command: pulumi.Output<string>;
  /** SHA-256 of all that was written: another recovery has another one. */
  readonly digest: pulumi.Output<string>;
  /** What pip has to be asked for to get an Ansible that fits the tag: `ansible-core>=2.18.0,<2.19.0`. */
  readonly ansibleRequirement: pulumi.Output<string>;
}

/** A BOSH deployment: every instance runs unless somebody stopped it on purpose. Preview shows what is wrong with which instance; up repairs it with least harm first. */
export class BoshDeployment extends resourceClass<BoshDeploymentArgs, BoshDeploymentOutputs>("BoshDeployment", [
  "director",
  "deployment",
  "quorumGroups",
  "mustRun",
  "repairSeveral",
  "massRecovery",
  "monitorIntervalSeconds",
  "snapshotDirectory",
  "status",
  "repairs",
  "putOff",
  "recoveredOutage",
]) {}

/** What a BoshDeployment is declared with. */
export interface BoshDeploymentArgs {
  /** The BOSH director. Default: as BOSH_* variables and ~/.bosh/config say. */
  readonly director?: pulumi.Input<DirectorArgs>;
  /** Its name on the director. */
  readonly deployment: pulumi.Input<string>;
  /** Instance group -> its quorum. */
  readonly quorumGroups?: pulumi.Input<Readonly<Record<string, pulumi.Input<QuorumGroupArgs>>>>;
  /** Instances, as group/uuid, that have to run even if somebody stopped them. */
  readonly mustRun?: pulumi.Input<readonly pulumi.Input<string>[]>;
  /** Repair although more than one member of a quorum group is down; still one after the other. Default: false. */
  readonly repairSeveral?: pulumi.Input<boolean>;
  /** Names an outage of many VMs to recover from. No agent is asked one by one; one scan finds who is silent, and all are answered. It is done once for each name. */
  readonly massRecovery?: pulumi.Input<string>;
  /** How often the health monitor reads resurrection configs (`hm.intervals` of the director): surgery waits for it once. Default: 60. */
  readonly monitorIntervalSeconds?: pulumi.Input<number>;
  /** Where snapshots are stored before surgery, on this machine. Default: ~/.local/state/quorate/snapshots/DEPLOYMENT. */
  readonly snapshotDirectory?: pulumi.Input<string>;
}

/** What is known of a BoshDeployment: its inputs, and what was seen. */
export interface BoshDeploymentOutputs {
  /** The BOSH director. Default: as BOSH_* variables and ~/.bosh/config say. */
  readonly director: pulumi.Output<pulumi.Unwrap<DirectorArgs>>;
  /** Its name on the director. */
  readonly deployment: pulumi.Output<string>;
  /** Instance group -> its quorum. */
  readonly quorumGroups: pulumi.Output<Readonly<Record<string, pulumi.Unwrap<QuorumGroupArgs>>>>;
  /** Instances, as group/uuid, that have to run even if somebody stopped them. */
  readonly mustRun: pulumi.Output<readonly string[]>;
  /** Repair although more than one member of a quorum group is down; still one after the other. Default: false. */
  readonly repairSeveral: pulumi.Output<boolean>;
  /** Names an outage of many VMs to recover from. No agent is asked one by one; one scan finds who is silent, and all are answered. It is done once for each name. */
  readonly massRecovery: pulumi.Output<string | undefined>;
  /** How often the health monitor reads resurrection configs (`hm.intervals` of the director): surgery waits for it once. Default: 60. */
  readonly monitorIntervalSeconds: pulumi.Output<number>;
  /** Where snapshots are stored before surgery, on this machine. Default: ~/.local/state/quorate/snapshots/DEPLOYMENT. */
  readonly snapshotDirectory: pulumi.Output<string | undefined>;
  /** "group/uuid" -> its condition in words. */
  readonly status: pulumi.Output<Readonly<Record<string, string>>>;
  /** What the last repair did, a line a step. */
  readonly repairs: pulumi.Output<readonly string[]>;
  /** What was postponed until the etcd of other members is repaired, in sentences. An up that postpones anything ends as failed. */
  readonly putOff: pulumi.Output<readonly string[]>;
  /** Name of the outage that was recovered from last. Not there: none was. */
  readonly recoveredOutage: pulumi.Output<string | undefined>;
}

/** The resurrector of a BOSH director: whether it is on, and its rules. A pause that an interrupted repair left behind is drift. */
export class BoshResurrection extends resourceClass<BoshResurrectionArgs, BoshResurrectionOutputs>("BoshResurrection", [
  "director",
  "enabled",
  "configs",
  "deployments",
  "configNames",
]) {}

/** What a BoshResurrection is declared with. */
export interface BoshResurrectionArgs {
  /** The BOSH director. Default: as BOSH_* variables and ~/.bosh/config say. */
  readonly director?: pulumi.Input<DirectorArgs>;
  /** The global switch, for every deployment of the director. Default: true. */
  readonly enabled?: pulumi.Input<boolean>;
  /** Resurrection configs by name. Configs of other names are left alone. */
  readonly configs?: pulumi.Input<Readonly<Record<string, pulumi.Input<ResurrectionConfigArgs>>>>;
  /** Deployments whose left-over pauses are removed (if empty: those of all), and for which preview says how many VMs must be down before the resurrector stops acting. */
  readonly deployments?: pulumi.Input<readonly pulumi.Input<string>[]>;
}

/** What is known of a BoshResurrection: its inputs, and what was seen. */
export interface BoshResurrectionOutputs {
  /** The BOSH director. Default: as BOSH_* variables and ~/.bosh/config say. */
  readonly director: pulumi.Output<pulumi.Unwrap<DirectorArgs>>;
  /** The global switch, for every deployment of the director. Default: true. */
  readonly enabled: pulumi.Output<boolean>;
  /** Resurrection configs by name. Configs of other names are left alone. */
  readonly configs: pulumi.Output<Readonly<Record<string, pulumi.Unwrap<ResurrectionConfigArgs>>>>;
  /** Deployments whose left-over pauses are removed (if empty: those of all), and for which preview says how many VMs must be down before the resurrector stops acting. */
  readonly deployments: pulumi.Output<readonly string[]>;
  /** Names of the configs that are declared. */
  readonly configNames: pulumi.Output<readonly string[]>;
}

/** The availability rules of a Cloud Foundry. It changes nothing: preview shows what does not hold. */
export class Foundation extends resourceClass<FoundationArgs, FoundationOutputs>("Foundation", [
  "director",
  "deployment",
  "zones",
  "hasExternalLoadBalancer",
  "blobstore",
  "hasExternalDatabase",
  "release",
  "cells",
  "mandatory",
  "findings",
]) {}

/** What a Foundation is declared with. */
export interface FoundationArgs {
  /** The BOSH director. Default: as BOSH_* variables and ~/.bosh/config say. */
  readonly director?: pulumi.Input<DirectorArgs>;
  /** The cf deployment on the director. */
  readonly deployment: pulumi.Input<string>;
  /** Names of the availability zones. */
  readonly zones: pulumi.Input<readonly pulumi.Input<string>[]>;
  /** Is an external, redundant load balancer in front of the routers? Default: false. */
  readonly hasExternalLoadBalancer?: pulumi.Input<boolean>;
  /** Which blobstore is used. Default: {"kind":"internal"}. */
  readonly blobstore?: pulumi.Input<ExternalBlobstoreArgs | PlannedBlobstoreArgs | InternalBlobstoreArgs>;
  /** Is an external database used? MySQL then has no instances. Default: false. */
  readonly hasExternalDatabase?: pulumi.Input<boolean>;
  /** Release of PAS, such as "2.4". Default: the newest table of instance counts. */
  readonly release?: pulumi.Input<string>;
  /** Allocation of the Diego cells. Default: capacity is not judged. */
  readonly cells?: pulumi.Input<CellCapacityArgs>;
  /** Rules whose violation stops preview and up. All other findings are warnings. */
  readonly mandatory?: pulumi.Input<readonly pulumi.Input<"external-load-balancer" | "blobstore" | "zone-count" | "instance-counts" | "zone-spread" | "cell-capacity" | "cell-scale-up" | "resurrector">[]>;
}

/** What is known of a Foundation: its inputs, and what was seen. */
export interface FoundationOutputs {
  /** The BOSH director. Default: as BOSH_* variables and ~/.bosh/config say. */
  readonly director: pulumi.Output<pulumi.Unwrap<DirectorArgs>>;
  /** The cf deployment on the director. */
  readonly deployment: pulumi.Output<string>;
  /** Names of the availability zones. */
  readonly zones: pulumi.Output<readonly string[]>;
  /** Is an external, redundant load balancer in front of the routers? Default: false. */
  readonly hasExternalLoadBalancer: pulumi.Output<boolean>;
  /** Which blobstore is used. Default: {"kind":"internal"}. */
  readonly blobstore: pulumi.Output<pulumi.Unwrap<ExternalBlobstoreArgs> | pulumi.Unwrap<PlannedBlobstoreArgs> | pulumi.Unwrap<InternalBlobstoreArgs>>;
  /** Is an external database used? MySQL then has no instances. Default: false. */
  readonly hasExternalDatabase: pulumi.Output<boolean>;
  /** Release of PAS, such as "2.4". Default: the newest table of instance counts. */
  readonly release: pulumi.Output<string | undefined>;
  /** Allocation of the Diego cells. Default: capacity is not judged. */
  readonly cells: pulumi.Output<pulumi.Unwrap<CellCapacityArgs> | undefined>;
  /** Rules whose violation stops preview and up. All other findings are warnings. */
  readonly mandatory: pulumi.Output<readonly ("external-load-balancer" | "blobstore" | "zone-count" | "instance-counts" | "zone-spread" | "cell-capacity" | "cell-scale-up" | "resurrector")[]>;
  /** What does not hold, one sentence each, the mandatory ones first. */
  readonly findings: pulumi.Output<readonly string[]>;
}

/** One node of a control plane. */
export interface ControlPlaneNodeArgs {
  /** How the node is reached. */
  readonly access: pulumi.Input<AccessArgs>;
  /** Pod name -> the Pod. The file is <name>.yaml. */
  readonly staticPods?: pulumi.Input<Readonly<Record<string, pulumi.Input<Pod>>>>;
  /** Service name -> how it is run. */
  readonly services?: pulumi.Input<Readonly<Record<string, pulumi.Input<ServiceArgs>>>>;
  /** user:group of the manifests. Default: "root:root". */
  readonly manifestOwner?: pulumi.Input<string>;
}

/** By OpenSSH. What is not given comes from the operator's own ssh configuration. */
export interface SshAccessArgs {
  readonly kind: "ssh";
  /** Host name, address or Host alias of the ssh configuration. */
  readonly host: pulumi.Input<string>;
  /** TCP port. */
  readonly port?: pulumi.Input<number>;
  /** Remote user. */
  readonly user?: pulumi.Input<string>;
  /** Private key on the operator's machine. */
  readonly identityFile?: pulumi.Input<string>;
  /** Passed to ssh as ProxyJump. */
  readonly jumpHost?: pulumi.Input<string>;
  /** ssh configuration to use in place of the operator's own. */
  readonly configFile?: pulumi.Input<string>;
  /** The host's public key. Given: this key only. Not given: the operator's known_hosts decides. */
  readonly hostKey?: pulumi.Input<string>;
  /** Run commands by `sudo -n`. Default: true unless the user is root. */
  readonly sudo?: pulumi.Input<boolean>;
}

/** The machine that quorate itself runs on. */
export interface LocalAccessArgs {
  readonly kind: "local";
  /** Run commands by `sudo -n`. Default: true unless run by root. */
  readonly sudo?: pulumi.Input<boolean>;
}

/** A node of the simulator. */
export interface SimulatedAccessArgs {
  readonly kind: "simulated";
  /** File that holds the simulated world; shared by all of its nodes. */
  readonly world: pulumi.Input<string>;
}

/** An instance of a BOSH deployment, reached as `bosh ssh` does it: no address is declared. */
export interface BoshAccessArgs {
  readonly kind: "bosh";
  /** The BOSH director. Default: as BOSH_* variables and ~/.bosh/config say. */
  readonly director?: pulumi.Input<DirectorArgs>;
  /** The deployment, as `bosh deployments` names it. */
  readonly deployment: pulumi.Input<string>;
  /** group/uuid, as `bosh instances` prints it. */
  readonly instance: pulumi.Input<string>;
}

/** A BOSH director. What is left out comes from BOSH_ENVIRONMENT, BOSH_CLIENT, BOSH_CLIENT_SECRET, BOSH_CA_CERT and ~/.bosh/config. */
export interface DirectorArgs {
  /** URL, host, host:port, or an alias of ~/.bosh/config. */
  readonly environment?: pulumi.Input<string>;
  /** Client or user of the director. */
  readonly client?: pulumi.Input<string>;
  /** Its secret or password. */
  readonly clientSecret?: pulumi.Input<string>;
  /** Its certificate authority: PEM text or a path. */
  readonly caCert?: pulumi.Input<string>;
}

/** How a node is reached. */
export type AccessArgs = SshAccessArgs | LocalAccessArgs | SimulatedAccessArgs | BoshAccessArgs;

/** A systemd unit or monit process that has to run. */
export interface ServiceArgs {
  /** What starts and watches the service. Default: "systemd". */
  readonly manager?: pulumi.Input<"systemd" | "monit">;
}

/** Consent to revert one live setting of a static pod. */
export interface RollbackArgs {
  /** The static pod. */
  readonly pod: pulumi.Input<string>;
  /** The live value to give up: an image tag such as v1.34.3, or --flag=value. */
  readonly from: pulumi.Input<string>;
}

/** Certificates and kubeconfigs that are kept valid. */
export interface CertificatesArgs {
  /** Certificates that end within so many days are renewed. Default: 30. */
  readonly renewBeforeDays?: pulumi.Input<number>;
  /** Names and addresses that the API servers' certificates have to hold beside those that they hold: of a load balancer, say. */
  readonly names?: pulumi.Input<readonly pulumi.Input<string>[]>;
  /** Node -> names and addresses that the certificates of its servers have to hold beside those that they hold: those of its API server, and of its member of etcd. */
  readonly nodeNames?: pulumi.Input<Readonly<Record<string, pulumi.Input<readonly pulumi.Input<string>[]>>>>;
}

/** The etcd of a control plane. What is left out is as `runner` has it. */
export interface EtcdArgs {
  /** How etcd is run: a process of monit's, a systemd unit, a static pod. */
  readonly runner: pulumi.Input<EtcdByMonitArgs | EtcdBySystemdArgs | EtcdByStaticPodArgs>;
  /** Node name -> the member that runs there. */
  readonly members: pulumi.Input<Readonly<Record<string, pulumi.Input<EtcdMemberArgs>>>>;
  /** Node name -> a member to remove from the cluster. `quorate retire` writes it. Default: no member is removed. */
  readonly retired?: pulumi.Input<Readonly<Record<string, pulumi.Input<EtcdRetiredMemberArgs>>>>;
  /** On the nodes. Default: where such an etcd has it. */
  readonly dataDirectory?: pulumi.Input<string>;
  /** Where old data goes; inside the data directory where this is another disk. */
  readonly archiveDirectory?: pulumi.Input<string>;
  /** Where snapshots lie on the nodes. Default: <dataDirectory>-snapshots. */
  readonly snapshotDirectory?: pulumi.Input<string>;
  /** user:group of the data directory. Default: as such an etcd has it. */
  readonly owner?: pulumi.Input<string>;
  /** Used where no server and no tool says its version. */
  readonly version?: pulumi.Input<string>;
  /** How etcd is asked on each node. Default: by its own certificates there. */
  readonly client?: pulumi.Input<EtcdClientArgs>;
  /** Certificate files that are watched on each node. Default: those of such an etcd. */
  readonly certificates?: pulumi.Input<readonly pulumi.Input<EtcdCertificateArgs>[]>;
  /** Cluster token of a member that is added. etcd ignores it once data exists. Default: "etcd-cluster". */
  readonly token?: pulumi.Input<string>;
  /** A snapshot that is older is taken again before surgery. Default: 60. */
  readonly snapshotMaxAgeMinutes?: pulumi.Input<number>;
  /** What is stopped while a lost cluster is rebuilt. Default: the API servers. */
  readonly writers?: pulumi.Input<readonly pulumi.Input<WriterInStaticPodArgs | WriterInServiceArgs>[]>;
  /** Folder on the operator's machine for snapshots that are collected before a restore. */
  readonly storedSnapshots?: pulumi.Input<string>;
  /** The first release's name of `storedSnapshots`. */
  readonly keptSnapshots?: pulumi.Input<string>;
  /** Allows to rebuild the cluster once its quorum is lost, from this source and no other. Default: it is refused. */
  readonly restore?: pulumi.Input<EtcdRestoreArgs>;
  /** Members whose data you know to be damaged. One that fails to start is replaced although its log does not prove that, and one whose data differs is replaced without a copy. A healthy member is not touched, and a replacement gets a new ID. Default: none. */
  readonly replaceMemberIds?: pulumi.Input<readonly pulumi.Input<string>[]>;
  /** The id of the cluster to keep when the nodes hold more than one. The other nodes' data is archived, and they rejoin it. Default: a fork is refused. */
  readonly acceptCluster?: pulumi.Input<string>;
  /** Gives up data above this revision: after a restore by hand, or to restore from a source that is not the newest. Used up by the next `up`. */
  readonly acceptRevision?: pulumi.Input<number>;
}

/** etcd as a process of monit's, as PKS has it. */
export interface EtcdByMonitArgs {
  readonly kind: "monit";
  /** monit's name of the process. Default: "etcd". */
  readonly process?: pulumi.Input<string>;
  /** The monit command. Default: "/var/vcap/bosh/bin/monit". */
  readonly monit?: pulumi.Input<string>;
  /** Shell file whose line etcd_peers="..." is the member set that a joining member is started with. Default: "/var/vcap/jobs/etcd/bin/utils.sh". */
  readonly peersFile?: pulumi.Input<string>;
}

/** etcd as a systemd unit, as kubespray has it. */
export interface EtcdBySystemdArgs {
  readonly kind: "systemd";
  /** The unit. Default: "etcd.service". */
  readonly unit?: pulumi.Input<string>;
  /** The environment file that the unit reads. Where it names etcd's own configuration file, that is used. Default: "/etc/etcd.env". */
  readonly environmentFile?: pulumi.Input<string>;
}

/** etcd as a static pod, as kubeadm has it. */
export interface EtcdByStaticPodArgs {
  readonly kind: "static-pod";
  /** The Pod's name. Default: "etcd". */
  readonly pod?: pulumi.Input<string>;
}

/** A member of etcd. */
export interface EtcdMemberArgs {
  /** The member's etcd name: unique in the cluster. */
  readonly name: pulumi.Input<string>;
  /** Where its peers reach it: https://host:2380. */
  readonly peerUrl: pulumi.Input<string>;
  /** Where its peers reached it before its machine got another address. It is said by people alone: a member that is listed elsewhere may run there. Default: none. */
  readonly formerPeerUrl?: pulumi.Input<string>;
  /** Where clients reach it: https://host:2379. The node itself asks there. */
  readonly clientUrl: pulumi.Input<string>;
  /** What differs on this node from the cluster's `client`. */
  readonly client?: pulumi.Input<EtcdClientArgs>;
  /** This node's certificate files, in place of the cluster's. */
  readonly certificates?: pulumi.Input<readonly pulumi.Input<EtcdCertificateArgs>[]>;
}

/** How etcd is asked on a node. */
export interface EtcdClientArgs {
  /** etcdctl, or the words to put in front of its arguments. */
  readonly command?: pulumi.Input<readonly pulumi.Input<string>[]>;
  /** etcdutl, from 3.5 on. */
  readonly fileCommand?: pulumi.Input<readonly pulumi.Input<string>[]>;
  /** Authority of the servers' certificates, on the node. */
  readonly ca?: pulumi.Input<string>;
  /** Certificate that the client shows, on the node. */
  readonly certificate?: pulumi.Input<string>;
  /** Its key. */
  readonly key?: pulumi.Input<string>;
}

/** A certificate file on a node. */
export interface EtcdCertificateArgs {
  /** What it is shown for; `ca`: what the others are checked against. */
  readonly role: pulumi.Input<"ca" | "server" | "peer" | "client">;
  /** On the node. */
  readonly path: pulumi.Input<string>;
}

/** A member that is to be removed from etcd permanently. */
export interface EtcdRetiredMemberArgs {
  /** The member's etcd name. A member with another name is not removed. */
  readonly name: pulumi.Input<string>;
  /** Its peer URL. A member at another URL is not removed. */
  readonly peerUrl: pulumi.Input<string>;
  /** Its previous peer URL, if a change of address was not finished. */
  readonly formerPeerUrl?: pulumi.Input<string>;
  /** Its client URL. Required with `access`. */
  readonly clientUrl?: pulumi.Input<string>;
  /** What differs on this node from the cluster's `client`. */
  readonly client?: pulumi.Input<EtcdClientArgs>;
  /** This node's certificate files, in place of the cluster's. */
  readonly certificates?: pulumi.Input<readonly pulumi.Input<EtcdCertificateArgs>[]>;
  /** How to reach the machine, to stop its etcd and API server and archive its data. Default: it is never contacted. */
  readonly access?: pulumi.Input<AccessArgs>;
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
  /** What runs it. */
  readonly manager: pulumi.Input<"systemd" | "monit">;
  /** The unit or process. */
  readonly name: pulumi.Input<string>;
}

/** Opt-in to rebuild the cluster when its quorum is lost. */
export interface EtcdRestoreArgs {
  /** Names this one restore. It makes the new cluster token, so it is used once. */
  readonly name: pulumi.Input<string>;
  /** Where the data comes from. */
  readonly source: pulumi.Input<EtcdSnapshotSourceArgs | EtcdSurvivorSourceArgs>;
}

/** A snapshot file. */
export interface EtcdSnapshotSourceArgs {
  readonly kind: "snapshot";
  /** Snapshot file on the operator's machine. */
  readonly file: pulumi.Input<string>;
  /** Sum of that file. */
  readonly sha256: pulumi.Input<string>;
  /** Its revision as `snapshot status` prints it. */
  readonly revision: pulumi.Input<number>;
  /** Node that is restored first. Default: the first member by name. */
  readonly node?: pulumi.Input<string>;
}

/** The data of a member that is left. */
export interface EtcdSurvivorSourceArgs {
  readonly kind: "survivor";
  /** Node whose data is kept. */
  readonly node: pulumi.Input<string>;
}

/** What a node is at the moment. */
export interface NodeStatus {
  /** Did it answer? */
  readonly isReachable: boolean;
  /** Pod name -> "running", "not running" or "unknown". */
  readonly pods: Readonly<Record<string, string>>;
  /** Service name -> its state. */
  readonly services: Readonly<Record<string, string>>;
  /** What its etcd member is: "voting" when all is well. Only where etcd is declared. */
  readonly etcd?: string;
}

/** A node whose certificates and keys are archived. */
export interface BackupNodeArgs {
  /** How the node is reached. */
  readonly access: pulumi.Input<AccessArgs>;
}

/** The newest verified backup. */
export interface NewestBackup {
  /** Where it lies, absolute. */
  readonly folder: string;
  /** ISO 8601, UTC. */
  readonly takenAt: string;
  /** The etcd cluster that it is of. */
  readonly clusterId: string;
  /** The snapshot holds this revision; decimal. */
  readonly revision: string;
  /** Sum of the snapshot. */
  readonly snapshotSha256: string;
  /** Is a passphrase needed to open it? */
  readonly isEncrypted: boolean;
  /** Nodes whose certificates and keys it holds. */
  readonly nodes: readonly string[];
}

/** A host that takes the place of another under a new name. */
export interface HostReplacementArgs {
  /** Its name in the inventory. */
  readonly oldHost: pulumi.Input<string>;
  /** Name of the host that takes its place. */
  readonly newHost: pulumi.Input<string>;
  /** Address of the new host. */
  readonly address: pulumi.Input<string>;
}

/** A group whose instances form a quorum. */
export interface QuorumGroupArgs {
  /** The etcd that its instances run, as in ControlPlane; members are named by the instance's UUID and reached as `bosh ssh` does it. Default: a quorum that cannot be asked (Galera), of which one instance at a time is touched. */
  readonly etcd?: pulumi.Input<EtcdArgs>;
}

/** A resurrection config. */
export interface ResurrectionConfigArgs {
  /** In the order in which the director stores them. */
  readonly rules: pulumi.Input<readonly pulumi.Input<ResurrectionRuleArgs>[]>;
}

/** One rule. Several that match are ANDed: one that is not enabled wins. */
export interface ResurrectionRuleArgs {
  /** May the resurrector act there? */
  readonly enabled: pulumi.Input<boolean>;
  /** Where the rule holds. Default: everywhere. */
  readonly include?: pulumi.Input<ResurrectionFilterArgs>;
  /** Where it does not hold. Default: nowhere. */
  readonly exclude?: pulumi.Input<ResurrectionFilterArgs>;
}

/** Which instances a rule speaks of; both lists must match when both are given. */
export interface ResurrectionFilterArgs {
  /** Deployments that it is about. Default: any. */
  readonly deployments?: pulumi.Input<readonly pulumi.Input<string>[]>;
  /** Instance groups that it is about. Default: any. */
  readonly instanceGroups?: pulumi.Input<readonly pulumi.Input<string>[]>;
}

/** Outside of BOSH. */
export interface ExternalBlobstoreArgs {
  readonly kind: "external";
}

/** The internal one, and a written plan to restore it. */
export interface PlannedBlobstoreArgs {
  readonly kind: "internal-with-restore-plan";
  /** Where the plan is written. */
  readonly plan: pulumi.Input<string>;
}

/** One VM of BOSH. */
export interface InternalBlobstoreArgs {
  readonly kind: "internal";
}

/** What the Diego cells have and have given. */
export interface CellCapacityArgs {
  /** All of them. */
  readonly cells: pulumi.Input<readonly pulumi.Input<CellArgs>[]>;
  /** Memory of the largest app instance, MB: it needs room on one cell. */
  readonly largestInstanceMb: pulumi.Input<number>;
}

/** One Diego cell. */
export interface CellArgs {
  /** Its availability zone. */
  readonly zone: pulumi.Input<string>;
  /** Memory that it can give to apps, MB. */
  readonly totalMb: pulumi.Input<number>;
  /** Memory that it has given, MB. */
  readonly allocatedMb: pulumi.Input<number>;
}
