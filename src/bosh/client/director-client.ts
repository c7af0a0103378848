// Implements DirectorAccess over the director's HTTP API. It sends the same requests as the `bosh` CLI but avoids the CLI's pitfalls.
// Source: cloudfoundry/bosh-cli director/, cloudfoundry/bosh director lib/bosh/director/api/controllers.

import type { Clock } from "../../core/clock";
import { countText } from "../../core/count";
import { inputError, isRecoveryError } from "../../core/errors";
import { quoteWord } from "../../core/quote";
import { type Section, seen, unknown, valueIn } from "../../nodes/observation";
import { type InstanceRef, instanceName, parseInstanceName } from "../deployment";
import type { DirectorAccess, InstanceChange, TaskProgress } from "../director-access";
import {
  parseCertificates,
  parseConfigs,
  parseDeploymentNames,
  parseDesiredState,
  parseInstances,
  parseLocks,
  parseManifest,
  parsePlacements,
  parseProblems,
  parseResurrection,
  parseShellOutcome,
} from "../director-responses";
import { findLoadBalancers } from "../load-balancers";
import { summarizeManifest } from "../manifest-summary";
import { parseMaxInFlight } from "../max-in-flight";
import { type DirectorCommand, DirectorSession } from "./director-session";
import type { HttpTransport } from "./http";
import type { TaskSignature } from "./lost-task";
import type { DirectorSettings } from "./settings";
import { taskFollower } from "./task-follower";

export interface DirectorClientOptions {
  readonly clock: Clock;
  readonly transport: HttpTransport;
  /** Generates a unique context id for a task. */
  readonly newContextId: () => string;
  /** Polling interval for tasks. Default: 500 ms, as in the bosh CLI. */
  readonly pollMs?: number;
}

const minuteMs = 60_000;

/** Timeouts for following a task, including its time in the queue. The task itself is never cancelled. */
const timeoutsMs = {
  /** Listings, scans, ssh and delete-vm. Listing 3,000 unresponsive agents takes 25 minutes. */
  short: 60 * minuteMs,
  /** A drain script can take hours. */
  instance: 6 * 60 * minuteMs,
  /** Added for each problem that a cloud check resolves. The director waits up to ten minutes for the agent, then starts the jobs. */
  problem: 20 * minuteMs,
  /** Another operator's task, such as a deploy. */
  foreign: 24 * 60 * minuteMs,
} as const;

