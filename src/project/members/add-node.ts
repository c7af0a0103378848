// `quorate add-node NODE=ADDRESS...`: declares new nodes with the access, values, manifests and etcd settings of an existing one.

import * as fs from "node:fs";
import { isIP } from "node:net";
import * as path from "node:path";
import { accessLike } from "../../control-plane/change-members";
import { advice, quorate } from "../../core/advice";
import { inputError } from "../../core/errors";
import { type JsonObject, mapStrings, objectAt, textAt } from "../../core/json";
import { quoteWord } from "../../core/quote";
import { hostOfUrl, replaceHost, withoutBrackets } from "../../core/url";
import { adaptToNode, addMemberLike, type NewNode, pairHosts } from "../../etcd/change-members";
import { isMemberName } from "../../etcd/declared-fields";
import { etcdRunnerKinds } from "../../etcd/runners";
import { accessSchema } from "../../nodes/declaration";
import { readManifestText } from "../../nodes/declared-manifest";
import { objectName } from "../../nodes/names";
import { isBoshInstance } from "./retire";
import type { StackEdit } from "./stack-edit";

export interface AddOptions {
  readonly like?: string;
}

/** Adds the nodes to the stack config file. Returns the operator's next steps. */
export function addNodes(edit: StackEdit, args: readonly string[], options: AddOptions): readonly string[] {
  const { members, runner } = edit.etcd();
  const like = options.like ?? Object.keys(members).sort()[0] ?? "";
  const added = args.map((arg) => parseNode(arg, like));
  const hosts = added.map((node) => addOne(edit, node));
  const { isPod, installing } = etcdRunnerKinds[runner.kind];
  // A new kubeadm node only gets its keys and kubelet configuration if certificates are declared.
  if (isPod && edit.read("certificates") === undefined) edit.add("certificates", [], {});
  const names = added.map(({ node }) => node).join(", ");
  return [
    `prepare ${names}: ${installing}`,
    ...hosts
      .filter((host) => host !== undefined)
      .map((host) => `accept its host key: \`quorate trust ${quoteWord(host)}\``),
    ...(isPod && added.some(({ otherHosts = [] }) => otherHosts.length > 0)
      ? [`check that etcd's manifest and certificates for ${names} have each of the addresses`]
      : []),
    `add ${names} to the API server load balancer`,
    ...(edit.read("files") === undefined
      ? []
      : [`after \`up\`, declare the files of ${names}: \`quorate capture --update\``]),
  ];
}

function parseNode(text: string, like: string): NewNode {
  const [, node = "", hosts = ""] = /^([^=]+)=(.+)$/.exec(text) ?? [];
  const [address = "", ...otherHosts] = hosts.split(",").map(withoutBrackets);
  const areHosts = otherHosts.every((host) => isIP(host) > 0 || isMemberName(host));
  if (objectName.safeParse(node).success && isIP(address) > 0 && areHosts) return { node, address, like, otherHosts };
  throw inputError(`invalid argument ${JSON.stringify(text)}: must be <node>=<address>`, {
    hint: "use a lower-case host name and an IP address, for example cp-3=10.0.0.13",
  });
}

/** Declares one node. Returns the host that ssh connects to. */
function addOne(edit: StackEdit, added: NewNode): string | undefined {
  const { node, address, like } = added;
  const before = edit.etcd();
  const peer = objectAt(edit.read("nodes", like));
  const copied = before.members[like];
  const likeAddress = textAt(peer, "values", "address") ?? hostOfUrl(copied?.peerUrl ?? "");
  const { state: _state, ...member } = addMemberLike(before, added, likeAddress).members[node] ?? {};
  if (edit.read("nodes", node) !== undefined) throw inputError(`${node} is already in quorate:nodes`);
  if (isBoshInstance(peer))
    throw inputError(`${like} is a BOSH instance, and only the director can create new instances`, {
      hint: advice`raise the instance count of its group and run \`bosh deploy\` (TKGI: change the plan and upgrade the cluster), then run ${quorate("capture", "--force")}`,
    });
  const peerAccess = accessSchema.safeParse(peer.access);
  if (!peerAccess.success)
    throw inputError(`quorate:nodes.${like}.access is missing or invalid, so ${node} cannot copy it`, {
      hint: "if the nodes come from an inventory or fleet.yaml, edit that file instead",
    });
  const family = isIP(likeAddress ?? "");
  if (family > 0 && family !== isIP(address))
    throw inputError(`${address} is not in the same IP family as ${like}'s address ${likeAddress}`);
  const access = accessLike(peerAccess.data, added);
  const pairs = copied === undefined ? [] : pairHosts(copied, added, likeAddress);
  const adapt = (text: string) =>
    adaptToNode(
      pairs.reduce((result, { from, to }) => replaceHost(result, from, to), text),
      added,
      undefined,
    );
  edit.add("nodes", [node], { ...(mapStrings(peer, adapt) as JsonObject), access });
  edit.add("etcd", ["members", node], member);
  copyManifests(edit, added, adapt);
  return access.kind === "ssh" ? access.host : undefined;
}

/**
 * Copies the manifests that are specific to the `--like` node. They are copied as text, to keep comments and placeholders. Never
 * overwrites a file.
 */
function copyManifests(edit: StackEdit, added: NewNode, adapt: (text: string) => string): void {
  const directory = path.resolve(edit.programDirectory, textAt(edit.read("manifests")) ?? "manifests");
  const source = path.join(directory, added.like);
  if (!fs.existsSync(source)) return;
  for (const name of fs.readdirSync(source).sort()) {
    const target = path.join(directory, added.node, name);
    if (!/\.ya?ml$/.test(name) || fs.existsSync(target)) continue;
    edit.addFile(target, adapt(readManifestText(path.join(source, name))));
  }
}
