// The notes from the API checks: states outside the control plane that explain a client's error.

import { expect } from "chai";
import type { ApiResponse } from "../../../src/nodes/api/checks";
import { noteApi } from "../../../src/nodes/plan/api-notes";
import { observed, seen } from "../../builders";
import { withDiagnostics } from "../../causes/builders";
import { type ApiChanges, api, failed } from "../api-builders";

function notesOf(changes: ApiChanges, more: Partial<ApiResponse>[] = [], clues = withDiagnostics()) {
  const { value } = api(changes);
  const responses = [...value.responses, ...more.map((fields) => ({ ...value.responses[0], ...fields }))];
  return noteApi(observed("cp-0", [], { api: seen({ ...value, responses }), clues: clues ?? undefined }));
}
const kindsOf = (...given: Parameters<typeof notesOf>) => notesOf(...given).map(({ kind }) => kind);
const rejectedCopy = { check: "kubeconfig-copy", kubeconfig: "/root/.kube/config", ...failed(401, "Unauthorized") };
const cordoned = { node: { taints: ["node.kubernetes.io/unschedulable"] } };

describe("noteApi", () => {
  it("has no note for a healthy node", () => expect(kindsOf({})).to.deep.equal([]));

  it("notes a rejected copy of admin.conf only if admin.conf works", () => {
    expect(notesOf({}, [rejectedCopy])[0]?.nextStep).to.contain("admin.conf /root/.kube/config");
    expect(kindsOf({ secrets: failed(401, "Unauthorized") }, [rejectedCopy])).to.deep.equal([]);
  });

  it("notes a Pod that a quota refuses, an unavailable APIService and a cordoned Node", () => {
    const admission = failed(403, 'pods "a" is forbidden: exceeded quota: none');
    const unavailable = [{ name: "v1beta1.metrics.k8s.io", service: "kube-system/m", reason: "MissingEndpoints" }];
    expect(kindsOf({ admission, ...cordoned }, [{ check: "aggregated", unavailable }])).to.deep.equal([
      "pod-creation-refused",
      "node-cordoned",
      "api-service-unavailable",
    ]);
  });

  it("leaves these states out of a plan that has no diagnosis", () => {
    expect(kindsOf(cordoned, [], null)).to.deep.equal([]);
  });
});
