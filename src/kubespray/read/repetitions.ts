// Checks the inventory and variable files for duplicate definitions, and for extra variables (-e) that override a value. If the recovery
// depends on the value, a duplicate is a violation and the recovery is refused. Otherwise a note says which value Ansible uses.

import { type Finding, note } from "../../core/finding";
import type { ExtraVarsFile, InventoryRepetition, Site } from "../inventory";
import type { DataSource, Violation } from "../recovery";

const decisiveVariables = ["etcd_member_name", "ip", "access_ip", "ansible_host", "main_ip"];

function isDecisive({ kind, subject }: InventoryRepetition): boolean {
  return kind === "variable" && decisiveVariables.includes(subject);
}

function isInOneFile({ first, again }: InventoryRepetition): boolean {
  return first.file === again.file;
}

/** Reports a variable that the recovery depends on and that one file sets twice. Overriding the variable in a later file is allowed. */
export function repetitionViolations(repetitions: readonly InventoryRepetition[]): readonly Violation[] {
  return repetitions
    .filter((repetition) => isDecisive(repetition) && isInOneFile(repetition))
    .map(({ host, subject, first, again }) => ({
      code: "contradicting-variable",
      message: `${again.file}:${again.line}: '${subject}' of host '${host}' conflicts with line ${first.line}; Ansible silently uses the last value`,
      smallestChange: `delete '${subject}' on line ${first.line} or ${again.line}`,
      position: again,
    }));
}

/** Returns notes about duplicates that Ansible accepts with a warning. */
export function repetitionNotes({ inventory, variablesFiles }: Site, groups: ReadonlySet<string>): readonly Finding[] {
  const hosts = inventory.repetitions
    .filter(({ kind, subject }) => kind === "host" && groups.has(subject))
    .map(({ again, host, subject, first }) =>
      note(
        "host-repeated",
        again.file,
        `${again.file}:${again.line}: '${host}' is listed twice in [${subject}]; its first position (${first.file === again.file ? "line " : `${first.file}:`}${first.line}) is used.`,
      ),
    );
  const overrides = inventory.repetitions
    .filter((repetition) => isDecisive(repetition) && !isInOneFile(repetition))
    .map(({ again, host, subject, first }) =>
      note(
        "variable-overridden",
        again.file,
        `${again.file}:${again.line}: '${subject}' of '${host}' overrides ${first.file}:${first.line}, as in Ansible.`,
      ),
    );
  const variables = variablesFiles.flatMap((file) =>
    (file.variables ?? []).flatMap(({ name, position, replaces }) =>
      replaces === undefined
        ? []
        : [
            note(
              "variable-overridden",
              position.file,
              `${position.file}:${position.line}: '${name}' is set again and overrides line ${replaces.line}, as in Ansible.`,
            ),
          ],
    ),
  );
  const warnings = inventory.remarks.map((remark) => note("ansible-warning", inventory.path, remark));
  return [...warnings, ...hosts, ...overrides, ...variables];
}

/** Variables that differ from host to host and that the recovery depends on. */
const perHostVariables = ["etcd_member_name", "ip", "access_ip", "main_ip", "main_access_ip"];

/** Reports extra variables that would override a per-host value, or restore a snapshot that the operator did not specify. */
export function extraVarsViolations(files: readonly ExtraVarsFile[], source: DataSource): readonly Violation[] {
  const variables = files.flatMap((file) => file.variables ?? []);
  return variables.flatMap(({ name, position }): readonly Violation[] => {
    const isPerHost = perHostVariables.includes(name);
    if (!isPerHost && (name !== "etcd_snapshot" || source.kind === "snapshot")) return [];
    const [problem, smallestChange] = isPerHost
      ? ["would give every host the same value", `remove '${name}' from that file and set it per host in the inventory`]
      : [
          "would restore a snapshot that was not specified for this recovery",
          "remove the variable; to restore that snapshot, pass it with --snapshot",
        ];
    const message = `${position.file}:${position.line}: the extra variable '${name}' ${problem}`;
    return [{ code: "extra-vars-override", message, smallestChange, position }];
  });
}
