// How the steps of an undelete deal with an API server that fails. test/real/etcd/undelete.test.ts has the real one.

import { expect } from "chai";
import type { ApiAnswer, ApiRequest } from "../../src/nodes/api/client";
import { applyUndelete } from "../../src/objects/undelete/apply";
import { pendingAnnotation } from "../../src/objects/undelete/document";
import { plan, shop, stored, volume } from "./objects";

const answer = (status: number, body: object = {}): ApiAnswer => ({
  kind: "answered",
  status,
  body: JSON.stringify(body),
});
const rejection = (status: number, message: string) => answer(status, { kind: "Status", reason: "Forbidden", message });

function usualAnswer({ method, path }: ApiRequest): ApiAnswer {
  if (method === "GET" && path.includes("persistentvolumeclaims")) return answer(404);
  return answer(200, { metadata: { uid: "new", annotations: { [pendingAnnotation]: "uid-generated" } } });
}

/** Applies the plan for the whole shop. `fault` overrides the usual answer. */
async function run(
  fault: (request: ApiRequest, nowMs: number) => ApiAnswer | undefined,
  requestsMax = Infinity,
  source = shop,
) {
  const requests: ApiRequest[] = [];
  let nowMs = 0;
  const request = async (sent: ApiRequest) => {
    requests.push(sent);
    return fault(sent, nowMs) ?? usualAnswer(sent);
  };
  const sleep = async (ms: number) => {
    nowMs += ms;
  };
  const results = await applyUndelete({ request, close: async () => {} }, plan(source, [volume("Retain")]).steps, {
    clock: { nowMs: () => nowMs, sleep },
    isCancelled: () => requests.length >= requestsMax,
    onStart: () => {},
    onEnd: () => {},
  });
  return { results, requests, nowMs, outcomes: results.map(({ outcome }) => outcome).join(" ") };
}

/** Applies the plan while the object at `path` has these values, by JSON pointer. Expects that a "test" operation stops its patch. */
async function expectPatchRejected(path: string, live: Readonly<Record<string, string>>, source = shop) {
  const statuses: number[] = [];
  const patch = (request: ApiRequest) => {
    if (request.method !== "PATCH" || !request.path.includes(path)) return undefined;
    const operations = JSON.parse(String(request.body?.bytes));
    const status = operations.some((one) => one.op === "test" && live[one.path] !== one.value) ? 422 : 200;
    statuses.push(status);
    return answer(status);
  };
  const { results } = await run(patch, Infinity, source);
  expect(statuses).to.deep.equal([422]);
  return results.findLast(({ step }) => step.path.includes(path));
}

describe("applying an undelete", () => {
  it("waits for a definition to be served and for a webhook to start", async () => {
    const { results } = await run(({ path }, nowMs) =>
      path.includes("/widgets?") && nowMs < 20_000 ? rejection(nowMs < 500 ? 404 : 500, "not yet") : undefined,
    );
    expect(results.filter(({ outcome }) => outcome !== "done")).to.deep.equal([]);
  });

  it("starts no workload or operator after a Secret has failed, and masks its values in the server's message", async () => {
    const { outcomes, results } = await run(({ path }) =>
      path.includes("/secrets") ? rejection(403, "denied: aHVudGVyMg== hunter2 [104 117]") : undefined,
    );
    expect(outcomes).to.equal("done done failed done done not-run not-run not-run not-run not-run not-run");
    expect(results[2]?.message).to.equal("HTTP 403: denied: [secret] [secret] [secret]");
  });

  it("goes on after a workload has failed", async () => {
    const { outcomes } = await run(({ path }) => (path.includes("/deployments") ? rejection(403, "no") : undefined));
    expect(outcomes).to.equal("done done done done done done done failed done done done");
  });

  it("does not create a Deployment whose ReplicaSet has failed", async () => {
    const { outcomes } = await run(({ path }) => (path.includes("/replicasets") ? rejection(403, "no") : undefined));
    expect(outcomes).to.equal("done done done done done done failed not-run done done done");
  });

  it("patches neither an object nor a volume whose name someone else has taken [guard: undelete-link-foreign-object, undelete-release-volume-of-new-claim]", async () => {
    const { requests, outcomes } = await run(({ method }) => answer(method === "POST" ? 409 : 200));
    expect(requests.filter(({ method }) => method === "PATCH")).to.deep.equal([]);
    expect(outcomes).to.match(/^(exists ?)+$/);
  });

  for (const [change, uid, claimUid] of [
    ["replaced [guard: undelete-onto-replaced-volume]", "other", "uid-data"],
    ["bound to another claim [guard: undelete-onto-rebound-volume]", "uid-disk", "other"],
  ])
    it(`does not reserve a volume that was ${change}`, async () => {
      const live = { "/metadata/uid": uid, "/spec/claimRef/uid": claimUid };
      expect(await expectPatchRejected("/persistentvolumes/disk", live)).to.include({ outcome: "failed" });
    });

  it("does not link an object that was replaced after it was read [guard: undelete-link-replaced-object]", async () => {
    const live = { "/metadata/annotations/quorate.undelete~1former-uid": "other" };
    expect(await expectPatchRejected("/secrets/generated", live)).to.include({ outcome: "failed" });
  });

  it("keeps the field managers of an object that was replaced [guard: undelete-managers-of-replaced-object]", async () => {
    const applied = stored(
      "ConfigMap",
      "shop/applied",
      {},
      { managedFields: [{ manager: "helm", operation: "Apply", fieldsV1: {} }] },
    );
    const result = await expectPatchRejected("/configmaps/applied", { "/metadata/uid": "other" }, [...shop, applied]);
    expect(result?.message).to.contain("not restored");
  });

  it("links an object whose creation succeeded without a response", async () => {
    const { results } = await run(({ method, path }, nowMs) => {
      if (method !== "POST" || !path.includes("/secrets")) return undefined;
      return nowMs === 0 ? { kind: "failed", message: "lost" } : answer(409);
    });
    expect(results.find(({ step }) => step.kind === "link")?.outcome).to.equal("done");
  });

  it("waits only once for an API server that is gone", async () => {
    const { nowMs, outcomes } = await run(() => ({ kind: "failed", message: "refused" }));
    expect(nowMs).to.be.within(60_000, 62_000);
    expect(outcomes).to.match(/^failed failed( not-run)+$/);
  });

  it("sends nothing after it is cancelled", async () => {
    const { outcomes, requests } = await run(() => undefined, 2);
    expect(outcomes).to.match(/^done done( not-run)+$/);
    expect(requests).to.have.length(2);
  });
});
