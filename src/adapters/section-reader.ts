// Runs the sections of a node's probe, and reuses earlier output where the node's fingerprint shows that nothing has changed.
// The fingerprint is always taken before a section is read, so a change during the read shows in the next fingerprint.

import type { ControlPlaneDeclaration } from "../control-plane/declaration";
import { parseFingerprint } from "../control-plane/probe/fingerprint";
import { fingerprintScripts } from "../control-plane/probe/fingerprint-script";
import { canBeReused, type KeptOutput, keepOutput, reuseOutput } from "../control-plane/probe/reuse-rules";
import type { SectionScript } from "../control-plane/probe/session-script";
import { requestFor, type SectionRequests } from "../control-plane/sections";
import { finishedSection, hasTimedOut, type ProbeSection, type ProbeSections } from "../core/probe-output";
import type { UnreachableNode } from "../nodes/observation";
import type { NodeShell } from "./node-shell";

export interface ReadSections {
  readonly sections: ProbeSections;
  /** The reused sections, with the time at which each was last read. */
  readonly reusedAtMs: Readonly<Record<string, number>>;
}

/** After a fingerprint times out, none is taken for this long. On a node with a hung disk, it would only delay every observation. */
const pauseMs = 60_000;

export class SectionReader {
  private readonly kept = new Map<string, KeptOutput & { readonly connection: string; readonly readAtMs: number }>();
  private readonly checksByTimeout = new Map<number, readonly SectionScript[]>();
  private pausedUntilMs = 0;

  constructor(
    private readonly controlPlane: ControlPlaneDeclaration,
    private readonly node: string,
    private readonly shell: Pick<NodeShell, "runSections">,
  ) {}

  /** Returns the output of every script. Only a section requested as "if-changed" may be reused. Without `requests`, nothing is kept. */
  async read(
    scripts: readonly SectionScript[],
    requests: SectionRequests | undefined,
    timeoutSeconds: number,
  ): Promise<ReadSections | UnreachableNode> {
    const run = (sections: readonly SectionScript[]) => this.shell.runSections({ sections, timeoutSeconds });
    const readAll = async () => {
      const answer = await run(scripts);
      return "kind" in answer ? answer : { sections: answer.sections, reusedAtMs: {} };
    };
    const tracked = requests === undefined ? [] : scripts.filter(({ name }) => canBeReused(name));
    const reusable = tracked.filter(({ name }) => requestFor(requests, name) === "if-changed");
    if (tracked.length === 0 || Date.now() < this.pausedUntilMs) return readAll();

    // The sections that are always read go with the fingerprint, so that one request is enough if nothing has changed.
    const early = this.kept.size === 0 ? [] : scripts.filter((script) => !tracked.includes(script));
    const checked = await run([...this.checksFor(reusable, timeoutSeconds), ...early]);
    if ("kind" in checked) return checked;
    const printed = finishedSection(checked.sections, "fingerprint");
    if (hasTimedOut(printed)) this.pausedUntilMs = Date.now() + pauseMs;
    const fingerprint = parseFingerprint(printed);
    const sections = new Map<string, ProbeSection>(
      [...checked.sections].filter(([name]) => early.some((script) => script.name === name)),
    );
    const reusedAtMs: Record<string, number> = {};
    for (const { name } of reusable) {
      const kept = this.kept.get(name);
      if (fingerprint === undefined || kept?.connection !== checked.connection) continue;
      const output = reuseOutput(name, kept, fingerprint, finishedSection(checked.sections, "kubelet-pods"));
      if (output === undefined) continue;
      sections.set(name, output);
      reusedAtMs[name] = kept.readAtMs;
    }

    const rest = scripts.filter((script) => !early.includes(script) && !sections.has(script.name));
    if (rest.length === 0) return { sections, reusedAtMs };
    for (const { name } of rest) this.kept.delete(name);
    const readAtMs = Date.now();
    const answer = await run(rest);
    if ("kind" in answer) return answer;
    // The node may have rebooted between the two requests.
    if (answer.connection !== checked.connection)
      return sections.size === 0 ? { sections: answer.sections, reusedAtMs } : readAll();
    for (const [name, output] of answer.sections) {
      sections.set(name, output);
      const kept = fingerprint && keepOutput(name, output, fingerprint);
      if (kept !== undefined) this.kept.set(name, { ...kept, connection: answer.connection, readAtMs });
    }
    return { sections, reusedAtMs };
  }

  private checksFor(reusable: readonly SectionScript[], timeoutSeconds: number): readonly SectionScript[] {
    const checks =
      this.checksByTimeout.get(timeoutSeconds) ?? fingerprintScripts(this.controlPlane, this.node, timeoutSeconds);
    this.checksByTimeout.set(timeoutSeconds, checks);
    const needsKubelet = reusable.some(({ name }) => this.kept.get(name)?.kubeletPods !== undefined);
    return checks.filter(({ name }) => name !== "kubelet-pods" || needsKubelet);
  }
}
