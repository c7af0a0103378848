// The verbose log over a real local shell and real HTTPS, with secrets planted in everything that is sent and received.

import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect } from "chai";
import { rememberSecrets } from "../../../src/adapters/known-secrets";
import { runProcess, textOf } from "../../../src/adapters/run-process";
import { logVerbose } from "../../../src/adapters/verbose-log";
import { httpsTransport } from "../../../src/bosh/director/https-transport";
import { controlPlaneSchema } from "../../../src/control-plane/declaration";
import { renderManifest } from "../../../src/nodes/manifest-text";
import { openNodes } from "../../../src/runs/open/real-nodes";
import { startProxy } from "../../adapters/loopback-proxies";
import { collectStep, deliverStep, sumOf } from "../../adapters/transfer-contract";
import { captureVerbose, expectNoSecrets } from "../../adapters/verbose-capture";
import { clientOf, startDirectorWithUaa } from "../../bosh/director/director-with-uaa";
import { testCertificate } from "../../bosh/simulated/practice-director";
import { pod, schedulerStep } from "../../builders";

describe("the verbose log of a node", function () {
  this.timeout(60_000);
  let root = "";
  const environment = process.env;
  beforeEach(() => {
    root = fs.mkdtempSync(path.join(os.tmpdir(), "quorate-verbose-"));
    // Without a crictl the probe would ask this machine's own container runtime.
    fs.writeFileSync(path.join(root, "crictl"), `#!/bin/sh\n[ "$3" != -o ] || echo '{"containers": []}'\n`, {
      mode: 0o755,
    });
    process.env = {
      ...environment,
      PATH: `${root}:${environment.PATH}`,
      QUORATE_LOCK_FOLDER: path.join(root, "locks"),
    };
  });
  afterEach(() => {
    fs.rmSync(root, { recursive: true, force: true });
    process.env = environment;
  });

  function openLocal() {
    const { manifestDirectory, archiveDirectory } = schedulerStep(root);
    const node = { access: { kind: "local", sudo: false }, staticPods: { "kube-scheduler": pod("kube-scheduler") } };
    return openNodes(controlPlaneSchema.parse({ nodes: { "cp-0": node }, manifestDirectory, archiveDirectory }));
  }

  it("logs a step and a probe, but not the manifest's content", async () => {
    // Not named like a password, so no filter would find it.
    const planted = "planted-in-a-manifest-7f3a";
    const step = { ...schedulerStep(root), manifest: pod("kube-scheduler", ["kube-scheduler", `--x=${planted}`]) };
    const nodes = openLocal();
    const log = await captureVerbose(async () => {
      expect(await nodes.apply({ ...step, reason: `differs: ${planted}` })).to.include({ kind: "done" });
      expect(JSON.stringify(await nodes.observe("cp-0"))).to.contain(planted);
    });
    expect(log).to.contain("> cp-0: step writeManifest kube-scheduler.yaml [stageManifest, archiveManifest, install");
    expect(log).to.match(/> sh -c 'exec timeout .* sh -s'\n/);
    expect(log).to.match(/> cp-0: request of \d+ bytes\n/);
    expect(log).to.match(/< cp-0: answered, \d+ bytes \(\d+ ms\)\n/);
    expect(log).to.match(/cp-0: probe sections: host exit 0, \d+ bytes.*; manifests exit 0, \d+ bytes/);
    expect(log).to.contain("< cp-0: manifests: 1; containers: 0 of 0 running, from crictl");
    expectNoSecrets(log, [planted, renderManifest(step.manifest)]);
  });

  it("shows the size of a snapshot or a key archive, and not its bytes", async () => {
    const planted = "planted-private-key-material-91c2";
    const [onNode, here, back] = [path.join(root, "ca.key"), path.join(root, "here"), path.join(root, "back.db")];
    fs.writeFileSync(onNode, planted);
    const sum = sumOf(Buffer.from(planted));
    const archive = { kind: "collectPki", node: "cp-0", reason: "test", paths: [onNode], excluded: [] } as const;
    const nodes = openLocal();
    const log = await captureVerbose(async () => {
      await nodes.collect(archive, { path: path.join(root, "pki") });
      await nodes.collect(collectStep("cp-0", onNode, sum), { path: here });
      await nodes.deliver(deliverStep("cp-0", back, here, sum), { path: here });
    });
    expect(fs.readFileSync(back, "utf8")).to.equal(planted);
    expect(log).to.contain("> cp-0: download collectPki").and.contain("> cp-0: upload etcdDeliverSnapshot");
    expect(log.match(/< cp-0: done, \d+ bytes/g)).to.have.length(3);
    expect(log).to.contain(`done, ${planted.length} bytes`);
    expectNoSecrets(log, [planted]);
  });

  it("shows the exit code of a script that fails, and not what it printed", async () => {
    const planted = "planted-kubeconfig-token-0be4";
    const log = await captureVerbose(async () => {
      const input = 'echo "$TOKEN"; echo "$TOKEN" | base64 >&2; exit 3';
      const run = await runProcess("sh", ["-s"], { input, environment: { TOKEN: planted }, timeoutMs: 30_000 });
      expect(textOf(run)).to.contain(planted);
    });
    expect(log).to.contain("< exit 3, stdout 30 bytes, stderr 41 bytes");
    expectNoSecrets(log, [planted]);
  });

  it("masks an argument that is declared as a secret, although it has to be quoted", async () => {
    const log = await captureVerbose(async () => {
      rememberSecrets(["planted o'user"]);
      await runProcess("true", ["-l", "planted o'user"], { timeoutMs: 30_000 });
    });
    expect(log).to.contain("> true -l '[secret]'\n").and.not.to.contain("planted");
  });

  it("keeps an entry on one line, without control characters", async () => {
    const log = await captureVerbose(async () => logVerbose(() => "a\nb\u001b[2J"));
    expect(log).to.match(/^verbose: [\d:.]{12} \[\d+\] a\\nb\\u001b\[2J\n$/);
  });

  for (const setting of ["", "0", "false"])
    it(`is off with QUORATE_VERBOSE=${setting}`, async () => {
      expect(await captureVerbose(() => runProcess("true", [], { timeoutMs: 30_000 }), setting)).to.equal("");
    });
});

describe("the verbose log of a director", function () {
  this.timeout(60_000);
  const opened: { close(): void }[] = [];
  afterEach(() => {
    for (const server of opened.splice(0)) server.close();
  });

  async function startDirector() {
    const director = await startDirectorWithUaa(await testCertificate(), "127.0.0.1", "127.0.0.1");
    opened.push(director);
    return director;
  }

  it("shows the requests to it and to its UAA, and the proxy, without credentials", async () => {
    const [secret, password] = ["planted-client-secret-c41d", "planted-proxy-password-8e27"];
    const director = await startDirector();
    const proxy = await startProxy("socks5", { login: `me:${password}` });
    opened.push(proxy);
    const variables = { ...director.variables, BOSH_CLIENT_SECRET: secret, BOSH_ALL_PROXY: proxy.url() };
    const log = await captureVerbose(() => clientOf(variables).observeDirector());
    expect(log).to.contain(`> GET https://${director.directorAddress}/info\n`);
    expect(log).to.contain(`> POST https://${director.uaaAddress}/oauth/token, body 29 bytes\n`);
    expect(log).to.contain(`through the proxy 127.0.0.1:${proxy.port} (BOSH_ALL_PROXY)`);
    expect(log).to.match(/< HTTP 200, body \d+ bytes \(\d+ ms\)/);
    expect(log).not.to.match(/bearer|basic|authorization|access_token/i);
    expectNoSecrets(log, [secret, password]);
  });

  it("shows the task or the failure of a request, and no header, body or unknown parameter", async () => {
    const planted = ["planted-bearer-token-3a9f", "planted-in-a-bosh-manifest-d6", "planted-in-a-query-17bb"];
    const director = await startDirector();
    const transport = httpsTransport({ caCertificate: director.variables.BOSH_CA_CERT, idleTimeoutMs: 30_000 });
    const request = {
      method: "PUT",
      host: "127.0.0.1",
      port: Number(director.directorAddress.split(":")[1]),
      path: `/deployments/cf/jobs/router/0?state=started&code=${planted[2]}`,
      headers: { authorization: `bearer ${planted[0]}` },
      body: `properties: {x: ${planted[1]}}`,
    } as const;
    const distrusting = httpsTransport({ caCertificate: undefined, idleTimeoutMs: 30_000 });
    const log = await captureVerbose(async () => {
      await transport(request);
      await distrusting(request);
    });
    expect(log).to.contain("/deployments/cf/jobs/router/0?state=started&code=[hidden], body 46 bytes");
    expect(log).to.contain("< HTTP 302, task 7, body 0 bytes");
    expect(log).to.match(/< failed: certificate \w+, the request was not sent/);
    expectNoSecrets(log, planted);
  });
});
