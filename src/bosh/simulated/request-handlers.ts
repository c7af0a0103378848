// What the richer routes of the simulated director do with a request.
// Source: cloudfoundry/bosh director lib/bosh/director/api/controllers/*.rb.
import { parsedJson } from "../../core/json";
import type { WantedState } from "./converge";
import { currentForm } from "./problems";
import { RequestError } from "./request-error";
import { type DirectorAnswer, jsonAnswer, plainAnswer, type RoutedRequest, taskStarted } from "./route";
import { isGranted } from "./scopes";
import { hasFeature } from "./versions";
import type { SimulatedInstance } from "./world";

/** Reads a JSON body; none is an empty object. */
export function parseBody(body: string): unknown {
  const value = parsedJson(body === "" ? "{}" : body);
  if (value === undefined) throw new RequestError(400, 40002, "Incorrect request body: it is not JSON");
  return value;
}

function isWantedState(text: string): text is WantedState {
  return ["started", "stopped", "detached", "restart", "recreate"].includes(text);
}

/** A job-state change of one instance, a group or all. */
export function changeState({
  director,
  query,
  requester,
  parts: [name = "", group = "", id],
}: RoutedRequest): DirectorAnswer {
  const state = query.get("state") ?? "";
  if (!isWantedState(state)) throw new RequestError(400, 40001, `Unknown state '${state}'`);
  // A group that does not exist is not refused: nothing is meant, everything is converged.
  const target = id === undefined ? undefined : director.instance(name, group, id);
  const isTarget = (instance: SimulatedInstance): boolean =>
    target === undefined ? group === "*" || instance.group === group : instance === target;
  const isFix = query.get("fix") === "true";
  const isDryRun = query.get("dry_run") === "true";
  return taskStarted(director.startConverge(name, { isTarget, state, isFix, isDryRun }, requester));
}

/** A change of one instance without converging. */
export function changeOne(request: RoutedRequest): DirectorAnswer {
  const { director, query, requester } = request;
  const [name = "", group = "", id = "", action = ""] = request.parts;
  const isKnown = action === "start" || action === "stop" || action === "restart" || action === "recreate";
  const isAddedLater = action === "restart" || action === "recreate";
  if (!isKnown || (isAddedLater && !hasFeature(director.version, "restart-and-recreate-actions"))) {
    return plainAnswer(404, `Endpoint '/${request.segments.join("/")}' not found.`);
  }
  const instance = director.instance(name, group, id);
  const isHard = query.get("hard") === "true";
  const isUnresponsiveIgnored = query.get("ignore_unresponsive_agent") === "true";
  return taskStarted(director.startSingleChange(name, { instance, action, isHard, isUnresponsiveIgnored }, requester));
}

/** What the resurrector asks for, by hand. */
export function scanAndFix({ director, body, requester, parts: [name = ""] }: RoutedRequest): DirectorAnswer {
  const { jobs } = parseBody(body) as {
    readonly jobs?: Readonly<Record<string, readonly (string | number)[]>>;
  };
  const instances = Object.entries(jobs ?? {}).flatMap(([group, ids]) =>
    ids.map((id) => director.instance(name, group, String(id))),
  );
  return taskStarted(director.startScanAndFix(name, instances, requester));
}

interface ShellBody {
  readonly command?: string;
  readonly target?: { readonly job?: string; readonly ids?: readonly string[]; readonly indexes?: readonly string[] };
  readonly params?: { readonly user?: string; readonly public_key?: string; readonly user_regex?: string };
}

/** `bosh ssh`: users made or removed. */
export function startShell({ director, body, requester, parts: [name = ""] }: RoutedRequest): DirectorAnswer {
  const { command, target, params } = parseBody(body) as ShellBody;
  const asked = target?.ids !== undefined && target.ids.length > 0 ? target.ids : (target?.indexes ?? []);
  // No job means every instance, no ids every one of the group: what an address typed for a name amounts to.
  const instances = director
    .deployment(name)
    .instances.filter(({ group }) => target?.job === undefined || group === target.job)
    .filter(({ id, index }) => asked.length === 0 || asked.includes(id) || asked.includes(String(index)));
  const shell =
    command === "setup"
      ? { kind: "setup" as const, user: params?.user ?? "", publicKey: params?.public_key ?? "" }
      : { kind: "cleanup" as const, userPattern: new RegExp(params?.user_regex ?? "$.") };
  // The task's description has the target as Ruby prints a hash.
  const described = JSON.stringify(target ?? {})
    .replaceAll('":', '"=>')
    .replaceAll(",", ", ");
  return taskStarted(director.startShellCommand(name, instances, shell, described, requester));
}

/** `bosh logs`: "*" stands for every group or every instance of one. */
export function startLogs({
  director,
  requester,
  parts: [name = "", group = "", id = ""],
}: RoutedRequest): DirectorAnswer {
  const found =
    group === "*" || id === "*"
      ? director.deployment(name).instances.filter((instance) => group === "*" || instance.group === group)
      : [director.instance(name, group, id)];
  const instances = found.filter(({ vm }) => vm !== undefined);
  // Unlike elsewhere this is found out in the request itself.
  if (instances.length === 0) throw new RequestError(404, 70001, `No instance with a VM matched ${group}/${id}`);
  return taskStarted(director.startLogs(name, instances, requester));
}

/** The open problems. The director fails on a problem whose instance was deleted. */
export function listProblems({ director, parts: [name = ""] }: RoutedRequest): DirectorAnswer {
  const { instances } = director.deployment(name);
  const problems = director.problems.open(name);
  if (problems.some(({ instance }) => !instances.includes(instance))) return plainAnswer(500, "");
  const hasGroup = hasFeature(director.version, "group-in-problems");
  return jsonAnswer(
    problems.map(currentForm).map(({ id, type, description, resolutions, instance }) => ({
      id,
      type,
      data: type === "mount_info_mismatch" ? { owner_vms: [] } : {},
      description,
      resolutions,
      ...(hasGroup ? { instance_group: instance.group } : {}),
    })),
  );
}

export function listDeployments(request: RoutedRequest): DirectorAnswer {
  const { world, locks, version } = request.director;
  return jsonAnswer(
    world.deployments
      .filter(({ teams = [] }) => isGranted(request, { level: "read", teams }))
      .map(({ name, teams = [], stemcells, releases }) => ({
        name,
        teams,
        stemcells,
        releases,
        ...(hasFeature(version, "locked-in-deployments") ? { locked: locks.isDeploymentLocked(name) } : {}),
      })),
  );
}
