// Checks the rules of restores and consents against the true simulated state. Shares no code with the planner.

import type { Step } from "../../control-plane/step";
import { type EtcdWorld, hasProcess, memberData, worldNodes } from "../../etcd/world/etcd-world";
import { hasQuorum, pairOf, votingNodes } from "../../etcd/world/raft";
import type { Site } from "../episode/site";
import type { AppliedEffect } from "../script";
import type { Violation } from "./violation";

/** A risk that a plan or a command lists as accepted. */
export interface UsedConsent {
  readonly id: string;
  readonly kind: string;
  readonly where: string;
  readonly by: string;
}

/** Counts the outages, and knows in which of them each risk's ID was first printed. */
export class Outages {
  /** The number of times that the cluster has become whole again. */
  private count = 0;
  private isDown = false;
  /** "twin" stands for any time on the twin. An ID that was printed while the cluster was whole belongs to no outage. */
  private readonly printed = new Map<string, number | "twin" | undefined>();

  get ids(): readonly string[] {
    return [...this.printed.keys()];
  }

  /** The IDs that were printed for the twin, or in an outage that has ended. */
  get outdatedIds(): readonly string[] {
    return [...this.printed].filter(([, outage]) => outage !== undefined && outage !== this.count).map(([id]) => id);
  }

  see({ world: { etcd }, controlPlane }: Site): void {
    const members = Object.keys(controlPlane.etcd?.members ?? {});
    const isWhole =
      etcd === undefined ||
      servingGroups(etcd).some((group) => members.every((node) => votingNodes(etcd, group).includes(node)));
    if (isWhole && this.isDown) this.count += 1;
    this.isDown = !isWhole;
  }

  notePrinted(ids: readonly string[], isOnTwin = false): void {
    const outage = this.isDown ? this.count : undefined;
    for (const id of ids) if (!this.printed.has(id)) this.printed.set(id, isOnTwin ? "twin" : outage);
  }

  check(consents: readonly UsedConsent[]): readonly Violation[] {
    return consents.flatMap(({ id, by }) => {
      const outage = by === "accept" ? this.printed.get(id) : undefined;
      if (outage === undefined || (outage !== "twin" && (outage === this.count || !this.isDown))) return [];
      const when = outage === "twin" ? "for the twin" : "in an earlier outage";
      return [{ checker: "consent-is-current", text: `${id} was accepted, although it was printed ${when}` }];
    });
  }
}

/** Returns the raft groups that serve real data. */
function servingGroups(etcd: EtcdWorld): readonly string[] {
  return Object.keys(etcd.groups).filter((key) => etcd.groups[key]?.origin !== "began-empty" && hasQuorum(etcd, key));
}

/** Checks that a run has not set up a cluster beside one that serves. `answersFor` excludes the machines that the owner has given up. */
export function checkOneServes(
  before: EtcdWorld,
  after: EtcdWorld,
  answersFor: (node: string) => boolean,
): readonly Violation[] {
  const serving = (etcd: EtcdWorld) => servingGroups(etcd).filter((key) => votingNodes(etcd, key).some(answersFor));
  if (serving(after).length <= Math.max(1, serving(before).length)) return [];
  const sides = serving(after).map((key) => votingNodes(after, key).join(", "));
  return [{ checker: "one-cluster-serves", text: `two clusters serve: one on ${sides.join(", and one on ")}` }];
}

const restoreChanges: readonly Step["kind"][] = ["etcdStopWriters", "etcdStopMember", "etcdArchiveData"];

/**
 * Watches one run with a restore. No fault strikes during a run, so a refusal after the first change could have come before it, unless
 * the change itself has revealed its cause.
 */
export class RestoreWatch {
  private firstChange: string | undefined;

  see({ step, before, after }: AppliedEffect): void {
    const [old, now] = [before, after].map(({ etcd }) => etcd?.nodes[step.node]);
    if (!restoreChanges.includes(step.kind) || old === undefined || now === undefined) return;
    // An unresponsive process locks its database, so only its stop shows which data it has.
    const isOnlyRead = step.kind === "etcdStopMember" && (!hasProcess(old) || old.isMute === true);
    if (!isOnlyRead) this.firstChange ??= `${step.kind} on ${step.node}`;
  }

  end(start: EtcdWorld, ended: EtcdWorld, refusals: readonly string[]): readonly Violation[] {
    if (this.firstChange === undefined || refusals.length === 0) return [];
    // Nothing shows in advance that etcd will exit at its next start.
    if (worldNodes(start).some(({ startError }) => startError !== undefined)) return [];
    // Nor does anything show a cut link to a member that is down.
    const down = worldNodes(start).filter((node) => !hasProcess(node));
    const isHidden = down.some((own) =>
      worldNodes(start).some(({ name }) => start.cuts.includes(pairOf(own.name, name))),
    );
    if (isHidden && refusals.every((reason) => reason === "etcd-timeout")) return [];
    if (worldNodes(ended).some((node) => hasQuorum(ended, memberData(node)?.group ?? ""))) return [];
    const text = `the restore was refused (${[...new Set(refusals)].join(", ")}) after ${this.firstChange}`;
    return [{ checker: "end-known", text }];
  }
}
