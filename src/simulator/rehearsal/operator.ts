// Simulates one operator's connection to a director. Every call passes through this connection, so a rehearsal can crash the operator's
// machine or cut the connection at any time.

import type { BoshClients, DirectorAccess } from "../../bosh/director-access";
import { accessDirectly, SimulatedInstanceAccess, SimulatedQuorum } from "../../bosh/simulated/direct-access";
import { hostUnreachableError } from "../../core/errors";
import type { DirectorWorld } from "../drill/director/site";
import { OperatorKilled } from "../simulated-nodes";

/** A simulated operator. Each operator has its own connection to the director and its own store of etcd snapshots. */
export class Operator {
  readonly quorum: SimulatedQuorum;
  readonly reach: BoshClients;
  private broken: Error | undefined;
  private giveUp: (error: Error) => void = () => {};
  /** Rejects when the connection breaks. Every call races against it. */
  private readonly loss = new Promise<never>((_resolve, reject) => {
    this.giveUp = reject;
  });

  /** `onCall` is called just before each call is sent. */
  constructor(
    { director, scopes }: Pick<DirectorWorld, "director" | "scopes">,
    private readonly onCall: (method: string, args: readonly unknown[]) => void,
    wrapDirector = (access: DirectorAccess) => access,
  ) {
    // Avoid an unhandled rejection if no call is pending when the connection breaks.
    this.loss.catch(() => {});
    this.quorum = new SimulatedQuorum(director);
    this.reach = {
      director: this.carry(wrapDirector(accessDirectly(director, { scopes }))),
      instances: this.carry(new SimulatedInstanceAccess(director)),
      quorum: this.carry(this.quorum),
    };
  }

  /** Simulates a crash of the operator's machine. Pending and later calls fail. */
  kill(): void {
    this.break(new OperatorKilled());
  }

  /** Makes the director unreachable. The director continues the tasks that it has accepted. */
  cut(): void {
    this.break(hostUnreachableError("timeout", "the director is not responding", { nodeName: "director" }));
  }

  /** Wraps a client so that its calls go through this connection. */
  private carry<Port extends object>(port: Port): Port {
    return new Proxy(port, {
      get: (target, name) => {
        const member: unknown = Reflect.get(target, name, target);
        if (typeof member !== "function") return member;
        return (...args: unknown[]) => this.call(String(name), args, () => member.apply(target, args));
      },
    });
  }

  private async call<T>(method: string, args: readonly unknown[], make: () => Promise<T>): Promise<T> {
    this.refuseIfBroken();
    this.onCall(method, args);
    // `onCall` may have broken the connection.
    this.refuseIfBroken();
    return await Promise.race([make(), this.loss]);
  }

  private refuseIfBroken(): void {
    if (this.broken !== undefined) throw this.broken;
  }

  private break(error: Error): void {
    this.broken = error;
    this.giveUp(error);
  }
}
