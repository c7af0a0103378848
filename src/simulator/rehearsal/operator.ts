// One operator at a simulated director. Every call passes here, so that the operator can be killed or cut off at any moment.

import type { BoshReach, DirectorAccess } from "../../bosh/director-access";
import { accessDirectly, SimulatedInstanceAccess, SimulatedQuorum } from "../../bosh/simulated/direct-access";
import { hostUnreachableError } from "../../core/errors";
import type { DirectorWorld } from "../drill/director-site";
import { OperatorKilled } from "../simulated-nodes";

/** It has a link of its own, and the snapshots that it has kept. */
export class Operator {
  readonly quorum: SimulatedQuorum;
  readonly reach: BoshReach;
  private broken: Error | undefined;
  private giveUp: (error: Error) => void = () => {};
  /** What every call waits for beside its answer. */
  private readonly loss = new Promise<never>((_resolve, reject) => {
    this.giveUp = reject;
  });

  /** `onCall`: told of every call that gets through, before it is made. */
  constructor(
    { director, scopes }: Pick<DirectorWorld, "director" | "scopes">,
    private readonly onCall: (method: string, args: readonly unknown[]) => void,
    wrapDirector = (access: DirectorAccess) => access,
  ) {
    // Nobody may be waiting when it breaks.
    this.loss.catch(() => {});
    this.quorum = new SimulatedQuorum(director);
    this.reach = {
      director: this.carry(wrapDirector(accessDirectly(director, { scopes }))),
      instances: this.carry(new SimulatedInstanceAccess(director)),
      quorum: this.carry(this.quorum),
    };
  }

  /** The operator's machine dies: nothing that it does reaches anybody any more. */
  kill(): void {
    this.break(new OperatorKilled());
  }

  /** The director is out of reach; what it was told to do it goes on with. */
  cut(): void {
    this.break(hostUnreachableError("timeout", "the director does not answer", { nodeName: "director" }));
  }

  /** The same methods, as its link carries them. */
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
    // What is told of the call may have broken the link.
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
