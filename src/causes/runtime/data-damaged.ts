// Detects a damaged database or image store of the container runtime.

import { advice, quorate } from "../../core/advice";
import { quoteWord } from "../../core/quote";
import type { Cause, CauseFinding } from "../cause";
import { errorText, matchNodeError, matchUnitErrors } from "../log-search";
import type { NodeFacts } from "../node-facts";
import { storeErrors } from "./error-patterns";

/** Sources: bbolt errors/errors.go and internal/common/page.go, containerd internal/cri/server/restart.go. */
const databaseErrors =
  /^panic: .*(?:freelist|freepages|[Pp]age|bucket)|invalid database|(?:metadata|bolt|\.db).{0,200}?(?:checksum error|version mismatch|file size too small)|failed to recover state: .*is reserved for/;
/** A damaged page can also make the database library crash with an ordinary runtime error. */
const databaseFrame = /go\.etcd\.io\/bbolt/;

export const runtimeDataDamaged: Cause = {
  code: "runtime-data-damaged",
  blocksStart: { shownBy: "log" },
  isOutsideFiles: true,
  explanation: {
    meaning: "The container runtime cannot start or cannot create containers, because its own data is damaged.",
    cause:
      "A power failure or a full disk interrupted a write, or files were deleted from the runtime's data directory.",
    act: "Stop the kubelet and the runtime, move the runtime's data aside, and reboot. The runtime starts empty and pulls the images again. Without a registry, import them.",
    avoid:
      "Do not move the data before you know where the control plane's images will come from. Do not touch etcd's data directory: it is not affected.",
  },
  find: (node) => {
    const database = findDatabaseError(node);
    if (database !== undefined) {
      const cause = `containerd cannot start because its database is damaged: ${errorText(database)}`;
      return [finding(node, "containerd", cause, database)];
    }
    const store = matchNodeError(node, storeErrors);
    if (store?.about !== "runtime") return [];
    const cause = `the image store of ${store.unit} is damaged, so ${store.effect}: ${store.match[0].slice(0, 200)}`;
    return [finding(node, store.unit, cause, store.line, store.unit === "containerd")];
  },
};

function findDatabaseError(node: NodeFacts): string | undefined {
  const lineOf = (pattern: RegExp) => matchUnitErrors(node, ["containerd"], pattern)[0]?.line;
  const crash = lineOf(databaseFrame) === undefined ? undefined : lineOf(/^(panic|fatal error): /);
  // containerd keeps running without the plugins that need a database that it cannot open.
  const pluginErrors = node.isWell("kubelet") ? [] : (node.clues.kubelet?.pluginErrors ?? []);
  return lineOf(databaseErrors) ?? crash ?? pluginErrors.find((line) => databaseErrors.test(line));
}

function finding({ clues }: NodeFacts, unit: string, cause: string, evidence: string, canExport = false): CauseFinding {
  const root = quoteWord(clues.kubelet?.containerdRoot ?? "/var/lib/containerd");
  // The directory itself may be a mount point, so move what it contains.
  const commands: Readonly<Record<string, string>> = {
    containerd: `systemctl stop kubelet containerd && mv ${root}/io.containerd.* "$(mktemp -d ${root}/damaged.XXXXXX)"`,
    crio: "systemctl stop kubelet crio && crio wipe --force",
  };
  const command = commands[unit];
  const reset = command === undefined ? `stop ${unit} and move its data directory aside` : `run \`${command}\``;
  const images = "ctr -n k8s.io images";
  const nextStep = canExport
    ? advice`check that you can pull the node's images again, or save them if the disk has room: \`${images} export ${root}/images.tar $(${images} ls -q | grep -v ^sha256:)\`; then ${reset}, reboot the node, load any saved images with \`${images} import ${root}/images.tar && rm ${root}/images.tar\`, and run ${quorate("up")}`
    : `check that you can pull or import the node's images again; then ${reset}, reboot the node, and import the images if it has no registry`;
  return { about: "runtime", cause, evidence, nextStep };
}
