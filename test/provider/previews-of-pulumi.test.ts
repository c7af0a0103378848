// Previews in which the plugin must not answer with an ordinary plan.

import * as wire from "@pulumi/pulumi/proto/provider_pb";
import { expect } from "chai";
import type { JsonObject } from "../../src/core/json";
import { Masters } from "../../src/provider/bosh/masters";
import { structOf } from "../../src/wire/struct";
import { etcdDeclaration, misspeltScheduler } from "../simulator/worlds";
import { stderrOf } from "../stderr";
import { openCluster } from "./pulumi-calls";

describe("a preview under the Pulumi CLI", () => {
  let cluster: Awaited<ReturnType<typeof openCluster>>;
  let probeCount: number;
  beforeEach(async () => {
    probeCount = 0;
    cluster = await openCluster(etcdDeclaration(), new Masters(), (seen) => {
      probeCount += 1;
      return seen;
    });
    await cluster.inject(misspeltScheduler("cp-0"));
  });
  afterEach(() => cluster.close());

  it("probes no node and shows no plan for a skipped resource, whose inputs were not checked", async () => {
    const request = new wire.CreateRequest().setUrn("urn:pulumi:test::quorate::quorate:index:ControlPlane::it");
    request.setProperties(structOf(etcdDeclaration() as JsonObject)).setPreview(true);
    const response = await cluster.provider.send("create", request);
    expect(response.hasProperties()).to.equal(false);
    expect(cluster.pulumi.takeLog()).to.equal("warning: not started: one of its dependencies did not succeed");
    expect(probeCount).to.equal(0);
  });

  it("fails with the plan in its error if the engine does not take the messages", async () => {
    cluster.provider.stopEngine();
    let error = new Error("the preview succeeded");
    await stderrOf(() => cluster.pulumi.preview().catch((thrown: Error) => (error = thrown)));
    expect(error.message).to.contain("1. cp-0: write /etc/kubernetes/manifests/kube-scheduler.yaml");
  });
});
