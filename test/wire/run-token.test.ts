// The run's token, between a plugin's server and its log on one side, and an engine on the other.

import { credentials, Metadata, Server, type ServiceError, status } from "@grpc/grpc-js";
import { EngineService } from "@pulumi/pulumi/proto/engine_grpc_pb";
import { ResourceProviderClient } from "@pulumi/pulumi/proto/provider_grpc_pb";
import { expect } from "chai";
import { Empty } from "google-protobuf/google/protobuf/empty_pb";
import { EngineLog } from "../../src/provider/engine-log";
import { serveProvider } from "../../src/provider/server";
import { listenOnLoopback } from "../../src/wire/private-listener";
import { stderrOf } from "../stderr";

describe("the plugin's server", () => {
  /** Returns the status of one call for each authorization header. */
  async function statusesOf(env: NodeJS.ProcessEnv, ...headers: readonly (string | undefined)[]): Promise<status[]> {
    const options = { version: "1.0.0", readSchema: () => "{}", types: [], engineLog: new EngineLog(undefined) };
    const port = await serveProvider(options, "", env);
    const client = new ResourceProviderClient(`127.0.0.1:${port}`, credentials.createInsecure());
    const calls = headers.map((header) => {
      const metadata = new Metadata();
      if (header !== undefined) metadata.set("authorization", header);
      return new Promise<ServiceError | null>((resolve) => client.getPluginInfo(new Empty(), metadata, resolve));
    });
    const errors = await Promise.all(calls);
    client.close();
    return errors.map((error) => error?.code ?? status.OK);
  }
  const { OK, UNAUTHENTICATED } = status;

  for (const mode of ["require", "requierd"])
    it(`accepts only the run's token in the mode "${mode}"`, async () => {
      const env = { PULUMI_RPC_TOKEN: "t0ken", PULUMI_GRPC_AUTH: mode };
      const statuses = await statusesOf(env, "Bearer t0ken", undefined, "Bearer other", "t0ken");
      expect(statuses).to.deep.equal([OK, UNAUTHENTICATED, UNAUTHENTICATED, UNAUTHENTICATED]);
    });

  it('accepts calls without the token in the mode "warn", and says so once', async () => {
    const printed = await stderrOf(async () => {
      const env = { PULUMI_RPC_TOKEN: "t0ken", PULUMI_GRPC_AUTH: "warn" };
      expect(await statusesOf(env, undefined, "Bearer other")).to.deep.equal([OK, OK]);
    });
    expect(printed).to.have.length(1);
  });

  it("accepts every call by default, and from an engine that has no token", async () => {
    expect(await statusesOf({ PULUMI_RPC_TOKEN: "t0ken" }, undefined)).to.deep.equal([OK]);
    expect(await statusesOf({ PULUMI_GRPC_AUTH: "require" }, undefined)).to.deep.equal([OK]);
  });
});

describe("the plugin's log, with an engine that requires the token", () => {
  const closing = new AbortController();
  const received: string[] = [];
  let address: string;
  before(async () => {
    const engine = new Server();
    engine.addService(EngineService, {
      log: (call, callback) => {
        if (call.metadata.get("authorization").join() !== "Bearer t0ken")
          return callback({ code: status.UNAUTHENTICATED, details: "missing run token" });
        received.push(call.request.getMessage());
        callback(null, new Empty());
      },
    });
    address = `127.0.0.1:${await listenOnLoopback(engine, closing.signal)}`;
  });
  after(() => closing.abort());

  it("delivers a message", async () => {
    const log = new EngineLog(address, "t0ken");
    await log.log("a", "info", "the plan");
    log.requireDelivered("a");
    expect(received).to.deep.equal(["the plan"]);
  });

  it("prints a refused message, and keeps it for its resource", async () => {
    const log = new EngineLog(address);
    expect((await stderrOf(() => log.log("a", "error", "a blocker"))).join()).to.contain("a blocker");
    log.requireDelivered("b");
    expect(() => log.requireDelivered("a")).to.throw(/missing run token.*\na blocker$/);
  });
});
