// Detects a CA that is newer than the cluster's data. After `kubeadm init` over old data, the node agrees with itself and passes every
// check, but no earlier client trusts it. A deliberate rotation leaves the same ages, so the workers and the time decide:
//
//   a worker has renewed its lease since    nothing: the clients were given the new CA
//   there are workers, and none has         a fault, also if the workers cannot be listed
//   there are no workers                    a fault for a day, unless a restore came after the CA; then a note
//   the same, and a project has the CA      a note for a day: the owner has accepted it, or created the project since

import { toMinute } from "../../certificates/fault-text";
import { factsOf } from "../../certificates/pem";
import { advice, quorate } from "../../core/advice";
import { countText } from "../../core/count";
import { type Finding, fault, note } from "../../core/finding";
import { apiComponent, apiResultsOf, startOf } from "../../nodes/api/failures";
import { type ObservedNode, valueIn } from "../../nodes/observation";
import { nodeFacts } from "../node-facts";
import { certificatesOf, certificateUses, isRejected } from "./uses";

export const newCaKind = "ca-newer-than-data";

/** The clocks of the machines that made the CA and the objects may differ by this much. */
const skewSeconds = 60;

/** kubeadm backdates a CA, and a kubelet keeps its connection until the API server restarts. */
const changeoverSeconds = 3600;

const recentSeconds = 24 * 3600;

interface NewCa {
  readonly path: string;
  readonly madeAtSeconds: number;
  readonly dataCreatedAtSeconds: number;
}

/** Returns the API server's client CA if its key is newer than objects that the server returns. Needs diagnostics and API checks. */
export function findNewCa(observed: ObservedNode): NewCa | undefined {
  const created = (apiResultsOf(observed)?.responses ?? []).flatMap(({ createdAtSeconds }) => createdAtSeconds ?? []);
  if (created.length === 0 || observed.clues === undefined) return undefined;
  const node = nodeFacts(observed, new Set(), "");
  const server = node.server("kube-apiserver");
  const path = server?.onHost(server.flag("client-ca-file") ?? "");
  const bundle = certificatesOf(node).get(path ?? "") ?? [];
  if (path === undefined || bundle.length === 0) return undefined;
  const signed = certificateUses(node).filter((use) => use.authority?.path === path && !isRejected(use));
  const certificates = [...bundle, ...signed.map(({ certificate }) => certificate)];
  const madeAtSeconds = Math.min(...certificates.map((certificate) => factsOf(certificate).notBeforeSeconds));
  // A CA that was renewed with the same key locks no client out.
  const keyChangedAtSeconds = node.file(path.replace(/\.\w+$/, ".key"))?.changedAtSeconds ?? madeAtSeconds;
  const dataCreatedAtSeconds = Math.min(...created);
  const isNewer = Math.min(madeAtSeconds, keyChangedAtSeconds) > dataCreatedAtSeconds + skewSeconds;
  return isNewer ? { path, madeAtSeconds, dataCreatedAtSeconds } : undefined;
}

/** Returns at most one finding for the cluster. `knownPaths` are the CAs that a project has recorded. */
export function newCaFindings(nodes: readonly ObservedNode[], knownPaths: readonly string[]): readonly Finding[] {
  for (const node of nodes) {
    const ca = findNewCa(node);
    if (ca !== undefined) return judge(node, ca, knownPaths.includes(ca.path));
  }
  return [];
}

function judge(node: ObservedNode, ca: NewCa, isKnown: boolean): readonly Finding[] {
  const { path, madeAtSeconds, dataCreatedAtSeconds } = ca;
  const { responses = [], timeSeconds = 0 } = apiResultsOf(node) ?? {};
  const workers = responses.find(({ check }) => check === "workers")?.workers?.map(({ name }) => name);
  const leases = responses.find(({ check }) => check === "worker-leases")?.leases;
  const renewals = (leases ?? [])
    .filter(({ holder }) => workers?.includes(holder))
    .map(({ renewedAtSeconds }) => renewedAtSeconds);
  const justNow = Math.max(timeSeconds - skewSeconds, startOf(node, "kube-apiserver") ?? 0);
  const since = Math.min(madeAtSeconds + changeoverSeconds, justNow);
  if (renewals.some((renewedAt) => renewedAt > since)) return [];
  const isRestored = (valueIn(node.restore)?.startedAtSeconds ?? 0) > madeAtSeconds;
  const isRecent = timeSeconds - madeAtSeconds < recentSeconds;
  let lockedOut = "";
  if (workers === undefined || (workers.length > 0 && leases === undefined))
    lockedOut = "; the API server did not list the workers and their leases";
  else if (workers.length > 0)
    lockedOut = `; ${countText(workers.length, "worker has", "workers have")} not connected since`;
  else if (isKnown && !isRecent) return [];
  const isFault = lockedOut !== "" || (isRecent && !isRestored && !isKnown);
  const cause = "the cluster's CA is newer than its data, so workers and kubeconfigs from before it are locked out";
  const details = {
    about: apiComponent,
    code: "certificates-ca-replaced",
    path,
    evidence: `${path} dates from ${toMinute(madeAtSeconds)} UTC, the data from ${toMinute(dataCreatedAtSeconds)} UTC${lockedOut}`,
    nextStep: advice`unless the CA was replaced on purpose, copy ca.*, sa.*, front-proxy-ca.* and etcd/ca.* back from the old certificate directory (\`find / -xdev -name sa.key\`), run \`kubeadm certs renew all\`, and run ${quorate("doctor")} again for the remaining steps; otherwise give the new CA to the workers and users`,
  };
  return [(isFault ? fault : note)(newCaKind, node.node, cause, details)];
}
