// Discovers an undeclared etcd. The first query uses each node's effective settings, and the responses complete the declaration.

import { advice, bareKey } from "../../core/advice";
import { mapValues } from "../../core/json";
import { knownFields } from "../../core/known-fields";
import { plainMessages } from "../../core/mistake";
import { observedViews } from "../../etcd/assessment";
import { type EtcdDeclaration, type EtcdDeclarationInput, etcdDeclarationSchema } from "../../etcd/declaration";
import { isMemberName } from "../../etcd/declared-fields";
import { findDisagreements } from "../../etcd/disagreements";
import { defaultKeyPrefix } from "../../etcd/kube-system";
import { isTrue, parseFlags } from "../../etcd/launch";
import { identityToDeclare } from "../../etcd/plan/assess/emptied";
import { viewOf } from "../../etcd/plan/assess/views";
import { servingClusters } from "../../etcd/plan/assess/votes";
import { etcdRunnerKinds } from "../../etcd/runners";
import { resolveMember } from "../../etcd/settings";
import { type NodeObservation, observedNode } from "../../nodes/observation";
import { containerFlag } from "../../nodes/pod";
import { manifestPods } from "../capture/pods";
import type { ControlPlaneDeclaration } from "../declaration";
import { findInstallations, type Installations, type Installed, mostCommon, unitOf } from "./installations";
import { declareLayout } from "./layout";
import {
  fallbackUrls,
  findMembers,
  isAbsent,
  type KnownCluster,
  memberOf,
  servingNodes,
  type Unclear,
  type View,
  viewsOf,
} from "./members";

export type DiscoveredEtcd =
  { readonly kind: "none" } | Unclear | { readonly kind: "seen"; readonly etcd: EtcdDeclarationInput };

/** Derives the etcd declaration from the flags of its static pods. Returns undefined if any node lacks those flags. */
export function etcdOfPods(
  controlPlane: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
): EtcdDeclarationInput | undefined {
  const { etcd, isComplete } = firstGuess(controlPlane, observations);
  return isComplete && etcd.runner.kind === "static-pod" ? etcd : undefined;
}

/** Guesses the etcd declaration for the first query. `clientIndex` selects one of each node's client certificates. */
export function guessEtcd(
  controlPlane: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
  clientIndex = 0,
) {
  return withEtcdDefaults(firstGuess(controlPlane, observations, clientIndex).etcd);
}

function firstGuess(controlPlane: ControlPlaneDeclaration, observations: readonly NodeObservation[], clientIndex = 0) {
  const found = findInstallations(observations, controlPlane.etcd?.runner);
  const own = mapValues(controlPlane.nodes, (_, name) => memberOf(found.installed.find(({ node }) => node === name)));
  const members = mapValues(own, (member, node) => member ?? { name: node, ...fallbackUrls });
  const etcd = { ...declareLayout(found, members, { clientIndex, serving: [] }), ...ownerOf(found, []) };
  return { etcd, isComplete: Object.values(own).every((member) => member !== undefined) };
}

/** Derives the etcd declaration from observations. The probes must have used the etcd settings in `controlPlane.etcd`. */
export function discoverEtcd(
  controlPlane: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
  clientIndex = 0,
  known?: KnownCluster,
): DiscoveredEtcd {
  const { etcd: asked } = controlPlane;
  if (asked === undefined) return { kind: "none" };
  const views = viewsOf(asked, observations);
  const found = findInstallations(observations, controlPlane.etcd?.runner);
  const unread = unreadSettings(asked, observations, views);
  if (unread !== undefined) return unread;
  const isFromBackup = known?.members !== undefined && found.installed.length > 0;
  if (!isFromBackup && views.every(({ etcd }) => isAbsent(etcd))) return unreadMember(observations) ?? { kind: "none" };
  const torn = found.installed.find(({ rivals }) => rivals !== undefined);
  // guard: discover-one-of-several-units
  if (torn !== undefined) {
    const reason = `${torn.node} has several etcd units: ${unitOf(torn)}, ${torn.rivals?.join(", ")}`;
    return {
      kind: "unclear",
      reason,
      nextStep: advice`declare ${bareKey("etcd")} by hand, with the control plane's unit as runner.unit`,
    };
  }
  const selfSigned = found.installed.find(needsSelfSignedTls);
  // guard: discover-auto-tls
  if (selfSigned !== undefined && servingNodes(views).length === 0) {
    const reason = `etcd on ${selfSigned.node} serves clients with --auto-tls, so no CA can verify its certificate`;
    return { kind: "unclear", reason, nextStep: "give etcd a certificate from a CA, with --cert-file and --key-file" };
  }
  const seen = findMembers({ ...controlPlane, etcd: asked }, observations, found.installed, known);
  if (seen.kind === "unclear") return seen;
  const { members, ...shared } = declareLayout(found, seen.members, { clientIndex, serving: servingNodes(views) });
  const ofMembers = views.filter(({ node }) => node in members);
  const token = ofMembers.flatMap(({ etcd }) => etcd.definition.token ?? []).find(isMemberName);
  const isUsualToken = token === etcdDeclarationSchema.shape.token.parse(undefined);
  const etcd = {
    ...shared,
    ...ownerOf(found, ofMembers),
    ...knownFields({ token: isUsualToken ? undefined : token, keyPrefix: keyPrefixOf(observations) }),
    members,
  };
  const { error } = etcdDeclarationSchema.safeParse(etcd, plainMessages);
  if (error !== undefined) {
    const [issue] = error.issues;
    const reason = `${issue?.path.join(".")} ${issue?.message}`;
    return { kind: "unclear", reason, nextStep: advice`declare ${bareKey("etcd")} by hand` };
  }
  return { kind: "seen", etcd };
}

