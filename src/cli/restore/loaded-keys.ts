// Checks that `quorate restore` may stop the API servers. This comes before the backup's files are written, which would hide a lost file.

import { identifyKeyFile } from "../../certificates/key-material";
import { idOf } from "../../certificates/pem";
import type { Blocker } from "../../control-plane/control-plane-plan";
import { withApiChecks } from "../../control-plane/converge/api-checks";
import type { NodeAccess } from "../../control-plane/node-access";
import type { BackupKeys } from "../../control-plane/plan/history";
import { allKeyStates, type KeyState } from "../../control-plane/plan/key-states";
import { keyInMemoryBlockers, mayHaveKeyInMemory } from "../../control-plane/plan/keys-in-memory";
import type { PlannerInput } from "../../control-plane/plan/planner";
import type { FileComparison } from "./files";
import type { RestoreData } from "./source";

/** Returns the encryption configurations in the backup that is restored. */
export function keyCopiesIn(source: RestoreData, { encryptionConfigs }: FileComparison): BackupKeys {
  const record = source.kind === "snapshot" ? source.backup : undefined;
  if (record === undefined) return { copies: [] };
  const backup = { backup: record.id, takenAtSeconds: Date.parse(record.takenAt) / 1000 };
  const copies = encryptionConfigs.flatMap(({ node, path, content }) => {
    const version = identifyKeyFile("encryption", content);
    const sha256 = idOf(content).replace("sha256:", "");
    return version === undefined ? [] : [{ ...version, ...backup, node, path, sha256 }];
  });
  return { copies };
}

/** The backup also shows the loss of an encryption configuration that the stack does not declare. */
export async function checkLoadedKeys(
  input: PlannerInput,
  files: FileComparison,
  nodes: NodeAccess,
): Promise<readonly Blocker[]> {
  const { controlPlane, observations, history } = input;
  const undeclared = (history.backupKeys?.copies ?? [])
    .filter(({ node, path }) => controlPlane.nodes[node]?.files?.[path]?.kind !== "key")
    .filter(({ node, path }) => files.nodes.some((own) => own.node === node && own.missing.includes(path)))
    .filter(({ node }) => {
      const { staticPods, services } = controlPlane.nodes[node] ?? {};
      return "kube-apiserver" in { ...staticPods, ...services };
    })
    .map(({ node, path, ids }): KeyState => {
      const entry = { kind: "key", contains: "encryption", fingerprint: ids.join(",") } as const;
      return { node, path, entry, state: "lost", fault: "is missing" };
    });
  const declared = allKeyStates(controlPlane, observations).filter(({ node }) =>
    observations.some((observation) => observation.node === node && observation.kind === "observed"),
  );
  const checked = mayHaveKeyInMemory(input) ? await withApiChecks(observations, nodes) : observations;
  return keyInMemoryBlockers([...declared, ...undeclared], { ...input, observations: checked });
}