/** Creates a client for one director. Sends nothing until the first call. */
export function directorClient(
  settings: DirectorSettings,
  { clock, transport, newContextId, pollMs = 500 }: DirectorClientOptions,
): DirectorAccess {
  const session = new DirectorSession(settings, transport, clock, newContextId);
  const followTask = taskFollower(session, clock, pollMs);
  const run = async (command: DirectorCommand, timeoutMs: number, onProgress?: TaskProgress) =>
    followTask(await session.startTask(command), timeoutMs, onProgress);
  const readResult = (taskId: number) =>
    session.readText(`/tasks/${taskId}/output?type=result`, `read the result of task ${taskId}`, [200, 204]);
  const problemsOf = (deployment: string) => ({
    path: `${deploymentPath(deployment)}/problems`,
    purpose: `list the problems of ${deployment}`,
  });
  const observeConfigs = async () =>
    parseConfigs(await session.readText("/configs?latest=true&type=resurrection", "read the resurrection configs"));
  const readManifest = <T>(deployment: string, parse: (manifest: string) => Section<T>) =>
    readConfidential(session, deploymentPath(deployment), (text) => parse(parseManifest(text)));
  return {
    observeDirector: () => session.readInfo(true),
    observeCertificates: () =>
      readConfidential(session, "/director/certificate_expiry", (text) => seen(parseCertificates(text))),
    observeDeployments: () =>
      readConfidential(
        session,
        "/deployments?exclude_configs=true&exclude_releases=true&exclude_stemcells=true",
        (text) => seen(parseDeploymentNames(text)),
      ),
    observePlacements: async (deployment) => {
      const path = `${deploymentPath(deployment)}/instances`;
      return parsePlacements(await session.readText(path, `list the instances of ${deployment}`));
    },
    observeDesiredState: async (deployment, { group, id }) => {
      const path = `${deploymentPath(deployment)}/jobs/${encodeURIComponent(group)}/${encodeURIComponent(id)}`;
      return parseDesiredState(await session.readText(path, `read the state of ${group}/${id}`));
    },
    observeInstances: async (deployment) => {
      const path = `${deploymentPath(deployment)}/instances?format=full`;
      const purpose = `list the instances of ${deployment} with their processes`;
      const taskId = await session.startReadingTask(path, purpose);
      const outcome = await followTask(taskId, timeoutsMs.short);
      if (outcome.kind !== "done") return { kind: "not-listed", outcome };
      return { kind: "listed", instances: parseInstances(await readResult(taskId)) };
    },
    observeLocks: () => session.readOptional({ path: "/locks", purpose: "list the locks" }, parseLocks),
    // verbose=2 because the director hides cck, ssh and delete-vm tasks otherwise.
    observeTasks: async (states) => {
      const tasks = await session.listTasks({ verbose: "2", state: states.join(",") });
      // Filter again: the director marks dead tasks as timed out only after it has filtered by state, so the list can contain them.
      return tasks.filter(({ state }) => states.includes(state));
    },
    observeHistory: (deployment) => session.listTasks({ verbose: "1", deployment, limit: "500" }),
    observeAllTasks: (deployment) => session.listTasks({ verbose: "2", deployment }),
    observeMaxInFlight: async (deployment) =>
      valueIn(await readManifest(deployment, (manifest) => seen(parseMaxInFlight(manifest)))) ?? {},
    observeManifest: (deployment) => readManifest(deployment, summarizeManifest),
    observeLoadBalancers: () =>
      readConfidential(session, "/configs?latest=true&type=cloud", (text) =>
        findLoadBalancers(parseConfigs(text).map(({ content }) => content)),
      ),
    followTask: (taskId, onProgress) => followTask(taskId, timeoutsMs.foreign, onProgress),
    scanProblems: async (deployment, onProgress) => {
      const scan = json("POST", `${deploymentPath(deployment)}/scans`, `scan ${deployment} for problems`);
      const signature = signatureOf("scan cloud", deployment);
      const outcome = await run({ ...scan, signature }, timeoutsMs.short, onProgress);
      if (outcome.kind !== "done") return { kind: "not-scanned", outcome };
      const { path, purpose } = problemsOf(deployment);
      return { kind: "scanned", problems: parseProblems(await session.readText(path, purpose)) };
    },
    observeProblems: (deployment) =>
      session.readOptional(problemsOf(deployment), parseProblems, {
        500: `the director returned 500, which happens when a stale problem refers to a deleted instance; \`bosh -d ${quoteWord(deployment)} cck --report\` clears it`,
      }),
    applyResolutions: async (deployment, chosen, onProgress) => {
      const resolutions = Object.fromEntries(chosen.map(({ problemId, resolution }) => [problemId, resolution]));
      const purpose = `resolve ${countText(chosen.length, "problem")} in ${deployment}`;
      const command = json("PUT", problemsOf(deployment).path, purpose, { resolutions });
      const timeoutMs = timeoutsMs.instance + chosen.length * timeoutsMs.problem;
      return run({ ...command, signature: signatureOf("apply resolutions", deployment) }, timeoutMs, onProgress);
    },
    changeInstance: async (deployment, change, onProgress) =>
      run(changeRequest(deployment, change), timeoutsMs.instance, onProgress),
    deleteVm: async (vmCid, onProgress) => {
      if (vmCid === "") throw inputError("cannot delete a VM: no VM id was given");
      const path = `/vms/${encodeURIComponent(vmCid)}`;
      const signature = signatureOf(`delete vm ${vmCid}`, undefined);
      return run({ method: "DELETE", path, purpose: `delete VM ${vmCid}`, signature }, timeoutsMs.short, onProgress);
    },
    isResurrectionOn: () =>
      session.readOptional(
        { path: "/resurrection", purpose: "check whether the resurrector is on" },
        parseResurrection,
        {
          404: "directors before version 270.8 do not report it",
        },
      ),
    setResurrection: async (isOn) => {
      const purpose = `turn the resurrector ${isOn ? "on" : "off"}`;
      await session.writeIdempotently(
        json("PUT", "/resurrection", purpose, { resurrection_paused: !isOn }),
        [200, 204],
      );
    },
    observeConfigs,
    writeConfig: async (name, content, expectedLatestId) => {
      const config = { type: "resurrection", name, content, expected_latest_id: expectedLatestId };
      const command = json("POST", "/configs", `write the resurrection config '${name}'`, config);
      const response = await session.writeIdempotently(command, [200, 201, 412]);
      if (response.status !== 412) return true;
      // 412 is a version conflict. If a response was lost, the retry conflicts with our own first write, which did succeed.
      // In that case the latest version already has our content.
      return (await observeConfigs()).some((latest) => latest.name === name && latest.content === content);
    },
    removeConfig: async (name) => {
      const path = `/configs?${new URLSearchParams({ name, type: "resurrection" }).toString()}`;
      const purpose = `remove the resurrection config '${name}'`;
      await session.writeIdempotently({ method: "DELETE", path, purpose }, [200, 204, 404]);
    },
    createShellUser: async (deployment, instance, user, publicKey) => {
      const params = { user, public_key: publicKey };
      const taskId = await session.startTask(shellRequest(deployment, instance, "setup", params));
      const outcome = await followTask(taskId, timeoutsMs.short);
      if (outcome.kind !== "done") return { kind: "not-ready", message: outcome.message };
      return parseShellOutcome(instance, await readResult(taskId));
    },
    removeShellUsers: async (deployment, instance, userPattern) =>
      run(shellRequest(deployment, instance, "cleanup", { user_regex: userPattern }), timeoutsMs.short),
  };
}

