// `quorate watch` as a user runs it, on simulated nodes, with a webhook on loopback.

import { spawnSync } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import * as path from "node:path";
import { expect } from "chai";
import { createServerCertificate } from "../../../../src/bosh/simulated/https-server";
import { startProxy } from "../../../adapters/loopback-proxies";
import { expectLines } from "../../../cli/expect-lines";
import { createSimulatedControlPlane, type SimulatedControlPlane } from "../../../scenarios/simulated-control-plane";
import { misspeltScheduler } from "../../../simulator/worlds";

describe("quorate watch", function () {
  this.timeout(120_000);
  let site: SimulatedControlPlane;
  before(async () => {
    site = createSimulatedControlPlane("prod");
    await site.project.initStack("prod");
    expect((await site.project.up()).exitCode).to.equal(0);
  });
  after(() => site?.project.remove());

  const watch = (env: NodeJS.ProcessEnv, ...args: readonly string[]) =>
    site.project.start(["watch", ...(args.includes("--stack") ? [] : ["--stack", "prod"]), ...args], env);

  it("reports each change once, through its exit code, a metrics file and a webhook", async () => {
    const { privateKey: key, certificate: cert } = await createServerCertificate(["127.0.0.1"]);
    const caFile = path.join(site.project.folder, "ca.pem");
    fs.writeFileSync(caFile, cert);
    const posts: { readonly text: string; readonly result: { readonly exitCode: number } }[] = [];
    const server = createServer({ key, cert }, async (request, response) => {
      let body = "";
      for await (const chunk of request) body += chunk;
      posts.push(JSON.parse(body));
      response.writeHead(204).end();
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    const webhook = `https://127.0.0.1:${(server.address() as AddressInfo).port}/s3cr3t`;
    const metrics = path.join(site.project.folder, "quorate.prom");
    const check = async () => {
      const env = { QUORATE_WEBHOOK: webhook, NODE_EXTRA_CA_CERTS: caFile };
      const { exitCode, output } = await watch(env, "--once", "--metrics", metrics).ended;
      expect(output).not.to.contain("s3cr3t").and.not.to.contain("warning");
      return exitCode;
    };
    try {
      expect([await check(), posts.length]).to.deep.equal([0, 0]);
      expect(fs.readFileSync(metrics, "utf8")).to.contain('quorate_up_to_date{stack="prod"} 1\n');
      expect(fs.statSync(metrics).mode & 0o777).to.equal(0o644);
      await site.inject(misspeltScheduler("cp-0"));
      expect([await check(), await check(), posts.length]).to.deep.equal([7, 7, 1]);
      expect(fs.readFileSync(metrics, "utf8")).to.contain('quorate_up_to_date{stack="prod"} 0\n');
      await site.inject({ kind: "power-lost", node: "cp-2" });
      expect([await check(), posts.length]).to.deep.equal([4, 2]);
      expect(posts.map(({ result }) => result.exitCode)).to.deep.equal([7, 4]);
      expect(posts[0]?.text).to.match(/^quorate: prod of quorate: /);
    } finally {
      server.close();
    }
  });

  it("posts to the webhook through HTTPS_PROXY", async () => {
    const { privateKey: key, certificate: cert } = await createServerCertificate(["hooks.localhost"]);
    const caFile = path.join(site.project.folder, "hooks-ca.pem");
    fs.writeFileSync(caFile, cert);
    const paths: (string | undefined)[] = [];
    const server = createServer({ key, cert }, (request, response) => {
      paths.push(request.url);
      response.writeHead(204).end();
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    const address = `hooks.localhost:${(server.address() as AddressInfo).port}`;
    const proxy = await startProxy("http", { login: "me:s3cr3t" });
    try {
      await site.inject(misspeltScheduler("cp-1"));
      const proxyVariables = { HTTPS_PROXY: proxy.url(), NO_PROXY: "", no_proxy: "" };
      const env = { QUORATE_WEBHOOK: `https://${address}/hook`, NODE_EXTRA_CA_CERTS: caFile, ...proxyVariables };
      const { output } = await watch(env, "--once").ended;
      expect(output).not.to.contain("s3cr3t").and.not.to.contain("warning");
      expect([proxy.targets, paths]).to.deep.equal([[address], ["/hook"]]);
    } finally {
      proxy.close();
      server.close();
    }
  });

  for (const signal of ["SIGINT", "SIGTERM"] as const) {
    it(`exits on ${signal} without waiting for the next check, during a check and between checks`, async () => {
      for (const isChecking of [true, false]) {
        const { child, ended } = watch({}, "--every", "1h", "--json");
        // The signal handlers are installed before the first child process starts. A check is over when its result is printed.
        if (!isChecking) await once(child.stdout ?? child, "data");
        else await untilChildren(child.pid ?? 0);
        child.kill(signal);
        const { exitCode, output } = await ended;
        expect(exitCode, output).to.equal(0);
      }
    });
  }

  const badInputs: readonly (readonly [readonly string[], RegExp])[] = [
    [["--every", "5"], /^error: .*--every .*10s to 7d.*\n$/],
    [["--every", "1h", "--once"], /^error: option '--once' cannot be used with option '--every /],
    [["--hash-every", "soon"], /^error: .*--hash-every .*10s to 7d.*\n$/],
    [["--hash-every", "1h", "--once"], /^error: option '--once' cannot be used with option '--hash-every /],
    [["--webhook", "ftp://u:s3cr3t@x"], /^error: .*--webhook.*https:/],
    [["--metrics", "quorate.txt"], /^error: .*\.prom/],
    [["--metrics", "no/such/quorate.prom"], /^error: .*no\/such/],
    [["--backups", "/srv/backups"], /^error: --backups .*--metrics/],
    [["--stack", "nowhere"], /^error: .*stack nowhere/],
  ];
  for (const [args, values] of badInputs) {
    it(`refuses ${args.join(" ")} before the first check`, async () => {
      const { exitCode, output } = await watch({}, ...args).ended;
      expect([exitCode, output.includes("s3cr3t")]).to.deep.equal([1, false]);
      expect(output).to.match(values);
      expectLines(output, /^error: /);
    });
  }
});

/** Waits until a process has a child other than its cleanup shell: the program or the plugin. */
async function untilChildren(pid: number): Promise<void> {
  for (const end = Date.now() + 30_000; Date.now() < end; await new Promise(setImmediate))
    if (spawnSync("pgrep", ["-P", String(pid)], { encoding: "utf8" }).stdout.split("\n").length > 2) return;
  throw new Error("no check started within 30 s");
}
