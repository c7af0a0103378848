// Tests a stack with an s3:// backend against the recorded responses of the Pulumi CLI.

import * as fs from "node:fs";
import { expect } from "chai";
import { emptyState } from "../../../src/engine/resource-state";
import { runOperation } from "../../../src/stack/pulumi/operation";
import { OwnStack } from "../../stack/own-stack";
import { recordingFile, useRemoteStack } from "../../stack/remote-contract";

describe("a stack that runs on the Pulumi CLI", function () {
  this.timeout(240_000);

  it("has the embedded engine's results, and outlasts an outage of its backend [guard: overwrite-newer-state-copy]", async () => {
    const site = new OwnStack();
    try {
      site.env.PULUMI_BACKEND_URL = "s3://state";
      fs.copyFileSync(recordingFile, site.file("calls.ndjson"));
      await useRemoteStack(site, { pulumi: "", stop: async () => undefined, start: async () => undefined });
      expect(fs.readFileSync(site.file("calls.ndjson"), "utf8")).to.equal("");
    } finally {
      site.remove();
    }
  });

  it("is not destroyed if that would delete a machine [guard: destroy-other-providers]", async () => {
    const type = "cloud:index:Machine";
    const recorded = [{ ...emptyState, type, urn: `urn:pulumi:prod::site::${type}::vm` }];
    const options = { kind: "destroy", parallel: 1, refresh: undefined, continueOnError: true, env: {} } as const;
    const error = await runOperation({ name: "prod" } as never, recorded, options, () => undefined).catch(
      (thrown) => thrown,
    );
    expect(error.problems).to.deep.equal([`${type} vm`]);
  });
});
