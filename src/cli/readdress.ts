// `quorate readdress NODE=ADDRESS`: writes into a stack's file that a machine has another address. No node is asked and none is changed.

import { isIP } from "node:net";
import type { Command } from "commander";
import { inputError } from "../core/errors";
import { isJsonList, isJsonObject, type JsonValue, objectAt, parsedJson, textAt } from "../core/json";
import { quoteWord } from "../core/quote";
import { addressPattern, hostOfUrl } from "../core/url";
import type { PathPart } from "../engine/property-path";
import { findStack } from "../engine/stack";
import { StackConfig } from "../engine/stack-config";
import { type CommandContext, type LocationOptions, locate, runCommand, withLocation } from "./context";

interface Move {
  readonly node: string;
  readonly address: string;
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
      .command("readdress <node=address...>")
      .description("declare that machines have other addresses than before; the next up puts the nodes right"),
  )
    .option("-j, --json", "print JSON")
    .addHelpText("after", "\nExample:\n  quorate readdress -s prod cp-1=10.0.0.21")
    .action((moves: readonly string[], options: LocationOptions & { readonly json?: boolean }) =>
      runCommand(context, async () => {
        const { project, name } = findStack(locate(context, options));
        const asked = moves.map(parseMove);
        const changes = await StackConfig.change(project, name, async (config) => {
          const made = asked.flatMap((move) => declareMove(config, move));
          if (made.length > 0) config.write();
          return made;
        });
        const former = changes.filter(({ place }) => /\.formerPeerUrl$/.test(place)).map(({ to }) => hostOfUrl(to));
        const text = options.json === true ? `${JSON.stringify({ changes })}\n` : describe(changes, former, name);
        context.stdout.write(text);
      }),
    );
}

function parseMove(text: string): Move {
  const [, node = "", address = ""] = /^([^=]+)=(.+)$/.exec(text) ?? [];
  if (isIP(address) > 0) return { node, address };
  throw inputError(`${JSON.stringify(text)} is not <node>=<address>`, { hint: "for example cp-1=10.0.0.21" });
}

/** Puts the new address in place of the old one in all that is declared of the node. */
function declareMove(config: StackConfig, { node, address }: Move): readonly Change[] {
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
    throw inputError(`the stack declares no node ${node}`, {
      hint: "`quorate config get quorate:nodes` shows them; nodes of an inventory or of fleet.yaml get their addresses there",
    });
  const peerUrl = textAt(member, "peerUrl");
  const old = textAt(own, "values", "address") ?? hostOfUrl(peerUrl ?? "");
  if (old === undefined || isIP(old) === 0)
    throw inputError(`the stack does not say which address ${node} has now`, {
      hint: `set quorate:nodes.${node}.values.address and the URLs of its member of etcd by hand`,
    });
  if (old === address) return [];
  if (isIP(old) !== isIP(address))
    throw inputError(`${old} and ${address} are addresses of different families`, {
      hint: "that changes URLs and flags too: edit the stack's file and the manifests",
    });
  const [leaver] =
    Object.entries(objectAt(read("quorate:etcd", []), "members")).find(
      ([name, one]) => name !== node && hostOfUrl(textAt(one, "formerPeerUrl") ?? "") === address,
    ) ?? [];
  if (leaver !== undefined)
    throw inputError(`${address} is declared as the former address of ${leaver}`, {
      hint: `once an up has finished that move, take formerPeerUrl of ${leaver} out of the stack's file`,
    });
  const owner = addressesIn(read("quorate:nodes", []), read("quorate:etcd", ["members"])).get(address);
  if (owner !== undefined && owner !== node)
    throw inputError(`${address} is the address of ${owner}`, {
      hint: "two machines that change places go by a third address, one after the other",
    });
  const pattern = addressPattern(old);
  const changes = places.flatMap(([key, path], index) =>
    textsIn(index === 0 ? own : member).flatMap(([inner, from]) => {
      const to = from.replace(pattern, address);
      if (to === from || inner[0] === "formerPeerUrl") return [];
      config.set(key, to, undefined, [...path, ...inner]);
      return [{ place: [key, ...path, ...inner].join("."), from, to }];
    }),
  );
  if (peerUrl === undefined || peerUrl.search(pattern) < 0) return changes;
  // Only people can say it: a member that is listed elsewhere than it is declared may run there.
  const former = ["members", node, "formerPeerUrl"];
  const from = textAt(member, "formerPeerUrl") ?? "";
  config.set("quorate:etcd", peerUrl, undefined, former);
  return [...changes, { place: ["quorate:etcd", ...former].join("."), from, to: peerUrl }];
}

/** Address -> the node that is declared to have it. */
function addressesIn(nodes: JsonValue | undefined, members: JsonValue | undefined): ReadonlyMap<string, string> {
  const found = Object.entries(isJsonObject(nodes) ? nodes : {}).flatMap(([name, node]) => {
    const url = textAt(members, name, "peerUrl") ?? "";
    return [textAt(node, "values", "address"), hostOfUrl(url)].map((one) => [one ?? "", name] as const);
  });
  return new Map(found);
}

/** Every text of a value, with where in it that is. */
function textsIn(value: JsonValue | undefined): readonly (readonly [readonly PathPart[], string])[] {
  if (typeof value === "string") return [[[], value]];
  const members = isJsonList(value) ? value.map((one, index) => [index, one] as const) : Object.entries(value ?? {});
  if (!isJsonObject(value) && !isJsonList(value)) return [];
  return members.flatMap(([part, one]) => textsIn(one).map(([path, text]) => [[part, ...path], text] as const));
}

function describe(changes: readonly Change[], former: readonly (string | undefined)[], stack: string): string {
  if (changes.length === 0) return "these addresses are declared already: nothing was changed\n";
  const lines = changes.map(({ place, from, to }) => `  ${place}: ${from === "" ? "" : `${from} -> `}${to}`);
  const next = [
    ...(former.length === 0
      ? []
      : [`make sure that no machine answers at ${former.join(" or ")} any more: a second copy of a member would vote`]),
    "let names and load balancers lead to the new addresses",
    "accept the host keys there by `quorate trust`, and declare the same addresses in the stack of your backups",
    `look: \`quorate preview --stack ${quoteWord(stack)}\``,
  ];
  return [...lines, "", "Next:", ...next.map((line, index) => `  ${index + 1}. ${line}`), ""].join("\n");
}
