// Lists a plan's findings for display, without duplicates and with causes before their effects.

import { advice, quorate } from "../../core/advice";
import type { Finding } from "../../core/finding";
import { knownFields } from "../../core/known-fields";
import { type Drift, differenceKey, driftKey, isRetried, type Plan } from "../control-plane-plan";
import { isReplacement, replacementFindings } from "../plan/certificates/replaced-ca-findings";
import { driftFinding } from "../plan/report/drift-finding";
import { withoutSymptomRemedies } from "../plan/report/remedies";

/** Causes come first: a stopped service explains the pods that depend on it, and a manifest explains its pod. */
const order: readonly Drift["kind"][] = [
  "certificate",
  "service-not-running",
  "manifest-stray",
  "manifest-unreadable",
  "manifest-missing",
  "manifest-differs",
  "manifest-owner",
  "etcd-alarm",
  "etcd-peer-url",
  "etcd-stray-member",
  "etcd-retired-member",
  "etcd-member",
  "etcd-paused",
  "credentials-not-loaded",
  "restore-not-loaded",
  "pod-not-running",
  "pod-outdated",
  "mount-stale",
  "node-unregistered",
  "api-check-failed",
  "service-not-enabled",
];

type Reported = Pick<Plan, "drifts" | "problems" | "notes"> & Partial<Pick<Plan, "blockers" | "differences">>;

/** Returns the causes, all differences from the declaration, the other problems and the notes. A cause's symptoms get no advice. */
export function findingsOf(plan: Reported, causes: readonly Finding[] = []): readonly Finding[] {
  const symptoms = symptomsOf(plan).map((finding) => {
    const { nextStep: _nextStep, ...symptom } = finding;
    const isExplained = causes.some(
      ({ where, explains }) => where === finding.where && explains?.includes(finding.cause),
    );
    return isExplained ? symptom : finding;
  });
  return withoutSymptomRemedies([...causes, ...symptoms], plan.blockers ?? []);
}

function symptomsOf({ drifts, problems, notes, differences }: Reported): readonly Finding[] {
  const byKey = new Map(differences?.map((own) => [differenceKey(own), own]));
  const rank = (drift: Drift) => order.indexOf(drift.kind);
  const faults = drifts
    .filter((drift) => !isReplacement(drift))
    .sort((a, b) => rank(a) - rank(b))
    .map((drift): Finding => {
      if (drift.kind === "api-check-failed")
        return { ...driftFinding(drift), nextStep: advice`run ${quorate("doctor")} to find the cause` };
      const own = problems.find(({ where, about }) => "pod" in drift && drift.pod === about && drift.node === where);
      const nextStep = own === undefined || isRetried(own) ? {} : { nextStep: manualFixAdvice };
      const { kind: difference, ageSeconds } = byKey.get(driftKey(drift) ?? "") ?? {};
      const age = difference === "working-change" ? ageSeconds : undefined;
      return { ...driftFinding(drift), ...knownFields({ difference, ageSeconds: age }), ...nextStep };
    });
  const driftedPods = new Set(drifts.flatMap((drift) => ("pod" in drift ? `${drift.node} ${drift.pod}` : [])));
  return [
    ...replacementFindings(drifts),
    ...faults,
    ...problems
      .filter(({ where, about }) => !driftedPods.has(`${where} ${about}`))
      // A problem's `cause` text already quotes its evidence, so drop the separate field.
      .map(({ evidence: _evidence, ...problem }) => ({ ...problem, nextStep: manualFixAdvice })),
    ...notes,
  ];
}

const manualFixAdvice = advice`no step changes this pod, because its manifest is in sync; if the problem remains after ${quorate("up")}, check the container's log (\`crictl ps -a\`, then \`crictl logs ID\`)`;
