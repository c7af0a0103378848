// Injects a fault into the channel that carries the etcd client's connection.

import { PassThrough, Writable } from "node:stream";
import type { Channel } from "../../../src/adapters/node-shell";
import { createPrng } from "../../../src/core/prng";

export const pipeFaults = ["killed", "stalled", "answering with garbage"] as const;
export type PipeFault = (typeof pipeFaults)[number];

/** What the client sends before its first HTTP/2 frame. Source: RFC 9113, section 3.4. */
const preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
const frameHeaderBytes = 9;
const headersFrame = 1;

/** Counts the requests in what the client has sent: one for "connect", and one for each gRPC call. */
function countRequests(sent: Buffer): number {
  let count = sent.includes("connect\n") ? 1 : 0;
  const start = sent.indexOf(preface);
  if (start < 0) return count;
  for (let at = start + preface.length; at + frameHeaderBytes <= sent.length;) {
    if (sent[at + 3] === headersFrame) count += 1;
    at += frameHeaderBytes + sent.readUIntBE(at, 3);
  }
  return count;
}

/** Calls `isDue` with the number of each request on this channel. Once it returns true, no true response arrives any more. */
export function withPipeFault(channel: Channel, fault: PipeFault, isDue: (request: number) => boolean): Channel {
  const output = new PassThrough();
  const prng = createPrng(fault);
  let sent = Buffer.alloc(0);
  let requests = 0;
  let isHit = false;
  channel.output.on("data", (chunk: Buffer) => {
    if (!isHit) output.write(chunk);
    else if (fault === "answering with garbage")
      output.write(Buffer.from(Array.from({ length: 3000 }, () => prng.integer(0, 255))));
  });
  const input = new Writable({
    write: (chunk: Buffer, _encoding, done) => {
      sent = Buffer.concat([sent, chunk]);
      while (!isHit && requests < countRequests(sent)) isHit = isDue(++requests);
      if (isHit && fault === "killed") void channel.close();
      else channel.input.write(chunk);
      done();
    },
  });
  return { input, output, ended: channel.ended, close: () => channel.close() };
}
