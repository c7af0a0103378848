// Decides whether a copy of etcd's data belongs to a cluster. Addresses, names and etcd's cluster ID prove nothing: two clusters that
// are set up in the same way share all three, and a restore changes the ID.

import { z } from "zod";
import { sharesFingerprint } from "../certificates/observation";
import { hasClusterId } from "./cluster-id";
import { kubeSystemSchema, lacksUid, opaquePrefix } from "./kube-system";
import { parseHexId } from "./member-id";

export const generationSchema = z
  .object({
    clusterId: z.string().describe("etcd's cluster ID, in hex."),
    createdBySeconds: z.number().optional().describe("It existed at this Unix time."),
    startedEmpty: z.boolean().optional().describe("True if it is known not to come from a restore."),
    marks: z.array(z.number()).optional().describe("Numbers that identify its members' write-ahead logs."),
  })
  .meta({ id: "EtcdGeneration", description: "A cluster from its bootstrap or restore until the next restore." });

export type Generation = Readonly<z.infer<typeof generationSchema>>;

/** What is known about the cluster that a copy was taken from. An absent field is unknown. */
export const copyIdentitySchema = generationSchema.partial().extend({
  kubeSystem: kubeSystemSchema.optional(),
  memberIds: z.array(z.string()).optional().describe("Every member that the data lists, also the removed ones."),
  caKeyIds: z.array(z.string()).optional().describe("The key IDs of etcd's CAs."),
  replacedBy: z
    .array(z.string())
    .optional()
    .describe("The IDs that a rollback gave the cluster in place of this data."),
});

export type CopyIdentity = Readonly<z.infer<typeof copyIdentitySchema>>;

/** What is known about a stack's cluster. */
export interface Identity {
  /** The UID of kube-system. */
  readonly uid: string | undefined;
  readonly caKeyIds: readonly string[];
  /** Oldest first. */
  readonly generations: readonly Generation[];
  /** True if `generations` comes from the stack's state. */
  readonly isRecorded: boolean;
  /** True if the cluster is known to have no kube-system. */
  readonly hasNoUid?: boolean;
}

export type Ownership = { readonly kind: "own" | "unknown" } | { readonly kind: "foreign"; readonly evidence: string };

/** Returns a name that no cluster with the same addresses shares. Without kube-system, it changes with a restore. */
export function identityName({ uid, generations, caKeyIds }: Identity): string {
  return uid ?? generationName(generations.at(-1)) ?? caKeyIds[0] ?? "unknown";
}

/** Names the cluster of a copy. */
export function copyName({ kubeSystem, clusterId, memberIds = [], ...generation }: CopyIdentity): string {
  const named = clusterId === undefined ? undefined : generationName({ ...generation, clusterId });
  return kubeSystem?.uid ?? named ?? `with the members ${memberIds.toSorted().join(", ")}`;
}

function generationName(generation: Generation | undefined): string | undefined {
  if (generation === undefined) return undefined;
  const time = generation.createdBySeconds ?? generation.marks?.[0];
  return time === undefined ? generation.clusterId : `${generation.clusterId}@${time}`;
}

/** Returns the cluster's generations that have the copy's cluster ID. Undefined if the copy does not show that ID. */
export function generationsOf(copy: CopyIdentity, { generations }: Identity): readonly Generation[] | undefined {
  if (copy.clusterId !== undefined) return generations.filter(({ clusterId }) => clusterId === copy.clusterId);
  const ids = (copy.memberIds ?? []).flatMap((id) => parseHexId(id) ?? []);
  const answers = generations.map(({ clusterId }) => hasClusterId(ids, clusterId));
  return answers.includes(undefined) ? undefined : generations.filter((_generation, index) => answers[index]);
}

export function ownershipOf(copy: CopyIdentity, cluster: Identity): Ownership {
  const foreign = (evidence: string): Ownership => ({ kind: "foreign", evidence });
  const { uid, generations, isRecorded } = cluster;
  const found = copy.kubeSystem?.uid;
  // The stand-in for an encrypted namespace changes with its key.
  const isOpaque = found !== undefined && [found, uid].some((each) => each?.startsWith(opaquePrefix));
  // guard: take-other-clusters-data
  if (uid !== undefined && copy.kubeSystem !== undefined && !isOpaque && lacksUid(copy.kubeSystem, uid))
    return foreign(`its kube-system has the UID ${found ?? "none"}, but this cluster's has ${uid}`);

  const matching = generationsOf(copy, cluster);
  const marks = matching?.flatMap((generation) => generation.marks ?? []) ?? [];
  const own = [...(copy.marks ?? []), ...(copy.startedEmpty === true ? [copy.createdBySeconds] : [])];
  if (marks.some((mark) => own.includes(mark))) return { kind: "own" };
  const { caKeyIds = [] } = copy;
  const hasOtherCa =
    caKeyIds.length > 0 && cluster.caKeyIds.length > 0 && !sharesFingerprint(caKeyIds, cluster.caKeyIds);
  const hasOtherId = generations.length > 0 && matching?.length === 0;
  if (uid !== undefined && uid === found)
    // A cluster that was restored from this one's backup has its UID.
    return isRecorded && hasOtherId && hasOtherCa
      ? foreign("it has this cluster's kube-system, but another etcd CA and another cluster ID")
      : { kind: "own" };

  if (hasOtherCa) return foreign("its etcd has another CA");
  // Members come and go, so the nodes alone show too few marks to rule out a Kubernetes cluster.
  const hasAllMarks = isRecorded || found === undefined;
  const areBothDated = copy.startedEmpty === true && matching?.some(({ startedEmpty }) => startedEmpty) === true;
  if (marks.length > 0 && (areBothDated || (hasAllMarks && (copy.marks?.length ?? 0) > 0)))
    return foreign("it has this cluster's ID, but none of its write-ahead logs");
  // Without the state, the copy may be from after a restore that `etcd.identity` does not know.
  if (hasOtherId && generations[0]?.startedEmpty === true && (isRecorded || copy.startedEmpty === true))
    return foreign("this cluster has never had its cluster ID");
  const hasSameId = copy.clusterId !== undefined && (matching?.length ?? 0) > 0;
  const mayBeOwn = found === undefined || cluster.hasNoUid !== true;
  return { kind: hasSameId && marks.length === 0 && mayBeOwn ? "own" : "unknown" };
}
