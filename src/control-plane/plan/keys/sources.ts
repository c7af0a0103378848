// Finds a copy from which a lost key file can be restored, and checks that the declared version is still the current one.

import { idsOf, keyIdsIn } from "../../../certificates/key-material";
import { factsOf, readCertificates } from "../../../certificates/pem";
import { type Advice, advice, quorate, quorateWith } from "../../../core/advice";
import { type NodeObservation, observedNode, valueIn } from "../../../nodes/observation";
import type { FileSource } from "../../../nodes/steps/write-file";
import type { ControlPlaneDeclaration } from "../../declaration";
import type { KeyHistory } from "../history";
import { isDeclaredVersionProven, mayHaveLoadedOther } from "./loaded";
import { findSecretsInUse } from "./replaced-secrets";
import { allKeyStates, isEncryption, type KeyState, type KeyVersion, matches, partnersOf } from "./states";

export interface KeyFacts {
  /** Default: those of the declaration. */
  readonly controlPlane: ControlPlaneDeclaration;
  readonly observations: readonly NodeObservation[];
  readonly history: KeyHistory;
}

export interface NoSource {
  readonly why: string;
  readonly nextStep: Advice;
  /** True if the next step is to take the file from a backup. */
  readonly isInBackup?: boolean;
}

/** A file that is valid must have the operator's consent to be overwritten. */
export function findKeySource(file: KeyState, facts: KeyFacts): FileSource | NoSource {
  const { controlPlane, observations } = facts;
  const all = allKeyStates(controlPlane, observations);
  const peers = all.filter(({ node, path }) => node !== file.node && path === file.path);
  const partners = partnersOf(
    file,
    all.filter(({ node }) => node === file.node),
  );
  const outdated = file.state === "lost" ? checkCurrent(file, partners, peers, facts) : undefined;
  // guard: restore-rotated-key
  if (outdated !== undefined) return outdated;
  // A peer may have dropped the old key from a declared bundle. A backup would make the node trust it again.
  const signers = partners.flatMap((key) =>
    key.state === "intact" && key.entry.contains === "private-key" ? key.live.ids : [],
  );
  const copy = copiesOf(file, partners, peers, facts).find(({ ids, source }) =>
    (source.kind === "peer" && signers.length > 0 ? signers : idsOf(file.entry)).every((id) => ids.includes(id)),
  );
  if (copy === undefined) return noCopy(file, facts);
  const unreadable = isEncryption(file, controlPlane) ? checkStoredData(file, copy, peers, facts) : undefined;
  // guard: restore-encryption-without-stored-key
  if (unreadable !== undefined) return unreadable;
  return copy.source;
}

type Copy = Pick<KeyVersion, "ids" | "keyNames" | "keyDigests"> & { readonly source: FileSource };

/** Lists the copies on other nodes, then the public parts that this node still has, then the copies in backups. */
function copiesOf(
  { node, path, entry }: KeyState,
  partners: readonly KeyState[],
  peers: readonly KeyState[],
  { observations, history }: KeyFacts,
): readonly Copy[] {
  const kubeconfigs = valueIn(observedNode(observations, node)?.certificates)?.credentials?.kubeconfigs ?? [];
  const derived = (contains: "certificate" | "public-key", texts: readonly (string | undefined)[]) =>
    (entry.contains === contains ? texts : [])
      .map((text = ""): Copy => ({ ids: keyIdsIn(contains, text), source: { kind: "text", text } }))
      // A kubeconfig may trust more CAs than the cluster should.
      .filter(({ ids }) => ids.join(",") === entry.fingerprint);
  // Half-way through a rotation or an extension, the copy with the most keys and the latest expiry is the current one.
  const keyCount = (peer: KeyState) => ("live" in peer ? peer.live.ids.length : 0);
  const expiryOn = (peer: KeyState) =>
    valueIn(observedNode(observations, peer.node)?.certificates)?.authorities.find((ca) => ca.path === path)
      ?.notAfterSeconds ?? 0;
  const expiryOf = (pem = "") => Math.max(0, ...readCertificates(pem).map((ca) => factsOf(ca).notAfterSeconds));
  const nowSeconds = valueIn(observedNode(observations, node)?.host)?.timeSeconds ?? 0;
  return [
    ...peers
      .toSorted((a, b) => keyCount(b) - keyCount(a) || expiryOn(b) - expiryOn(a))
      .flatMap((peer): readonly Copy[] =>
        "live" in peer
          ? [{ ...peer.live, source: { kind: "peer", node: peer.node, path, sha256: peer.live.sha256 } }]
          : [],
      ),
    ...derived(
      "certificate",
      kubeconfigs
        .map(({ authority }) => authority)
        .filter((pem) => expiryOf(pem) > nowSeconds)
        .sort((a, b) => expiryOf(b) - expiryOf(a)),
    ),
    ...derived(
      "public-key",
      partners.map((key) => (key.state === "intact" ? key.live.publicKey : undefined)),
    ),
    ...(history.backupKeys?.copies ?? [])
      .filter((copy) => copy.path === path && copy.ids.join(",") === entry.fingerprint)
      .map(
        (copy): Copy => ({
          ...copy,
          source: { kind: "backup", backup: copy.backup, node: copy.node, sha256: copy.sha256 },
        }),
      ),
  ];
}

