// A provider that runs in this process and manages nothing. The Pulumi CLI attaches to it instead of starting a plugin, so no node is
// contacted, and the inputs arrive with their secrets without passing through a file.

import { once } from "node:events";
import { readFileSync } from "node:fs";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { Server, ServerCredentials, type UntypedServiceImplementation } from "@grpc/grpc-js";
import { PluginInfo } from "@pulumi/pulumi/proto/plugin_pb";
import { ResourceProviderService } from "@pulumi/pulumi/proto/provider_grpc_pb";
import * as wire from "@pulumi/pulumi/proto/provider_pb";
import { Empty } from "google-protobuf/google/protobuf/empty_pb";
import { unary } from "../../provider/grpc-handlers";
import { ownerOf } from "../../wire/private-listener";

/** A --target pattern that matches Quorate's resources, but not their children. */
export const ownResources = "**quorate:index:*::**";

/** Calls `use` with the environment in which the CLI sends its calls for `packages` to `methods`. */
export async function withStandIn<Result>(
  packages: readonly string[],
  methods: UntypedServiceImplementation,
  use: (env: NodeJS.ProcessEnv) => Promise<Result>,
): Promise<Result> {
  const server = new Server({ "grpc.max_receive_message_length": -1 });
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
  const injector = server.createConnectionInjector(ServerCredentials.createInsecure());
  const listener = createServer((socket) => (isOwn(socket) ? injector.injectConnection(socket) : socket.destroy()));
  await once(listener.listen(0, "127.0.0.1"), "listening");
  const { port } = listener.address() as AddressInfo;
  try {
    return await use({
      PULUMI_DEBUG_PROVIDERS: packages.map((name) => `${name}:${port}`).join(","),
      PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION: "true",
    });
  } finally {
    listener.close();
    server.forceShutdown();
  }
}

/** Checks whether a connection comes from the current user. Only Linux exposes its owner. The CLI retries a refused connection. */
function isOwn({ remoteAddress = "", remotePort = 0, localAddress = "", localPort = 0 }: Socket): boolean {
  if (process.platform !== "linux") return true;
  const peer = { address: remoteAddress, port: remotePort };
  const own = { address: localAddress, port: localPort };
  return ownerOf(readFileSync("/proc/net/tcp", "latin1"), peer, own) === process.geteuid?.();
}
