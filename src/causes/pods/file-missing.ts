// Detects a missing or empty file that a server needs.

import { type Advice, advice } from "../../core/advice";
import { inputArguments } from "../../nodes/files/inputs";
import { blamesIn } from "../blame";
import type { Cause, CauseFinding } from "../cause";
import { restoreActions, restoreAdvice } from "../certificates/damaged";
import { dataDenied } from "../etcd/data-inaccessible";
import { matchServerErrors, matchUnitErrors } from "../log-search";
import type { NodeFacts, ServerFacts } from "../node-facts";

/** Marks the finding for a file that the program did not find, although the node has it. */
export const presentVariant = "present";

export const fileMissing: Cause = {
  code: "file-missing",
  blocksStart: { shownBy: "log", error: /no such file|directory|denied|type check|empty/ },
  explanation: {
    meaning: "A program exits, because a file named in its manifest is missing, empty or unusable.",
    cause:
      "The path in the manifest is wrong, a volume mounts the wrong directory, or the file was deleted. The finding shows both the path in the pod and the path on the node.",
    act: "Fix the path, or restore the file from a backup (`quorate restore --files-only --path FILE`), or regenerate it with `kubeadm init phase certs` or `kubeadm init phase kubeconfig`.",
    avoid: "Do not create an empty file in its place: the program would only fail with a different error.",
  },
  find: (node) => {
    const errors = matchServerErrors(
      node,
      /(?:open|stat|lstat|read|loading config file|failed to read file path|unable to read|error reading|could not read|no such file or directory:?|hostPath type check failed:) "?(\/[\w./+-]+)"?(?:: (no such file or directory|is a directory|not a directory|permission denied|EOF))?/,
    );
    const named = errors.flatMap(({ server, match: [, path = "", why = ""], line }) =>
      describe(node, server, path, why, line),
    );
    return [
      ...findKubeletFile(node),
      ...named,
      ...findUnloggedMissingFiles(node, new Set(errors.map(({ server }) => server.name))),
    ];
  },
};

function describe(
  node: NodeFacts,
  server: ServerFacts,
  path: string,
  why: string,
  line: string,
): readonly CauseFinding[] {
  const place = line.includes("hostPath type check failed") ? path : server.onHost(path);
  if (server.name === "etcd" && dataDenied.test(line)) return [];
  const file = place === undefined ? undefined : node.file(place);
  const isEmpty = file?.kind === "file" && file.bytes === 0;
  const hasContent = file?.kind === "file" && !isEmpty;
  const isUnknown = place !== undefined && file === undefined && !line.includes("no such file or directory");
  // The log line names the file but gives no reason. If the file has content or was not checked, the problem may be elsewhere.
  if (why === "" && !line.includes("type check") && (hasContent || isUnknown)) return [];
  if (hasContent && why.endsWith("directory")) {
    const cause = `${server.name} could not open ${place}, which is on the node now`;
    const nextStep = `if the file or its directory was replaced, the next start of ${server.name} finds it; if it is a link, check that ${server.name} can reach its target`;
    return [{ about: server.name, path: place, variant: presentVariant, cause, evidence: line, nextStep }];
  }
  if (hasContent && line.includes("type check")) {
    const cause = `${server.name} cannot mount the file ${place}, because its volume has another type`;
    const nextStep = `set the type of that hostPath in ${server.fileName} to File, or fix its path`;
    return [{ about: server.name, path: place, cause, evidence: line, nextStep }];
  }
  let problem = "is missing";
  if (isEmpty) problem = "is empty";
  else if (file?.kind === "directory") problem = "is a directory";
  else if (why === "permission denied") problem = "is not readable";
  const cause =
    place === undefined
      ? `${server.name} needs ${path}, but no volume in its manifest mounts that path`
      : `${server.name} needs ${place}, which ${problem}${place === path ? "" : ` (${path} in the pod)`}`;
  let nextStep: Advice = `fix the path or the volume in ${server.fileName}`;
  if (place === undefined && node.file(path)?.kind === "file")
    nextStep = `add a hostPath volume and a volumeMount for ${path} to ${server.fileName}`;
  else if (why === "permission denied")
    nextStep = `let the pod's user read ${place ?? path}, or remove runAsUser from ${server.fileName}`;
  else if (place === path && file !== undefined) nextStep = restoreOrCorrect(place, server);
  const actions = place === path && file?.kind === "missing" && restoreActions(node.node, path);
  return [{ about: server.name, path: place, cause, evidence: line, nextStep, blames: blamesIn(line), ...actions }];
}

function restoreOrCorrect(path: string, { fileName }: ServerFacts): Advice {
  return advice`fix the path in ${fileName} if it is wrong; otherwise ${restoreAdvice(path)}`;
}

/** Finds a kubelet that exits because its client CA is missing. Source: kubernetes cmd/kubelet/app/server.go and auth.go. */
function findKubeletFile(node: NodeFacts): readonly CauseFinding[] {
  const pattern = /(?:client CA file|construct kubelet dependencies).*?open (\/[\w./+-]+): no such file or directory/;
  return matchUnitErrors(node, ["kubelet"], pattern).map(({ match: [, path = ""], line }) => ({
    about: "kubelet",
    path,
    cause: `the kubelet needs ${path}, which is missing`,
    evidence: line,
    nextStep: advice`fix the path in the kubelet configuration if it is wrong; otherwise ${restoreAdvice(path)}`,
  }));
}

/** Finds unhealthy servers that have a flag that points to a missing file, and that fail before they can log it. */
function findUnloggedMissingFiles(node: NodeFacts, reported: ReadonlySet<string>): readonly CauseFinding[] {
  return node.servers.flatMap((server) => {
    if (server.isWell || reported.has(server.name)) return [];
    const paths = [...new Set(inputArguments(server.args))];
    const missing = paths.flatMap((path) => {
      const place = server.onHost(path);
      const kind = place === undefined ? undefined : node.file(place)?.kind;
      return kind === "missing" || kind === "dangling" ? [place] : [];
    });
    const [first] = missing;
    if (first === undefined) return [];
    const nextStep = restoreOrCorrect(first, server);
    const cause = `${server.name} needs ${missing.join(", ")}, which ${missing.length === 1 ? "is" : "are"} missing`;
    const lost = paths.filter((path) => missing.includes(server.onHost(path)));
    const blames = lost.map((value) => ({ value, isOfNode: true }) as const);
    return [{ about: server.name, path: first, cause, nextStep, blames, ...restoreActions(node.node, first) }];
  });
}
