// `quorate readdress NODE=ADDRESS`: updates a node's address in the stack config file. It does not contact or change any node.

import { isIP } from "node:net";
import type { Command } from "commander";
import { advice, bareKey, declarationFile, quorate, stackKey } from "../../core/advice";
import { inputError } from "../../core/errors";
import { isJsonList, isJsonObject, type JsonValue, objectAt, parsedJson, stringsAt, textAt } from "../../core/json";
import type { PathPart } from "../../core/property-path";
import { quoteWord } from "../../core/quote";
import { hostOfUrl, includesHost, isSameHost, replaceHost, withoutBrackets } from "../../core/url";
import { withMovedNode } from "../../nodes/files/tree/change-nodes";
import type { FileTree } from "../../nodes/files/tree/tree";
import type { Settings } from "../../project/members/program-settings";
import type { DeclarationEdit } from "../../project/members/stack-edit";
import { type CommandContext, type LocationOptions, runCommand, withLocation } from "../context";
import { editDeclaration } from "../members/edit-declaration";

interface Move {
  readonly node: string;
  readonly address: string;
}

interface MadeMove extends Move {
  readonly old: string;
}

interface Change {
  readonly place: string;
  readonly from: string;
  readonly to: string;
}

/** Adds `readdress` to the program. */
export function register(program: Command, context: CommandContext): void {
  withLocation(
    program
      .command("readdress")
      .argument("<node=address...>", "each node's name and new IP address")
      .description("declare new IP addresses for nodes; the next `up` reconfigures them"),
  )
    .option("--no-files", "do not replace the addresses in the declared files")
    .option("-j, --json", "print the result as JSON")
    .addHelpText("after", "\nExample:\n  quorate readdress -s prod cp-1=10.0.0.21")
    .action(
      (moves: readonly string[], options: LocationOptions & { readonly json?: boolean; readonly files: boolean }) =>
        runCommand(context, async () => {
          const asked = moves.map(parseMove);
          const made: MadeMove[] = [];
          const change = (before: FileTree) =>
            made.reduce((tree, { node, old, address }) => withMovedNode(tree, node, old, address), before);
          return editDeclaration(context, options, {
            nodes: asked.map(({ node }) => node),
            files: options.files ? { readsSecrets: true, change } : undefined,
            unchanged: "these addresses are already declared; nothing was changed",
            inProgram: "replace the old addresses in the nodes' `values`, files and pods too",
            edit: (settings, { name }) =>
              describe(
                asked.flatMap((move) => declareMove(settings, move, made)),
                name,
              ),
          });
        }),
    );
}

function parseMove(text: string): Move {
  const [, node = "", host = ""] = /^([^=]+)=(.+)$/.exec(text) ?? [];
  const address = withoutBrackets(host);
  if (isIP(address) > 0) return { node, address };
  throw inputError(`invalid argument ${JSON.stringify(text)}: must be <node>=<IP address>`, {
    hint: "use a value such as cp-1=10.0.0.21",
  });
}

