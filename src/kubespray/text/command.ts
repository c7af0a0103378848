// Builds a recovery's ansible-playbook commands and their extra variables.

import { dirname, join } from "node:path";
import { quoteWord } from "../../core/quote";
import type { ChosenProcedure } from "../derive/procedure";
import type { Situation } from "../derive/situation";
import { playbookNames } from "../read/kubespray-tree";
import { fromProgram, pathWord } from "./program-paths";

/** Retries for joining a member. kubespray's default of 4 is too low when a member must copy data first. */
const etcdRetries = 10;

/** Commands and variables of a recovery. */
export type RecoveryCommand = Readonly<ReturnType<typeof recoveryCommand>>;

/** Builds the commands. */
export function recoveryCommand({ request, site, traits }: Situation, { procedure }: ChosenProcedure) {
  const { program } = request;
  const isTaco = request.flavor === "taco";
  // tacoplay's documented command names the snapshot. The playbook ignores it, because [broken_etcd] is empty.
  const isRestored = isTaco && procedure.kind === "restore-by-quorate" && request.source.kind === "snapshot";
  const variables = [
    ...(isRestored
      ? [{ name: "etcd_snapshot", value: fromProgram(program, request.source.path) ?? request.source.path }]
      : []),
    { name: "etcd_retries", value: etcdRetries },
  ];
  const base = ["ansible-playbook", "-b"];
  for (const path of site.variablesSources ?? [])
    base.push("-i", pathWord(program, join(dirname(request.inventoryAs), path)));
  base.push("-i", pathWord(program, request.inventoryAs));
  for (const file of site.extraVars) base.push("-e", pathWord(program, file.path, "@"));
  if (!isTaco) base.push("-e", pathWord(program, request.recoveryVarsAs, "@"));
  const recovery = request.tree?.playbook ?? playbookNames[request.flavor][0];
  const followUp = isTaco ? "kubespray/cluster.yml" : "cluster.yml";
  const playbook = [...base, quoteWord(recovery)];
  playbook.push("--limit", quoteWord(`etcd,${traits.controlPlaneGroup}`));
  if (isTaco) playbook.push(...variables.flatMap(inlineVariable), "--skip-tags=external-provisioner");
  return {
    /** The recovery playbook. */
    playbook: playbook.join(" "),
    /** The command for prepare.yml and verify.yml, without the playbook path. */
    preparation: base.join(" "),
    /** The follow-up run of cluster.yml, without `--limit`. */
    followUp: [...base, followUp].join(" "),
    /** The paths of the kubespray playbooks to run, as passed to Ansible. */
    playbooks: [recovery, ...(request.withFollowUp ? [followUp] : [])],
    /**
     * The content of recovery-vars.yml. Empty for tacoplay (a set of playbooks that wraps kubespray), because tacoplay's documented
     * procedure passes the variables on the command line.
     */
    variables: isTaco ? [] : variables,
  };
}

/** Ansible splits `-e name=value` like a shell command line, so values with special characters are passed as JSON. */
function inlineVariable({ name, value }: { readonly name: string; readonly value: string | number }) {
  const isPlain = /^[A-Za-z0-9_@%+:,./-]+$/.test(String(value));
  return ["-e", isPlain ? `${name}=${value}` : quoteWord(JSON.stringify({ [name]: value }))];
}
