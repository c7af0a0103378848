// Detects an API server that cannot become ready, because a flag turns off an API that it reads itself.

import { recentErrors } from "../../nodes/api/failures";
import type { Cause } from "../cause";
import { firstMatch } from "../log-search";

/** Source: apimachinery pkg/api/errors. The resource is followed by its group, except in the core group. */
const notServed = /could not find the requested resource \(\w+ (\w+)(?:\.([\w.]+))?\)/;

export const apiDisabled: Cause = {
  code: "api-disabled",
  explanation: {
    meaning: "The API server cannot start or become ready, because it does not serve an API that it needs itself.",
    cause: "`--runtime-config` turns off that API's group, or all groups.",
    act: "Remove the entry from `--runtime-config`.",
  },
  find: (node) => {
    const server = node.server("kube-apiserver");
    if (server === undefined) return [];
    const logged = recentErrors(node.seen, server.name).map(({ text }) => text);
    const found = firstMatch([...server.ownErrors, ...logged], notServed);
    if (found === undefined) return [];
    const [, resource, group = "v1"] = found.match;
    const entries = server.args
      .flatMap((word) => /^--runtime-config=(.*)$/.exec(word)?.[1]?.split(",") ?? [])
      .filter((entry) => entry.endsWith("=false") && [group, "api"].includes(entry.split(/[/=]/)[0] ?? ""))
      .filter((entry) => !/alpha|beta/.test(entry));
    if (entries.length === 0) return [];
    return [
      {
        about: server.name,
        cause: `--runtime-config turns off ${resource}, which kube-apiserver needs itself`,
        blames: entries.map((entry) => ({ settings: ["--runtime-config"], value: entry.replace(/=.*/, "") })),
        evidence: found.line,
        nextStep: `remove ${entries.join(" and ")} from --runtime-config in ${server.fileName}`,
      },
    ];
  },
};
