// Refuses etcd's steps while a tool that they run is missing or has the wrong version. A member can be observed without these tools. A
// repair must not find that out after it has removed or stopped a member.

import { advice, quorate } from "../../core/advice";
import { type Finding, note } from "../../core/finding";
import { quoteWord } from "../../core/quote";
import { parseVersion } from "../../core/version";
import type { EtcdBlocker } from "../etcd-plan";
import { installEtcdctlAdvice, lacksEtcdctl } from "../missing-etcdctl";
import type { EtcdObstacle, EtcdTools } from "../observation";
import { etcdOf, fileToolOn, keptMembers, type Planning, settingsOf, versionOn } from "../planning";
import { type EtcdStep, etcdStepKind } from "../steps";
import { fileToolFor, hasLearners, isAtLeast, minorsApart } from "../version";
import { blocker, type PlanPart, refuse } from "./plan-part";

export const etcdctlMissingKind = "etcdctl-missing";

/** After one of these steps, a member is added or promoted. */
const growingKinds: readonly EtcdStep["kind"][] = ["etcdAddMember", "etcdPromoteMember", "etcdRestoreSnapshot"];

/** Returns the sub-plan unchanged, or without its steps if a node that may have to run one of them lacks a tool. */
export function requireTools(planning: Planning, part: PlanPart): PlanPart {
  const sendsRequests = part.steps.some((step) => etcdStepKind(step).needsTools === true);
  // Later steps are planned again, and any member may then be chosen to send a request.
  const users = [
    ...part.steps.filter(
      (step) => etcdStepKind(step).needsTools === true || ["etcdWaitForMember", "etcdStopWriters"].includes(step.kind),
    ),
    ...(sendsRequests ? keptMembers(planning) : []),
  ];
  const grows = part.steps.some(({ kind }) => growingKinds.includes(kind));
  return withToolBlockers(planning, part, users, grows);
}

/**
 * Checks the tools for a restore whose later steps are not planned yet: it is refused, or must first stop members to read their revisions.
 */
export function requireRestoreTools(planning: Planning, part: PlanPart): PlanPart {
  if (part.steps.some(({ kind }) => kind !== "etcdStopMember")) return requireTools(planning, part);
  return withToolBlockers(planning, part, [...keptMembers(planning), ...(planning.input.separateWriters ?? [])], true);
}

function withToolBlockers(
  planning: Planning,
  part: PlanPart,
  users: readonly { readonly node: string }[],
  grows: boolean,
): PlanPart {
  const nodes = [...new Set(users.map(({ node }) => node))].sort();
  const blockers = nodes.flatMap((node) =>
    toolObstacles(planning, node, grows).map(({ detail, nextStep }) =>
      blocker(
        "etcd-tool-failure",
        node,
        `etcd is left unchanged, because its repair needs ${detail}`,
        advice`${nextStep}; then run ${quorate("preview")}`,
      ),
    ),
  );
  // guard: repair-without-tools
  if (blockers.length > 0) {
    const isRepeated = ({ reason, where }: EtcdBlocker) =>
      reason === "etcd-tool-failure" && blockers.some((own) => own.where === where);
    return refuse(...blockers, ...part.blockers.filter((other) => !isRepeated(other)));
  }
  return part;
}

function toolObstacles(planning: Planning, node: string, grows: boolean): readonly EtcdObstacle[] {
  const ofHost = (planning.input.hostObstacles?.[node] ?? []).map(({ detail, nextStep }) => ({
    detail: `to run scripts on ${node}, where ${detail}`,
    nextStep,
  }));
  const ofEtcdctl = missingEtcdctl(planning, node) ?? (grows ? etcdctlWithoutLearners(planning, node) : undefined);
  return ofEtcdctl === undefined ? ofHost : [...ofHost, ofEtcdctl];
}

function missingEtcdctl(planning: Planning, node: string): EtcdObstacle | undefined {
  const etcd = etcdOf(planning, node);
  if (!lacksEtcdctl(planning.input.etcd, node, etcd)) return undefined;
  const detail = `etcdctl, which could not be run on ${node}`;
  const untrusted = untrustedTool(etcd?.tools, "etcdctl");
  if (untrusted === undefined) return { detail, nextStep: installEtcdctlAdvice };
  return { ...untrusted, detail: `${detail}: ${untrusted.detail}` };
}

/** The etcdctl of a distribution's package can be much older than the server. It would remove a member and then fail to add it. */
function etcdctlWithoutLearners(planning: Planning, node: string): EtcdObstacle | undefined {
  const version = etcdOf(planning, node)?.tools.etcdctl ?? "";
  if (parseVersion(version) === undefined || hasLearners(version) || planning.settings.length < 2) return undefined;
  const server = planning.assessment.quorum?.version ?? versionOn(planning, node);
  if (!hasLearners(server)) return undefined;
  return {
    detail: `a learner, which etcdctl ${version} on ${node} cannot add`,
    nextStep: `install etcdctl ${server} on the node (see client.command)`,
  };
}

