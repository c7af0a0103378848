// Runs a real S3 server, SeaweedFS or MinIO, on loopback with explicit credentials.

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Client } from "minio";
import type { S3Declaration } from "../../../src/control-plane/backup-policy";
import { freePort } from "../free-port";
import { installBackupTool } from "../lab/binaries";
import { labOrSkip, openTimeoutMs } from "../lab/lab";
import { waitUntil } from "../lab/wait-until";

export type S3ServerKind = "seaweedfs" | "minio";

const accessKeyId = "quorate-test";
const secretAccessKey = "quorate-test-secret";
/** The key of MinIO's built-in KMS. */
export const kmsKeyId = "backups";

async function seaweedArguments(directory: string, port: number): Promise<readonly string[]> {
  const actions = ["Admin", "Read", "Write", "List", "Tagging"];
  const credentials = [{ accessKey: accessKeyId, secretKey: secretAccessKey }];
  const config = join(directory, "s3.json");
  fs.writeFileSync(config, JSON.stringify({ identities: [{ name: "test", credentials, actions }] }));
  const ports = [`-s3.port=${port}`, `-s3.port.grpc=${await freePort()}`, "-s3.port.iceberg=0"];
  for (const part of ["master", "volume", "filer"])
    ports.push(`-${part}.port=${await freePort()}`, `-${part}.port.grpc=${await freePort()}`);
  return [
    ...["server", "-s3", `-s3.config=${config}`, `-dir=${join(directory, "data")}`, ...ports],
    ...["-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false", "-master.peers=none"],
    // Each bucket takes several volumes, which use no space until they are written.
    ...["-volume.max=1000", "-master.volumeSizeLimitMB=1024", "-volume.minFreeSpace=100MiB"],
    ...[`-filer.localSocket=${join(directory, "filer.sock")}`, `-s3.localSocket=${join(directory, "s3.sock")}`],
  ];
}

export class S3Server {
  readonly directory = fs.mkdtempSync(join(tmpdir(), "quorate-s3-"));
  /** A client with all permissions, for what a test does behind the product's back. */
  readonly admin: Client;
  private child: ChildProcess | undefined;
  private args: readonly string[] | undefined;
  private buckets = 0;
  private readonly killOnExit = () => void this.child?.kill("SIGKILL");

  /** `installed` is the directory that `installBackupTool(kind)` returned. */
  constructor(
    readonly kind: S3ServerKind,
    private readonly installed: string,
    readonly port: number,
  ) {
    const credentials = { accessKey: accessKeyId, secretKey: secretAccessKey };
    const address = { endPoint: "127.0.0.1", port, useSSL: false, region: "us-east-1" };
    this.admin = new Client({ ...address, ...credentials, retryOptions: { disableRetry: true } });
    fs.mkdirSync(join(this.directory, "data"));
    process.once("exit", this.killOnExit);
  }

  /** Starts the server, or restarts it with its data after `kill`, and waits until it accepts writes. */
  async start(): Promise<void> {
    const { directory, kind, port } = this;
    this.args ??=
      kind === "seaweedfs"
        ? await seaweedArguments(directory, port)
        : ["server", "--quiet", "--address", `127.0.0.1:${port}`, join(directory, "data")];
    const minio = { MINIO_ROOT_USER: accessKeyId, MINIO_ROOT_PASSWORD: secretAccessKey };
    const features = {
      MINIO_DOMAIN: "localhost",
      MINIO_KMS_SECRET_KEY: `${kmsKeyId}:${Buffer.alloc(32, 1).toString("base64")}`,
    };
    const env = { HOME: directory, ...minio, ...features, MINIO_UPDATE: "off", MINIO_BROWSER: "off" };
    const log = fs.openSync(join(directory, "log"), "a");
    const program = join(this.installed, "bin", kind === "seaweedfs" ? "weed" : "minio");
    this.child = spawn(program, this.args, {
      cwd: directory,
      env: { ...env, PATH: process.env.PATH },
      stdio: ["ignore", log, log],
    });
    fs.closeSync(log);
    await waitUntil(`${kind} accepts writes`, async () => {
      if (!(await this.admin.bucketExists("ready"))) await this.admin.makeBucket("ready");
      return this.admin.putObject("ready", "ready", Buffer.alloc(4096));
    });
  }

  /** Kills the server with SIGKILL. Its data stays. */
  async kill(): Promise<void> {
    const { child } = this;
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return;
    child.kill("SIGKILL");
    await once(child, "exit");
  }

  /** Creates an empty bucket, and returns it as the `store` of a backup policy. A bucket with object lock also has versions. */
  async newBucket({ withObjectLock = false } = {}): Promise<S3Declaration> {
    const bucket = `backups-${++this.buckets}`;
    await this.admin.makeBucket(bucket, "us-east-1", { ObjectLocking: withObjectLock });
    return { kind: "s3", bucket, endpoint: `http://127.0.0.1:${this.port}`, accessKeyId, secretAccessKey };
  }

  async close(): Promise<void> {
    await this.kill();
    process.off("exit", this.killOnExit);
    fs.rmSync(this.directory, { recursive: true, force: true });
  }
}

/** Starts a server in `before` and removes it in `after`. If it cannot be installed, skips the suite and prints the reason. */
export function useS3(kind: S3ServerKind = "seaweedfs"): () => S3Server {
  let server: S3Server | undefined;
  before(async function () {
    this.timeout(openTimeoutMs);
    server = new S3Server(kind, labOrSkip(this, await installBackupTool(kind)).directory, await freePort());
    await server.start();
  });
  after(() => server?.close());
  return () => {
    if (server === undefined) throw new Error(`${kind} is not ready before the suite's tests`);
    return server;
  };
}
