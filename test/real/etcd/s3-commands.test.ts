// The built CLI and plugin with a policy on a real S3 server. The nodes are simulated.

import { appendFileSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { openStore } from "../../../src/backup/repository/open-store";
import { storeBackup } from "../../backup/repository/stored-backups";
import { createSimulatedControlPlane, type SimulatedControlPlane } from "../../scenarios/simulated-control-plane";
import { expectExit } from "../lab/project";
import { useS3 } from "./s3-server";

describe("commands with a backup policy on S3", function () {
  this.timeout(240_000);
  const server = useS3("minio");
  const takenAtSeconds = Math.floor(Date.now() / 1000) - 5 * 3600;
  let site: SimulatedControlPlane;
  let credentials: NodeJS.ProcessEnv;
  const run = (...args: readonly string[]) => site.project.start([...args, "--stack", "prod"], credentials).ended;

  before(async () => {
    const bucket = await server().newBucket();
    const { accessKeyId, secretAccessKey, ...store } = bucket;
    credentials = { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey, AWS_SESSION_TOKEN: "" };
    await storeBackup(openStore(bucket, {}), takenAtSeconds * 1000);
    site = createSimulatedControlPlane("prod");
    const policy = `  quorate:backupPolicy: ${JSON.stringify({ store, unencrypted: true })}\n`;
    appendFileSync(join(site.project.folder, "stacks/Pulumi.prod.yaml"), policy);
    await site.project.succeed("stack", "init", "prod");
    expectExit(await run("up", "--yes"), 0);
  });
  after(() => site?.project.remove());

  it("show the newest backup in backup list, preview, doctor and the metrics of watch", async () => {
    expect(JSON.parse(expectExit(await run("backup", "list", "--json"), 0)).details.backups).to.have.length(1);
    for (const command of ["preview", "doctor"])
      expect(JSON.parse(expectExit(await run(command, "--json"), 0)).backup, command).to.include({ takenAtSeconds });
    expectExit(await run("watch", "--once", "--metrics", "prod.prom"), 0);
    expect(readFileSync(join(site.project.folder, "prod.prom"), "utf8")).to.contain(` ${takenAtSeconds}\n`);
  });

  it("take credentials from a profile that assumes a role at the server", async () => {
    const file = join(site.project.folder, "aws-config");
    const key = `aws_access_key_id=${credentials.AWS_ACCESS_KEY_ID}\naws_secret_access_key=${credentials.AWS_SECRET_ACCESS_KEY}`;
    writeFileSync(
      file,
      `[profile key]\n${key}\n[profile site]\nsource_profile=key\nrole_arn=arn:aws:iam::1:role/backup\n`,
    );
    const env = {
      AWS_CONFIG_FILE: file,
      AWS_PROFILE: "site",
      AWS_ENDPOINT_URL_STS: `http://127.0.0.1:${server().port}`,
    };
    const result = await site.project.start(["backup", "list", "--stack", "prod"], env).ended;
    expect(expectExit(result, 0)).to.include("1 backup in s3://").and.not.include("Warning");
  });

  it("say at once that there are no credentials", async () => {
    const result = await site.project.start(["backup", "list", "--stack", "prod"], {}).ended;
    expect(expectExit(result, 1)).to.include("no credentials for the S3 bucket");
  });

  it("fail only in backup list while the store is down", async () => {
    await server().kill();
    expectExit(await run("backup", "list"), 4);
    const kindsOf = async (...args: readonly string[]) =>
      JSON.parse(expectExit(await run(...args, "--json"), 0)).findings.map(({ kind }: { kind: string }) => kind);
    expect(await kindsOf("preview")).to.include("backup-missing");
    expect(await kindsOf("doctor")).to.include("backup-missing");
    expect(await kindsOf("up", "--yes")).to.not.include("backup-missing");
  });
});
