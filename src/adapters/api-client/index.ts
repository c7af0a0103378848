// Sends requests to the Kubernetes API server through curl on a node.

import { randomBytes } from "node:crypto";
import { oneLine } from "../../core/printable";
import type { ApiAnswer, ApiClient, ApiRequest } from "../../nodes/api/client";
import { parseReply, renderApiSession, requestLine, requestSeconds } from "../../nodes/probe/api-session";
import type { Channel, NodeShell } from "../node-shell";

const sessionSecondsMax = 3600;
/** curl has its own timeout. This one is for a connection to the node that has stalled. */
const replySecondsMax = requestSeconds + 20;
/** An object has at most 3 MB, and a reply is encoded in base64. */
const replyCharactersMax = 16 * 1024 * 1024;

type Reply = ReturnType<typeof parseReply>;
type Failure = Extract<ApiAnswer, { kind: "failed" }>;

interface Session {
  readonly channel: Channel;
  readonly marker: string;
}

/** Uses the first of `kubeconfigs`, which are paths on the node, that has a client certificate. */
export function openApiClient(shell: Pick<NodeShell, "openChannel">, kubeconfigs: readonly string[]): ApiClient {
  let session: Session | undefined;
  let queue: Promise<unknown> = Promise.resolve();
  const disconnect = async () => {
    const channel = session?.channel;
    session = undefined;
    await channel?.close();
  };
  const send = async (request: ApiRequest): Promise<ApiAnswer> => {
    const line = requestLine(request);
    const current = session ?? (await connect(shell, kubeconfigs));
    if ("kind" in current) return current;
    session = current;
    current.channel.input.write(line);
    const reply = await readReply(current);
    if (reply.kind === "answered") return reply;
    await disconnect();
    return asFailure(reply);
  };
  const enqueue = <Result>(task: () => Promise<Result>): Promise<Result> => {
    const result = queue.then(task);
    queue = result.catch(() => undefined);
    return result;
  };
  return { request: (request) => enqueue(() => send(request)), close: () => enqueue(disconnect) };
}

async function connect(
  shell: Pick<NodeShell, "openChannel">,
  kubeconfigs: readonly string[],
): Promise<Session | Failure> {
  const marker = `@${randomBytes(16).toString("hex")}`;
  const channel = await shell.openChannel(renderApiSession(kubeconfigs, marker), sessionSecondsMax);
  if ("kind" in channel) return { kind: "failed", message: channel.message };
  const reply = await readReply({ channel, marker });
  if (reply.kind === "ready") return { channel, marker };
  await channel.close();
  return asFailure(reply);
}

function asFailure(reply: Reply): Failure {
  return reply.kind === "failed" ? reply : { kind: "failed", message: "the node sent an unexpected reply" };
}

/** Reads the script's next line. The script prints nothing after it until it gets a request. */
function readReply({ channel, marker }: Session): Promise<Reply> {
  return new Promise((resolve) => {
    let text = "";
    const finish = (reply: Reply) => {
      clearTimeout(timer);
      channel.output.off("data", read);
      text = "";
      resolve(reply);
    };
    const fail = (message: string) => finish({ kind: "failed", message });
    const read = (chunk: Buffer) => {
      text += chunk.toString("latin1");
      const start = chunk.includes("\n") ? text.indexOf(`${marker} `) : -1;
      const end = start < 0 ? -1 : text.indexOf("\n", start);
      if (end >= 0) finish(parseReply(text.slice(start + marker.length + 1, end)));
      else if (text.length > replyCharactersMax) fail("the node printed too much output");
    };
    const timer = setTimeout(() => fail(`the node did not reply in ${replySecondsMax} s`), replySecondsMax * 1000);
    channel.output.on("data", read);
    void channel.ended.then(({ stderr }) =>
      fail(`the connection to the node was lost: ${oneLine(stderr).slice(-200) || "no message"}`),
    );
  });
}
