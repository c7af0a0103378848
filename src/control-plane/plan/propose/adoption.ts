// Applies the operator's consent to another identity: another etcd cluster, or new CAs and service account keys. The result is the
// record that the rest of the run compares the nodes with.

import type { RecordedCas } from "../../../certificates/observation";
import type { Consents } from "../../../core/consent";
import type { AcceptedRisk } from "../../../core/consent/risk";
import { knownFields } from "../../../core/known-fields";
import { findAdoptions } from "../../../etcd/plan/assess/adoptions";
import { assess } from "../../../etcd/plan/plan";
import type { NodeObservation } from "../../../nodes/observation";
import type { ControlPlaneDeclaration } from "../../declaration";
import { planCertificates } from "../certificates";
import { replacementRisk, withAdoptedKeys } from "../certificates/replaced-cas";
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
  if (controlPlane.accept?.[0] === undefined) return recorded;
  const facts = readFacts();
  const consents = consentsOf({ ...facts, controlPlane });
  const cluster = adoptCluster(facts, consents) ?? recorded;
  // The keys' ID may have been printed before or after the cluster was adopted.
  const ofKeys = consentsOf({ ...facts, controlPlane, history: cluster }, { lasting: consents.lasting });
  const lastAuthorities = adoptKeys(facts, ofKeys);
  const { lastApplied, isOfStack, adoptions = [] } = recorded;
  // The facts change while a run carries out the adoption.
  const added = [...consents.accepted, ...ofKeys.accepted].filter(
    ({ id }) => !adoptions.some((known) => known.id === id),
  );
  if (added.length === 0) return recorded;
  return {
    ...cluster,
    ...knownFields({ lastApplied, lastAuthorities, isOfStack }),
    adoptions: [...adoptions, ...added],
  };
}

/** Checks whether the risk is an adoption that the stack's state does not have yet. */
export function isUnrecordedAdoption({ kind }: AcceptedRisk): boolean {
  return ["adopt-cluster", "adopt-emptied", "adopt-revision", "keep-cluster", "adopt-keys"].includes(kind);
}

function adoptCluster({ controlPlane, observations, history }: Facts, consents: Consents): RecordedState | undefined {
  const given = etcdInputOf(controlPlane, observations, history, () => []);
  if (given === undefined) return undefined;
  const { input } = assess(given);
  const [named, ...more] = findAdoptions(input).filter(({ risk }) => consents.names(risk));
  // Each of these adoptions would discard the other cluster.
  // guard: adopt-two-clusters
  if (more.length > 0) return undefined;
  return named !== undefined && consents.accepts(named.risk) ? named.record : undefined;
}

function adoptKeys({ controlPlane, observations: all, history }: Facts, consents: Consents): RecordedCas | undefined {
  const observations = withoutRetired(controlPlane, all);
  const adopted = Object.keys(controlPlane.nodes)
    .map((node) => planCertificates(controlPlane, node, observations, history)?.replaced ?? [])
    .filter((keys) => keys.length > 0 && consents.accepts(replacementRisk(keys, history.lastAuthorities)))
    .flat();
  if (adopted.length === 0) return history.lastAuthorities;
  return withAdoptedKeys(adopted, controlPlane, observations, history.lastAuthorities);
}
