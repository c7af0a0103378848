// Queries a loopback member with Quorate's etcd client. These members have no TLS, so a socket takes the place of openssl.

import { once } from "node:events";
import { connect } from "node:net";
import { EtcdApiClient } from "../../../src/adapters/etcd-client/client";
import type { EtcdAnswers } from "../../../src/adapters/etcd-client/queries";
import { defaultProbeTimeoutSeconds } from "../../../src/core/probe-timeout";
import type { FailedAnswer } from "../../../src/etcd/observation";
import { failed } from "../../../src/etcd/probe/tool-output";

export async function askMember(clientUrl: string): Promise<EtcdAnswers> {
  const client = new EtcdApiClient(async () => {
    const socket = connect({ host: "127.0.0.1", port: Number(new URL(clientUrl).port), noDelay: true });
    const ended: Promise<FailedAnswer> = once(socket, "close").then(
      () => failed("no-connection", "closed"),
      ({ code, message }) => failed(code === "ECONNREFUSED" ? "refused" : "no-connection", message),
    );
    return { input: socket, output: socket, ended, close: async () => void socket.destroy() };
  });
  return client.answers(true, defaultProbeTimeoutSeconds).finally(() => client.close());
}
