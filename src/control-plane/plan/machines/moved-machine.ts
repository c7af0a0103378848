// Checks that a node has really moved to its newly declared address. Without this check, a typo would move a healthy control-plane node
// to a wrong address. Also, if a machine is still running at the old address, the change would take away that machine's etcd vote.

import { isIP } from "node:net";
import { type Advice, advice, declarationFile, quorate } from "../../../core/advice";
import type { Consents } from "../../../core/consent";
import { canonicalHost, includesUrl, joinHostPort, parseUrl } from "../../../core/url";
import type { EtcdAssessment } from "../../../etcd/assessment";
import { type NodeObservation, type ObservedNode, valueIn } from "../../../nodes/observation";
import type { Blocker } from "../../control-plane-plan";
import type { ControlPlaneDeclaration } from "../../declaration";
import { moveOf } from "../certificates/names";
import { presenceAt } from "./missing-members";

/** Returns a node's move to a new IP address, with its former peer port. A move to a hostname is not verified. */
export function checkedMove(controlPlane: ControlPlaneDeclaration, name: string) {
  const move = moveOf(controlPlane, name);
  const port = parseUrl(controlPlane.etcd?.members[name]?.formerPeerUrl ?? "")?.port;
  if (move === undefined || port === undefined || isIP(move.to) === 0) return undefined;
  // The probe compares the addresses with the output of `ip`.
  return { from: canonicalHost(move.from), to: canonicalHost(move.to), port };
}

/**
 * Returns why a declared move is refused. Once etcd lists the new address, the move is no longer checked, because another machine may
 * then be using the old address.
 */
// guard: move-from-silent-address
export function moveBlockers(
  controlPlane: ControlPlaneDeclaration,
  { node, host }: ObservedNode,
  etcd: EtcdAssessment | undefined,
  observations: readonly NodeObservation[],
  consents: Consents,
): readonly Blocker[] {
  const move = checkedMove(controlPlane, node);
  const listed = etcd?.members.find((member) => member.node === node)?.entry?.peerUrls;
  if (move === undefined || includesUrl(listed, controlPlane.etcd?.members[node]?.peerUrl)) return [];
  const refuse = (why: string, nextStep: Advice, reason: Blocker["reason"] = "address-not-changed") => ({
    reason,
    where: node,
    message: `node ${node} is declared as moved from ${move.from} to ${move.to}, but ${why}`,
    nextStep,
  });
  const seen = valueIn(host)?.move;
  const presence = presenceAt([controlPlane.etcd?.members[node]?.formerPeerUrl ?? ""], observations);
  if (seen?.hasAddress === false) {
    const revert = quorate("readdress", `${node}=${move.from}`);
    const nextStep = advice`move the machine first; if the new address is wrong, revert it by running ${revert} with the same --stack`;
    return [refuse("the machine does not have the new address", nextStep)];
  }
  if (seen === undefined || presence === undefined) {
    const nextStep = advice`make sure that \`ip\` is installed on the node, then run ${quorate("preview")} again`;
    return [refuse("its addresses could not be checked", nextStep, "observation-unknown")];
  }
  if (presence === "absent") return [];
  if (presence === "etcd") {
    const nextStep = advice`power off the old machine; if the move was completed long ago, remove formerPeerUrl from ${declarationFile}`;
    return [refuse(`another machine is responding at ${joinHostPort(move.from, move.port)}`, nextStep)];
  }
  const isTaken = presence === "up";
  const refusal = isTaken
    ? refuse(
        `a machine is running at ${move.from}`,
        "power it off, unless it is an unrelated machine that has taken over the address",
      )
    : refuse(
        `it is unknown whether the old machine is gone: ${move.from} is silent, as it would be behind a firewall`,
        "make sure that no copy of the node has that address",
      );
  const summary = isTaken
    ? `move the member, because the machine at ${move.from} is an unrelated one`
    : `move the member, because no copy of ${node} is left at ${move.from}`;
  const blocker = consents.ask(refusal, { kind: "former-address", where: node, facts: { ...move, isTaken }, summary });
  return blocker === undefined ? [] : [blocker];
}
