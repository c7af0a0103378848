// The routes of the director's HTTP API that the `bosh` CLI uses, independent of any transport. The real director's quirks are kept:
// a wrong Content-Type returns 404, cancelling uses the singular /task, byte ranges are honoured, and lock fields are strings.
// Source: cloudfoundry/bosh director lib/bosh/director/api/controllers/*.rb.
import { isoTimeText } from "../../core/duration";
import type { ResolutionsById } from "./cloud-check";
import { configRoutes } from "./config-routes";
import { releaseRows, stemcellRows } from "./inventory";
import { placementRows } from "./listings";
import { RequestError } from "./request-error";
import {
  changeOne,
  changeState,
  listDeployments,
  listProblems,
  parseBody,
  scanAndFix,
  startLogs,
  startShell,
} from "./request-handlers";
import {
  type Access,
  type DirectorRequest,
  type DirectorResponse,
  type Handler,
  jsonResponse,
  jsonRoute,
  plainResponse,
  type Route,
  type RoutedRequest,
  route,
  taskStarted,
} from "./route";
import { type Permission, requireScope } from "./scopes";
import type { SimulatedDirector } from "./simulated-director";
import { taskRoutes } from "./task-routes";
import { hasFeature } from "./versions";

const yamlRoute: typeof route = (...parts) => ({ ...route(...parts), contentType: "text/yaml" });

const dayMs = 86_400_000;

const eventFields = ["task", "deployment", "instance", "user", "action", "object_type", "object_name"];

const listEvents: Handler = ({ director, query }) => {
  const times: Record<string, number | undefined> = {};
  for (const side of ["before", "after"]) {
    const text = query.get(`${side}_time`);
    if (text === null) continue;
    const seconds = /^[-+]?\d+$/.test(text) ? Number(text) : Math.floor(Date.parse(text) / 1000);
    if (Number.isNaN(seconds)) return plainResponse(400, `Invalid ${side} parameter: '${text}' `);
    times[side] = seconds;
  }
  const beforeId = query.get("before_id");
  const fields = eventFields.filter((name) => query.has(name)).map((name) => [name, query.get(name) ?? ""] as const);
  const filter = { beforeSecs: times.before, afterSecs: times.after, fields: Object.fromEntries(fields) };
  return jsonResponse(
    director.events.list({ ...filter, beforeId: beforeId === null ? undefined : Number.parseInt(beforeId, 10) }),
  );
};

const listing =
  (isVmsOnly: boolean): Handler =>
  ({ director, query, requester, parts: [name = ""] }) =>
    query.get("format") === "full"
      ? taskStarted(director.startListing(name, isVmsOnly, requester))
      : jsonResponse(placementRows(director.deployment(name), isVmsOnly));

/** Returns an empty list, for objects that the simulator does not model. */
const none: Handler = () => jsonResponse([]);

const noneOfDeployment: Handler = ({ director, parts: [name = ""] }) => {
  director.deployment(name);
  return jsonResponse([]);
};

