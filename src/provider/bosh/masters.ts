// Joins a BoshDeployment and the ControlPlane of its masters, so that one `up` repairs their VMs, then etcd, and then the other jobs. The
// deployment runs first. It leaves what must wait for etcd to the ControlPlane, which finishes it.

import { isJsonObject, type JsonObject, mapStrings, objectAt, textAt } from "../../core/json";
import type { NewEntry } from "../../runs/record/recorder";
import type { ResourceContext, ResourceType } from "../resource";

/** The repairs of a deployment that wait for etcd. */
export interface Handover {
  /** The program fails unless a ControlPlane lists this ID as finished. */
  readonly id: string;
  /** "group/uuid" -> the processes that no restart can start. */
  readonly brokenJobs: ReadonlyMap<string, readonly string[]>;
  /** Goes on with the repair. `reasons` say why the deployment is still unhealthy. */
  finish(): Promise<{ readonly reasons: readonly string[]; readonly hasChanged: boolean }>;
}

export class Masters {
  /** By deployment. */
  private readonly handovers = new Map<string, Handover>();
  /** "group/uuid" -> the name of its node. */
  private readonly names = new Map<string, string>();

  /** The instances whose VMs the previewed plans bring back. */
  readonly revived = new Set<string>();

  handOver(deployment: string, handover: Handover): void {
    this.handovers.set(deployment, handover);
  }

  /** Returns a context whose texts call a master by the name of its node. A `bosh` command keeps the instance's name. */
  withNodeNames(context: ResourceContext): ResourceContext {
    const rename = (text: string): string =>
      text.replace(/`[^`]*`|^\s*(?:bosh|#) .*|[\w.-]+\/[0-9a-f-]{36}/gm, (part) =>
        part === text ? part : (this.names.get(part) ?? part),
      );
    return {
      ...context,
      log: (severity, ...messages) => context.log(severity, ...messages.map(rename)),
      status: (message) => context.status(rename(message)),
      openRecord: (clock) => {
        const record = context.openRecord(clock);
        return record && { ...record, add: (entry) => record.add(mapStrings(entry, rename) as NewEntry | undefined) };
      },
    };
  }

  /** Returns the ControlPlane resource that also finishes the handovers of its nodes' deployments. */
  controlPlane(type: ResourceType): ResourceType {
    const kept = ({ recorded: { finishedHandovers } }: ResourceContext) => finishedHandovers && { finishedHandovers };
    return {
      ...type,
      preview: async (inputs, context) => {
        const awaited = mastersOf(inputs).filter(({ instance }) => this.revived.has(instance));
        if (awaited.length > 0) await context.log("info", "etcd is checked again once the masters' VMs are back");
        const outputs = await type.preview(inputs, awaited.length > 0 ? withoutRefusals(context) : context);
        return { ...outputs, ...kept(context) };
      },
      read: async (inputs, context) => {
        for (const { node, instance } of mastersOf(inputs)) this.names.set(instance, node);
        const state = await type.read(inputs, context);
        return { ...state, outputs: { ...state.outputs, ...kept(context) } };
      },
      converge: async (inputs, context) => {
        const masters = mastersOf(inputs);
        const deployments = [...new Set(masters.map(({ deployment }) => deployment))];
        const handovers = isJsonObject(inputs.etcd) ? deployments.flatMap((name) => this.take(name) ?? []) : [];
        if (handovers.length === 0) return type.converge(inputs, context);
        // A restore must be able to start every job.
        const isRestore = context.restore !== undefined || objectAt(inputs, "etcd").restore !== undefined;
        const broken = (isRestore ? [] : masters).flatMap(({ node, instance }) =>
          handovers
            .flatMap(({ brokenJobs }) => brokenJobs.get(instance) ?? [])
            .map((name) => `nodes[${JSON.stringify(node)}].services[${JSON.stringify(name)}]`),
        );
        const ignoreChanges = [...(context.ignoreChanges ?? []), ...broken];
        const first = await type.converge(inputs, { ...context, ignoreChanges, isInterim: broken.length > 0 });
        const ends = [];
        for (const { finish } of handovers) ends.push(await finish());
        const isStale = broken.length > 0 || ends.some(({ hasChanged }) => hasChanged);
        const last = isStale ? await type.converge(inputs, { ...context, recorded: first.outputs }) : first;
        return {
          inputs: last.inputs,
          outputs: { ...last.outputs, finishedHandovers: handovers.map(({ id }) => id) },
          reasons: [...last.reasons, ...ends.flatMap(({ reasons }) => reasons)],
        };
      },
    };
  }

  private take(deployment: string): Handover | undefined {
    const handover = this.handovers.get(deployment);
    this.handovers.delete(deployment);
    return handover;
  }
}

/** The refusals would advise a restore or a retirement, and keep `pulumi up` from running the repair of the VMs. */
function withoutRefusals(context: ResourceContext): ResourceContext {
  return {
    ...context,
    awaitsMachines: true,
    log: async (severity, ...messages) => (severity === "error" ? undefined : context.log(severity, ...messages)),
    openRecord: (clock) => {
      const record = context.openRecord(clock);
      return (
        record && {
          ...record,
          add: (entry) => record.add(entry?.kind === "ended" ? { ...entry, blockers: [] } : entry),
        }
      );
    },
  };
}

function mastersOf(inputs: JsonObject): readonly { node: string; deployment: string; instance: string }[] {
  return Object.entries(objectAt(inputs, "nodes")).flatMap(([node, declared]) => {
    const [deployment, instance] = ["deployment", "instance"].map((key) => textAt(declared, "access", key));
    return deployment === undefined || instance === undefined ? [] : [{ node, deployment, instance }];
  });
}
