// Assesses a kubespray site from its inventory, the operator's options and the observed facts: which hosts are broken, and whether etcd
// has quorum. Collects all violations (reasons to refuse the recovery) instead of stopping at the first.

import { type Advice, advice, quorate } from "../../core/advice";
import { type Finding, note } from "../../core/finding";
import { majorityOf } from "../../core/majority";
import type { Site } from "../inventory";
import { withDynamicGroups } from "../read/dynamic-groups";
import { EffectiveVariables } from "../read/effective-variables";
import { newestMinor, oldestMinor, type TagTraits, tagOf, tagTraits } from "../read/kubespray-version";
import { extraVarsViolations, repetitionNotes, repetitionViolations } from "../read/repetitions";
import { type EtcdFacts, factsOf, type KubesprayTree, type RecoveryRequest, type Violation } from "../recovery";
import { eventsAdvice } from "../violation-codes";
import { findBroken } from "./broken-hosts";
import { etcdOfSite, isTrue } from "./observed-control-plane";

/** The state of a broken site. The recovery is derived from it and checked against it. */
export type Situation = Readonly<NonNullable<ReturnType<typeof assessSituation>["situation"]>>;

/** Assesses a site. If missing information or invalid input prevents a recovery, the result has violations but no `situation`. */
export function assessSituation(given: Site, request: RecoveryRequest, facts: EtcdFacts | undefined) {
  const { tree } = request;
  if (tree === undefined || tree.major !== 2 || tree.minor < oldestMinor)
    return { violations: [versionViolation(tree)] };
  // guard: kubespray-unreviewed
  if (tree.minor > newestMinor) return { violations: [unreviewed(tree)] };
  const traits = tagTraits(tree);
  const site = withDynamicGroups(given, tree);
  const variables = new EffectiveVariables(site);
  const { deployment, etcdHosts } = etcdOfSite(variables, traits.controlPlaneGroup);
  const isStacked = deployment === "kubeadm";
  const controlPlaneHosts = variables.tree.hostsOf(traits.controlPlaneGroup);
  const moved = movedHosts(variables, traits);
  // If hosts were moved to a broken_* group, report only that. Any other problem with the groups would be a consequence of the move.
  if (moved.length > 0) return { violations: moved };
  const violations = [
    ...groupViolations(site, variables, etcdHosts, controlPlaneHosts, traits),
    ...repetitionViolations(site.inventory.repetitions),
    ...kubeadmViolations(variables, etcdHosts, isStacked, facts),
    ...extraVarsViolations(site.extraVars, request.source),
  ];
  if (etcdHosts.length === 0 || controlPlaneHosts.length === 0) return { violations };

  const found = findBroken(site, request, facts, etcdHosts, controlPlaneHosts);
  // `kubeadm join` builds a member and its control plane together.
  const either = etcdHosts.filter((host) => found.etcd.includes(host) || found.controlPlane.includes(host));
  const broken = isStacked ? { ...found, etcd: either, controlPlane: either } : found;
  violations.push(...broken.violations, ...eventsViolations(variables, broken.etcd));
  const survivors = etcdHosts.length - broken.etcd.length;
  const isMajority = survivors >= majorityOf(etcdHosts.length);
  const hasQuorum = facts === undefined ? isMajority : facts.verdict === "healthy" || facts.verdict === "minority-lost";
  const isRestorable = facts?.verdict === "quorum-lost" && facts.canBeStarted !== true;
  // guard: recovery-in-unsafe-cluster-state
  if (facts !== undefined && !hasQuorum && !isRestorable) return { violations: [...violations, refusedVerdict(facts)] };
  if (broken.violations.length > 0) return { violations };
  // guard: kubeadm-etcd-without-survivor
  if (isStacked && survivors === 0) return { violations: [...violations, withoutSurvivor] };
  const notes: Finding[] = [...repetitionNotes(site, new Set(["etcd", traits.controlPlaneGroup]))];
  for (const { path } of site.extraVars.filter((file) => file.variables === undefined)) {
    notes.push(
      note(
        "vaulted-file",
        path,
        `${path} is vault-encrypted and was not read. The preflight checks that it does not change the member names.`,
      ),
    );
  }
  notes.push(...broken.notes);
  if (isStacked && found.etcd.join() !== found.controlPlane.join()) {
    const text = `kubeadm builds a member and its control plane together, so both are rebuilt on ${either.join(", ")}.`;
    notes.push(note("stacked-hosts-rebuilt", "etcd", text));
  }
  if (facts === undefined) {
    notes.push(
      note(
        "quorum-not-observed",
        "etcd",
        `Quorum was inferred from the host count: ${survivors} of ${etcdHosts.length} etcd hosts are not listed as broken. ` +
          "The preflight checks the actual votes.",
      ),
    );
  }
  const situation = {
    site,
    request,
    tree,
    /** Maps each host that is replaced under another name to that name. */
    renamed: new Map(
      request.replacements.flatMap(({ oldHost, newHost }) =>
        oldHost === newHost ? [] : [[oldHost, newHost] as const],
      ),
    ),
    /** True if kubeadm runs etcd. */
    isStacked,
    /** True if `quorate restore` must regain the quorum before the playbooks run. They then see a cluster with quorum. */
    isRestoredFirst: isStacked && !hasQuorum,
    facts,
    traits,
    variables,
    /** The hosts of the etcd group. This list and the following ones keep the order of the original inventory. */
    etcdHosts,
    controlPlaneHosts,
    brokenEtcd: broken.etcd,
    brokenControlPlane: broken.controlPlane,
    hasQuorum: hasQuorum || isStacked,
    notes,
  };
  return { situation, violations };
}

