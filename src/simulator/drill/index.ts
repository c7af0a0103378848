// Finds and opens drills. Each built-in drill is one YAML file in the `scenarios` directory.

import * as fs from "node:fs";
import * as path from "node:path";
import { advice, quorate } from "../../core/advice";
import { editDistance } from "../../core/edit-distance";
import { inputError, isRecoveryError } from "../../core/errors";
import { type JsonValue, textAt } from "../../core/json";
import { packageRoot } from "../../core/package-root";
import { readUserText } from "../../core/user-file";
import { parseScenario, parseScenarioYaml } from "../scenario";
import type { DrillOptions, DrillSession } from "./drill";
import { etcdDrills } from "./etcd-drill";
import { foundationDrillSchema } from "./foundation/drill";
import { foundationDrills } from "./foundation/site";
import type { DrillFile, OpenDrills } from "./kinds";
import { kubeadmDrills } from "./kubeadm-drill";
import { pksDrills } from "./pks-drill";

export { type DrillOptions, type DrillSession, playDrill } from "./drill";
export type { DrillChoice } from "./environment";

const kinds = new Map<string, OpenDrills>([
  ["cloud-foundry", foundationDrills],
  ["etcd", etcdDrills],
  ["kubeadm", kubeadmDrills],
  ["pks", pksDrills],
]);

/**
 * Opens a drill. With `comparison` (the value of `--compare`), opens the two versions of the drill that are compared.
 * @throws RecoveryError "input" if the file is not a valid drill.
 */
export function openDrills(file: DrillFile, options: DrillOptions, comparison?: string): readonly DrillSession[] {
  if (isEpisode(file))
    throw inputError(`${file.path} is an episode, not a drill`, {
      hint: advice`run ${quorate("rehearse", file.path)}`,
    });
  const open = kinds.get(file.kind);
  if (open !== undefined) return open(file, options, comparison);
  // The kind is unknown. Validate the file first, so that the user sees all its schema errors at once.
  parseScenario(file.text, file.path, foundationDrillSchema);
  throw inputError(`${file.path}: unknown topology kind "${file.kind}"`);
}

export function isEpisode({ text }: DrillFile): boolean {
  return /^events:/m.test(text);
}

const scenariosDirectory = path.join(packageRoot, "scenarios");

/** Maps the old name of each renamed drill to its current name. Scripts still use the old names. */
const renamedDrills: Readonly<Record<string, string>> = {
  "seed-000": "pks-lost-job-directory",
  "seed-001": "pks-lost-etcd-data",
  "seed-002": "broken-static-pods",
  "seed-003": "three-of-five-members-lost",
  "seed-004-outage-1": "zone-outage-with-singletons",
  "seed-004-outage-2": "zone-outage-without-singletons",
};

export function listDrills(): readonly DrillFile[] {
  return fs
    .readdirSync(scenariosDirectory)
    .filter((file) => file.endsWith(".yaml"))
    .sort()
    .map((file) => readDrill(path.join(scenariosDirectory, file)));
}

/** Returns the renamed drills under their old names, so that a script gets results with the name it asked for. */
function listAliases(): readonly DrillFile[] {
  return Object.entries(renamedDrills).map(([oldName, name]) => {
    const drill = readDrill(path.join(scenariosDirectory, `${name}.yaml`));
    return { ...drill, name: oldName, text: drill.text.replace(/^name: .*$/m, `name: ${oldName}`) };
  });
}

function matchName(drills: readonly DrillFile[], name: string): readonly DrillFile[] {
  const exact = drills.filter((drill) => drill.name === name);
  return exact.length > 0 ? exact : drills.filter((drill) => drill.name.startsWith(`${name}-`));
}

/**
 * Finds drills by file path, by current or old name, or by a name prefix (`zone-outage` matches both `zone-outage-*` drills).
 * @throws RecoveryError "input" with similar names, or with the list of drills, if nothing matches.
 */
export function findDrills(name: string): readonly DrillFile[] {
  if (/[/\\]|\.ya?ml$/i.test(name)) return [readDrill(name)];
  const all = listDrills();
  const found = matchName(all, name);
  if (found.length > 0) return found;
  const aliases = matchName(listAliases(), name);
  if (aliases.length > 0) return aliases;
  const message = `drill "${name}" not found`;
  const isTypo = (drill: DrillFile) => editDistance(drill.name, name) <= 1;
  const similar = [
    ...all.filter((drill) => isTypo(drill) || (name !== "" && drill.name.includes(name))),
    ...listAliases().filter(isTypo),
  ];
  if (similar.length > 0)
    throw inputError(message, { hint: `did you mean ${similar.map((drill) => drill.name).join(", ")}?` });
  throw inputError(message, {
    problems: all.map((drill) => `${drill.name}: ${drill.title}`),
    hint: "choose one of these drills, or pass the path of a .yaml scenario file",
  });
}

function readDrill(file: string): DrillFile {
  let text: string;
  try {
    text = readUserText(file);
  } catch (cause) {
    if (isRecoveryError(cause)) throw cause;
    throw inputError(`could not read drill ${file}`, {
      hint: advice`pass the path of a scenario file, or a name from ${quorate("drill", "list")}`,
      cause,
    });
  }
  const head = parseScenarioYaml(text, file) as JsonValue;
  return {
    name: textAt(head, "name") ?? path.basename(file),
    title: textAt(head, "title") ?? "",
    kind: textAt(head, "topology", "kind") ?? "",
    text,
    path: file,
  };
}
