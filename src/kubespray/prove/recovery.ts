// Derives the recovery files for a broken kubespray site, and checks them against the rules in rules-*.ts. Returns either the files or
// all rule violations. Does not read or write any of the site's files: the caller passes in their content and writes the result.

import { isRecoveryError } from "../../core/errors";
import { knownFields } from "../../core/known-fields";
import { findRoleHarms, withBrokenGroups, withKeptNames, workBeforeRole } from "../derive/broken-groups";
import { liveChecks, uncheckedSubjects } from "../derive/coverage";
import { deriveInventory } from "../derive/derive";
import { recoveryNotes } from "../derive/notes";
import { prepareRecovery } from "../derive/preparation";
import { chooseProcedure } from "../derive/procedure";
import { assessSituation } from "../derive/situation";
import type { Site } from "../inventory";
import { inventoryFileName } from "../inventory";
import type {
  EtcdFacts,
  Proof,
  ProvenRule,
  RecoveryRequest,
  RecoveryResult,
  RefusedRecovery,
  RenderedFile,
  Violation,
} from "../recovery";
import { type RecoveryCommand, recoveryCommand } from "../text/command";
import { followUpWork, patchName } from "../text/follow-up";
import { renderInventory, renderInventoryTemplate } from "../text/inventory";
import { renderPlaybooks, renderResetGuard } from "../text/playbooks";
import { renderProof, renderRecover } from "../text/recovery-files";
import { firstRestore } from "../text/survivors";
import type { Derivation } from "./proof-context";
import { contextOf } from "./proof-context";
import { etcdRules } from "./rules/etcd";
import { siteRules } from "./rules/site";
import { unchangedRules } from "./rules/unchanged";

/** Derives a site's recovery inventory and checks every rule against the rendered text. */
export function deriveRecovery(site: Site, request: RecoveryRequest, facts: EtcdFacts | undefined): RecoveryResult {
  const derivation = derive(site, request, facts);
  if (derivation.kind === "refused") return derivation;
  const { situation, chosen, derived, command, preparation, texts } = derivation;
  // The operator gets a command with absolute paths, which works outside recover.sh.
  const outside = recoveryCommand({ ...situation, request: { ...situation.request, program: undefined } });
  if (request.withBrokenGroups === true) return stockRecovery(derivation, outside);
  const outcome = checkRules(derivation, texts);
  // guard: recovery-with-failed-proof
  if (outcome.violations.length > 0) return refused(outcome.violations);
  const proof: Proof = {
    procedure: chosen.procedure,
    rules: outcome.rules,
    liveChecks: liveChecks(situation),
    notChecked: uncheckedSubjects,
    preparation,
    changes: outcome.changes,
    notes: recoveryNotes(situation, chosen, derived).map(({ cause }) => cause),
    followUp: followUpWork(situation, derived).tasks,
  };
  const { command: restoreCommand, commandInProgram } = firstRestore(situation) ?? {};
  const files = filesOf(new Map(texts).set("PROOF.md", renderProof(situation, proof, command, commandInProgram)));
  return { kind: "proven", files, proof, command: outside.playbook, ...knownFields({ restoreCommand }) };
}

function filesOf(texts: ReadonlyMap<string, string>): readonly RenderedFile[] {
  return [...texts].map(([path, text]) => ({ path, text, isExecutable: path === "recover.sh" }));
}

