// What a repair reaches at a simulated director: by the real client, led straight to it, so that rehearsals and drills ask by the requests
// that an up sends and only the network between the two is left out; the inside of its instances, as a shell would show it; and the
// votes of their etcd.

import { commandFailedError } from "../../core/errors";
import { directorClient } from "../client/director-client";
import type { HttpTransport } from "../client/http";
import type { InstanceRef } from "../deployment";
import type {
  DirectorAccess,
  GroupQuorum,
  InstanceAccess,
  MonitObservation,
  MonitProcess,
  QuorumAccess,
  SnapshotOutcome,
} from "../director-access";
import type { FaceAuthentication } from "./face-authentication";
import { answerSent } from "./front-door";
import type { SimulatedDirector } from "./simulated-director";
import {
  canProcessRun,
  doesAgentAnswer,
  nameOf,
  type SimulatedInstance,
  type SimulatedProcess,
  type SimulatedWorld,
} from "./world";

/** The user of the tasks that are started through {@link accessDirectly}. */
export const operatorName = "operator";
const operator = { client: operatorName, secret: "" };
// Tasks take minutes of a time that costs nothing; each look at them costs a rehearsal two requests.
const pollMs = 5_000;

/** DirectorAccess to a simulated director. Time passes on its clock while a task is followed. */
export function accessDirectly(
  director: SimulatedDirector,
  client: Pick<FaceAuthentication, "scopes"> = {},
): DirectorAccess {
  const authentication = { kind: "basic", ...operator, ...client } as const;
  const door = { director, authentication, issuer: { url: "", issued: new Map() } };
  const transport: HttpTransport = async ({ method, path, headers, body = "" }) => {
    const answer = answerSent(door, { method, url: path, headers, body });
    return { kind: "answer", response: { ...answer, body: Buffer.from(answer.body) } };
  };
  let started = 0;
  const newContextId = () => {
    started += 1;
    return `operator-${started}`;
  };
  const settings = {
    host: "director",
    port: 25555,
    caCertificate: undefined,
    credentials: { kind: "client", ...operator },
  } as const;
  return directorClient(settings, { clock: director.clock, transport, newContextId, pollMs });
}

// monit's cycle. Source: cloudfoundry/bosh-linux-stemcell-builder monitrc, "set daemon 10".
const monitCycleMs = 10_000;

export class SimulatedInstanceAccess implements InstanceAccess {
  constructor(private readonly director: SimulatedDirector) {}

  async observeMonit(deployment: string, { group, id }: InstanceRef): Promise<MonitObservation> {
    const instance = this.director.instance(deployment, group, id);
    if (instance.vm === undefined || !doesAgentAnswer(this.director.world, instance)) {
      return { kind: "unreachable", message: `the agent of ${nameOf(instance)} does not answer` };
    }
    return {
      kind: "observed",
      processes: instance.vm.processes.map(toMonitProcess).sort((a, b) => (a.name < b.name ? -1 : 1)),
    };
  }

  async restartProcess(deployment: string, { group, id }: InstanceRef, name: string): Promise<void> {
    const instance = this.director.instance(deployment, group, id);
    const process = instance.vm?.processes.find((candidate) => candidate.name === name);
    if (process === undefined || !doesAgentAnswer(this.director.world, instance)) {
      throw commandFailedError(`monit restart ${name} on ${nameOf(instance)}`, {
        exitCode: 1,
        stderrTail: `monit: There is no service by that name`,
        timedOut: false,
      });
    }
    this.director.clock.after(monitCycleMs, () => {
      if (canProcessRun(instance, process) && process.isStuck !== true) process.state = "running";
    });
  }
}

function toMonitProcess(process: SimulatedProcess): MonitProcess {
  const { name, hasJobDirectory, state } = process;
  const status =
    state === "unknown" ? "not monitored - restart pending" : state === "failing" ? "Execution failed" : state;
  return {
    name,
    status,
    hasJobDirectory,
    missingExecutable: hasJobDirectory ? undefined : `/var/vcap/jobs/${name}/bin/ctl`,
  };
}

export function hasEtcdVote(world: SimulatedWorld, instance: SimulatedInstance): boolean {
  return (
    doesAgentAnswer(world, instance) &&
    instance.vm?.processes.some(({ name, state }) => name === "etcd" && state === "running") === true
  );
}

/** A member votes while its VM answers and its etcd runs. Snapshots are counted. */
export class SimulatedQuorum implements QuorumAccess {
  /** Masters that had a healthy vote when each snapshot was taken. */
  readonly snapshots: number[] = [];
  /** The fewest healthy votes ever seen. */
  fewestVotes = Number.POSITIVE_INFINITY;

  constructor(private readonly director: SimulatedDirector) {}

  async observeQuorum(deployment: string, group: string): Promise<GroupQuorum> {
    const voters = this.director
      .deployment(deployment)
      .instances.filter((instance) => instance.group === group)
      .map((instance) => ({
        instance: { group, id: instance.id },
        isHealthy: hasEtcdVote(this.director.world, instance),
      }));
    this.fewestVotes = Math.min(this.fewestVotes, voters.filter(({ isHealthy }) => isHealthy).length);
    return { kind: "known", voters, leader: voters[0]?.instance, hasVerifiedSnapshot: this.snapshots.length > 0 };
  }

  async takeSnapshot(deployment: string, group: string): Promise<SnapshotOutcome> {
    const quorum = await this.observeQuorum(deployment, group);
    this.snapshots.push(quorum.kind === "known" ? quorum.voters.filter(({ isHealthy }) => isHealthy).length : 0);
    return { kind: "kept" };
  }
}
