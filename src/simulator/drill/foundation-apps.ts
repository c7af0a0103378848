// An instance of an app in a drill's Cloud Foundry: where it runs, and how Diego brings it back when its cell is lost.
// Source: cloudfoundry/locket lock/lock.go (presence of a cell), cloudfoundry/bbs converger/converger.go (lost instances),
// cloudfoundry/auction auctionrunner/scheduler.go (placement).

import type { SimulatedInstance } from "../../bosh/simulated/world";
import type { FoundationParameters } from "./foundation-drill";

export interface DiegoNow {
  readonly nowMs: number;
  /** Cells that answer. */
  readonly cells: readonly SimulatedInstance[];
  readonly hasAuctioneer: boolean;
  readonly isBlobstoreUp: boolean;
}

/** One instance of an app: it runs on a cell, waits for one, or runs nowhere. */
export class AppInstance {
  /** Why it does not run; empty while it does. */
  why = "";
  /** The cells among which its own was found last. They are the same list until one comes or goes. */
  private foundIn: DiegoNow["cells"] | undefined;
  private isStarting = false;
  private dueAtMs: number | undefined;

  constructor(
    readonly app: string,
    private cell: SimulatedInstance | undefined,
    private readonly parameters: FoundationParameters,
    /** A moment at which the BBS converges. */
    private readonly convergedAtMs: number,
  ) {}

  /** All that has to happen up to now. Called once a second. */
  pass({ nowMs, cells, hasAuctioneer, isBlobstoreUp }: DiegoNow): void {
    const { auction, dropletDownload, appStart } = this.parameters;
    if (this.why === "" && this.cell !== undefined && (cells === this.foundIn || cells.includes(this.cell))) {
      this.foundIn = cells;
      return;
    }
    this.dueAtMs ??= this.noticedAtMs(nowMs) + auction * 1000;
    if (nowMs < this.dueAtMs) this.why = this.isStarting ? "it starts" : "its cell is lost and Diego has not noticed";
    else if (this.isStarting) {
      [this.cell] = cells;
      this.why = "";
      this.isStarting = false;
      this.dueAtMs = undefined;
    } else if (cells.length === 0 || !hasAuctioneer) this.why = "no auctioneer works, or no cell";
    else if (!isBlobstoreUp) this.why = "its droplet is in a blobstore that does not answer";
    else {
      this.why = "it starts";
      this.isStarting = true;
      this.dueAtMs = nowMs + (dropletDownload + appStart) * 1000;
    }
  }

  /** The first convergence behind the moment at which the presence of a cell that is lost now has lapsed. */
  private noticedAtMs(lostAtMs: number): number {
    const [lapsedMs, everyMs] = [lostAtMs + this.parameters.presenceTtl * 1000, this.parameters.convergence * 1000];
    return lapsedMs + ((((this.convergedAtMs - lapsedMs) % everyMs) + everyMs) % everyMs);
  }
}