/** Reads a document that no repair depends on. An error is not passed on, because it can quote the credentials in the response. */
async function readConfidential<T>(
  session: DirectorSession,
  path: string,
  parse: (text: string) => Section<T>,
): Promise<Section<T>> {
  try {
    const read = await session.readOptional({ path, purpose: `read ${path}` }, parse);
    return read.kind === "unknown" ? read : read.value;
  } catch (error) {
    if (!isRecoveryError(error) || error.code === "invariant") throw error;
    return unknown("the request failed (--verbose shows its status)");
  }
}

function json(method: "POST" | "PUT", path: string, purpose: string, body?: object): DirectorCommand {
  return { method, path, purpose, contentType: "application/json", body: body && JSON.stringify(body) };
}

function signatureOf(text: string, deployment: string | undefined): TaskSignature {
  return { deployment, matches: (description) => description === text };
}

/** Returns "/deployments/NAME". */
function deploymentPath(deployment: string): string {
  if (deployment === "") throw inputError("no BOSH deployment name was given");
  return `/deployments/${encodeURIComponent(deployment)}`;
}

/** Returns "group/uuid" and rejects anything else. A request with an address or only a group could affect the entire deployment. */
function checkedName(instance: InstanceRef): string {
  const name = instanceName(instance);
  if (parseInstanceName(name) === undefined) {
    throw inputError(`'${name}' does not identify a single instance`, {
      hint: "use group/uuid, as printed by `bosh instances`",
    });
  }
  return name;
}

function changeRequest(deployment: string, { instance, action, scope }: InstanceChange): DirectorCommand {
  const purpose = `${action} ${checkedName(instance)}`;
  const root = deploymentPath(deployment);
  const slug = `${encodeURIComponent(instance.group)}/${instance.id}`;
  // Send no body: the director would treat it as a new manifest. It still checks the content type.
  const common = { contentType: "text/yaml", purpose } as const;
  return scope === "converge"
    ? { method: "PUT", path: `${root}/jobs/${slug}?state=${action === "start" ? "started" : action}`, ...common }
    : { method: "POST", path: `${root}/instance_groups/${slug}/actions/${action}`, ...common };
}

/**
 * Builds a request to the ssh endpoint. If the id lists were empty, the request would target the entire group. Without `job`, it would
 * target the entire deployment.
 */
function shellRequest(
  deployment: string,
  instance: InstanceRef,
  command: "setup" | "cleanup",
  params: object,
): DirectorCommand {
  const name = checkedName(instance);
  const target = { job: instance.group, indexes: [instance.id], ids: [instance.id] };
  const purpose = command === "setup" ? `create an ssh user on ${name}` : `remove the ssh user from ${name}`;
  const body = { command, deployment_name: deployment, target, params };
  const matches = (description: string): boolean =>
    description.startsWith(`ssh: ${command}:`) && description.includes(instance.id);
  return { ...json("POST", `${deploymentPath(deployment)}/ssh`, purpose, body), signature: { deployment, matches } };
}
