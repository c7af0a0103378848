// Checks that the nodes will have the CAs and the encryption keys that the restored data needs, and that no key is lost on the way.

import { advice, quorate } from "../../../core/advice";
import type { Consents } from "../../../core/consent";
import type { NextAction } from "../../../core/next-action";
import { observedNode } from "../../../nodes/observation";
import type { BackupFiles, NodeFiles } from "../../backup-files";
import { aboutNode, type Blocker } from "../../control-plane-plan";
import type { KeyHistory } from "../history";
import { keyInMemoryBlockers } from "../keys/in-memory";
import { allKeyStates, type KeyState } from "../keys/states";
import type { RestoreInput } from "./request";

/** Adds the encryption configurations of the backup that is restored to the known copies. */
export function withRestoredKeys<History extends KeyHistory & { readonly backupFiles?: BackupFiles }>(
  history: History,
): History {
  const { nodes = [], takenAtSeconds } = history.backupFiles ?? {};
  if (takenAtSeconds === undefined) return history;
  const copies = nodes.flatMap(({ node, encryption }) =>
    encryption === undefined ? [] : [{ ...encryption, node, backup: "to restore", takenAtSeconds }],
  );
  return { ...history, backupKeys: { copies: [...copies, ...(history.backupKeys?.copies ?? [])] } };
}

/** Writing the backup's encryption configuration would hide that the node's own is lost, also if the stack does not declare it. */
// guard: restore-files-over-loaded-key
export function loadedKeyBlockers(input: RestoreInput, { nodes }: BackupFiles): readonly Blocker[] {
  const { controlPlane, observations, request } = input;
  const undeclared = nodes.flatMap(({ node, encryption, missing }): readonly KeyState[] => {
    const { staticPods, services, files } = controlPlane.nodes[node] ?? {};
    if (encryption === undefined || !("kube-apiserver" in { ...staticPods, ...services })) return [];
    const { path, ids } = encryption;
    if (files?.[path]?.kind === "key" || !missing.includes(path)) return [];
    const entry = { kind: "key", contains: "encryption", fingerprint: ids.join(",") } as const;
    return [{ node, path, entry, state: "lost", fault: "is missing" }];
  });
  // A restore of files alone writes no declared file, and stops no API server.
  const declared = (request === "files" ? [] : allKeyStates(controlPlane, observations)).filter(
    ({ node }) => observedNode(observations, node) !== undefined,
  );
  return keyInMemoryBlockers([...declared, ...undeclared], { ...input, history: withRestoredKeys(input.history) });
}

// guard: restore-with-other-keys
export function mismatchBlockers({ request }: RestoreInput, { nodes }: BackupFiles): readonly Blocker[] {
  return nodes.flatMap(({ node, otherCas = [], lackingKeys = [], certificates }): readonly Blocker[] => {
    const fromBackup =
      certificates === undefined
        ? "add --files-from latest --files replace to take them from a backup, or put them on the node yourself"
        : "pass --files replace to use the backup's files";
    const same = { kind: "restore", source: { kind: "same" } } as const;
    const commands: readonly NextAction[] =
      request === "files"
        ? [{ kind: "investigate" }, { kind: "restore-pki", node, replaceAuthorities: true }, { kind: "up" }]
        : [
            { ...same, files: "replace", ...(certificates === undefined && { filesFrom: "latest" }) },
            { ...same, files: "none" },
          ];
    const blocker = (reason: Blocker["reason"], problem: string, without: string): Blocker => ({
      reason,
      where: node,
      ...aboutNode(node, problem),
      nextStep:
        request === "files"
          ? advice`choose a backup from after the CA was changed; if the node's CA is an accident, add --replace-authorities; otherwise run ${quorate("up")}, which repairs each lost file or says how to`
          : `the restore needs the files that the cluster had: ${fromBackup}; ${without}, pass --files none`,
      nextActions: [...commands, { kind: "fix-node", node, problem: "certificates" }],
    });
    const otherCa = blocker(
      "restore-other-ca",
      `the restored cluster has another CA than ${otherCas.join(", ")}`,
      "to keep the node's CA, and join the workers and issue all credentials again",
    );
    const lackingKey = blocker(
      "restore-key-missing",
      `the API server could not read the restored data: it has no key for ${lackingKeys.join(", ")}`,
      "to restore the data without that key",
    );
    return [...(otherCas.length > 0 ? [otherCa] : []), ...(lackingKeys.length > 0 ? [lackingKey] : [])];
  });
}

/** The node's keys may be valid and in use, and the backup's may be the outdated ones. Only the operator knows. */
// guard: replace-authorities-without-consent
export function replacementBlockers(
  { consents }: { readonly consents: Consents },
  pending: readonly NodeFiles[],
): readonly Blocker[] {
  return pending.flatMap(({ node, replaced, replacedDigest, delivery }) => {
    if (replaced.length === 0 || delivery === undefined) return [];
    const paths = replaced.toSorted().join(", ");
    const refusal: Blocker = {
      reason: "restore-replaces-keys",
      where: node,
      ...aboutNode(node, `the backup has another version of ${paths}`),
      nextStep: "check that the backup is from before the keys were replaced by accident",
    };
    const facts = { source: delivery.sha256, replacedDigest };
    const summary = `replace ${paths} with the backup's, which locks out the clients that depend on the current keys`;
    return consents.ask(refusal, { kind: "replace-files", where: node, facts, summary }) ?? [];
  });
}
