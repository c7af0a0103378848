// Edits a control plane declaration to retire or add a node, and builds the declaration used to reach retired nodes.

import { advice, quorate } from "../core/advice";
import { inputError } from "../core/errors";
import { memoized } from "../core/memoized";
import { hostOfUrl } from "../core/url";
import { adaptToNode, addMemberLike, type ListedMember, type NewNode, retireMember } from "../etcd/change-members";
import type { EtcdDeclaration } from "../etcd/declaration";
import { withRetiredMembers } from "../etcd/retired";
import { type AccessDeclaration, nodeSchema } from "../nodes/declaration";
import type { ControlPlaneDeclaration } from "./declaration";

/**
 * Moves a node out of `nodes` and `etcd.members` into `etcd.retired`. To retire an etcd member that is not in the declaration, pass
 * its entry from etcd's member list as `listed`.
 * @throws RecoveryError "input" for an unknown node and for the last member.
 */
export function retireNode(
  controlPlane: ControlPlaneDeclaration,
  node: string,
  listed?: ListedMember,
): ControlPlaneDeclaration {
  const { [node]: retired, ...nodes } = controlPlane.nodes;
  const etcd = retireMember(requireEtcd(controlPlane), node, { access: retired?.access, listed });
  return { ...controlPlane, nodes, etcd };
}

/**
 * Adds a node with the same pods, services and etcd settings as an existing node.
 * @throws RecoveryError "input" if the name or address is in use, or the node to copy is not a member.
 */
export function addNodeLike(controlPlane: ControlPlaneDeclaration, added: NewNode): ControlPlaneDeclaration {
  const before = requireEtcd(controlPlane);
  const etcd = addMemberLike(before, added);
  const peer = controlPlane.nodes[added.like];
  if (peer === undefined) throw inputError(`${added.like} is not a declared node`);
  if (Object.hasOwn(controlPlane.nodes, added.node)) throw inputError(`${added.node} is already declared`);
  const staticPods = adaptToNode(peer.staticPods, added, hostOfUrl(before.members[added.like]?.peerUrl ?? ""));
  const node = { ...peer, access: accessLike(peer.access, added), staticPods };
  return { ...controlPlane, nodes: { ...controlPlane.nodes, [added.node]: node }, etcd };
}

/**
 * Returns a new node's access settings: a copy of an existing node's, without the host key. If the existing node is reached by its
 * node name, so is the new node. Otherwise the new node is reached by its address.
 */
export function accessLike(access: AccessDeclaration, { node, address, like }: NewNode): AccessDeclaration {
  if (access.kind === "simulated") return access;
  if (access.kind !== "ssh") return { kind: "ssh", host: address };
  const { hostKey: _ofPeer, ...shared } = access;
  return { ...shared, host: access.host === like ? node : address };
}

/**
 * Returns the declaration that is used to connect to nodes and probe them. Every retired node that still has `access` is added back to
 * `nodes`, without pods or services. Planners use the original declaration.
 */
export const withRetiredNodes = memoized((controlPlane: ControlPlaneDeclaration): ControlPlaneDeclaration => {
  const { etcd } = controlPlane;
  const retired = Object.entries(etcd?.retired ?? {})
    .filter(([, { access }]) => access !== undefined)
    .map(([node, { access }]) => [node, nodeSchema.parse({ access })] as const);
  if (etcd === undefined || retired.length === 0) return controlPlane;
  const nodes = { ...Object.fromEntries(retired), ...controlPlane.nodes };
  return { ...controlPlane, nodes, etcd: withRetiredMembers(etcd) };
});

function requireEtcd({ etcd }: ControlPlaneDeclaration): EtcdDeclaration {
  if (etcd !== undefined) return etcd;
  throw inputError("cannot change etcd members: etcd is not declared", {
    hint: advice`run ${quorate("capture")} to declare it`,
  });
}
