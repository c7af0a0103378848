// Finds the files that a server reads when it starts, and that are gone or would not outlast a reboot.

import type { Finding } from "../../core/finding";
import { objectsAt, textAt } from "../../core/json";
import { inputArguments } from "../../nodes/files/inputs";
import type { NodeFacts, ServerFacts } from "../node-facts";
import { risk } from "./risk";

const clearedAtBoot = /^\/(run|var\/run|tmp|dev\/shm)\//;

export function checkFiles(node: NodeFacts): readonly Finding[] {
  return node.servers.flatMap((server) =>
    inputsOf(node, server).flatMap((path) => {
      const { name, fileName } = server;
      const kind = node.file(path)?.kind;
      if (kind === "missing" || kind === "dangling") {
        const nextStep = `restore ${path} from a backup or another node, or fix the path in ${fileName}; do not restart ${name} before that`;
        return risk("file-gone", node.node, `${name} needs ${path} at its next start, but it does not exist`, {
          about: name,
          path,
          nextStep,
        });
      }
      if (!clearedAtBoot.test(path)) return [];
      return risk("file-not-persistent", node.node, `${name} needs ${path}, which a reboot may delete`, {
        about: name,
        path,
        nextStep: `keep it in a persistent directory and change the path in ${fileName}, unless a unit recreates it at boot`,
      });
    }),
  );
}

/** Returns the paths on the host. */
function inputsOf(node: NodeFacts, server: ServerFacts): readonly string[] {
  const directories = server.args.flatMap((word) => /^--(?:data|wal)-dir=(\/\S+)$/.exec(word)?.[1] ?? []);
  const inFlags = [...inputArguments(server.args), ...directories].flatMap((path) => server.onHost(path) ?? []);
  const mounted = objectsAt(node.pod(server.name)?.pod, "spec", "volumes")
    .filter((volume) => ["File", "Directory"].includes(textAt(volume, "hostPath", "type") ?? ""))
    .flatMap((volume) => textAt(volume, "hostPath", "path") ?? [])
    // Other services create their own directories in /run at boot.
    .filter((path) => !clearedAtBoot.test(path));
  return [...new Set([...inFlags, ...mounted])];
}
