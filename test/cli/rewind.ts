// Lets the tests of a suite share a project's set-up, which takes several commands.

import * as fs from "node:fs";
import type { Project } from "../real/lab/project";

/** Gives each test the project as the suite's `before` hook has left it, and removes the project at the end. Call it after that hook. */
export function rewindAfterEach(projectOf: () => Project): void {
  const saved = () => `${projectOf().folder}-saved`;
  const copy = (from: string, to: string) => {
    fs.rmSync(to, { recursive: true, force: true });
    fs.cpSync(from, to, { recursive: true, verbatimSymlinks: true, preserveTimestamps: true });
  };
  before(() => copy(projectOf().folder, saved()));
  afterEach(() => copy(saved(), projectOf().folder));
  after(() => {
    fs.rmSync(saved(), { recursive: true, force: true });
    projectOf().remove();
  });
}
