// Writes a new project: Pulumi.yaml, the program and the npm files.

import * as fs from "node:fs";
import * as path from "node:path";
import { stringify } from "yaml";
import { type Link, linkPackages } from "./links";
import {
  dependenciesOf,
  guardProject,
  localPathOutside,
  projectName,
  protectLineEndings,
  quorateSpec,
  readPackage,
  useLinkedPackage,
  usesPublicName,
  vendorTarball,
} from "./npm-files";
import { programFile, programText, projectSettings } from "./program";

interface WrittenProject {
  readonly files: readonly string[];
  readonly links: readonly Link[];
  /** Reasons why a clone on another machine might not work. */
  readonly warnings: readonly string[];
}

/** Writes everything a project needs besides its stacks. An existing program or Pulumi.yaml is kept. */
export function writeProject(folder: string, settings: object = {}): WrittenProject {
  const description = "Desired state of our control plane";
  const project = { name: projectName(folder), description, ...projectSettings, stackConfigDir: "stacks", ...settings };
  const files: string[] = [];
  for (const [name, text] of Object.entries({ "Pulumi.yaml": stringify(project), [programFile]: programText })) {
    const file = path.join(folder, name);
    if (fs.existsSync(file)) continue;
    fs.mkdirSync(path.dirname(file), { recursive: true });
    fs.writeFileSync(file, text);
    files.push(file);
  }
  files.push(...protectLineEndings(folder));
  const spec = quorateSpec(folder);
  if (spec === undefined || usesPublicName(folder, spec)) files.push(...useLinkedPackage(folder));
  else files.push(...guardProject(folder), ...vendorTarball(folder, spec));
  const dependencies = dependenciesOf(readPackage(folder));
  const outside = localPathOutside(folder, quorateSpec(folder) ?? "");
  const warnings =
    outside === undefined
      ? []
      : [`package.json installs quorate from ${outside}; \`npm ci\` will fail on a machine without that path`];
  return { files: files.sort(), links: linkPackages(folder, Object.keys(dependencies)), warnings };
}
