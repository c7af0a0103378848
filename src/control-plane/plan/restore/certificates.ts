// Checks the certificates that each node would have once the backup's files are written. Changes nothing.

import { isIP } from "node:net";
import type { CertificateFault } from "../../../certificates/fault";
import { describeMemberFault } from "../../../certificates/fault-text";
import { isSameCa, type ObservedCa } from "../../../certificates/observation";
import { factsOf, keyIdOf, readCertificates } from "../../../certificates/pem";
import { findMissingCertificates } from "../../../certificates/plan/missing";
import { isSignable } from "../../../certificates/renewal";
import { checkKey, checkNames, checkValidity, hostOfAltName, isTrusted } from "../../../certificates/rules";
import { advice, configKey, joinAdvice } from "../../../core/advice";
import type { NextAction } from "../../../core/next-action";
import { hostOfUrl } from "../../../core/url";
import { caFileFor, isCaRole } from "../../../etcd/declared-fields";
import { resolveMember } from "../../../etcd/settings";
import { type NodeObservation, observedNode, seen, valueIn } from "../../../nodes/observation";
import { containerFlag } from "../../../nodes/pod";
import { type FinalCertificates, getsFile, type NodeFiles } from "../../backup-files";
import { aboutNode, type Blocker, type BlockerReason } from "../../control-plane-plan";
import type { ControlPlaneDeclaration } from "../../declaration";
import { planCertificates } from "../certificates";
import { modelInBackup } from "../machines/new-machine";
import type { RestoreInput } from "./request";

/** Returns a blocker for each certificate that would be rejected and that the restore would not renew. */
export function checkFinalCertificates(input: RestoreInput, nodes: readonly NodeFiles[]): readonly Blocker[] {
  const observations = input.observations.map((node) =>
    withFiles(node, nodes.find((own) => own.node === node.node)?.certificates),
  );
  return nodes.flatMap((plan) => {
    const files = plan.certificates;
    if (files === undefined) return [];
    const final = { ...input, observations, controlPlane: withBorrowedKeys(input.controlPlane, plan, files) };
    const unissued = newMachineBlockers(final, plan.node);
    if (unissued.length > 0) return unissued;
    const blockers = checkNode(final, plan, files, apiServerHosts(input, plan.node, files));
    // The etcd plan checks a member's certificates itself if they stay as they are.
    return blockers.filter(({ reason }) => reason !== "etcd-certificates" || getsFile(nodes, plan.node, "certificate"));
  });
}

/** The observation still has these declared keys as lost, and the certificate plan would not sign with them. */
function withBorrowedKeys(
  controlPlane: ControlPlaneDeclaration,
  { node, lender }: NodeFiles,
  { pems }: FinalCertificates,
): ControlPlaneDeclaration {
  const declared = controlPlane.nodes[node];
  if (lender === undefined || declared?.files === undefined) return controlPlane;
  const files = Object.entries(declared.files).filter(([path, { kind }]) => kind !== "key" || !(path in pems));
  return {
    ...controlPlane,
    nodes: { ...controlPlane.nodes, [node]: { ...declared, files: Object.fromEntries(files) } },
  };
}