/** Fills in the defaults. Validates each member separately, because a first guess may give several members the same address. */
export function withEtcdDefaults(etcd: EtcdDeclarationInput): EtcdDeclaration {
  const each = Object.entries(etcd.members).map(([node, member]) =>
    etcdDeclarationSchema.parse({ ...etcd, members: { [node]: member } }),
  );
  const [first = etcdDeclarationSchema.parse(etcd)] = each;
  return { ...first, members: Object.assign({}, ...each.map(({ members }) => members)) };
}

/** etcd ignores --auto-tls if it is given a certificate. Source: etcd server/embed/config.go, ClientSelfCert. */
function needsSelfSignedTls(own: Installed): boolean {
  const flags = parseFlags(own.flags);
  const isSelfSigned = isTrue(flags.get("auto-tls")) && !flags.get("cert-file");
  return isSelfSigned && memberOf(own)?.clientUrl.startsWith("https:") === true;
}

/** An etcd that could not be observed is not absent. */
function unreadMember(observations: readonly NodeObservation[]): Unclear | undefined {
  for (const seen of observations) {
    if (seen.kind !== "observed" || seen.etcd?.kind !== "unknown") continue;
    const reason = `could not observe etcd on ${seen.node}: ${seen.etcd.reason}`;
    return { kind: "unclear", reason, nextStep: `check ${seen.node} for high load, then retry` };
  }
  return undefined;
}

/** Refuses to assume default paths for a node that could not be searched, unless its definition confirms them. */
function unreadSettings(
  asked: EtcdDeclaration,
  observations: readonly NodeObservation[],
  views: readonly View[],
): Unclear | undefined {
  for (const { node, etcd } of views) {
    const search = observedNode(observations, node)?.etcdInstallation;
    const member = resolveMember(asked, node);
    if (search?.kind !== "unknown" || member === undefined) continue;
    const hasOtherPaths = findDisagreements(member, etcd).some(({ field }) => /Directory|certificates/.test(field));
    if (!hasOtherPaths && !views.every((view) => isAbsent(view.etcd))) continue;
    const reason = `could not read etcd's settings on ${node}: ${search.reason}`;
    return { kind: "unclear", reason, nextStep: `check ${node} for high load, then retry` };
  }
  return undefined;
}

/** Restored data gets this owner. It is the owner of the present data, unless etcd could not write to that user's files. */
function ownerOf({ runner, installed }: Installations, views: readonly View[]): Pick<EtcdDeclarationInput, "owner"> {
  const userOf = (owner: string) => owner.split(":")[0];
  const accounts = installed.flatMap(({ files }) => files?.account ?? []);
  const restricted = accounts.find((account) => userOf(account) !== "root");
  const ofData = views
    .flatMap(({ etcd }) => (etcd.data.state === "present" ? (etcd.data.owner ?? []) : []))
    .filter((owner) => restricted === undefined || userOf(owner) === userOf(restricted));
  const found = mostCommon(ofData, String) ?? restricted ?? accounts[0];
  const owner = etcdDeclarationSchema.shape.owner.safeParse(found).data;
  return owner === etcdRunnerKinds[runner.kind].defaults.owner ? {} : knownFields({ owner });
}

function keyPrefixOf(observations: readonly NodeObservation[]): string | undefined {
  const pods = observations.filter((node) => node.kind === "observed").flatMap(manifestPods);
  const prefix = mostCommon(
    pods.flatMap((pod) => containerFlag(pod, "--etcd-prefix") ?? []),
    String,
  );
  return prefix === defaultKeyPrefix ? undefined : prefix;
}

/** Returns the identity of the largest serving cluster, for a new declaration. */
export function discoverIdentity(
  { etcd }: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
): Pick<EtcdDeclarationInput, "identity"> {
  const views = observedViews(observations.map(viewOf));
  const quorum = etcd && servingClusters(etcd, views)[0];
  return knownFields({ identity: quorum && identityToDeclare(views, quorum) });
}
