// The exact ansible-playbook command of a recovery, and the variables that go with it.

import { dirname, join } from "node:path";
import { quoteWord } from "../../core/quote";
import type { ChosenProcedure } from "../derive/procedure";
import type { Situation } from "../derive/situation";
import { playbookNames } from "../read/kubespray-tree";

/** Tries of the joins. The default of 4 is too few for members that have to copy data first. */
const etcdRetries = 10;

/** Commands and variables of a recovery. */
export type RecoveryCommand = Readonly<ReturnType<typeof recoveryCommand>>;

/** Builds the commands. */
export function recoveryCommand({ request, site, traits }: Situation, { procedure }: ChosenProcedure) {
  const isTaco = request.flavor === "taco";
  const isRestored = procedure.kind === "restore-by-playbook" && request.source.kind === "snapshot";
  const variables = [
    ...(isRestored ? [{ name: "etcd_snapshot", value: request.source.path }] : []),
    { name: "etcd_retries", value: etcdRetries },
  ];
  const base = ["ansible-playbook", "-b"];
  for (const path of site.variablesSources ?? []) base.push("-i", quoteWord(join(dirname(request.inventoryAs), path)));
  base.push("-i", quoteWord(request.inventoryAs));
  for (const file of site.extraVars) base.push("-e", quoteWord(`@${file.path}`));
  if (!isTaco) base.push("-e", quoteWord(`@${request.recoveryVarsAs}`));
  const recovery = request.tree?.playbook ?? playbookNames[request.flavor][0];
  const followUp = isTaco ? "kubespray/cluster.yml" : "cluster.yml";
  const playbook = [...base, quoteWord(recovery)];
  playbook.push("--limit", quoteWord(`etcd,${traits.controlPlaneGroup}`));
  if (isTaco) playbook.push(...variables.flatMap(inlineVariable), "--skip-tags=external-provisioner");
  return {
    /** The recovery playbook. */
    playbook: playbook.join(" "),
    /** The preparation, without the playbook's path at its end. */
    preparation: base.join(" "),
    /** The unlimited cluster.yml afterwards. */
    followUp: [...base, followUp].join(" "),
    /** The playbooks of kubespray that are run, as they are named to Ansible. */
    playbooks: [recovery, ...(request.withFollowUp ? [followUp] : [])],
    /** quorate's own extra variables; empty for taco, where the seed has them on the command line. */
    variables: isTaco ? [] : variables,
  };
}

/** `-e name=value` is split like a shell line by Ansible itself, so anything unusual goes as JSON. */
function inlineVariable({ name, value }: { readonly name: string; readonly value: string | number }) {
  const isPlain = /^[A-Za-z0-9_@%+:,./-]+$/.test(String(value));
  return ["-e", isPlain ? `${name}=${value}` : quoteWord(JSON.stringify({ [name]: value }))];
}
