// Adds the nodes' files and certificate renewal to a capture.

import { certificatesDeclarationSchema } from "../../certificates/declaration";
import { hasNewEncryption } from "../../control-plane/capture/encryption";
import type { DiscoveredControlPlane } from "../../control-plane/converge/discover";
import { withLivePods } from "../../control-plane/doctor/live-plan";
import { withoutHash } from "../../control-plane/node-access";
import { planCertificates } from "../../control-plane/plan/certificates";
import { type JsonObject, objectAt } from "../../core/json";
import { observedNode, valueIn } from "../../nodes/observation";
import { nodeObserver } from "../../runs/open/observer";
import type { CapturedTree, CaptureTarget } from "../captured-files";
import { captureTree, type SearchedNodes } from "../node-files/capture";
import type { PassphraseSource } from "../node-files/secrets";

export interface ProtectionOptions {
  /** If false, no files are declared. */
  readonly files?: boolean;
  /** If true, certificate renewal is declared where it can work. `always` is for nodes that will get their CA from a backup. */
  readonly certificates?: boolean | "always";
  readonly passphrase?: PassphraseSource;
}

interface Protection {
  readonly settings: JsonObject;
  readonly tree?: CapturedTree | undefined;
  readonly notes: readonly string[];
}

export const renewal = certificatesDeclarationSchema.parse({});

/** Observes the healthy nodes once more, because the search for files starts from the discovered pods, services and etcd. */
export async function captureProtection(
  options: CaptureTarget & ProtectionOptions,
  seen: DiscoveredControlPlane,
  healthy: readonly string[],
  settings: JsonObject,
): Promise<Protection> {
  const { files = true, certificates = false, passphrase = { env: {} } } = options;
  // BOSH owns the files and certificates of its jobs.
  if (settings["quorate:topology"] === "pks" || (!files && !certificates)) return { settings: {}, notes: [] };
  const controlPlane = { ...withLivePods(seen.controlPlane, seen.observations), certificates: renewal };
  const wish = withoutHash({ withFileSearch: files });
  const observe = nodeObserver(undefined, seen.observations);
  const first = await observe(controlPlane, wish);
  // The API checks come with the clues.
  const needsApiChecks = files && hasNewEncryption(controlPlane, first);
  const observations = needsApiChecks ? await observe(controlPlane, { ...wish, withClues: true }) : first;
  const searched = { controlPlane, healthy, observations };
  const declared = { nodes: objectAt(settings, "quorate:nodes"), etcd: objectAt(settings, "quorate:etcd") };
  const tree = files ? await captureTree(options, searched, declared, passphrase) : undefined;
  const notes = tree?.notes ?? [];
  if (!certificates) return { settings: {}, tree, notes };
  const obstacle = certificates === "always" ? undefined : findRenewalObstacle(searched);
  if (obstacle !== undefined)
    return { settings: {}, tree, notes: [...notes, `certificates: renewal not declared: ${obstacle}`] };
  const renews = `certificates: \`up\` renews those that expire within ${renewal.renewBeforeDays} days`;
  return { settings: { "quorate:certificates": {} }, tree, notes: [...notes, renews] };
}

function findRenewalObstacle({ controlPlane, observations, healthy }: SearchedNodes): string | undefined {
  const all = healthy.flatMap((name) => valueIn(observedNode(observations, name)?.certificates) ?? []);
  if (all.every(({ certificates }) => certificates.length === 0)) return "no certificates were found";
  const signing = all.filter(({ authorities }) => authorities.some(({ keyPath }) => keyPath !== undefined));
  if (all.some(({ canSign }) => !canSign)) return "openssl is not installed on every node";
  if (signing.length === 0) return "no CA key is on the nodes";
  return healthy.flatMap((name) => planCertificates(controlPlane, name, observations)?.blockers ?? [])[0]?.message;
}
