// A declared change of address is held to what the machine shows. A typing error would take a healthy master off its address, and a machine
// that runs on at the old one would lose its vote.

import { isIP } from "node:net";
import type { EtcdAssessment } from "../../etcd/assessment";
import { type ObservedNode, valueIn } from "../../nodes/observation";
import type { Blocker } from "../control-plane-plan";
import type { ControlPlaneDeclaration } from "../declaration";
import { moveOf } from "./certificate-names";

/** The move of a node from one IP address to another, with the former port of its peers. Names are not compared. */
export function checkedMove(controlPlane: ControlPlaneDeclaration, name: string) {
  const move = moveOf(controlPlane, name);
  const port = /:(\d+)$/.exec(controlPlane.etcd?.members[name]?.formerPeerUrl ?? "")?.[1];
  return move !== undefined && port !== undefined && isIP(move.to) > 0 ? { ...move, port } : undefined;
}

/** Why a declared move is not followed. Nothing once etcd lists the member at its new address: the old one may be another's by then. */
export function moveBlockers(
  controlPlane: ControlPlaneDeclaration,
  { node, host }: ObservedNode,
  etcd: EtcdAssessment | undefined,
): readonly Blocker[] {
  const move = checkedMove(controlPlane, node);
  const listed = etcd?.members.find((member) => member.node === node)?.entry?.peerUrls;
  if (move === undefined || listed?.some((url) => url === controlPlane.etcd?.members[node]?.peerUrl)) return [];
  const refuse = (why: string, nextStep: string, reason: Blocker["reason"] = "address-not-changed") => [
    {
      reason,
      where: node,
      message: `node ${node} is declared to have moved from ${move.from} to ${move.to}, and ${why}`,
      nextStep,
    },
  ];
  const seen = valueIn(host)?.move;
  if (seen === undefined)
    return refuse(
      "its addresses could not be seen",
      "see that it has `ip` and `bash`, then look again",
      "observation-unknown",
    );
  if (!seen.hasAddress)
    return refuse(
      "the machine does not have that address",
      `move the machine first; or take a wrong address back by \`quorate readdress ${node}=${move.from}\` with this --stack`,
    );
  if (!seen.isFormerAnswering) return [];
  return refuse(
    `another machine answers at ${move.from}:${move.port}`,
    "switch the old machine off; if the move was finished long ago, take formerPeerUrl out of the stack's file",
  );
}