/** Refuses a machine that gets another node's shared files, if the plan could not issue all of its own certificates. */
// guard: restore-to-machine-without-certificates
function newMachineBlockers({ controlPlane, observations, history }: RestoreInput, node: string): readonly Blocker[] {
  const model = modelInBackup(controlPlane, node, observations, history);
  const own = valueIn(observedNode(observations, node)?.certificates);
  if (model === undefined || own === undefined) return [];
  const issued = (planCertificates(controlPlane, node, observations, history)?.steps ?? [])
    .flatMap((step) => (step.kind === "renewCertificates" ? step.certificates : []))
    .flatMap(({ path, isNew }) => [path, isNew?.kubeconfig]);
  const left = findMissingCertificates(own, model.identity, [model], true).filter(({ path }) => !issued.includes(path));
  if (left.length === 0) return [];
  const [obstacle] = left.flatMap(({ remedy }) => (isSignable(remedy) ? [] : [remedy]));
  const isDeclared = controlPlane.certificates !== undefined;
  const why =
    obstacle?.why ?? (isDeclared ? "the certificate plan has no step for them" : "`certificates` is not declared");
  const fixes = [
    ...(isDeclared ? [] : [advice`set ${configKey("certificates", "{}")}`]),
    ...(obstacle?.needs === "openssl" ? [`install openssl on ${node}`] : []),
    ...(obstacle?.needs === "signature" ? [`put the certificate and the key of that CA on ${node}`] : []),
  ];
  const ways = [...(fixes.length > 0 ? [joinAdvice(fixes, " and ")] : []), `put these files on ${node} yourself`];
  const declare: NextAction = { kind: "edit-declaration", edits: [{ path: ["certificates"], value: {} }] };
  return [
    {
      reason: "restore-new-machine",
      where: node,
      message: `node ${node} has no files in the backup, and cannot be issued ${left.map(({ path }) => path).join(", ")}: ${why}`,
      nextStep: advice`${joinAdvice(ways, ", or ")}; then run the same command again`,
      nextActions: [isDeclared || obstacle ? { kind: "fix-node", node, problem: "certificates" } : declare],
    },
  ];
}

function checkNode(
  { controlPlane, observations, history }: RestoreInput,
  { node, replaced }: NodeFiles,
  files: FinalCertificates,
  apiHosts: readonly string[],
): readonly Blocker[] {
  const observed = observedNode(observations, node);
  const nowSeconds = valueIn(observed?.host)?.timeSeconds;
  if (nowSeconds === undefined) return [];
  const steps = planCertificates(controlPlane, node, observations, history)?.steps ?? [];
  const renewals = steps.flatMap((step) => (step.kind === "renewCertificates" ? step.certificates : []));
  const current = (path: string) => valueIn(observed?.etcd)?.certificates.find((file) => file.path === path);
  const chainAt = (path: string) => readCertificates(files.pems[path] ?? current(path)?.pem ?? "");

  const absence = (path: string): CertificateFault | undefined => {
    const state = path in files.pems ? "unreadable" : current(path)?.state;
    return state === undefined || state === "readable" ? undefined : { kind: state };
  };
  const caFault = (path: string): CertificateFault | undefined => {
    const faults = chainAt(path).map((ca) => checkValidity(factsOf(ca), nowSeconds));
    if (faults.length > 0) return faults.includes(undefined) ? undefined : faults[0];
    return steps.some(({ kind }) => kind === "copyAuthorities") ? undefined : absence(path);
  };
  const leafFault = (path: string, hosts: readonly string[], caPath?: string): CertificateFault | undefined => {
    const renewal = renewals.find((renewed) => renewed.path === path);
    if (renewal !== undefined) return checkNames(renewal.names, hosts);
    const chain = chainAt(path);
    const [certificate] = chain;
    if (certificate === undefined) return absence(path);
    const cas = caPath === undefined ? [] : chainAt(caPath);
    if (cas.length > 0 && !isTrusted(chain, cas)) return { kind: "wrong-issuer" };
    const facts = factsOf(certificate);
    const keyPath = files.pairs[path];
    const keyFault =
      keyPath === undefined
        ? undefined
        : checkKey(certificate, { path: keyPath, publicKey: files.publicKeys[keyPath] ?? "" });
    return checkValidity(facts, nowSeconds) ?? keyFault ?? checkNames(facts.names, hosts);
  };
  const renew =
    controlPlane.certificates === undefined ? advice`set ${configKey("certificates", "{}")} to renew it, ` : "";
  const blockers = (reason: BlockerReason, path: string, fault: CertificateFault | undefined): readonly Blocker[] => {
    if (fault === undefined) return [];
    const texts = aboutNode(node, `with the backup's files, ${describeMemberFault(path, fault)}`);
    const addNames = reason !== "etcd-certificates" && fault.kind === "name-missing";
    const nextStep = advice`${addNames ? advice`add the names to ${configKey("certificates.names")}, ` : renew}choose another backup, or put a valid certificate and key on ${node} and use --files missing`;
    return [{ reason, where: node, ...texts, nextStep }];
  };

  const member = controlPlane.etcd && resolveMember(controlPlane.etcd, node);
  const ofEtcd = member?.certificates.flatMap(({ role, path }) => {
    const urls = { server: [member.clientUrl], peer: [member.peerUrl], ca: [], "peer-ca": [], client: [] }[role];
    const hosts = urls.map((url) => hostOfUrl(url) ?? url);
    const caPath = caFileFor(member.certificates, role)?.path;
    return blockers("etcd-certificates", path, isCaRole(role) ? caFault(path) : leafFault(path, hosts, caPath));
  });
  // etcd is restored without the API server's certificates, so these are refused only if they would replace the node's own.
  const ofApiServer = files.replacedOfApiServer.flatMap((path) =>
    blockers("certificates-not-signable", path, leafFault(path, path === files.servingPath ? apiHosts : [])),
  );
  const ofClients = files.observation.certificates
    .filter(({ holder, path }) => holder !== "file" && replaced.includes(path))
    .filter(({ path }) => !renewals.some((renewed) => renewed.path === path))
    .flatMap((client) => blockers("certificates-not-signable", client.path, checkValidity(client, nowSeconds)));
  return [...(ofEtcd ?? []), ...ofApiServer, ...ofClients];
}

