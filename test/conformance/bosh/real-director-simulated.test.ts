// Puts the simulated director into each recorded situation and sends it the recorded requests. Its answers must be the real ones,
// apart from times, random IDs and IaaS error messages.

import { isDeepStrictEqual } from "node:util";
import { expect } from "chai";
import type { DirectorEndpoint } from "../../../src/bosh/simulated/authentication";
import { handleRequest } from "../../../src/bosh/simulated/handle-request";
import type { SimulatedDirector } from "../../../src/bosh/simulated/simulated-director";
import {
  deploy,
  leaveProblemOfDeletedInstance,
  restartDuring,
  startErrand,
} from "../../../src/bosh/simulated/situations";
import { cutZonePower, restoreZonePower } from "../../../src/bosh/simulated/world";
import { findInstance, injectInstanceFault } from "../../../src/simulator/drill/director/site";
import { type Exchange, excerptNames, parseLines, readExcerpt, recordedDirector } from "./real-director";

const pks = "service-instance_1";

/** In every recording of the PKS cluster, worker 0 is silent and ignored, and worker 1 is stopped. */
function ignoreAndStop(director: SimulatedDirector): void {
  const deployment = director.deployment(pks);
  injectInstanceFault(deployment, { kind: "agent-hung", instance: "worker/0" });
  findInstance(deployment, "worker/0").isIgnored = true;
  const instance = findInstance(deployment, "worker/1");
  const stop = { instance, action: "stop", isHard: false, isUnresponsiveIgnored: false } as const;
  director.startSingleChange(pks, stop, { user: "admin", contextId: "" });
  director.clock.advance(60_000);
}

function failKubelet(director: SimulatedDirector): void {
  ignoreAndStop(director);
  injectInstanceFault(director.deployment(pks), {
    kind: "process-failed",
    instance: "worker/2",
    process: "kubelet",
    stuck: true,
  });
}

function runErrand(director: SimulatedDirector): void {
  startErrand(director, "cf", 600_000, director.instance("cf", "diego_cell", "1"));
  director.clock.advance(1000);
}

const situations: Readonly<Record<string, (director: SimulatedDirector) => void>> = {
  "01-healthy": (director) => {
    director.isResurrectionOn = false;
  },
  "02-ignored-stopped-failing": failKubelet,
  "03-failed-upgrade": (director) => {
    const failure = { instance: director.instance("cf", "diego_cell", "0"), at: "create-vm" } as const;
    deploy(director, "cf", { stemcellVersion: "2", failure });
  },
  "04-silent-missing-detached": (director) => {
    ignoreAndStop(director);
    const deployment = director.deployment(pks);
    injectInstanceFault(deployment, { kind: "agent-hung", instance: "worker/3" });
    injectInstanceFault(deployment, { kind: "vm-lost", instance: "worker/4" });
    for (const disk of findInstance(deployment, "worker/5").disks) disk.isMounted = false;
  },
  "05-zone-hosts-down": ({ world }) => cutZonePower(world, "z2"),
  "05-zone-hosts-back": ({ world }) => {
    cutZonePower(world, "z2");
    restoreZonePower(world, "z2");
  },
  "06-read-only-user": (director) => {
    director.deployment("cf").teams = ["pks"];
    runErrand(director);
  },
  "07-team-admin": (director) => {
    director.deployment("cf").teams = ["pks"];
  },
  "08-problem-of-deleted-instance": (director) => leaveProblemOfDeletedInstance(director, "cf"),
  "09-restart-during-recreate": (director) => {
    failKubelet(director);
    restartDuring(director, "Deleting VM", { downMs: 60_000 });
  },
  "10-failed-pre-start": (director) => {
    // The deployment had been scaled down to two cells.
    director.deployment("cf").instances.pop();
    const instance = director.instance("cf", "diego_cell", "0");
    instance.failsAt = "pre-start";
    const recreate = { instance, action: "recreate", isHard: false, isUnresponsiveIgnored: false } as const;
    director.startSingleChange("cf", recreate, { user: "admin", contextId: "" });
    director.clock.advance(600_000);
  },
  "11-errand-holds-the-lock": runErrand,
  "12-running-task": runErrand,
};

const scopes: Readonly<Record<string, readonly string[]>> = {
  "06-read-only-user": ["bosh.read"],
  "07-team-admin": ["bosh.teams.pks.admin"],
};

/** Fields of which only the type is compared. */
const varying = new Set([
  ...["time", "timestamp", "started_at", "created_at", "vm_created_at", "user", "percent"],
  ...["cid", "vm_cid", "agent_id", "cpi", "user_authentication"],
]);

