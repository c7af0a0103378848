// Gives a repair in-process access to a simulated director, to monit on its instances and to their etcd quorum. The director is
// reached through the real client, so simulated repairs (rehearsals and drills) send the same requests as `up`, but without a network.

import { commandFailedError } from "../../core/errors";
import { majorityOf } from "../../core/majority";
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
import type { DirectorAuthOptions } from "./authentication";
import { handleRequest } from "./handle-request";
import type { SimulatedDirector } from "./simulated-director";
import {
  canProcessRun,
  isAgentResponsive,
  isProcessRunning,
  isVmOn,
  nameOf,
  type SimulatedInstance,
  type SimulatedProcess,
  type SimulatedWorld,
} from "./world";

/** The user of the tasks that are started through {@link accessDirectly}. */
export const operatorName = "operator";
const operator = { client: operatorName, secret: "" };
// Poll rarely: a task takes minutes of virtual time, and each poll is two requests that take real time to simulate.
const pollMs = 5_000;

/** Returns DirectorAccess to a simulated director. Following a task advances the director's clock. */
export function accessDirectly(
  director: SimulatedDirector,
  client: Pick<DirectorAuthOptions, "scopes"> = {},
): DirectorAccess {
  const authentication = { kind: "basic", ...operator, ...client } as const;
  const endpoint = { director, authentication, issuer: { url: "", issued: new Map() } };
  const transport: HttpTransport = async ({ method, path, headers, body = "" }) => {
    const answer = handleRequest(endpoint, { method, url: path, headers, body });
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
    if (instance.vm === undefined || !isAgentResponsive(this.director.world, instance)) {
      return { kind: "unreachable", message: `the agent on ${nameOf(instance)} is not responding` };
    }
    return {
      kind: "observed",
      processes: instance.vm.processes
        .map((process) => toMonitProcess(instance, process))
        .sort((a, b) => (a.name < b.name ? -1 : 1)),
    };
  }

  async probeVms(deployment: string, { group, id }: InstanceRef, addresses: readonly string[]) {
    const { world } = this.director;
    const { instances } = this.director.deployment(deployment);
    const probed = isAgentResponsive(world, this.director.instance(deployment, group, id)) ? instances : [];
    return new Map(
      probed.filter(({ address }) => addresses.includes(address)).map((own) => [own.address, isVmOn(world, own)]),
    );
  }

  async restartProcess(deployment: string, { group, id }: InstanceRef, name: string): Promise<void> {
    const instance = this.director.instance(deployment, group, id);
    const process = instance.vm?.processes.find((candidate) => candidate.name === name);
    if (process === undefined || !isAgentResponsive(this.director.world, instance)) {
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

const monitStatuses: Readonly<Record<SimulatedProcess["state"], string>> = {
  running: "running",
  starting: "starting",
  failing: "Execution failed",
  unknown: "not monitored - restart pending",
};

function toMonitProcess({ hindered }: SimulatedInstance, process: SimulatedProcess): MonitProcess {
  const { name, hasJobDirectory, state } = process;
  return {
    name,
    status: monitStatuses[state],
    hasJobDirectory,
    missingExecutable: hasJobDirectory ? undefined : `/var/vcap/jobs/${name}/bin/ctl`,
    ...(hindered?.process === name &&
      hindered.by === "expired-certificate" && { expiredCertificate: `/var/vcap/jobs/${name}/config/server.crt` }),
  };
}

export function hasEtcdVote(world: SimulatedWorld, instance: SimulatedInstance): boolean {
  return isProcessRunning(world, instance, "etcd");
}

/** Simulates etcd's quorum and counts snapshots. A member whose agent is silent may vote, but cannot be queried. */
export class SimulatedQuorum implements QuorumAccess {
  /** The number of healthy voters at the time of each snapshot. */
  readonly snapshots: number[] = [];
  /** The lowest number of healthy voters observed so far. */
  fewestVotes = Number.POSITIVE_INFINITY;

  constructor(private readonly director: SimulatedDirector) {}

  async observeQuorum(deployment: string, group: string): Promise<GroupQuorum> {
    const { world } = this.director;
    const members = this.director.deployment(deployment).instances.filter((instance) => instance.group === group);
    const voting = members.filter((member) => hasEtcdVote(world, member));
    const answering = voting.filter((member) => isAgentResponsive(world, member));
    const unseen = members.filter((member) => !isAgentResponsive(world, member));
    const needed = majorityOf(members.length);
    this.fewestVotes = Math.min(this.fewestVotes, voting.length);
    const hasQuorum = answering.length >= needed;
    if (!hasQuorum && (answering.length > 0 ? voting.length : unseen.length) >= needed)
      return { kind: "unknown", why: "too few members respond to confirm a quorum" };
    const voters = members.map((member) => ({
      instance: { group, id: member.id },
      isHealthy: hasQuorum && answering.includes(member),
    }));
    return { kind: "known", voters, leader: voters[0]?.instance, hasVerifiedSnapshot: this.snapshots.length > 0 };
  }

  async takeSnapshot(deployment: string, group: string): Promise<SnapshotOutcome> {
    const quorum = await this.observeQuorum(deployment, group);
    const votes = quorum.kind === "known" ? quorum.voters.filter(({ isHealthy }) => isHealthy).length : 0;
    if (votes === 0) return { kind: "not-kept", message: "no healthy member is available to take it from" };
    this.snapshots.push(votes);
    return { kind: "kept" };
  }
}
