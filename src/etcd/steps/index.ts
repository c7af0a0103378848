// The step types of the etcd plan, derived from the list in kinds.ts. To add a step kind:
// 1. Write its module and export it from kinds.ts.
// 2. Add its template to templates/etcd/steps.
// 3. Add a row to test/etcd/simulated/step-contract.ts and a sample to test/integration/etcd/text/step-command.test.ts.
// 4. Use it in ../plan.

import * as kinds from "./kinds";
import type { EtcdStepKind } from "./step-kind";

type Kind = (typeof kinds)[keyof typeof kinds];
type StepOf<OneKind> = OneKind extends { describe(step: infer Step): string } ? Step : never;

export type EtcdStep = StepOf<Kind>;

export type EtcdWaitStep = StepOf<Extract<Kind, { readonly effects: readonly never[] }>>;

export type EtcdChangeStep = Exclude<EtcdStep, EtcdWaitStep>;

/** The atomic changes of the etcd plan. A crash can happen between any two of them. */
export type EtcdEffectKind = Kind["effects"][number];

export const etcdSteps = Object.fromEntries(Object.values(kinds).map((kind) => [kind.kind, kind])) as Readonly<
  Record<EtcdStep["kind"], EtcdStepKind<EtcdStep, EtcdEffectKind>>
>;

/** Checks whether a step belongs to the etcd plan. Only the first etcd step of a plan may run. The rest is then planned again. */
export function isEtcdStep(step: { readonly kind: string }): step is EtcdStep {
  return Object.hasOwn(etcdSteps, step.kind);
}

export function etcdStepKind(step: EtcdStep): EtcdStepKind<EtcdStep, EtcdEffectKind> {
  const kind = etcdSteps[step.kind];
  const { effectsWithWal: effects } = kind;
  return effects === undefined || step.at.walDirectory === undefined ? kind : { ...kind, effects };
}
