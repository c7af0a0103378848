// Models one app instance in a Cloud Foundry drill: where it runs, and how Diego restarts it when its cell is lost.
// Source: cloudfoundry/locket lock/lock.go (presence of a cell), cloudfoundry/bbs converger/converger.go (lost instances),
// cloudfoundry/auction auctionrunner/scheduler.go (placement).

import type { SimulatedInstance } from "../../../bosh/simulated/world";
import type { FoundationParameters } from "./drill";

export interface DiegoNow {
  readonly nowMs: number;
  /** The responsive cells. */
  readonly cells: readonly SimulatedInstance[];
  readonly hasAuctioneer: boolean;
  readonly isBlobstoreUp: boolean;
}

/** One app instance. It is running on a cell, waiting for a cell, or starting. */
export class AppInstance {
  /** Why the instance is not running; empty while it is running. */
  why = "";
  /** The last cell list that contained this instance's cell. Callers pass the same array until a cell is added or lost. */
  private foundIn: DiegoNow["cells"] | undefined;
  private isStarting = false;
  private dueAtMs: number | undefined;

  constructor(
    readonly app: string,
    private cell: SimulatedInstance | undefined,
    private readonly parameters: FoundationParameters,
    /** The time of one BBS convergence run. The other runs happen at a fixed interval before and after it. */
    private readonly convergedAtMs: number,
  ) {}

  /** Advances the instance to the current time. Called once per second. */
  pass({ nowMs, cells, hasAuctioneer, isBlobstoreUp }: DiegoNow): void {
    const { auction, dropletDownload, appStart } = this.parameters;
    if (this.why === "" && this.cell !== undefined && (cells === this.foundIn || cells.includes(this.cell))) {
      this.foundIn = cells;
      return;
    }
    this.dueAtMs ??= this.noticedAtMs(nowMs) + auction * 1000;
    if (nowMs < this.dueAtMs) this.why = this.isStarting ? "starting" : "Diego has not yet noticed the lost cell";
    else if (this.isStarting) {
      [this.cell] = cells;
      this.why = "";
      this.isStarting = false;
      this.dueAtMs = undefined;
    } else if (cells.length === 0 || !hasAuctioneer) this.why = "no auctioneer or no cell is available";
    else if (!isBlobstoreUp) this.why = "the blobstore with the droplet is not responding";
    else {
      this.why = "starting";
      this.isStarting = true;
      this.dueAtMs = nowMs + (dropletDownload + appStart) * 1000;
    }
  }

  /** Returns when Diego notices the lost cell: at the first BBS convergence run after the cell's presence record (heartbeat) expires. */
  private noticedAtMs(lostAtMs: number): number {
    const expiresAtMs = lostAtMs + this.parameters.presenceTtl * 1000;
    const everyMs = this.parameters.convergence * 1000;
    return expiresAtMs + ((((this.convergedAtMs - expiresAtMs) % everyMs) + everyMs) % everyMs);
  }
}
