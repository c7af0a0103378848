// Checks that a node has really moved to its newly declared address. Without this check, a typo would move a healthy control-plane node
// to a wrong address. Also, if a machine is still running at the old address, the change would take away that machine's etcd vote.

import { isIP } from "node:net";
import { type Advice, advice, declarationFile, quorate } from "../../../core/advice";
import { canonicalHost, includesUrl, joinHostPort, parseUrl } from "../../../core/url";
import type { EtcdAssessment } from "../../../etcd/assessment";
import { type ObservedNode, valueIn } from "../../../nodes/observation";
import type { Blocker } from "../../control-plane-plan";
import type { ControlPlaneDeclaration } from "../../declaration";
import { moveOf } from "../certificates/names";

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
export function moveBlockers(
  controlPlane: ControlPlaneDeclaration,
  { node, host }: ObservedNode,
  etcd: EtcdAssessment | undefined,
): readonly Blocker[] {
  const move = checkedMove(controlPlane, node);
  const listed = etcd?.members.find((member) => member.node === node)?.entry?.peerUrls;
  if (move === undefined || includesUrl(listed, controlPlane.etcd?.members[node]?.peerUrl)) return [];
  const refuse = (why: string, nextStep: Advice, reason: Blocker["reason"] = "address-not-changed") => [
    {
      reason,
      where: node,
      message: `node ${node} is declared as moved from ${move.from} to ${move.to}, but ${why}`,
      nextStep,
    },
  ];
  const seen = valueIn(host)?.move;
  if (seen === undefined)
    return refuse(
      "its addresses could not be read",
      advice`make sure that \`ip\` and \`bash\` are installed on the node, then run ${quorate("preview")} again`,
      "observation-unknown",
    );
  if (!seen.hasAddress)
    return refuse(
      "the machine does not have the new address",
      advice`move the machine first; if the new address is wrong, revert it by running ${quorate("readdress", `${node}=${move.from}`)} with the same --stack`,
    );
  if (!seen.isFormerAnswering) return [];
  return refuse(
    `another machine is responding at ${joinHostPort(move.from, move.port)}`,
    advice`power off the old machine; if the move was completed long ago, remove formerPeerUrl from ${declarationFile}`,
  );
}
