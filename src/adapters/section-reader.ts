// Runs the sections of a node's probe, and reuses earlier output where the node's fingerprint shows that nothing has changed.
// The fingerprint is always taken before a section is read, so a change during the read shows in the next fingerprint.

import type { ControlPlaneDeclaration } from "../control-plane/declaration";
import { type Fingerprint, parseFingerprint } from "../control-plane/probe/fingerprint";
import { fingerprintScripts } from "../control-plane/probe/fingerprint-script";
import { keepOutput, reuseOutput } from "../control-plane/probe/reuse-rules";
import type { SectionScript } from "../control-plane/probe/session-script";
import { requestFor, type SectionRequests } from "../control-plane/sections";
import { finishedSection, hasTimedOut, type ProbeSection, type ProbeSections } from "../core/probe-output";
import type { UnreachableNode } from "../nodes/observation";
import type { KeptSection, NodeShell, SectionsAnswer } from "./node-shell";

export interface ReadSections {
  readonly sections: ProbeSections;
  /** The reused sections, with the time at which each was last read. */
  readonly reusedAtMs: Readonly<Record<string, number>>;
}

/** Returns the output of every script. */
export type ReadScripts = (scripts: readonly SectionScript[]) => Promise<ReadSections | UnreachableNode>;

/** The state of the node at the start of an observation. */
interface Check {
  readonly fingerprint: Fingerprint | undefined;
  readonly kubeletPods: ProbeSection;
  readonly connection: string;
}

/** After a fingerprint times out, none is taken for this long. On a node with a hung disk, it would only delay every observation. */
const pauseMs = 60_000;

export class SectionReader {
  private readonly kept: Map<string, KeptSection>;
  private readonly checksByTimeout = new Map<number, ReturnType<typeof fingerprintScripts>>();
  private pausedUntilMs = 0;

  constructor(
    private readonly controlPlane: ControlPlaneDeclaration,
    private readonly node: string,
    private readonly shell: Pick<NodeShell, "runSections" | "keptSections">,
  ) {
    this.kept = shell.keptSections ?? new Map();
  }

  /**
   * Starts an observation. All calls of the returned function share the fingerprint that the first call takes. A section requested
   * as "read" is never reused. Without `requests`, no fingerprint is taken and nothing is kept.
   */
  start(requests: SectionRequests | undefined, timeoutSeconds: number): ReadScripts {
    const readAll: ReadScripts = async (sections) => {
      const answer = await this.shell.runSections({ sections, timeoutSeconds });
      return "kind" in answer ? answer : { sections: answer.sections, reusedAtMs: {} };
    };
    if (requests === undefined || Date.now() < this.pausedUntilMs) return readAll;
    const keptOf = ({ name, text }: SectionScript) => {
      const kept = this.kept.get(name);
      return requestFor(requests, name) !== "read" && kept?.script === text ? kept : undefined;
    };
    let check: Check | undefined;
    return async (scripts) => {
      const sections = new Map<string, ProbeSection>();
      let rest = scripts;
      if (check === undefined) {
        // The sections that must be read in any case go with the fingerprint, so one request is enough if nothing else has changed.
        const certain = scripts.filter((script) => keptOf(script) === undefined);
        const needsKubelet = scripts.some((script) => keptOf(script)?.kubeletPods !== undefined);
        const checked = await this.takeFingerprint(certain, needsKubelet, timeoutSeconds);
        if ("kind" in checked) return checked;
        check = checked.check;
        for (const [name, output] of checked.sections) sections.set(name, output);
        rest = scripts.filter((script) => !certain.includes(script));
      }
      const { fingerprint, kubeletPods, connection } = check;
      const reusedAtMs: Record<string, number> = {};
      for (const script of rest) {
        const { name } = script;
        const kept = keptOf(script);
        if (fingerprint === undefined || kept?.connection !== connection) continue;
        const output = reuseOutput(name, kept, fingerprint, kubeletPods);
        if (output === undefined) continue;
        sections.set(name, output);
        reusedAtMs[name] = kept.readAtMs;
      }
      const changed = rest.filter(({ name }) => !sections.has(name));
      if (changed.length === 0) return { sections, reusedAtMs };
      const readAtMs = Date.now();
      const answer = await this.shell.runSections({ sections: changed, timeoutSeconds, isFollowUp: true });
      if ("kind" in answer) return answer;
      // The node may have rebooted between the two requests.
      if (answer.connection !== connection) {
        check = undefined;
        return readAll(scripts);
      }
      this.keep(changed, answer, fingerprint, readAtMs);
      return { sections: new Map([...sections, ...answer.sections]), reusedAtMs };
    };
  }

  /** Takes the fingerprint, and then runs `scripts` in the same request. */
  private async takeFingerprint(scripts: readonly SectionScript[], needsKubelet: boolean, timeoutSeconds: number) {
    const checks =
      this.checksByTimeout.get(timeoutSeconds) ?? fingerprintScripts(this.controlPlane, this.node, timeoutSeconds);
    this.checksByTimeout.set(timeoutSeconds, checks);
    const readAtMs = Date.now();
    const answer = await this.shell.runSections({
      first: checks.fingerprint,
      sections: needsKubelet ? [checks.kubeletPods, ...scripts] : scripts,
      timeoutSeconds,
    });
    if ("kind" in answer) return answer;
    const printed = finishedSection(answer.sections, checks.fingerprint.name);
    if (hasTimedOut(printed)) this.pausedUntilMs = Date.now() + pauseMs;
    const fingerprint = parseFingerprint(printed);
    this.keep(scripts, answer, fingerprint, readAtMs);
    const kubeletPods = finishedSection(answer.sections, checks.kubeletPods.name);
    const check: Check = { fingerprint, kubeletPods, connection: answer.connection };
    return { check, sections: [...answer.sections].filter(([name]) => scripts.some((script) => script.name === name)) };
  }

  /** Replaces the kept output of `scripts`. `before` was taken before they ran. */
  private keep(
    scripts: readonly SectionScript[],
    { sections, connection }: SectionsAnswer,
    before: Fingerprint | undefined,
    readAtMs: number,
  ): void {
    for (const { name, text } of scripts) {
      const kept = before && keepOutput(name, finishedSection(sections, name), before);
      if (kept === undefined) this.kept.delete(name);
      else this.kept.set(name, { ...kept, script: text, connection, readAtMs });
    }
  }
}
