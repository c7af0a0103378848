// Decides how the cluster's etcd is run, from the etcd that was found on each node.

import { knownFields } from "../../core/known-fields";
import { includesUrl } from "../../core/url";
import type { EtcdDeclarationInput } from "../../etcd/declaration";
import { dataDirectoryOf } from "../../etcd/declared-pod";
import { type EffectiveSettings, effectiveSettingsOf } from "../../etcd/effective-settings";
import type { EtcdInstallation } from "../../etcd/installation";
import { hasOwnUrls, parseFlags } from "../../etcd/launch";
import { mainEtcdPod, podSettings } from "../../etcd/pod-launch";
import { etcdRunnerSchema } from "../../etcd/runners";
import { intendedPods, type NodeObservation, type ObservedNode, valueIn } from "../../nodes/observation";
import { podName } from "../../nodes/pod";
import { isUnderMonit } from "./services";

export interface Installed extends EtcdInstallation {
  readonly node: string;
  readonly effective: EffectiveSettings;
}

export interface Installations {
  /** Without the fields that have their default. */
  readonly runner: EtcdDeclarationInput["runner"];
  /** Only the nodes whose etcd has settings and belongs to the cluster. */
  readonly installed: readonly Installed[];
}

/** `earlier` is the runner of the previous round. Only the first round asks monit whether it runs etcd. */
export function findInstallations(
  observations: readonly NodeObservation[],
  earlier?: Installations["runner"],
): Installations {
  const all = observations.flatMap((node) => (node.kind === "observed" ? (installedOn(node) ?? []) : []));
  const isJob = isUnderMonit(observations) || all.some(({ runner }) => runner.kind === "monit");
  const withoutPod = earlier?.kind ?? (isJob ? "monit" : "systemd");
  const kind = all.some(({ runner }) => runner.kind === "static-pod") ? "static-pod" : withoutPod;
  const ofKind = all.filter(({ runner }) => runner.kind === kind);
  const hasUrls = ({ effective }: Installed) =>
    hasOwnUrls(effective) && (effective.name ?? effective.dataDirectory) !== undefined;
  const configured = ofKind.filter(
    ofKind.some(hasUrls) ? hasUrls : ({ pid }) => pid !== undefined || kind === "static-pod",
  );
  const model = mostCommon(configured.length > 0 ? configured : ofKind, ({ runner }) => JSON.stringify(runner));
  if (model === undefined) return { runner: { kind }, installed: [] };
  const usual: Readonly<Record<string, unknown>> = etcdRunnerSchema.parse({ kind });
  const own = Object.entries(model.runner).filter(
    ([field, value]) => value !== usual[field] && etcdRunnerSchema.safeParse({ kind, [field]: value }).success,
  );
  // A node that has lost its unit may still have the unit of another cluster.
  const installed = configured.filter(
    (other) => unitOf(other) === unitOf(model) || lists(model, other) || lists(other, model),
  );
  return { runner: { kind, ...Object.fromEntries(own) }, installed };
}

export function unitOf({ runner }: EtcdInstallation): string | undefined {
  return runner.kind === "systemd" ? runner.unit : undefined;
}

/** Returns the API server's unit, if every node with etcd has one. */
export function apiServerUnitOf({ installed }: Installations): string | undefined {
  return installed.every(({ apiServerUnit }) => apiServerUnit !== undefined) ? installed[0]?.apiServerUnit : undefined;
}

/** Returns the first of the items whose key occurs most often. */
export function mostCommon<T>(items: readonly T[], keyOf: (item: T) => string): T | undefined {
  const votes = (item: T) => items.filter((other) => keyOf(other) === keyOf(item)).length;
  return [...items].sort((a, b) => votes(b) - votes(a))[0];
}

/** A manifest alone is enough for a node that was not searched. */
function installedOn(node: ObservedNode): Installed | undefined {
  const found = valueIn(node.etcdInstallation);
  const pod = mainEtcdPod(intendedPods(node));
  const effective = effectiveSettingsOf(found) ?? (pod && podSettings(pod).effective);
  if (effective === undefined) return undefined;
  return {
    ...(found ?? { runner: { kind: "static-pod", pod: podName(pod ?? {}) }, settings: {}, flags: [] }),
    node: node.node,
    effective: { ...effective, ...knownFields({ dataDirectory: pod && dataDirectoryOf(pod) }) },
  };
}

function lists({ flags }: Installed, { effective }: Installed): boolean {
  const entries = parseFlags(flags).get("initial-cluster")?.split(",") ?? [];
  return entries.some((entry) => includesUrl(effective.peerUrls, entry.slice(entry.indexOf("=") + 1)));
}