/** Replaces the old address with the new one throughout the node's declaration, and adds the move to `made`. */
function declareMove(config: Settings, { node, address }: Move, made: MadeMove[]): readonly Change[] {
  const read = (key: string, path: readonly PathPart[]) => {
    const found = config.find(key, undefined, path);
    return found === undefined ? undefined : ((parsedJson(found.value) ?? found.value) as JsonValue);
  };
  const places = [
    ["quorate:nodes", [node]],
    ["quorate:etcd", ["members", node]],
  ] as const;
  const [own, member] = places.map(([key, path]) => read(key, path));
  if (own === undefined)
    throw inputError(`node ${node} is not declared in the stack`, {
      hint: advice`use a name from ${bareKey("nodes")}; if they come from an inventory or fleet.yaml, change the address there`,
    });
  const peerUrl = textAt(member, "peerUrl");
  const known = addressesOf(own, member);
  const old = known.find((candidate) => isIP(candidate) === isIP(address)) ?? known[0];
  if (old === undefined)
    throw inputError(`the stack does not declare the current IP address of ${node}`, {
      hint: advice`if it has only DNS names, point them to the new address; otherwise set ${stackKey(`nodes.${node}.values.address`)} and the URLs of its etcd member manually`,
    });
  if (isSameHost(old, address)) return [];
  if (isIP(old) !== isIP(address))
    throw inputError(`${old} and ${address} are in different address families`, {
      hint: advice`edit ${declarationFile} and the manifests manually, because URLs and flags must change too`,
    });
  const [formerOwner] =
    Object.entries(objectAt(read("quorate:etcd", []), "members")).find(
      ([name, other]) => name !== node && isSameHost(hostOfUrl(textAt(other, "formerPeerUrl") ?? ""), address),
    ) ?? [];
  if (formerOwner !== undefined)
    throw inputError(`${address} is declared as the former address of ${formerOwner}`, {
      hint: advice`after ${quorate("up")} has finished that move, remove formerPeerUrl of ${formerOwner} from ${declarationFile}`,
    });
  const [owner] =
    Object.entries(objectAt(read("quorate:nodes", []))).find(
      ([name, other]) =>
        name !== node && includesHost(addressesOf(other, read("quorate:etcd", ["members", name])), address),
    ) ?? [];
  if (owner !== undefined)
    throw inputError(`${address} is already the address of ${owner}`, {
      hint: "to swap the addresses of two nodes, move one node at a time and use a temporary third address",
    });
  made.push({ node, old, address });
  const changes = places.flatMap(([key, path], index) =>
    stringsIn(index === 0 ? own : member).flatMap(([inner, from]) => {
      const to = replaceHost(from, old, address);
      if (to === from || inner[0] === "formerPeerUrl") return [];
      config.set(key, to, undefined, [...path, ...inner]);
      return [{ place: [key, ...path, ...inner].join("."), from, to }];
    }),
  );
  if (peerUrl === undefined || !isSameHost(hostOfUrl(peerUrl), old)) return changes;
  // Declare the old peer URL as formerPeerUrl, which is the operator's confirmation of the move. `up` never assumes a move by itself,
  // because a member that etcd lists at another address may still be running there.
  const former = ["members", node, "formerPeerUrl"];
  const from = textAt(member, "formerPeerUrl") ?? "";
  config.set("quorate:etcd", peerUrl, undefined, former);
  return [...changes, { place: ["quorate:etcd", ...former].join("."), from, to: peerUrl }];
}

/** Returns a node's declared IP addresses, the main one first. The ssh host counts only for a member that has only DNS names. */
function addressesOf(node: JsonValue | undefined, member: JsonValue | undefined): readonly string[] {
  const urls = [textAt(member, "peerUrl"), ...(stringsAt(member, "otherPeerUrls") ?? []), textAt(member, "clientUrl")];
  const isAddress = (host: string | undefined): host is string => host !== undefined && isIP(host) !== 0;
  const addresses = [textAt(node, "values", "address"), ...urls.map((url) => hostOfUrl(url ?? ""))].filter(isAddress);
  return addresses.length > 0 || member === undefined ? addresses : [textAt(node, "access", "host")].filter(isAddress);
}

/** Returns every string in a JSON value, with its path. */
function stringsIn(value: JsonValue | undefined): readonly (readonly [readonly PathPart[], string])[] {
  if (typeof value === "string") return [[[], value]];
  const members = isJsonList(value) ? value.map((item, index) => [index, item] as const) : Object.entries(value ?? {});
  if (!isJsonObject(value) && !isJsonList(value)) return [];
  return members.flatMap(([part, item]) => stringsIn(item).map(([path, text]) => [[part, ...path], text] as const));
}

function describe(changes: readonly Change[], stack: string): DeclarationEdit {
  const former = changes.filter(({ place }) => /\.formerPeerUrl$/.test(place)).map(({ to }) => hostOfUrl(to));
  const lines = changes.map(({ place, from, to }) => `${place}: ${from === "" ? "" : `${from} -> `}${to}`);
  const nextSteps = [
    ...(former.length === 0
      ? []
      : [
          `make sure that no machine still responds at ${former.join(" or ")}: a second copy of a member would also vote`,
        ]),
    ...(changes.some(({ place }) => place.includes(".otherPeerUrls."))
      ? ["put the new addresses of `otherPeerUrls` into etcd's manifests or settings, and into its certificates"]
      : []),
    "point DNS names and load balancers to the new addresses",
    "run `quorate trust` for each new address",
    `run \`quorate preview --stack ${quoteWord(stack)}\``,
  ];
  return { changes, lines, nextSteps };
}
