// Truncated or timed-out probe output must never look healthier than the complete output. It must not lead to extra steps,
// and every node with a problem must still be reported.

import { isSettled, type Plan } from "../../src/control-plane/control-plane-plan";
import { planControlPlane } from "../../src/control-plane/plan/propose/control-plane";
import { parseSections } from "../../src/control-plane/probe/probe";
import { isWait, type Step, subjectOf } from "../../src/control-plane/step";
import { type ProbeSections, splitSections } from "../../src/core/probe-output";
import { isEtcdStep } from "../../src/etcd/steps";
import type { NodeObservation } from "../../src/nodes/observation";
import { boundary } from "../control-plane/probe/probe-properties";
import { sectionsOf } from "./probe-text";
import type { RecordedProbe } from "./recorded-probes";

/** A node's incomplete output. */
export interface Cut {
  readonly node: string;
  /** Describes where the output was cut. */
  readonly place: string;
  readonly output: string;
}

const history = { lastRevision: 1, backups: [] };

/** Checks the cuts of one recording. */
export class CutJudge {
  private readonly sections: ReadonlyMap<string, ProbeSections>;
  private readonly seen: ReadonlyMap<string, NodeObservation>;
  private readonly complete: Plan;
  /** Caches results by the sections that a cut changes. Only sections are parsed, and most cuts lose the same ones. */
  private readonly judged = new Map<string, readonly string[]>();

  constructor(private readonly look: RecordedProbe) {
    const printed = Object.entries(look.printed);
    this.sections = new Map(printed.map(([node, output]) => [node, splitSections(output, boundary)]));
    this.seen = new Map(
      [...this.sections].map(([node, sections]) => [node, parseSections(look.controlPlane, node, sections)]),
    );
    this.complete = planControlPlane(look.controlPlane, [...this.seen.values()], history);
  }

  /** Returns one message for each way in which the cut looks healthier than the complete output. */
  findHealthier({ node, output }: Cut): readonly string[] {
    const sections = splitSections(output, boundary);
    const key = `${node} ${nameChanges(sections, this.sections.get(node))}`;
    const known = this.judged.get(key);
    if (known !== undefined) return known;
    const found = this.judge(node, parseSections(this.look.controlPlane, node, sections));
    this.judged.set(key, found);
    return found;
  }

  private judge(node: string, observation: NodeObservation): readonly string[] {
    if (JSON.stringify(observation) === JSON.stringify(this.seen.get(node))) return [];
    const seen = new Map(this.seen).set(node, observation);
    return compare(planControlPlane(this.look.controlPlane, [...seen.values()], history), this.complete);
  }
}

/** Returns a cache key: the names of unchanged sections and the full content of changed sections. */
function nameChanges(sections: ProbeSections, complete: ProbeSections | undefined): string {
  const names = [...sections].map(([name, section]) => {
    const before = complete?.get(name);
    const isSame =
      section.kind === "ended" &&
      before?.kind === "ended" &&
      section.exitCode === before.exitCode &&
      section.stdout === before.stdout &&
      section.stderr === before.stderr;
    return isSame ? name : `${name} ${JSON.stringify(section)}`;
  });
  return names.join("\n");
}

function compare(cut: Plan, complete: Plan): readonly string[] {
  const asked = new Set(changesOf(complete));
  const troubled = nodesInTrouble(cut);
  return [
    ...changesOf(cut)
      .filter((change) => !asked.has(change))
      .map((change) => `it plans "${change}", which the complete output does not need`),
    ...[...nodesInTrouble(complete)]
      .filter((node) => !troubled.has(node))
      .map((node) => `${node} no longer has a problem`),
    ...(isSettled(cut) ? ["it looks fully in sync"] : []),
  ];
}

/** Identifies etcd steps by subject rather than node, because any voter may save the snapshot or compact. */
function changesOf({ steps }: Plan): readonly string[] {
  const name = (step: Step) => `${step.kind} ${subjectOf(step)}${isEtcdStep(step) ? "" : ` on ${step.node}`}`;
  return steps.filter((step) => !isWait(step)).map(name);
}

function nodesInTrouble({ drifts, blockers, problems }: Plan): ReadonlySet<string> {
  return new Set([...drifts.map(({ node }) => node), ...[...problems, ...blockers].map(({ where }) => where)]);
}

/** Returns every variant of the outputs in which one section timed out. */
export function lateSections({ controlPlane, printed }: RecordedProbe): readonly Cut[] {
  return Object.entries(printed).flatMap(([node, output]) =>
    sectionsOf(output)
      // A node without pods may have no container runtime, so a missing section is not a problem there.
      .filter(({ name }) => name !== "containers" || Object.keys(controlPlane.nodes[node]?.staticPods ?? {}).length > 0)
      // No decision depends on this section.
      .filter(({ name }) => name !== "etcd-log")
      .map(({ name }) => ({
        node,
        place: `${name} late`,
        output: output.replace(new RegExp(`^(@${boundary} end ${name}) \\d+`, "m"), "$1 137"),
      })),
  );
}

/** Yields every output, truncated at each byte. */
export function* cutsOf({ printed }: RecordedProbe): Generator<Cut> {
  for (const [node, output] of Object.entries(printed)) {
    for (let length = 0; length < output.length; length += 1)
      yield { node, place: `cut after ${length} bytes`, output: output.slice(0, length) };
  }
}
