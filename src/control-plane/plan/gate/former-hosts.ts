// The hazard of a declaration that is older than a change of etcd's members, as after a recovery with kubespray. It would write a
// former member back into manifests, files and certificates that work without it.

import { replaceWord } from "../../../certificates/plan/missing";
import { checkValidity, hostOfAltName } from "../../../certificates/rules";
import { advice, commandFor } from "../../../core/advice";
import type { Disturbance } from "../../../core/disturbance";
import type { Hazard } from "../../../core/gate";
import { hostOfUrl } from "../../../core/url";
import type { EtcdAssessment } from "../../../etcd/assessment";
import { viewOf } from "../../../etcd/plan/assess/views";
import { findMembership, type KnownMembership } from "../../../etcd/plan/assess/voters";
import { observedFile } from "../../../nodes/files/readers";
import { type ObservedNode, observedNode, valueIn } from "../../../nodes/observation";
import { manifestOf } from "../../../nodes/plan/drift";
import { findIdleReader } from "../../../nodes/plan/failing-readers";
import { isPodStable } from "../../../nodes/plan/pod-stability";
import type { Blocker, Plan } from "../../control-plane-plan";
import type { ControlPlaneDeclaration } from "../../declaration";
import type { Step } from "../../step";
import type { PassFacts } from "../facts";
import { noHistory } from "../propose/etcd";

export function formerHostHazards(
  { etcd }: Plan,
  { controlPlane, observations, readHistory }: PassFacts,
): (disturbance: Disturbance, step: Step) => readonly Hazard<Blocker>[] {
  const logged = () =>
    controlPlane.etcd &&
    findMembership(controlPlane.etcd, observations.map(viewOf), readHistory?.() ?? noHistory).members;
  const entries = etcd?.assessment.quorum?.members ?? logged();
  const former = findFormerHosts(controlPlane, etcd?.assessment, entries);
  const members = entries?.map(({ id }) => id).sort() ?? [];
  return (_disturbance, step) => {
    const node = observedNode(observations, step.node);
    if (node === undefined || former.length === 0) return [];
    // A node that answers may be moving to its declared address.
    const own = [step.node, hostOfUrl(controlPlane.etcd?.members[step.node]?.peerUrl ?? "")];
    const returning = ({ live, written }: Rewrite) =>
      former.filter((host) => !own.includes(host) && names(written, host) && !names(live, host));
    const rewrite = rewritesOf(step, node, controlPlane).find((candidate) => returning(candidate).length > 0);
    // guard: write-former-host
    if (rewrite !== undefined) return [hazardOf(step.node, rewrite, returning(rewrite), members)];
    return [];
  };
}

function hazardOf(
  where: string,
  { subject, changedAt }: Rewrite,
  hosts: readonly string[],
  members: readonly string[],
): Hazard<Blocker> {
  const summary = `add ${hosts.join(", ")} to ${subject}`;
  return {
    risk: { kind: "former-host", where, facts: { subject, hosts, members, changedAt }, summary },
    refusal: {
      reason: "former-host-declared",
      where,
      message: `node ${where}: refusing to ${summary}: it works as it is, and etcd has no member on that host`,
      nextStep: advice`run ${commandFor({ kind: "update-declaration" })} to declare what the nodes have now`,
    },
  };
}

/** Returns the names and addresses of the nodes that etcd does not list, and that are retired, unreachable or replaced. */
function findFormerHosts(
  { etcd }: ControlPlaneDeclaration,
  assessment: EtcdAssessment | undefined,
  entries: KnownMembership["members"] = assessment?.quorum?.members,
): readonly string[] {
  if (etcd === undefined || assessment === undefined || entries === undefined) return [];
  const { members, strays } = assessment;
  const listed = entries.flatMap(({ peerUrls }) => peerUrls.map(hostOfUrl));
  const hasLeft = (name: string): boolean => {
    const member = members.find(({ node }) => node === name);
    if (member === undefined || member.state === "unreachable" || member.state === "moved") return true;
    return member.entry === undefined && strays.length > 0;
  };
  return Object.entries({ ...etcd.retired, ...etcd.members })
    .filter(([name, { peerUrl }]) => hasLeft(name) && !listed.includes(hostOfUrl(peerUrl)))
    .filter(([name]) => !listed.includes(hostOfUrl(etcd.members[name]?.formerPeerUrl ?? "")))
    .flatMap(([name, { peerUrl }]) => [name, hostOfUrl(peerUrl) ?? []].flat());
}

interface Rewrite {
  readonly subject: string;
  readonly changedAt: number | undefined;
  readonly live: string;
  readonly written: string;
}

/** Returns the working content that the step replaces. */
function rewritesOf(step: Step, node: ObservedNode, { nodes }: ControlPlaneDeclaration): readonly Rewrite[] {
  if (step.kind === "writeManifest") {
    const file = manifestOf(node, step.pod);
    if (file?.content.kind !== "pod" || !isPodStable(node, step.pod, file.fileName)) return [];
    return [
      {
        subject: file.fileName,
        changedAt: file.modifiedAtSeconds,
        live: JSON.stringify(file.content.pod),
        written: JSON.stringify(step.manifest),
      },
    ];
  }
  if (step.kind === "writeFile" && step.source.kind === "text") {
    const { text: live, changedAtSeconds: changedAt } = observedFile(node, step.path) ?? {};
    const declared = nodes[node.node]?.files?.[step.path];
    if (!live || declared === undefined || findIdleReader(node, declared) !== undefined) return [];
    return [{ subject: step.path, changedAt, live, written: step.source.text }];
  }
  if (step.kind !== "renewCertificates") return [];
  const nowSeconds = valueIn(node.host)?.timeSeconds ?? 0;
  return step.certificates.flatMap(({ path, names: written }) => {
    const live = valueIn(node.certificates)?.certificates.find((file) => file.path === path);
    if (live?.authority === undefined || live.isPair === false || checkValidity(live, nowSeconds) !== undefined)
      return [];
    return [
      {
        subject: path,
        changedAt: live.notBeforeSeconds,
        live: live.names.map(hostOfAltName).join(" "),
        written: written.map(hostOfAltName).join(" "),
      },
    ];
  });
}

function names(text: string, host: string): boolean {
  return replaceWord(text, host, "") !== text;
}
