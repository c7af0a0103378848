// The inputs and results of a kubespray recovery: cluster facts, the operator's request, the procedure, and
// the results of the rule checks. If all rules pass, the result is a verification report (`Proof`). Otherwise it is a list of violations.
// The rules are in src/kubespray/prove.

import { z } from "zod";
import type { Advice } from "../core/advice";
import type { EtcdClusterStateKind } from "../etcd/assessment";
import type { SourcePosition } from "./inventory";
import type { PreparationStep } from "./preparation-step";
import type { violationCodes } from "./violation-codes";

/** 64-bit integers are stored as strings in JSON, because JavaScript would round them. */
const bigNumber = z
  .union([z.string().regex(/^\d+$/), z.number().int().nonnegative().max(Number.MAX_SAFE_INTEGER)])
  .transform(BigInt);

const clusterStates = [
  "healthy",
  "minority-lost",
  "quorum-lost",
  "forked",
  "full",
  "corrupt",
  "certificates",
  "timed-out",
  "tool-failure",
  "unknown",
] as const satisfies readonly EtcdClusterStateKind[];

const hostFactsSchema = z.strictObject({
  /** Inventory name. */
  host: z.string().min(1),
  isReachable: z.boolean(),
  /** True if the host is unreachable, but has answered, such as by refusing the connection. */
  isAlive: z.boolean().optional(),
  /** How etcd is deployed on the host; undefined if not observed. */
  deployment: z.enum(["host", "docker", "kubeadm"]).optional(),
  /** The host's member, with its ID in hex; undefined if the cluster lists none for the host, or it was not observed. */
  member: z
    .strictObject({ id: z.string().regex(/^[0-9a-f]{1,16}$/), name: z.string(), peerUrl: z.string() })
    .optional(),
  /** True if the member is a voter and responds. Without quorum, true if its data is readable. */
  isHealthyVoter: z.boolean(),
  /** Raft index of the member's data; undefined if it could not be read. */
  raftIndex: bigNumber.optional(),
  /** Newest revision in the member's data; undefined if it could not be read. */
  revision: bigNumber.optional(),
  /** The installed etcd version, such as `3.5.21`; undefined if not observed. */
  etcdVersion: z.string().optional(),
  /** True if ca.pem and ca-key.pem are in the etcd certificate directory; undefined if not observed. */
  hasCaKey: z.boolean().optional(),
  /** True if the API server responds; undefined if the host has none or was not observed. */
  apiServerAnswers: z.boolean().optional(),
  /** True if the control-plane static pods are unhealthy; undefined if not observed. */
  isControlPlaneBroken: z.boolean().optional(),
});

/** A file of observed facts. */
export const factsSchema = z.strictObject({
  verdict: z.enum(clusterStates),
  /** True if quorum is lost, but starting the intact members would restore it. Default: false. */
  canBeStarted: z.boolean().optional(),
  /** One entry per probed host. */
  hosts: z.array(hostFactsSchema).readonly(),
});

/** The observed state of one inventory host. */
export type HostFacts = Readonly<z.infer<typeof hostFactsSchema>>;

/** The observed state of the cluster. */
export type EtcdFacts = Readonly<z.infer<typeof factsSchema>>;

/** How etcd is run on a host. */
export type EtcdDeployment = NonNullable<HostFacts["deployment"]>;

/** Returns the facts for a host, or undefined if it was not observed. */
export function factsOf(facts: EtcdFacts | undefined, host: string): HostFacts | undefined {
  return facts?.hosts.find((entry) => entry.host === host);
}

/** A new host that replaces an old one. Its name, its address or both differ. */
export interface HostReplacement {
  readonly oldHost: string;
  readonly newHost: string;
  readonly address: string;
}

/** The source to restore from when quorum is lost. */
export type DataSource =
  | { readonly kind: "none" }
  /** A snapshot file on the Ansible controller. */
  | { readonly kind: "snapshot"; readonly path: string }
  | { readonly kind: "survivor"; readonly host: string };

/** The project that provides the playbook: kubespray, or tacoplay, which wraps it. */
export type Flavor = "kubespray" | "taco";

/** The versions of ansible-core that kubespray accepts. */
export interface AnsibleBound {
  readonly min: string;
  /** The exclusive upper bound. */
  readonly below: string;
}

/** The kubespray checkout to use. */
export interface KubesprayTree {
  readonly major: number;
  readonly minor: number;
  readonly patch: number;
  /** Playbook path, relative to the checkout; undefined if the checkout is not on this machine. */
  readonly playbook?: string | undefined;
  /** Directory of the checkout; undefined if only the version is known. */
  readonly directory?: string | undefined;
  /** Set for a tacoplay checkout that has kubespray's roles itself, instead of in `kubespray/`. */
  readonly hasOwnRoles?: boolean | undefined;
  /** The role that has the checkout's defaults. It was renamed between two releases. */
  readonly defaultsRole?: string | undefined;
  /** The Ansible range declared in the checkout; undefined if it declares none, or only the version is known. */
  readonly ansibleBound?: AnsibleBound | undefined;
}