/** kubespray would start an empty etcd-events member on a reinstalled host, and then fail. */
function eventsViolations(variables: EffectiveVariables, brokenEtcd: readonly string[]): readonly Violation[] {
  const setting = brokenEtcd.map((host) => variables.winning(host, "etcd_events_cluster_enabled")).find(isTrue);
  if (setting === undefined) return [];
  const message = "the site has a separate etcd-events cluster, which kubespray does not recover";
  return [{ code: "etcd-events", message, smallestChange: eventsAdvice, position: setting.position }];
}

function versionViolation(tree: KubesprayTree | undefined): Violation {
  if (tree === undefined) {
    return {
      code: "kubespray-version-unknown",
      message: "the kubespray version is unknown, and the playbook's behaviour depends on it",
      smallestChange: "specify the checkout with --kubespray-dir DIR, or the version with --kubespray-version vX.Y.Z",
    };
  }
  return {
    code: "kubespray-version-unsupported",
    message:
      tree.major > 2
        ? `kubespray v${tree.major} is not supported: quorate supports v2.${oldestMinor} to v2.${newestMinor}`
        : `kubespray ${tagOf(tree)} does not support the broken_* groups (added in v2.${oldestMinor}.0)`,
    smallestChange: `use a kubespray release from v2.${oldestMinor} to v2.${newestMinor} that supports the installed Kubernetes version`,
  };
}

function unreviewed({ minor }: KubesprayTree): Violation {
  return {
    code: "kubespray-version-unsupported",
    message: `kubespray v2.${minor} is newer than v2.${newestMinor}, the last release whose playbooks were reviewed for tasks that delete data`,
    smallestChange: `upgrade quorate, or use v2.${newestMinor} if it supports the cluster; or compare the roles recover_control_plane, etcd and kubernetes with v2.${newestMinor} yourself, and pass --kubespray-version v2.${newestMinor}.0`,
  };
}

/** The reason and the next step for each cluster state in which a recovery is refused. */
const refusals: Readonly<Partial<Record<EtcdFacts["verdict"], readonly [string, Advice]>>> = {
  "quorum-lost": [
    "enough members are intact but stopped; a restore would discard their latest writes",
    advice`start the stopped members; run ${quorate("preview")} for a plan that starts them one at a time`,
  ],
  forked: [
    "the members report different clusters",
    advice`resolve the fork first; run ${quorate("preview")} for a plan`,
  ],
  full: [
    "the database is full (NOSPACE), so no member can join",
    advice`compact, defragment and disarm the alarm first; run ${quorate("preview")} for a plan`,
  ],
  corrupt: [
    "an etcd member reports corrupt data",
    advice`replace the corrupt member; run ${quorate("preview")} for a plan`,
  ],
  certificates: [
    "etcd's certificates are rejected, so the votes could not be counted",
    "renew the certificates, then run again with --observe",
  ],
  "timed-out": [
    "etcd timed out, so the votes could not be counted",
    "find out why the etcd hosts are slow, then run again with --observe",
  ],
  "tool-failure": [
    "etcdctl failed, so the votes could not be counted",
    "fix etcdctl on the etcd hosts (path, certificates), then run again with --observe",
  ],
};