/** Looks for signs that the key was rotated after the capture. */
function checkCurrent(
  file: KeyState,
  partners: readonly KeyState[],
  peers: readonly KeyState[],
  { history }: KeyFacts,
): NoSource | undefined {
  const peer = peers.find(({ state, entry }) => state === "changed" && matches(file.entry, { ids: idsOf(entry) }));
  if (peer !== undefined)
    return {
      why: `${peer.node} has another version than the declared one`,
      nextStep: advice`if the file on ${peer.node} is the current one, run ${quorate("capture", "--update")}; ${quorate("up")} then copies it`,
    };
  const rotated = [file, ...partners].find(({ state, path, entry }) => {
    const ids = history.lastAuthorities?.[path];
    return state === "changed" || (ids !== undefined && !matches(entry, { ids }));
  });
  return rotated && { why: `${rotated.path} was replaced after the capture`, nextStep: fromNewerBackup(file) };
}

/** Returns the names of the encryption keys in each etcd database that was searched. */
export function storedKeyScans(observations: readonly NodeObservation[]): readonly (readonly string[])[] {
  return observations
    .map((node) => (node.kind === "observed" ? valueIn(node.certificates)?.credentials?.storedKeys : undefined))
    .filter((names) => names !== undefined);
}

/** An API server that starts with this copy must be able to read everything in etcd. */
function checkStoredData(
  file: KeyState,
  copy: Copy,
  peers: readonly KeyState[],
  facts: KeyFacts,
): NoSource | undefined {
  const scans = storedKeyScans(facts.observations);
  // Each node's entry lists only what its own database mentioned.
  const sameVersion = [file, ...peers].filter(({ entry }) => entry.fingerprint === file.entry.fingerprint);
  const known = [...(copy.keyNames ?? []), ...sameVersion.flatMap(({ entry }) => entry.retiredKeys ?? [])];
  const lacking = [...new Set(scans.flat())].filter((name) => !known.includes(name));
  if (lacking.length > 0)
    return {
      why: `etcd has data that is encrypted with ${lacking.join(", ")}, which the declared version lacks`,
      nextStep: advice`do not restart a running API server, which still has that key; ${fromNewerBackup(file)}`,
    };
  if (file.state !== "lost") return checkRollback(file, copy, facts);
  const differing = peers.find(
    (peer) => peer.state === "intact" && peer.live.keyNames?.some((name) => !known.includes(name)),
  );
  if (differing !== undefined)
    return {
      why: `the file on ${differing.node} has a key that the declared version lacks`,
      nextStep: advice`copy the file from ${differing.node}, then run ${quorate("capture", "--update")}`,
    };
  const newest = facts.history.backupKeys?.copies.find(({ node, path }) => node === file.node && path === file.path);
  const isFromPeer = copy.source.kind === "peer";
  const isBackedUp = newest !== undefined && matches(file.entry, newest);
  if (!isFromPeer && newest !== undefined && !isBackedUp)
    return {
      why: `backup ${newest.backup} has a newer version than the declared one`,
      nextStep: fromNewerBackup(file),
    };
  const byHand =
    copy.source.kind === "peer"
      ? advice`if the key was not changed, copy the file from ${copy.source.node}, then run ${quorate("up")}`
      : advice`if the key was not rotated after the newest backup, ${restoreCommand(file)}, then run ${quorate("up")}`;
  // Names prove nothing about a secret that was replaced under its old name.
  // guard: restart-onto-unproven-keys
  if (!isDeclaredVersionProven(file, facts) && mayHaveLoadedOther(file, facts))
    return {
      why: "the running API server may have loaded a newer secret, and would have its only copy",
      nextStep: advice`do not restart that API server, and first save the output of \`kubectl get secrets -A -o json\` from it; ${byHand}`,
      isInBackup: !isFromPeer,
    };
  if (isFromPeer || scans.length > 0) return undefined;
  return {
    why: "etcd's database could not be read, so the keys that its data needs are unknown",
    nextStep: byHand,
    isInBackup: true,
  };
}

