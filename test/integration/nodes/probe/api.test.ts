// Runs the API checks' script with the real curl against a TLS server on loopback that requires a client certificate.

import { execFile, spawnSync } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import { createServer, type Server } from "node:https";
import type { AddressInfo } from "node:net";
import * as os from "node:os";
import * as path from "node:path";
import { promisify } from "node:util";
import { expect } from "chai";
import { apiSection } from "../../../../src/control-plane/probe/api-checks";
import { apiChecksSchema } from "../../../../src/nodes/api/checks";
import { parseApiChecks } from "../../../../src/nodes/probe/api";
import { skip } from "../../../skip";

const secret = "the-content-of-a-secret";
const ready = '{"type":"Ready","status":"False","reason":"KubeletNotReady","message":"[a \\"quoted\\" {reason}]"}';

const nodeObject =
  `{"metadata":{"annotations":{"long":"${"x".repeat(20_000)}"}},` +
  '"spec":{"taints":[{"key":"node-role.kubernetes.io/control-plane"},{"key":"node.kubernetes.io/unschedulable"}]},' +
  `"status":{"conditions":[{"type":"PIDPressure","status":"False"},{"type":"DiskPressure","status":"True"},${ready}]}}`;
const apiServices = JSON.stringify({
  rows: [
    { cells: ["v1.apps", "Local", "True", "1h"] },
    { cells: ["v1beta1.metrics.k8s.io", "kube-system/metrics-server", "False (ServiceNotFound)", "1h"] },
  ],
});
const nodeTable = JSON.stringify({
  kind: "Table",
  rows: [
    { cells: ["cp-0", "Ready", "control-plane,etcd", "1h"] },
    { cells: ["w-0", "Ready,SchedulingDisabled", "<none>", "1h"] },
    { cells: ["w-1", "NotReady", "worker", "1h"] },
  ],
});
const leaseList = '{"items":[{"spec":{"holderIdentity":"w-0","renewTime":"2026-01-01T00:00:00.1Z"}},{"spec":{}}]}';