function normalise(value: unknown, key = ""): unknown {
  const isCounter = key === "id" && /^\d+$/.test(String(value));
  if (value !== null && (varying.has(key) || isCounter)) return typeof value;
  if (typeof value === "string") {
    return value
      .replace(/(with message ).*\.\.\.$/, "$1...")
      .replace(/(cloud ID |problem |with message )'[^']*'/g, "$1'X'")
      .replace(/mounted on \S+/, "mounted on X")
      .replace(/ \d+\): /, " N): ")
      .replace(/ \(CPI request ID: '[^']*'\)| \(canary\)/g, "");
  }
  // The director lists instances in any order, and works on several at once.
  if (Array.isArray(value)) return value.map((item) => JSON.stringify(normalise(item))).sort();
  if (typeof value !== "object" || value === null) return value;
  // The excerpts leave out usage figures, and the recorded stemcells had made-up API versions.
  const isTrimmed = (name: string) => /^(cpu|load|mem|swap|uptime|inode_percent|api_version)$/.test(name);
  const isOrder = (name: string) =>
    name === "index" && "stage" in value && value.stage === "Applying problem resolutions";
  const fields = Object.entries(value).filter(([name]) => !isTrimmed(name) && !isOrder(name));
  return Object.fromEntries(fields.sort().map(([name, field]) => [name, normalise(field, name)]));
}

function digest({ status, headers, body }: Exchange["response"]): unknown {
  const location = headers.location?.replace(/^https:\/\/[^/]+\/tasks\/\d+$/, "an absolute task URL");
  if (status === 502) return { status };
  if (!/^[[{]/.test(body)) return { status, location, body };
  const lines = parseLines<{ readonly state?: string }>(body).filter(({ state }) => state !== "in_progress");
  return { status, location, body: normalise(lines) };
}

/** Sends recorded requests to a simulated director, with its own ids in place of the recorded ones. */
class Replay {
  private readonly taskIds = new Map<string, string>();
  private readonly problemIds = new Map<string, string>();
  private readonly endpoint: DirectorEndpoint;

  constructor(director: SimulatedDirector, clientScopes: readonly string[] | undefined) {
    const authentication = { kind: "basic", client: "admin", secret: "", scopes: clientScopes } as const;
    this.endpoint = { director, authentication, issuer: { url: "", issued: new Map() } };
  }

  /** Reads of a task are repeated while time passes, until the task has got as far as in the recording. */
  answer({ request, response }: Exchange): Exchange["response"] {
    const isTaskRead = /^\/tasks\/\d+$/.test(request.path);
    let answer = this.send(request);
    for (let polls = 0; isTaskRead && polls < 500 && !isDeepStrictEqual(digest(answer), digest(response)); polls += 1) {
      this.endpoint.director.clock.advance(5000);
      answer = this.send(request);
    }
    const idIn = ({ headers }: Exchange["response"]) => headers.location?.split("/").at(-1) ?? "";
    this.taskIds.set(idIn(response), idIn(answer));
    if (request.path.startsWith("/tasks?")) pairIds(this.taskIds, response.body, answer.body);
    if (request.path.endsWith("/problems") && answer.status === 200)
      pairIds(this.problemIds, response.body, answer.body);
    return answer;
  }

  private send({ method, path, headers, body }: Exchange["request"]): Exchange["response"] {
    const answer = handleRequest(this.endpoint, {
      method,
      url: path.replace(/^\/tasks\/(\d+)/, (_, id: string) => `/tasks/${this.taskIds.get(id)}`),
      headers: { ...headers, authorization: `Basic ${Buffer.from("admin:").toString("base64")}` },
      body: body.replace(/"(\d+)":/g, (_, id: string) => `"${this.problemIds.get(id)}":`),
    });
    return { ...answer, body: answer.body.toString() };
  }
}

function pairIds(ids: Map<string, string>, recorded: string, simulated: string): void {
  const own: readonly { readonly id: number }[] = JSON.parse(simulated);
  const real: readonly { readonly id: number }[] = JSON.parse(recorded);
  for (const [position, { id }] of real.entries()) ids.set(String(id), String(own[position]?.id));
}

describe("the simulated director with requests recorded against a real director", () => {
  it("has a situation for every excerpt", () => expect(Object.keys(situations)).to.have.members(excerptNames));

  for (const [name, arrange] of Object.entries(situations)) {
    it(`answers as in ${name}`, () => {
      const director = recordedDirector();
      arrange(director);
      const replay = new Replay(director, scopes[name]);
      for (const exchange of readExcerpt(name)) {
        const { method, path } = exchange.request;
        expect(digest(replay.answer(exchange)), `${method} ${path}`).to.deep.equal(digest(exchange.response));
      }
    });
  }
});