function refusedVerdict({ verdict }: EtcdFacts): Violation {
  const [message, smallestChange] = refusals[verdict] ?? [
    "could not determine whether etcd has quorum",
    "restore access to the unreachable hosts or find out why they are down, then run again with --observe",
  ];
  return { code: "verdict", message: `cluster state ${verdict}: ${message}`, smallestChange };
}

function groupViolations(
  site: Site,
  variables: EffectiveVariables,
  etcdHosts: readonly string[],
  controlPlaneHosts: readonly string[],
  traits: TagTraits,
): readonly Violation[] {
  const violations: Violation[] = [];
  const { path } = site.inventory;
  const position = variables.tree.group("etcd")?.position;
  if (etcdHosts.length === 0) {
    violations.push({
      code: "etcd-group-missing",
      message: `${path} has no hosts in group etcd`,
      smallestChange: "list the etcd hosts under [etcd]; if kubeadm runs etcd, set etcd_deployment_type: kubeadm",
      position,
    });
  } else if (etcdHosts.length % 2 === 0) {
    violations.push({
      code: "even-etcd-count",
      message: `group etcd has ${etcdHosts.length} hosts, but kubespray requires an odd number`,
      smallestChange: "add a host to [etcd], or remove a host from [etcd] and its member from the cluster",
      position,
    });
  }
  if (controlPlaneHosts.length === 0) {
    violations.push({
      code: "control-plane-group-missing",
      message: `${path} has no hosts in group ${traits.controlPlaneGroup}, which this kubespray version uses`,
      smallestChange: `list the control-plane hosts under [${traits.controlPlaneGroup}]`,
    });
  }
  return violations;
}

/**
 * Reports hosts that were moved to a broken_* group. kubespray's documentation advises this move, but the inventory then no longer shows
 * how many members the cluster has, or their order.
 */
function movedHosts({ tree }: EffectiveVariables, traits: TagTraits): readonly Violation[] {
  const pairs = [
    ["broken_etcd", "etcd"],
    [traits.brokenControlPlaneGroup, traits.controlPlaneGroup],
  ] as const;
  return pairs.flatMap(([broken, regular]) => {
    const missing = tree.hostsOf(broken).filter((host) => !tree.hostsOf(regular).includes(host));
    if (missing.length === 0) return [];
    const hosts = missing.join(", ");
    return [
      {
        code: "half-made-recovery-inventory",
        message: `the inventory was already edited for a recovery: ${hosts} ${missing.length === 1 ? "was" : "were"} moved from [${regular}] to [${broken}]`,
        smallestChange: `move ${hosts} back to the original position in [${regular}] and leave [${broken}] empty`,
        position: tree.group(broken)?.position,
      } as const,
    ];
  });
}

const withoutSurvivor: Violation = {
  code: "kubeadm-etcd",
  message: "kubeadm runs etcd, and no control-plane host is left on which its data could be restored",
  smallestChange: advice`install the hosts with cluster.yml --limit kube_control_plane, then put a backup's data and keys back with ${quorate("restore", "--files", "replace")}`,
};

function kubeadmViolations(
  { tree }: EffectiveVariables,
  etcdHosts: readonly string[],
  isStacked: boolean,
  facts: EtcdFacts | undefined,
): readonly Violation[] {
  const code = "kubeadm-etcd";
  const seen = etcdHosts.find((host) => factsOf(facts, host)?.deployment === "kubeadm");
  if (!isStacked && seen !== undefined) {
    const message = `kubeadm runs etcd on '${seen}', but the inventory does not say so`;
    return [{ code, message, smallestChange: "set etcd_deployment_type: kubeadm, or pass it with --extra-vars" }];
  }
  const other = isStacked ? tree.hostsOf("etcd").find((host) => !etcdHosts.includes(host)) : undefined;
  if (other === undefined) return [];
  const message = `kubeadm runs etcd on the control-plane hosts only, but [etcd] lists '${other}'`;
  return [{ code, message, smallestChange: "list exactly the control-plane hosts in [etcd]" }];
}
