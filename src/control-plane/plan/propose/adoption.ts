// Applies the operator's consent to another identity: another etcd cluster, or new CAs and service account keys. The result is the
// record that the rest of the run compares the nodes with.

import type { RecordedCas } from "../../../certificates/observation";
import type { Consents } from "../../../core/consent";
import type { AcceptedRisk } from "../../../core/consent/risk";
import { knownFields } from "../../../core/known-fields";
import { observedViews } from "../../../etcd/assessment";
import { findAdoptions } from "../../../etcd/plan/assess/adoptions";
import { identifyCluster } from "../../../etcd/plan/assess/cluster-identity";
import { assess } from "../../../etcd/plan/plan";
import type { NodeObservation } from "../../../nodes/observation";
import type { ControlPlaneDeclaration } from "../../declaration";
import { planCertificates } from "../certificates";
import { type ReplacedCa, replacementRisk, withAdoptedKeys } from "../certificates/replaced-cas";
import { consentsOf } from "../consents";
import type { History, RecordedState } from "../history";
import { etcdInputOf } from "./etcd";
import { withoutRetired } from "./retirement";

interface Facts {
  readonly controlPlane: ControlPlaneDeclaration;
  readonly observations: readonly NodeObservation[];
  readonly history: History;
}

/** Returns the record with the accepted identity. Its `adoptions` lists the accepted risks. */
export function adoptAccepted(
  recorded: RecordedState,
  readFacts: () => Facts,
  controlPlane: ControlPlaneDeclaration,
): RecordedState {
  const { accept, etcd, certificates } = controlPlane;
  if ((accept?.[0] ?? etcd?.acceptCluster ?? etcd?.acceptRevision ?? certificates?.acceptAuthorities) === undefined)
    return recorded;
  const facts = readFacts();
  const keys = {
    keptCluster: etcd?.acceptCluster === recorded.acceptedCluster ? undefined : etcd?.acceptCluster,
    keptRevision: etcd?.acceptRevision === recorded.acceptedRevision ? undefined : etcd?.acceptRevision,
    acceptAuthorities: certificates?.acceptAuthorities,
  };
  const consents = consentsOf({ ...facts, controlPlane }, keys);
  const cluster = adoptCluster(facts, consents) ?? recorded;
  // The keys' ID may have been printed before or after the cluster was adopted.
  const ofKeys = consentsOf({ ...facts, controlPlane, history: cluster }, { ...keys, lasting: consents.lasting });
  const lastAuthorities = adoptKeys(facts, ofKeys);
  const { lastApplied, isOfStack, adoptions = [] } = recorded;
  // The facts change while a run carries out the adoption.
  const added = [...consents.accepted, ...ofKeys.accepted].filter(
    ({ id, by }) => !adoptions.some((known) => (by === "accept" ? known.id === id : known.by === by)),
  );
  if (added.length === 0) return recorded;
  return {
    ...cluster,
    ...knownFields({ lastApplied, lastAuthorities, isOfStack }),
    adoptions: [...adoptions, ...added],
  };
}

/** Checks whether the risk is an adoption that the stack's state does not have yet. */
export function isUnrecordedAdoption({ kind, by }: AcceptedRisk): boolean {
  return (
    by === "accept" && ["adopt-cluster", "adopt-emptied", "adopt-revision", "keep-cluster", "adopt-keys"].includes(kind)
  );
}

function adoptCluster({ controlPlane, observations, history }: Facts, consents: Consents): RecordedState | undefined {
  const given = etcdInputOf(controlPlane, observations, history, () => []);
  if (given === undefined) return undefined;
  const { input, assessment } = assess(given);
  const [named, ...more] = findAdoptions(input).filter(({ risk }) => consents.names(risk));
  // Each of these adoptions would discard the other cluster.
  // guard: adopt-two-clusters
  if (more.length > 0) return undefined;
  if (named !== undefined && consents.accepts(named.risk)) return named.record;
  // The two keys select a cluster in the assessment, because they also apply to a restore. List the risk that they have lifted.
  const { acceptCluster: _cluster, acceptRevision: _revision, ...etcd } = input.etcd;
  const identity = identifyCluster(input.etcd, observedViews(input.views), input.history);
  const kept = findAdoptions({ ...input, etcd }).find(({ clusterId, nodes, isServing }) =>
    isServing ? nodes[0] === assessment.quorum?.nodes[0] : identity.isAccepted && clusterId === identity.id,
  );
  if (kept !== undefined) consents.accepts(kept.risk);
  return undefined;
}

function adoptKeys({ controlPlane, observations: all, history }: Facts, consents: Consents): RecordedCas | undefined {
  const observations = withoutRetired(controlPlane, all);
  const replacedWith = (declaration: ControlPlaneDeclaration): readonly (readonly ReplacedCa[])[] =>
    Object.keys(declaration.nodes)
      .map((node) => planCertificates(declaration, node, observations, history)?.replaced ?? [])
      .filter((keys) => keys.length > 0);
  const isAccepted = (keys: readonly ReplacedCa[]): boolean =>
    consents.accepts(replacementRisk(keys, history.lastAuthorities));
  const { certificates } = controlPlane;
  // List the risks that `acceptAuthorities` has lifted.
  if (certificates?.acceptAuthorities !== undefined)
    for (const keys of replacedWith({ ...controlPlane, certificates: { ...certificates, acceptAuthorities: [] } }))
      isAccepted(keys);
  const adopted = replacedWith(controlPlane).filter(isAccepted).flat();
  if (adopted.length === 0) return history.lastAuthorities;
  return withAdoptedKeys(adopted, controlPlane, observations, history.lastAuthorities);
}