const routes: readonly Route[] = [
  ...taskRoutes,
  ...configRoutes,
  route("GET", "/deployments", "list", listDeployments),
  route("GET", "/deployments/:", "deployment-read", ({ director, parts: [name = ""] }) =>
    jsonResponse({ manifest: director.deployment(name).manifest }),
  ),
  route("GET", "/deployments/:/instances", "deployment-read", listing(false)),
  route("GET", "/deployments/:/vms", "deployment-read", listing(true)),
  jsonRoute("POST", "/deployments/:/scans", "deployment-admin", ({ director, requester, parts: [name = ""] }) =>
    taskStarted(director.startScan(name, requester)),
  ),
  route("GET", "/deployments/:/problems", "deployment-admin", listProblems),
  jsonRoute(
    "PUT",
    "/deployments/:/problems",
    "deployment-admin",
    ({ director, body, requester, parts: [name = ""] }) => {
      const { resolutions } = parseBody(body) as { readonly resolutions?: ResolutionsById };
      return taskStarted(director.startResolutions(name, resolutions ?? {}, requester));
    },
  ),
  jsonRoute("PUT", "/deployments/:/scan_and_fix", "deployment-admin", scanAndFix),
  route(
    "GET",
    "/deployments/:/jobs/:/:",
    "deployment-admin",
    ({ director, parts: [name = "", job = "", key = ""] }) => {
      const { index, id, state, disks } = director.instance(name, job, key);
      return jsonResponse({ deployment: name, job, index, id, state, disks: disks.map(({ cid }) => cid) });
    },
  ),
  yamlRoute("PUT", "/deployments/:/jobs/:", "deployment-admin", changeState),
  yamlRoute("PUT", "/deployments/:/jobs/:/:", "deployment-admin", changeState),
  {
    ...route("PUT", "/deployments/:/jobs/:/:/resurrection", "deployment-admin", () => plainResponse(410, "gone")),
    needs: "instance-pause-removed",
  },
  {
    ...route("POST", "/deployments/:/instance_groups/:/:/actions/:", "deployment-admin", changeOne),
    needs: "start-and-stop-actions",
  },
  jsonRoute("PUT", "/deployments/:/instance_groups/:/:/ignore", "deployment-admin", ({ director, body, parts }) => {
    const [name = "", group = "", id = ""] = parts;
    const { ignore } = parseBody(body) as { readonly ignore?: boolean };
    director.instance(name, group, id).isIgnored = ignore === true;
    return plainResponse(200, "");
  }),
  jsonRoute("POST", "/deployments/:/ssh", "deployment-admin", startShell),
  route("GET", "/deployments/:/jobs/:/:/logs", "deployment-admin", startLogs),
  route("GET", "/resources/:", "admin", ({ director, parts: [id = ""] }) => {
    const blob = director.blobs.get(id);
    if (blob === undefined) return jsonResponse({ code: 100001, description: `Resource file '${id}' not found` }, 404);
    return { status: 200, headers: { "content-type": "application/octet-stream" }, body: blob };
  }),
  route("DELETE", "/vms/:", "admin", ({ director, requester, parts: [cid = ""] }) =>
    taskStarted(director.startDeleteVm(cid, requester)),
  ),
  route("GET", "/locks", "read", ({ director }) =>
    jsonResponse(
      director.locks.list().map(({ type, resource, expiresAtMs, taskId }) => ({
        type,
        resource: [resource],
        timeout: (expiresAtMs / 1000).toFixed(6),
        task_id: String(taskId),
      })),
    ),
  ),
  {
    ...route("GET", "/resurrection", "admin", ({ director }) =>
      jsonResponse({ resurrection: director.isResurrectionOn }),
    ),
    needs: "get-resurrection",
  },
  jsonRoute("PUT", "/resurrection", "admin", ({ director, body }) => {
    const { resurrection_paused: isPaused } = parseBody(body) as { readonly resurrection_paused?: boolean };
    director.isResurrectionOn = isPaused !== true;
    return plainResponse(200, "");
  }),
  route("GET", "/director/certificate_expiry", "read", ({ director: { clock, world } }) => {
    const expiresMs = world.busCaExpiresMs ?? clock.nowMs() + 365 * dayMs;
    const daysLeft = Math.floor((expiresMs - clock.nowMs()) / dayMs);
    return jsonResponse([{ certificate_path: "nats.tls.ca", expiry: isoTimeText(expiresMs), days_left: daysLeft }]);
  }),
  route("GET", "/events", "list-as-team-reader", listEvents),
  route("GET", "/events/:", "admin", ({ director, parts: [id = ""] }) => {
    const event = director.events.find(Number.parseInt(id, 10));
    return event === undefined ? plainResponse(404, "Event not found") : jsonResponse(event);
  }),
  route("GET", "/stemcells", "list", ({ director: { world } }) => jsonResponse(stemcellRows(world))),
  route("GET", "/releases", "list", ({ director: { world } }) => jsonResponse(releaseRows(world))),
  route("GET", "/disks", "admin", ({ director: { world } }) => jsonResponse(world.orphanedDisks)),
  route("GET", "/orphaned_vms", "admin", none),
  route("GET", "/networks", "admin", none),
  route("GET", "/deployments/:/errands", "deployment-read", ({ director, parts: [name = ""] }) => {
    const errands = director.deployment(name).instances.filter(({ lifecycle }) => lifecycle === "errand");
    return jsonResponse([...new Set(errands.map(({ group }) => group))].map((group) => ({ name: group })));
  }),
  route("GET", "/deployments/:/variables", "deployment-admin", noneOfDeployment),
  route("GET", "/deployments/:/snapshots", "deployment-admin", noneOfDeployment),
];

/** Routes an authenticated request and returns the response. */
export function routeRequest(director: SimulatedDirector, request: DirectorRequest): DirectorResponse {
  for (const candidate of routes) {
    const parts = matchRoute(candidate, request);
    if (parts === undefined) continue;
    if (candidate.needs !== undefined && !hasFeature(director.version, candidate.needs)) continue;
    try {
      const routed = { ...request, director, parts };
      requireScope(routed, permissionFor(candidate.access, routed));
      return candidate.handler(routed);
    } catch (error) {
      if (!(error instanceof RequestError)) throw error;
      return jsonResponse({ code: error.code, description: error.message }, error.status);
    }
  }
  return plainResponse(404, `Endpoint '/${request.segments.map(encodeURIComponent).join("/")}' not found.`);
}

function permissionFor(access: Access, { director, parts: [name = ""] }: RoutedRequest): Permission {
  if (access !== "deployment-admin" && access !== "deployment-read") return access;
  return { level: access === "deployment-read" ? "read" : "admin", teams: director.deployment(name).teams ?? [] };
}

function matchRoute(candidate: Route, request: DirectorRequest): readonly string[] | undefined {
  if (candidate.method !== request.method || candidate.pattern.length !== request.segments.length) return undefined;
  if (candidate.contentType !== undefined && candidate.contentType !== request.contentType) return undefined;
  const parts: string[] = [];
  for (const [position, piece] of candidate.pattern.entries()) {
    const segment = request.segments[position] ?? "";
    if (piece === ":") parts.push(segment);
    else if (piece !== segment) return undefined;
  }
  return parts;
}