describe("the script of the API checks", () => {
  let directory: string;
  let server: Server;
  let port: number;
  let requests: string[];
  let isSecretCutOff: boolean;
  const read = (name: string) => fs.readFileSync(path.join(directory, name));

  before(async function () {
    if (spawnSync("sh", ["-c", "command -v curl && command -v openssl"]).status !== 0)
      skip(this, "curl or openssl is not on PATH");
    directory = fs.mkdtempSync(path.join(os.tmpdir(), "quorate-api-"));
    const request =
      "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=test -keyout key -out certificate";
    spawnSync("openssl", [...request.split(" "), "-addext", "subjectAltName=IP:127.0.0.1"], { cwd: directory });
    const tls = { key: read("key"), cert: read("certificate"), ca: read("certificate"), requestCert: true };
    server = createServer(tls, ({ method, url = "" }, response) => {
      requests.push(`${method} ${url}`);
      if (url.includes("/secrets") && isSecretCutOff) response.write(secret, () => response.destroy());
      else if (url.includes("/secrets")) response.end(secret);
      else if (url.includes("/apiservices")) response.end(apiServices);
      else if (url.includes("/nodes?includeObject")) response.end(nodeTable);
      else if (url.includes("/kube-node-lease/leases?")) response.end(leaseList);
      else if (url.includes("/nodes/cp-0?")) response.end(nodeObject);
      else if (method === "GET" && url.includes("/leases/"))
        response.end(
          '{"spec":{"holderIdentity":"cp-0_1","leaseDurationSeconds":15,"renewTime":"2026-01-01T00:00:00.123456Z"}}',
        );
      else if (url.includes("/pods"))
        response.writeHead(500).end(JSON.stringify({ message: 'webhook "a.test"', more: "x".repeat(9000) }));
      else response.end("ok");
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    port = (server.address() as AddressInfo).port;
  });
  beforeEach(() => {
    requests = [];
    isSecretCutOff = false;
    for (const name of ["admin", "kubelet", "scheduler"]) writeKubeconfig(name, port);
  });
  after(() => {
    server?.close();
    if (directory !== undefined) fs.rmSync(directory, { recursive: true });
  });

  function writeKubeconfig(name: string, serverPort: number, more = ""): void {
    const data = (file: string) => read(file).toString("base64");
    fs.writeFileSync(
      path.join(directory, `${name}.conf`),
      `clusters:\n- cluster:\n    certificate-authority-data: ${data("certificate")}\n    server: "https://127.0.0.1:${serverPort}"\n${more}` +
        `users:\n- user:\n    client-certificate: certificate\n    client-key-data: ${data("key")}`,
    );
  }

  async function check(more = {}) {
    const clients = [
      {
        check: "kube-scheduler-lease",
        listCheck: "kube-scheduler-list",
        kubeconfig: "/etc/kubernetes/scheduler.conf",
        lease: "kube-system/leases/s",
      },
    ] as const;
    const { text } = apiSection({ nodeName: "cp-0", localServer: `127.0.0.1:${port}`, clients, ...more }, 10);
    const script = text.replaceAll("/etc/kubernetes", directory).replaceAll("/var/log/pods", directory);
    const { stdout } = await promisify(execFile)("sh", [
      "-c",
      `getent() { echo root:x:0:0::${directory}:; }\n${script}`,
    ]);
    const checks = apiChecksSchema.parse(parseApiChecks(stdout));
    const responses = "responses" in checks ? checks.responses : [];
    return { checks, byName: Object.fromEntries(responses.map((response) => [response.check, response])) };
  }

  it("reads leases, the Ready condition and errors, and writes only as a dry run", async () => {
    const { byName } = await check();
    expect(Object.keys(byName)).to.have.length(11);
    expect(byName["kube-scheduler-lease"].lease).to.deep.equal({
      holder: "cp-0_1",
      renewedAtSeconds: 1_767_225_600,
      durationSeconds: 15,
    });
    expect(byName.node.ready).to.deep.equal({ status: "False", message: '[a "quoted" {reason}]' });
    expect(byName.node).to.deep.include({ pressures: ["DiskPressure"], taints: ["node.kubernetes.io/unschedulable"] });
    expect(byName.aggregated.unavailable).to.deep.equal([
      { name: "v1beta1.metrics.k8s.io", service: "kube-system/metrics-server", reason: "ServiceNotFound" },
    ]);
    expect(byName.admission).to.include({ status: 500, message: 'webhook "a.test"' });
    const writes = requests.filter((request) => !request.startsWith("GET "));
    expect(writes).to.have.length(2);
    for (const write of writes) expect(write).to.contain("dryRun=All");
  });

  it("lists the workers and their leases on request", async () => {
    const { byName } = await check({ withWorkers: true });
    expect(byName.workers.workers).to.deep.equal([
      { name: "w-0", isReady: true },
      { name: "w-1", isReady: false },
    ]);
    expect(byName["worker-leases"].leases).to.deep.equal([
      { holder: "w-0", renewedAtSeconds: 1_767_225_600, durationSeconds: 0 },
    ]);
  });

  it("keeps the cause at the end of a long log line, until the controller's next retry", async () => {
    const logs = path.join(directory, "kube-system_kube-controller-manager-cp-0_1", "kube-controller-manager");
    const loggedAt = new Date(Date.now() - 300_000).toISOString();
    fs.mkdirSync(logs, { recursive: true });
    const line = `${loggedAt} stderr F E0101 00:00:00.000000 1 garbagecollector.go:365] ${"x".repeat(2000)}: is forbidden`;
    fs.writeFileSync(path.join(logs, "0.log"), `${line}\n`);
    const { checks } = await check().finally(() => fs.rmSync(logs, { recursive: true }));
    const [error] = "errors" in checks ? checks.errors : [];
    expect(error?.text).to.match(/^E0101 .*x \.\.\. x+: is forbidden$/);
    expect(error?.text.length).to.be.below(900);
  });

  it("keeps the content of Secrets on the node, also if the response breaks off", async () => {
    for (const outcome of ["answered", "cut-off"]) {
      isSecretCutOff = outcome === "cut-off";
      const { checks, byName } = await check();
      expect(byName.secrets.outcome).to.equal(outcome);
      expect(JSON.stringify(checks)).not.to.contain(secret);
    }
  });

  it("still reaches the node's own server when the endpoint refuses connections", async () => {
    const closed = createServer().listen(0, "127.0.0.1");
    await once(closed, "listening");
    writeKubeconfig("admin", (closed.address() as AddressInfo).port);
    await once(closed.close(), "close");
    const { byName } = await check();
    expect(byName.endpoint.outcome).to.equal("not-connected");
    expect([byName.readyz.status, byName.secrets.status]).to.deep.equal([200, 200]);
  });

  it("tries kubectl's default kubeconfig only if it is another file for the same server", async () => {
    const copy = path.join(directory, ".kube/config");
    fs.mkdirSync(path.dirname(copy));
    try {
      const text = read("admin.conf").toString().replace(": certificate", ": ../certificate");
      fs.writeFileSync(copy, text);
      expect((await check()).byName["kubeconfig-copy"]).to.include({ kubeconfig: copy, status: 200 });
      fs.writeFileSync(copy, text.replace(`:${port}`, `:${port}/other`));
      expect((await check()).byName).not.to.have.property("kubeconfig-copy");
    } finally {
      fs.rmSync(path.dirname(copy), { recursive: true });
    }
  });

  it("sends nothing with a kubeconfig that has a second cluster", async () => {
    for (const name of ["admin", "kubelet"])
      writeKubeconfig(name, port, `- cluster:\n    server: https://127.0.0.1:${port}\n`);
    expect((await check()).checks).to.have.property("skipped");
    expect(requests).to.deep.equal([]);
  });
});
