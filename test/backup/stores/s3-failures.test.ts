// How the S3 store handles responses that a healthy server never gives. test/real/etcd/s3-store.test.ts uses real servers.

import { once } from "node:events";
import { writeFileSync } from "node:fs";
import * as http from "node:http";
import * as https from "node:https";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { expect } from "chai";
import * as fc from "fast-check";
import { generate } from "selfsigned";
import { JournalRecorder } from "../../../src/backup/journal/recorder";
import { SegmentWriter } from "../../../src/backup/journal/writer";
import { s3Store } from "../../../src/backup/stores/s3";
import { backupPolicySchema } from "../../../src/control-plane/backup-policy";
import { isRecoveryError } from "../../../src/core/errors";
import { propertyParameters } from "../../property/parameters";
import { expectError, expectRejection } from "../../wording";
import { remoteWriter } from "../journal/fixtures";
import { useDirectory } from "../repository/stored-backups";
import { mebibyte, streamOf } from "./store-contract";

type Response = readonly [status: number, body: string] | undefined;

const refusal = (status: number, code: string): Response => [status, `<Error><Code>${code}</Code></Error>`];
const listing = "<ListBucketResult><Contents><Key>a</Key><Size>3</Size></Contents></ListBucketResult>";

describe("the S3 store on a failing server", () => {
  const directory = useDirectory();
  const env = { AWS_ACCESS_KEY_ID: "key", AWS_SECRET_ACCESS_KEY: "secret", AWS_SESSION_TOKEN: "token" };
  let server: http.Server;
  let requests: http.IncomingMessage[];

  /** A request is left without a response if `respond` returns undefined. */
  async function serve(respond: (request: http.IncomingMessage) => Response, tls?: https.ServerOptions) {
    requests = [];
    server = tls === undefined ? http.createServer() : https.createServer(tls);
    server.on("request", (request: http.IncomingMessage, response: http.ServerResponse) => {
      requests.push(request);
      request.resume().on("end", () => {
        const answer = respond(request);
        if (answer !== undefined) response.writeHead(answer[0], { etag: '"1"' }).end(answer[1]);
      });
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    const endpoint = `${tls === undefined ? "http" : "https"}://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const declaration = { kind: "s3", bucket: "backups", endpoint } as const;
    return { declaration, store: s3Store(declaration, env, { retryDelaysMs: [0, 0] }) };
  }
  afterEach(() => server.close().closeAllConnections());

  it("retries a busy server, and sends the session token only with its own key", async () => {
    const { store, declaration } = await serve(() => (requests.length < 3 ? refusal(503, "SlowDown") : [200, ""]));
    expect(await store.put("a", Buffer.from("."))).to.equal("stored");
    await s3Store({ ...declaration, accessKeyId: "own", secretAccessKey: "own" }, env, {}).put("a", Buffer.from("."));
    const tokens = requests.map(({ headers }) => headers["x-amz-security-token"]);
    expect(tokens).to.deep.equal(["token", "token", "token", undefined]);
  });

  for (const [status, s3Code, code, attempts] of [
    [507, "XMinioStorageFull", "input", 1],
    [403, "QuotaExceeded", "input", 1],
    [403, "AccessDenied", "input", 1],
    [301, "PermanentRedirect", "input", 1],
    [501, "NotImplemented", "input", 1],
    [400, "KMS.NotFoundException", "input", 1],
    [403, "SecondLevelDomainForbidden", "input", 1],
    [500, "InternalError", "host-unreachable", 3],
  ] as const) {
    it(`explains ${s3Code} after ${attempts} attempts`, async () => {
      const { store } = await serve(() => refusal(status, s3Code));
      await expectRejection(store.put("a", Buffer.from(".")), code);
      expect(requests).to.have.length(attempts);
    });
  }

  it("gives up on a server that never responds", async () => {
    const { declaration } = await serve(() => undefined);
    await expectRejection(
      s3Store(declaration, env, { retryDelaysMs: [], idleTimeoutMs: 50 }).get("a"),
      "host-unreachable",
    );
  });

  it("aborts an upload whose parts the server fails to join, although the status is 200", async () => {
    const started = "<InitiateMultipartUploadResult><UploadId>u</UploadId></InitiateMultipartUploadResult>";
    const { store } = await serve(({ url = "", method }) => {
      if (url.endsWith("?uploads")) return [200, started];
      return method === "POST" ? refusal(200, "InternalError") : [method === "DELETE" ? 204 : 200, ""];
    });
    await expectRejection(store.put("a", streamOf(Buffer.alloc(9 * mebibyte))), "host-unreachable");
    expect(requests.at(-1)).to.include({ method: "DELETE", url: "/backups/a?uploadId=u" });
  });

  /** Answers 501 to conditional writes. `written` lists the paths of the other writes. */
  async function serveWithoutConditions() {
    const written: string[] = [];
    const { store } = await serve(({ method, url = "", headers }) => {
      if (headers["if-none-match"] !== undefined) return refusal(501, "NotImplemented");
      if (method === "PUT") written.push(url);
      return [written.includes(url) ? 200 : 404, ""];
    });
    return { store, written };
  }

  it("checks before it writes if the server has no conditional writes [guard: overwrite-without-condition]", async () => {
    const { store, written } = await serveWithoutConditions();
    expect(await store.put("a", Buffer.from("1"), { onlyIfAbsent: true })).to.equal("stored");
    expect(await store.put("a", Buffer.from("2"), { onlyIfAbsent: true })).to.equal("exists");
    expect(written).to.deep.equal(["/backups/a"]);
  });

  it("writes no journal segment without conditional writes [guard: atomic-write-without-condition]", async () => {
    const { store, written } = await serveWithoutConditions();
    const recorder = new JournalRecorder({ writer: remoteWriter, isEncrypted: false }, 1, undefined);
    recorder.startChain("c1", 1, 0, "first");
    recorder.cut();
    await expectRejection(new SegmentWriter(store, []).drain(recorder.queue), "unsupported");
    expect(written).to.deep.equal([]);
  });

  it("fails if the server ignores server-side encryption [guard: ignored-server-side-encryption]", async () => {
    const { declaration } = await serve(() => [200, ""]);
    const store = s3Store({ ...declaration, serverSideEncryption: { algorithm: "AES256" } }, env, {});
    await expectRejection(store.put("a", Buffer.from(".")), "unsupported");
  });

  it("lists without versions if the server has none", async () => {
    const { store } = await serve(({ url }) =>
      url?.includes("versions") ? refusal(501, "NotImplemented") : [200, listing],
    );
    expect(await store.list("")).to.deep.equal([{ key: "a", bytes: 3 }]);
  });

  it("does not mistake a web page for an empty bucket", async () => {
    const { store } = await serve(() => [200, "<html><body>Sign in</body></html>"]);
    await expectRejection(store.list(""), "input");
  });

  it("returns the whole listing or an error, wherever the listing is cut", async () => {
    let body = "";
    const { store } = await serve(() => [200, body]);
    const property = fc.property(fc.nat(listing.length), fc.string(), async (length, noise) => {
      body = listing.slice(0, length) + noise;
      const result = await store.list("").catch((error: unknown) => error);
      if (!isRecoveryError(result)) expect(result).to.deep.equal([{ key: "a", bytes: 3 }]);
    });
    await fc.assert(property, propertyParameters("S3 listings"));
  });

  it("trusts a private CA only through caFile", async () => {
    const extensions = [{ name: "subjectAltName", altNames: [{ type: 7, ip: "127.0.0.1" }] }];
    const pems = await generate([{ name: "commonName", value: "s3" }], { algorithm: "sha256", extensions });
    const { store, declaration } = await serve(() => [200, listing], { cert: pems.cert, key: pems.private });
    await expectRejection(store.list(""), "input");
    const caFile = join(directory(), "ca.crt");
    writeFileSync(caFile, pems.cert);
    expect(await s3Store({ ...declaration, caFile }, env, {}).list("")).to.have.length(1);
  });

  it("rejects missing credentials and invalid settings before any request", async () => {
    const { declaration } = await serve(() => undefined);
    await expectRejection(s3Store(declaration, {}, {}).list(""), "input");
    expectError(() => s3Store({ ...declaration, addressing: "virtual-host" }, env, {}), "input");
    expectError(() => s3Store({ ...declaration, endpoint: `${declaration.endpoint}/backups` }, env, {}), "input");
    const isValid = (fields: object) =>
      backupPolicySchema.safeParse({ store: { ...declaration, ...fields }, recipients: [] }).success;
    const invalid = [{ prefix: "a/../b" }, { prefix: "." }, { prefix: "a+b" }, { bucket: "s3://backups" }];
    expect(invalid.filter(isValid)).to.deep.equal([]);
    expect(isValid({ prefix: "/site.example/env=prod/" })).to.equal(true);
    expect(requests).to.deep.equal([]);
  });
});