/** The operator's request. */
export interface RecoveryRequest {
  /** Hosts with a broken etcd member. Defaults to the hosts observed as broken. */
  readonly brokenEtcd?: readonly string[] | undefined;
  /** Hosts with a broken control plane. Defaults to the hosts observed as broken. */
  readonly brokenControlPlane?: readonly string[] | undefined;
  readonly replacements: readonly HostReplacement[];
  readonly source: DataSource;
  readonly flavor: Flavor;
  /** Undefined if neither the checkout nor its version was specified. */
  readonly tree?: KubesprayTree | undefined;
  /** The inventory path to use in the generated command. */
  readonly inventoryAs: string;
  /** The path of recovery-vars.yml to use in the generated command. */
  readonly recoveryVarsAs: string;
  /**
   * Path of a certificate archive on the Ansible controller. It is used if the first etcd host or the first control-plane host has lost
   * its certificates. If undefined, the operator must restore the certificates.
   */
  readonly pkiBackup?: string | undefined;
  /** Write only the inventory for kubespray's own procedure. Default: false. */
  readonly withBrokenGroups?: boolean | undefined;
  /** True if `inventoryAs` names another place, where the site's directory may not exist. Default: false. */
  readonly isRelocated?: boolean | undefined;
  /** Run cluster.yml without `--limit` afterwards. */
  readonly withFollowUp: boolean;
  /** Absolute path of the ansible-playbook that recover.sh runs. Defaults to a PATH lookup. */
  readonly ansible?: string | undefined;
  /**
   * Number of recoveries already started for this site. On a retry, the preparation runs again, and the specified restore source
   * is ignored if etcd has regained quorum. Default: 0.
   */
  readonly attempt?: number | undefined;
  /** Undefined if the files use absolute paths. */
  readonly program?: ProgramLocation | undefined;
}

/** The location of the Pulumi program that declares a recovery. */
export interface ProgramLocation {
  readonly directory: string;
  /** The relative path from the output directory to `directory`. */
  readonly fromOutput: string;
  /** The absolute paths of the files and directories that move with the project. */
  readonly roots: readonly string[];
}

/** The recovery procedure. */
export type Procedure =
  /** No etcd host is broken. Only control-plane nodes are rebuilt. */
  | { readonly kind: "control-plane-only" }
  /** With quorum: the broken members are removed, and their hosts rejoin. */
  | { readonly kind: "replace-members" }
  /** Without quorum: quorate restores one member, and the playbook adds the others. */
  | { readonly kind: "restore-by-quorate"; readonly because: string }
  /** Without quorum, if kubeadm runs etcd: `quorate restore` rebuilds it on the survivors, and the other hosts join. */
  | { readonly kind: "restore-then-join" }
  /** kubespray's own role does everything, for the hosts in its broken groups. */
  | { readonly kind: "broken-groups" };

/** The stable code of a violation. */
export type ViolationCode = keyof typeof violationCodes;

/** A rule that cannot be met. */
export interface Violation {
  readonly code: ViolationCode;
  /** What is wrong, with the host or file. */
  readonly message: string;
  /** The smallest change that would satisfy the rule. */
  readonly smallestChange: Advice;
  /** The relevant line of the original inventory, if there is one. */
  readonly position?: SourcePosition | undefined;
}

/** A rule that passed, with its evidence. */
export interface ProvenRule {
  /** Stable name. */
  readonly rule: string;
  /** What the rule requires, in one sentence. */
  readonly title: string;
  /** "not-needed" means that the rule does not apply to this recovery. */
  readonly status: "met" | "not-needed";
  /** Why the rule passed, in one sentence. */
  readonly because: string;
  /** The lines of the generated files that support the result. */
  readonly evidence: readonly EvidenceLine[];
}

/** A line of a generated file. */
export interface EvidenceLine extends SourcePosition {
  readonly text: string;
}

/** A host variable that intentionally differs from the original inventory. */
export interface VariableChange {
  readonly host: string;
  readonly name: string;
  /** Undefined if the variable was not set. */
  readonly before: string | undefined;
  /** Undefined if the variable is no longer set. */
  readonly after: string | undefined;
}

/** The content of PROOF.md. */
export interface Proof {
  readonly procedure: Procedure;
  /** The rules that the generated files meet. */
  readonly rules: readonly ProvenRule[];
  /** What the preflight will check on the live hosts. */
  readonly liveChecks: readonly string[];
  readonly notChecked: readonly string[];
  readonly preparation: readonly PreparationStep[];
  readonly changes: readonly VariableChange[];
  /** Notes for the operator: deviations from the documented procedure, and anything that could not be checked. */
  readonly notes: readonly string[];
  /** Tasks that remain after the playbook, one sentence each. */
  readonly followUp: readonly string[];
}

/** A file to write. */
export interface RenderedFile {
  /** Relative to the output directory, with `/` separators. */
  readonly path: string;
  readonly text: string;
  readonly isExecutable: boolean;
}

/** The result when no recovery can be written, with every rule that cannot be met. */
export interface RefusedRecovery {
  readonly kind: "refused";
  readonly violations: readonly Violation[];
}

/** Either a recovery that passed all rules, or the violations. */
export type RecoveryResult =
  | {
      readonly kind: "proven";
      readonly files: readonly RenderedFile[];
      readonly proof: Proof;
      readonly command: string;
      /** The `quorate restore` command that must run first, if there is one. */
      readonly restoreCommand?: string;
    }
  | RefusedRecovery;
