// Sends log messages to the Pulumi engine, which shows each message under its resource.

import { credentials } from "@grpc/grpc-js";
import { EngineClient } from "@pulumi/pulumi/proto/engine_grpc_pb";
import { LogRequest, LogSeverity as WireSeverity } from "@pulumi/pulumi/proto/engine_pb";
import { printable } from "../core/printable";
import { sendToken } from "../wire/run-token";
import type { LogSeverity } from "./resource";

/** Sends messages to one engine. A message that cannot be delivered goes to standard error, and the work continues. */
export class EngineLog {
  private client: EngineClient | undefined;
  /** By URN: why the first message was not delivered, and all undelivered messages. */
  private readonly undelivered = new Map<string, { readonly cause: string; readonly texts: string[] }>();

  /** `address` is host:port. If it is undefined, messages are discarded. */
  constructor(
    private address: string | undefined,
    private readonly runToken?: string,
  ) {}

  /** Switches to the engine address from the Handshake call. It replaces the address that the plugin got on its command line. */
  connect(address: string): void {
    this.address = address;
    this.client = undefined;
  }

  /** Shows a message under the resource. An ephemeral message is replaced by the next message. */
  async log(urn: string, severity: LogSeverity, message: string, isEphemeral = false): Promise<void> {
    if (this.address === undefined) return;
    this.client ??= new EngineClient(this.address, credentials.createInsecure(), {
      "grpc.enable_http_proxy": 0,
      interceptors: sendToken(this.runToken),
    });
    const { client } = this;
    // The Pulumi CLI does not escape control characters.
    const text = printable(message);
    const request = new LogRequest().setUrn(urn).setEphemeral(isEphemeral).setMessage(text);
    request.setSeverity(WireSeverity[severity.toUpperCase() as Uppercase<LogSeverity>]);
    const error = await new Promise<Error | null>((resolve) => client.log(request, resolve));
    if (error === null || isEphemeral) return;
    process.stderr.write(`quorate could not log this ${severity} message (${error.message}): ${text}\n`);
    const lost = this.undelivered.get(urn) ?? { cause: error.message, texts: [] };
    lost.texts.push(text);
    this.undelivered.set(urn, lost);
  }

  /**
   * Checks that the engine has all of a resource's messages. The Pulumi CLI shows a plugin's standard error only with --debug.
   * @throws an error that contains the undelivered messages.
   */
  requireDelivered(urn: string): void {
    const lost = this.undelivered.get(urn);
    if (lost === undefined) return;
    this.undelivered.delete(urn);
    throw new Error([`could not send these messages to the engine (${lost.cause}):`, ...lost.texts].join("\n"));
  }
}
