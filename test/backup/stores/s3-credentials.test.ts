// Where the S3 store takes its credentials and region from. One loopback server plays S3, STS and both metadata services.

import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import * as http from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { expect } from "chai";
import { s3Store } from "../../../src/backup/stores/s3";
import { awsEndpoint } from "../../../src/backup/stores/s3/bucket";
import { backupPolicySchema, type S3Declaration } from "../../../src/control-plane/backup-policy";
import { expectError, expectRejection } from "../../wording";
import { useDirectory } from "../repository/stored-backups";

describe("the credentials of the S3 store", () => {
  const directory = useDirectory();
  const key = { AWS_ACCESS_KEY_ID: "environment", AWS_SECRET_ACCESS_KEY: "secret" };
  const roleArn = "arn:aws:iam::123456789012:role/backup";
  const original = { ...process.env };
  let server: http.Server;
  let endpoint: string;
  /** The key and region of each S3 request, and the path of every other request. */
  let seen: string[];
  let lifetimeMs: number;

  function respond({ url = "", headers }: http.IncomingMessage, body: string): readonly [number, string] {
    if (url.startsWith("/backups")) {
      const [, id, region] = /Credential=([^/]+)\/\d+\/([^/]+)/.exec(headers.authorization ?? "") ?? [];
      seen.push([id, region, headers["x-amz-security-token"]].filter(Boolean).join(" "));
      return [200, "<ListVersionsResult></ListVersionsResult>"];
    }
    seen.push(url);
    const Expiration = new Date(Date.now() + lifetimeMs).toISOString();
    const role = (id: string) => JSON.stringify({ AccessKeyId: id, SecretAccessKey: "s", Token: "token", Expiration });
    if (url === "/container") return headers.authorization === "pod" ? [200, role("container")] : [403, "{}"];
    if (url.startsWith("/latest/")) return [200, url.endsWith("/node") ? role("instance") : "node"];
    const token = new URLSearchParams(body).get("WebIdentityToken");
    if (token === "wrong")
      return [
        400,
        "<ErrorResponse><Error><Code>InvalidIdentityToken</Code><Message>bad token</Message></Error></ErrorResponse>",
      ];
    const fields = `<AccessKeyId>${token}</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>token</SessionToken><Expiration>${Expiration}</Expiration>`;
    const result = `<AssumeRoleWithWebIdentityResult><Credentials>${fields}</Credentials></AssumeRoleWithWebIdentityResult>`;
    return [200, `<AssumeRoleWithWebIdentityResponse>${result}</AssumeRoleWithWebIdentityResponse>`];
  }

  beforeEach(async () => {
    seen = [];
    lifetimeMs = 3_600_000;
    server = http.createServer(async (request, response) => {
      const [status, body] = respond(request, await text(request));
      response.writeHead(status).end(body);
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    // The SDK reads these addresses from the environment of the process.
    process.env.AWS_ENDPOINT_URL_STS = endpoint;
    process.env.AWS_EC2_METADATA_SERVICE_ENDPOINT = endpoint;
  });
  afterEach(() => {
    for (const name of ["AWS_ENDPOINT_URL_STS", "AWS_EC2_METADATA_SERVICE_ENDPOINT", "AWS_EC2_METADATA_DISABLED"])
      process.env[name] = original[name];
    server.close().closeAllConnections();
  });

  const open = (env: NodeJS.ProcessEnv, fields: Partial<S3Declaration> = {}) =>
    s3Store({ kind: "s3", bucket: "backups", endpoint, ...fields }, env, { retryDelaysMs: [] });
  const signer = async (env: NodeJS.ProcessEnv, fields: Partial<S3Declaration> = {}) => {
    await open(env, fields).list("");
    return seen.at(-1);
  };

  function homeWith(config: string, credentials = ""): NodeJS.ProcessEnv {
    mkdirSync(join(directory(), ".aws"), { recursive: true });
    writeFileSync(join(directory(), ".aws/config"), config);
    writeFileSync(join(directory(), ".aws/credentials"), credentials);
    return { HOME: directory() };
  }

  function webIdentity(token: string): NodeJS.ProcessEnv {
    writeFileSync(join(directory(), "token"), token);
    return { AWS_WEB_IDENTITY_TOKEN_FILE: join(directory(), "token"), AWS_ROLE_ARN: roleArn };
  }

  it("takes the region from the declaration, then from the environment", async () => {
    const env = { ...key, AWS_DEFAULT_REGION: "eu-west-2" };
    expect(await signer(key)).to.equal("environment us-east-1");
    expect(await signer(env)).to.equal("environment eu-west-2");
    expect(await signer({ ...env, AWS_REGION: "eu-west-1" })).to.equal("environment eu-west-1");
    expect(await signer({ ...env, AWS_REGION: "eu-west-1" }, { region: "site" })).to.equal("environment site");
  });

  describe("without an endpoint in the declaration", () => {
    const closed = "http://127.0.0.1:1";
    const keys = "aws_access_key_id = site\naws_secret_access_key = s";
    // A name that is no AWS region stops the request if the configured server is overlooked.
    const fields = { endpoint: undefined, region: "Site" };

    it("takes the server from the environment, then from the profile's services, then from the profile", async () => {
      const profile = (url: string, more = "") => homeWith(`[profile site]\n${keys}\nendpoint_url = ${url}\n${more}`);
      const services = (url: string) => `services = own\n[services own]\ns3 =\n  endpoint_url = ${url}\n`;
      const sources = [
        () => profile(endpoint),
        () => ({ ...profile(endpoint), ...key }),
        () => profile(closed, services(endpoint)),
        () => ({ ...profile(closed, services(closed)), AWS_ENDPOINT_URL: endpoint }),
        () => ({ ...profile(closed), AWS_ENDPOINT_URL: closed, AWS_ENDPOINT_URL_S3: endpoint }),
      ];
      for (const source of sources) await signer({ ...source(), AWS_PROFILE: "site" }, fields);
      expect(seen.map((line) => line.split(" ")[0])).to.deep.equal(["site", "environment", "site", "site", "site"]);
      expect(await signer({ ...key, AWS_ENDPOINT_URL_S3: closed })).to.equal("environment us-east-1");
    });

    it("asks the profile's server for temporary credentials too", async () => {
      process.env.AWS_ENDPOINT_URL_STS = closed;
      const env = { ...homeWith(`[default]\nendpoint_url = ${endpoint}\n`), ...webIdentity("web") };
      expect(await signer(env, fields)).to.equal("web Site token");
    });

    it("ignores the configured server on request, and refuses a missing section or an invalid URL", async () => {
      const ignoring = { AWS_ENDPOINT_URL: endpoint, AWS_IGNORE_CONFIGURED_ENDPOINT_URLS: "true" };
      for (const env of [ignoring, homeWith("[default]\nservices = own\n"), { AWS_ENDPOINT_URL: "no url" }])
        await expectRejection(signer({ ...key, ...env }, fields), "input");
      expect(seen).to.deep.equal([]);
    });
  });

  it("derives AWS's endpoint from the region", () => {
    const hosts = ["mx-central-1", "cn-northwest-1"].map((region) => awsEndpoint(region).host);
    expect(hosts).to.deep.equal(["s3.mx-central-1.amazonaws.com", "s3.cn-northwest-1.amazonaws.com.cn"]);
    expectError(() => awsEndpoint("EU West"), "input");
  });

  it("reads a profile with its region, and prefers the environment's key unless the profile is declared", async () => {
    const keys = ["default", "site"].map((name) => `[${name}]\naws_access_key_id=${name}\naws_secret_access_key=s\n`);
    const home = homeWith("[profile site]\nregion = eu-north-1\n", keys.join(""));
    expect(await signer(home)).to.equal("default us-east-1");
    expect(await signer({ ...home, AWS_PROFILE: "site" })).to.equal("site eu-north-1");
    expect(await signer({ ...home, ...key, AWS_PROFILE: "site" })).to.equal("environment us-east-1");
    expect(await signer({ ...home, ...key }, { profile: "site" })).to.equal("site eu-north-1");
  });

  it("exchanges a web identity token once while the credentials last", async () => {
    const store = open(webIdentity("first"));
    await store.list("");
    await store.list("");
    expect(seen).to.deep.equal(["/", "first us-east-1 token", "first us-east-1 token"]);
  });

  it("renews expired credentials with the current token", async () => {
    const store = open(webIdentity("first"));
    await store.list("");
    webIdentity("second");
    const { now } = Date;
    lifetimeMs *= 2;
    Date.now = () => now() + 3_700_000;
    await store.list("").finally(() => {
      Date.now = now;
    });
    expect(seen.at(-1)).to.equal("second us-east-1 token");
  });

  it("uses a container's role if the default profile has only a region", async () => {
    const env = {
      AWS_CONTAINER_CREDENTIALS_FULL_URI: `${endpoint}/container`,
      AWS_CONTAINER_AUTHORIZATION_TOKEN: "pod",
    };
    expect(await signer({ ...env, ...homeWith("[default]\nregion = eu-west-3\n") })).to.equal(
      "container eu-west-3 token",
    );
  });

  it("contacts the instance metadata service only if `instanceRole` is declared", async () => {
    await expectRejection(signer({}, { instanceRole: true }), "input");
    process.env.AWS_EC2_METADATA_DISABLED = "false";
    await expectRejection(signer({}), "input");
    expect(seen).to.deep.equal([]);
    expect(await signer(key, { instanceRole: true })).to.equal("instance us-east-1 token");
  });

  it("names the source that fails, and tries no other", async () => {
    const home = homeWith("", "[default]\naws_access_key_id=other\naws_secret_access_key=s\n");
    await expectRejection(signer({ ...home, AWS_PROFILE: "missing" }), "input");
    await expectRejection(signer({ ...home, AWS_ACCESS_KEY_ID: "half" }), "input");
    await expectRejection(signer({ ...home, ...webIdentity("wrong") }), "input");
    process.env.AWS_ENDPOINT_URL_STS = original.AWS_ENDPOINT_URL_STS;
    await expectRejection(signer({ ...home, ...webIdentity("first") }), "host-unreachable");
    expect(seen).to.deep.equal(["/"]);
  });

  it("rejects a declaration with two sources, or with a KMS key for AES256", () => {
    const isValid = (fields: object) =>
      backupPolicySchema.safeParse({ store: { kind: "s3", bucket: "backups", ...fields }, recipients: [] }).success;
    const invalid = [
      { profile: "a", accessKeyId: "a" },
      { profile: "a", instanceRole: true },
      { serverSideEncryption: { algorithm: "AES256", kmsKeyId: "a" } },
    ];
    expect(invalid.filter(isValid)).to.deep.equal([]);
    expect(isValid({ profile: "a", instanceRole: false })).to.equal(true);
  });
});