/** Consent names a version of the file. It does not show that no data needs the secrets of that version. */
function checkRollback(file: KeyState, copy: Copy, facts: KeyFacts): NoSource | undefined {
  const { source } = copy;
  const backedUp = facts.history.backupKeys?.copies.find(({ ids }) => ids.join(",") === copy.ids.join(","));
  const kept = copy.keyDigests ?? backedUp?.keyDigests ?? [];
  const inUse = findSecretsInUse(file, kept, storedKeyScans(facts.observations), facts);
  // guard: roll-back-secret-in-use
  if (inUse !== undefined) {
    const declared = source.kind === "peer" ? `the file on ${source.node}` : "a backup";
    const byHand =
      source.kind === "peer" ? `move the file aside and copy it from ${source.node}` : restoreCommand(file);
    return {
      why: `the API server on ${inUse.node} may have encrypted data with ${inUse.names.join(", ")}, whose secret the declared version may lack`,
      nextStep: advice`to keep all data readable, append the declared keys from ${declared} to the keys in the file, even if a name then occurs twice; restart the API server, and run ${quorate("capture", "--update")}; only if no data was written with the current file, ${byHand}, then run ${quorate("up")}`,
    };
  }
  return undefined;
}

function restoreCommand(file: KeyState, needsPassphrase = false): Advice {
  const moveAside = file.state === "lost" && file.fault === "is missing" ? "" : "move the file aside and ";
  return advice`${moveAside}run ${quorate("restore", "--files-only", "--path", `${file.node}:${file.path}`, ...(needsPassphrase ? ["--passphrase-file", "FILE"] : []))}`;
}

function fromNewerBackup(file: KeyState): Advice {
  return advice`put the current version of the file back on ${file.node}, then run ${quorate("capture", "--update")}; ${quorate("explain", "key-file-lost")} shows how to take it from a backup`;
}

function noCopy(file: KeyState, { controlPlane, history }: KeyFacts): NoSource {
  const { obstacle, needs } = history.backupKeys ?? {};
  const why = `no other node has a copy, and ${obstacle ?? "no backup has one"}`;
  if (needs === "identity")
    return {
      why,
      nextStep: advice`run ${quorateWith("QUORATE_AGE_IDENTITY_FILE=FILE", "up")}, where FILE has the backups' private key`,
    };
  if (needs === "passphrase") {
    const condition = "if the key was not rotated after the newest backup";
    return {
      why,
      nextStep: advice`${condition}, ${restoreCommand(file, true)}, then run ${quorate("up")}`,
      isInBackup: true,
    };
  }
  if (history.backupKeys === undefined && (controlPlane.backupPolicy ?? controlPlane.backups) !== undefined)
    return { why: "no other node has a copy", nextStep: advice`run ${quorate("up")}, which searches the backups` };
  return {
    why,
    nextStep: advice`put a copy of the file back on ${file.node}, then run ${quorate("up")}; if you removed it on purpose, remove it from the declared files`,
  };
}
