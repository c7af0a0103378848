// A provider that runs in this process and manages nothing. The Pulumi CLI attaches to it instead of starting a plugin, so no node is
// contacted, and the inputs arrive with their secrets without passing through a file.

import { Server, type UntypedServiceImplementation } from "@grpc/grpc-js";
import { PluginInfo } from "@pulumi/pulumi/proto/plugin_pb";
import { ResourceProviderService } from "@pulumi/pulumi/proto/provider_grpc_pb";
import * as wire from "@pulumi/pulumi/proto/provider_pb";
import { Empty } from "google-protobuf/google/protobuf/empty_pb";
import { unary } from "../../wire/grpc-handlers";
import { listenOnLoopback } from "../../wire/private-listener";
import { checkToken } from "../../wire/run-token";
import type { PulumiCli } from "./pulumi-cli";

/** A --target pattern that matches Quorate's resources, but not their children. */
export const ownResources = "**quorate:index:*::**";

/** Calls `use` with the environment in which the CLI sends its calls for `packages` to `methods`. */
export async function withStandIn<Result>(
  cli: PulumiCli,
  packages: readonly string[],
  methods: UntypedServiceImplementation,
  use: (env: NodeJS.ProcessEnv) => Promise<Result>,
): Promise<Result> {
  const server = new Server({ "grpc.max_receive_message_length": -1, interceptors: checkToken(cli.env) });
  server.addService(ResourceProviderService, {
    handshake: unary(async () => new wire.ProviderHandshakeResponse().setAcceptSecrets(true)),
    attach: unary(async () => new Empty()),
    cancel: unary(async () => new Empty()),
    getPluginInfo: unary(async () => new PluginInfo()),
    checkConfig: unary(async (request: wire.CheckRequest) => new wire.CheckResponse().setInputs(request.getNews())),
    diffConfig: unary(async () => new wire.DiffResponse()),
    configure: unary(async () => new wire.ConfigureResponse().setAcceptsecrets(true).setSupportspreview(true)),
    ...methods,
  });
  const finished = new AbortController();
  const port = await listenOnLoopback(server, finished.signal);
  try {
    return await use({
      PULUMI_DEBUG_PROVIDERS: packages.map((name) => `${name}:${port}`).join(","),
      PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION: "true",
    });
  } finally {
    finished.abort();
    server.forceShutdown();
  }
}