/** Returns the hosts by which clients reach the node's API server. Its current certificate counts if the backup's CA signed it. */
function apiServerHosts(
  { controlPlane, observations }: RestoreInput,
  node: string,
  files: FinalCertificates,
): readonly string[] {
  const pod = controlPlane.nodes[node]?.staticPods["kube-apiserver"];
  const advertised = pod && containerFlag(pod, "--advertise-address");
  const own = valueIn(observedNode(observations, node)?.certificates);
  const serving = own?.certificates.find(({ path }) => path === files.servingPath);
  const ca = own?.authorities.find(({ path }) => path === serving?.authority);
  const finalCas = readCertificates((ca && files.pems[ca.path]) ?? "");
  const isSameCa = finalCas.some((final) => ca?.keyIds?.includes(keyIdOf(final)));
  const names = serving !== undefined && isSameCa ? serving.names.map(hostOfAltName) : [];
  return advertised === undefined || isIP(advertised) === 0 || /^[0.:]+$/.test(advertised)
    ? names
    : [advertised, ...names];
}

/** Returns the observation with the certificates that the probe would find in these files. */
function withFiles(node: NodeObservation, files: FinalCertificates | undefined): NodeObservation {
  if (node.kind !== "observed" || files === undefined) return node;
  const before = valueIn(node.certificates);
  if (before === undefined) return node;
  const after = { ...files.observation, canSign: before.canSign };
  // The operator may have put a CA's key on the node for this restore.
  const unchanged = before.authorities.filter(
    ({ path, keyPath, fingerprints }) =>
      !(path in files.pems) ||
      (keyPath !== undefined &&
        !(keyPath in files.pems) &&
        after.authorities.some((ca) => ca.path === path && ca.fingerprints[0] === fingerprints[0])),
  );
  const written = after.authorities.filter(({ path }) => !unchanged.some((ca) => ca.path === path));
  // The node's own certificates lose their issuer if it is replaced.
  const isReplaced = (ca: ObservedCa) => written.some((other) => other.path === ca.path && !isSameCa(other, ca));
  const kept = before.certificates
    .filter(({ path }) => !(path in files.pems))
    .map((certificate) => {
      const { authority, ...rest } = certificate;
      return before.authorities.some((ca) => ca.path === authority && isReplaced(ca)) ? rest : certificate;
    });
  const certificates = [...after.certificates, ...kept];
  return { ...node, certificates: seen({ ...after, authorities: [...unchanged, ...written], certificates }) };
}
