// Keeps the disks and the project of a campaign, so that it can continue after an interruption or a fix.

import * as fs from "node:fs";
import * as path from "node:path";
import type { SavedCluster } from "../kubeadm-lab";
import type { AdoptedLifelikeLab } from "../lifelike/adopted";
import { saveDisks } from "../saved-disks";

const copy = { recursive: true, verbatimSymlinks: true };

export class Checkpoint {
  /** The project has absolute paths, so it always works in this place. */
  readonly projectFolder: string;
  /** The number of events before the newest complete checkpoint. */
  readonly events: number;

  constructor(private readonly directory: string) {
    this.projectFolder = path.join(directory, "project");
    fs.mkdirSync(directory, { recursive: true, mode: 0o700 });
    this.events = Math.max(0, ...fs.readdirSync(directory).map(Number).filter(Number.isInteger));
  }

  /** Puts the saved project in place, and returns the saved cluster. Undefined for a new campaign. */
  restore(): SavedCluster | undefined {
    fs.rmSync(this.projectFolder, { recursive: true, force: true });
    if (this.events === 0) return undefined;
    const saved = (name: string) => path.join(this.directory, String(this.events), name);
    fs.cpSync(saved("project"), this.projectFolder, copy);
    return { directory: saved("disks"), subnet: fs.readFileSync(saved("subnet"), "utf8") };
  }

  async save({ lab, witness }: AdoptedLifelikeLab, events: number): Promise<void> {
    const partial = path.join(this.directory, "partial");
    fs.rmSync(partial, { recursive: true, force: true });
    await witness.whilePaused(() => lab.snapshot());
    await saveDisks([...lab.hosts, lab.worker], "snapshot", path.join(partial, "disks"));
    fs.cpSync(this.projectFolder, path.join(partial, "project"), copy);
    fs.writeFileSync(path.join(partial, "subnet"), lab.subnet);
    fs.renameSync(partial, path.join(this.directory, String(events)));
    for (const name of fs.readdirSync(this.directory).filter((other) => Number(other) < events))
      fs.rmSync(path.join(this.directory, name), { recursive: true });
    await lab.waitHealthy();
  }

  remove(): void {
    fs.rmSync(this.directory, { recursive: true, force: true });
  }
}