/** Returns only the inventory with filled broken groups, its variables, the guard of `kubeadm reset` and its command. */
function stockRecovery(
  { situation, derived, inventoryPath, texts }: Derivation,
  recovery: RecoveryCommand,
): RecoveryResult {
  // From v2.27, the playbook stops after its deletions if a host outside --limit has no cached facts.
  const needsFacts = derived.workers.length > 0 && situation.tree.minor >= 27;
  const command = { ...recovery, playbook: [...(needsFacts ? [recovery.facts] : []), recovery.playbook].join(" && ") };
  const harms = findRoleHarms(situation, derived);
  if (harms.length > 0) return refused(harms);
  const checked =
    situation.facts === undefined ? "Nothing was checked live" : "Only the broken hosts were determined live";
  const proof: Proof = {
    procedure: { kind: "broken-groups" },
    rules: [],
    liveChecks: [],
    notChecked: [`${checked}, and nothing checks the hosts before the playbook deletes their data, or after it.`],
    preparation: [],
    changes: [],
    notes: workBeforeRole(situation, derived),
    followUp: followUpWork(situation, withKeptNames(situation, derived)).tasks,
  };
  const kept = ["recovery-vars.yml", ...(situation.site.variablesSources ?? [])];
  const files = new Map([...[...texts].filter(([path]) => kept.includes(path)), ...renderResetGuard(derived)])
    .set(inventoryPath, renderInventory(withBrokenGroups(situation, derived)))
    .set("PROOF.md", renderProof(situation, proof, command));
  return { kind: "proven", files: filesOf(files), proof, command: command.playbook };
}

/**
 * Checks a manually edited recovery inventory against the current request and facts, and returns the violations. Edits are allowed
 * as long as every rule is still met.
 */
export function checkWrittenInventory(
  site: Site,
  request: RecoveryRequest,
  facts: EtcdFacts | undefined,
  text: string,
): readonly Violation[] {
  const derivation = derive(site, request, facts);
  if (derivation.kind === "refused") return derivation.violations;
  const { inventoryPath, texts } = derivation;
  try {
    return checkRules(derivation, new Map(texts).set(inventoryPath, text)).violations;
  } catch (error) {
    if (!isRecoveryError(error)) throw error;
    const message = `could not parse ${inventoryPath}: ${error.message}`;
    return [{ code: "proof-failed", message, smallestChange: "regenerate the recovery inventory" }];
  }
}

function derive(site: Site, request: RecoveryRequest, facts: EtcdFacts | undefined): Derivation | RefusedRecovery {
  const { situation, violations } = assessSituation(site, request, facts);
  if (situation === undefined) return refused(violations);
  const chosen = chooseProcedure(situation);
  if ("code" in chosen) return refused([...violations, chosen]);
  const derived = deriveInventory(situation, chosen);
  const all = [...violations, ...derived.violations];
  if (all.length > 0) return refused(all);
  const command = recoveryCommand(situation);
  const { tasks, patch } = followUpWork(situation, derived);
  const preparation = prepareRecovery(situation, chosen, derived);
  const inventoryPath = inventoryFileName(site.inventory.format);
  const texts = new Map([
    [inventoryPath, renderInventory(derived.inventory)],
    ...renderPlaybooks(situation, derived, preparation),
    ["recover.sh", renderRecover(situation, chosen, command, tasks)],
  ]);
  if (patch !== undefined) texts.set(patchName, patch.text);
  const restore = firstRestore(situation);
  if (restore !== undefined) texts.set(restore.path, renderInventory(restore.inventory));
  if (command.variables.length > 0)
    texts.set("recovery-vars.yml", renderInventoryTemplate("recovery-vars.yml.hbs", command));
  for (const path of site.variablesSources ?? [])
    texts.set(
      path,
      "# No hosts. Passing this file with -i makes Ansible read the group_vars and host_vars next to it.\n",
    );
  return { kind: "derived", situation, chosen, derived, command, preparation, inventoryPath, texts };
}

function refused(violations: readonly Violation[]): RefusedRecovery {
  return { kind: "refused", violations };
}

function checkRules(derivation: Derivation, texts: ReadonlyMap<string, string>) {
  const context = contextOf(derivation, texts);
  const rules: ProvenRule[] = [];
  const violations: Violation[] = [];
  for (const { rule, title, check } of [...etcdRules, ...siteRules, ...unchangedRules]) {
    const outcome = check(context);
    if ("code" in outcome) violations.push({ ...outcome, message: `rule ${rule}: ${outcome.message}` });
    else rules.push({ rule, title, ...outcome });
  }
  return { rules, violations, changes: context.changes };
}