function untrustedTool(tools: EtcdTools | undefined, name: string): EtcdObstacle | undefined {
  const found = tools?.untrusted?.find(({ path }) => path.endsWith(`/${name}`));
  if (found === undefined) return undefined;
  const setting = name === "etcdctl" ? "command" : "fileCommand";
  return {
    detail: `${found.path} is not trusted, because ${found.reason}`,
    nextStep: `make ${found.path} and the directories above it writable only by root, or trust it with etcd.client.${setting}: [${found.path}]`,
  };
}

/** Returns a blocker if the node's tools are known, and none of them could verify a new snapshot. */
export function snapshotToolBlocker(planning: Planning, node: string): EtcdBlocker | undefined {
  if (etcdOf(planning, node)?.tools.etcdctl === undefined) return undefined;
  return fileToolBlocker("save", node, missingFileTool(planning, node) ?? confinedTool(planning, node));
}

/** Returns a blocker if the node has no tool that restores a snapshot for its etcd. */
// guard: restore-without-file-tool
export function restoreToolBlocker(planning: Planning, node: string): EtcdBlocker | undefined {
  const obstacle = missingFileTool(planning, node) ?? confinedTool(planning, node) ?? distantFileTool(planning, node);
  return fileToolBlocker("restore", node, obstacle);
}

function fileToolBlocker(verb: string, node: string, obstacle: EtcdObstacle | undefined): EtcdBlocker | undefined {
  if (obstacle === undefined) return undefined;
  const message = `cannot ${verb} a snapshot on ${node}: ${obstacle.detail}`;
  return {
    ...blocker("etcd-restore-tool", node, message, obstacle.nextStep),
    nextActions: [{ kind: "fix-node", node, problem: "tools" }, { kind: "retry" }],
  };
}

function missingFileTool(planning: Planning, node: string): EtcdObstacle | undefined {
  const etcd = etcdOf(planning, node);
  const version = versionOn(planning, node);
  if (etcd === undefined || (version !== "" && fileToolFor(version, etcd.tools) !== undefined)) return undefined;
  // Before 3.5, etcdctl is also the file tool, and has a blocker of its own.
  if (version !== "" && !isAtLeast(version, [3, 5, 0]) && missingEtcdctl(planning, node)) return undefined;
  const image = settingsOf(planning, node).restoreImage;
  const install =
    "install etcdutl of the server's version on the node (see client.fileCommand), or declare etcd.version";
  const detail =
    version === "" ? "the etcd version is unknown" : `etcd ${version} requires etcdutl, which was not found`;
  const nextStep =
    image === undefined
      ? install
      : `start containerd on ${node} and run \`crictl pull ${quoteWord(image)}\` there; or ${install}`;
  return untrustedTool(etcd.tools, "etcdutl") ?? { detail, nextStep };
}

function confinedTool(planning: Planning, node: string): EtcdObstacle | undefined {
  const needed = ["etcdctl", fileToolOn(planning, node)];
  const tool = etcdOf(planning, node)?.tools.execOnly?.find((name) => needed.includes(name));
  if (tool === undefined) return undefined;
  return {
    detail: `${tool} is only in etcd's image, and no other container can be started from that image`,
    nextStep:
      "install etcd's tools on the node; or make sure that it has etcd's image, and ctr (containerd), docker or podman (CRI-O)",
  };
}

/** etcd keeps its files compatible only with the adjacent minor versions. Source: etcd docs, "Upgrading etcd clusters". */
function distantFileTool(planning: Planning, node: string): EtcdObstacle | undefined {
  const tools = etcdOf(planning, node)?.tools ?? {};
  const server = versionOn(planning, node);
  const tool = fileToolFor(server, tools);
  if (tool === undefined || minorsApart(tools[tool] ?? "", server) <= 1) return undefined;
  return {
    detail: `${tool} is version ${tools[tool]}, and etcd ${server} may not start on the files that it writes`,
    nextStep: `install the tools of etcd ${server} on the node (see client.command and client.fileCommand)`,
  };
}

/** Warns of a missing etcdctl while the member is still healthy. */
export function etcdctlNotes(planning: Planning): readonly Finding[] {
  return keptMembers(planning).flatMap(({ node, state }) => {
    const missing = state === "voting" ? missingEtcdctl(planning, node) : undefined;
    const cause = "etcdctl could not be run, so a repair of etcd would be refused";
    return missing === undefined ? [] : [note(etcdctlMissingKind, node, cause, { nextStep: missing.nextStep })];
  });
}
