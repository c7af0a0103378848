// Kills, stalls and garbles the session at every request of a probe and of a repair, on a real sshd.

import { generateKeyPairSync } from "node:crypto";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { accessByLinks } from "../../../../src/adapters/node-link";
import { SshConnection } from "../../../../src/adapters/open-ssh-node/connection";
import { privateDirectory } from "../../../../src/adapters/private-directory";
import { SessionLink } from "../../../../src/adapters/session/session-link";
import { systemClock } from "../../../../src/adapters/system-clock";
import type { Plan } from "../../../../src/control-plane/control-plane-plan";
import { converge } from "../../../../src/control-plane/converge/round";
import { controlPlaneSchema } from "../../../../src/control-plane/declaration";
import type { NodeAccess } from "../../../../src/control-plane/node-access";
import { planControlPlane } from "../../../../src/control-plane/plan/propose/control-plane";
import { captureVerbose, expectNoSecrets } from "../../../adapters/verbose-capture";
import { ours } from "../../../etcd/plan/ca-samples";
import { useOperator } from "../open-ssh-node/operator";
import { type Fault, faults, faultyTransport } from "./faulty-transport";
import { directoriesIn, untilNothingIsLeft } from "./traces";

const systemctl = `case "$1" in
start) echo >>"$CASE/starts" ;;
show)
  echo LoadState=loaded; echo UnitFileState=enabled
  if [ -e "$CASE/starts" ]; then echo ActiveState=active; echo SubState=running; else echo ActiveState=inactive; echo SubState=dead; fi ;;
esac`;

const privateKey = generateKeyPairSync("ec", { namedCurve: "P-256" })
  .privateKey.export({ type: "pkcs8", format: "pem" })
  .toString();
const keyLines = privateKey.split("\n").slice(1, 3);

const isAllClear = (plan: Plan) => plan.steps.length + plan.blockers.length + plan.problems.length === 0;

describe("a faulty session on a real sshd", function () {
  this.timeout(300_000);
  const operator = useOperator();

  function prepareNode(): void {
    operator.sshd.shim("systemctl", systemctl);
    operator.sshd.shim("crictl", `[ "$*" != "ps -a -o json" ] || echo '{"containers": []}'`);
    // The default key exchange costs more than the rest of a case.
    operator.sshd.configure(["KexAlgorithms curve25519-sha256"]);
  }

  beforeEach(prepareNode);

  /** A node whose kubelet is stopped. A manifest names its key, and a certificate file that also contains the key. */
  function newCase() {
    const { sshd } = operator;
    const root = mkdtempSync(join(sshd.root, "case-"));
    const manifestDirectory = join(root, "kubernetes/manifests");
    mkdirSync(manifestDirectory, { recursive: true });
    writeFileSync(join(root, "peer.key"), privateKey);
    writeFileSync(join(root, "peer.crt"), privateKey + ours.member);
    const flags = ["--data-dir=/nowhere", `--peer-cert-file=${root}/peer.crt`, `--peer-key-file=${root}/peer.key`];
    writeFileSync(join(manifestDirectory, "etcd.yaml"), flags.map((flag) => `    - ${flag}\n`).join(""));
    const access = { kind: "ssh", host: "127.0.0.1", port: sshd.port, configFile: sshd.configFile } as const;
    const controlPlane = controlPlaneSchema.parse({
      nodes: { "cp-0": { access, services: { kubelet: {} } } },
      manifestDirectory,
      archiveDirectory: join(root, "archive"),
    });
    const read = (name: string) => (existsSync(join(root, name)) ? readFileSync(join(root, name), "latin1") : "");
    const count = (name: string) => read(name).split("\n").length - 1;

    async function withNodes<Result>(
      use: (nodes: NodeAccess) => Promise<Result>,
      fault: Fault = {},
      first = 0,
      last = first,
    ) {
      const directory = privateDirectory();
      const ssh = new SshConnection("cp-0", access, directory.path, 0);
      writeFileSync(join(root, "range"), `${first} ${last}\n`);
      const link = new SessionLink("cp-0", faultyTransport(ssh, root, fault), {
        timeoutSeconds: 10,
        silenceSeconds: 12,
      });
      const nodes = accessByLinks(controlPlane, () => ({
        // A stalled step would otherwise take four minutes to time out.
        run: (script) => link.run(script, 20),
        runSections: (request) => link.runSections(request),
        openChannel: (script, seconds) => link.openChannel(script, seconds),
        lock: () => link.lock(),
        unlock: () => link.unlock(),
        close: () => link.close(),
      }));
      return use(nodes).finally(() => nodes.close().finally(directory.remove));
    }

    const repair = (nodes: NodeAccess) =>
      converge({
        controlPlane,
        nodes,
        clock: systemClock(),
        planner: (declared, seen) => planControlPlane(declared, seen),
        pollMs: 200,
      });
    return { root, controlPlane, read, count, withNodes, repair };
  }

  /** Runs `check` for the requests 1 to `requests` in parallel. Then checks that no key has left the node, and that nothing stays on it. */
  async function atEveryRequest(
    requests: number,
    check: (site: ReturnType<typeof newCase>, request: number) => Promise<unknown>,
  ) {
    const sites = Array.from({ length: requests }, newCase);
    let results: unknown[] = [];
    const log = await captureVerbose(async () => {
      results = await Promise.all(sites.map((site, index) => check(site, index + 1)));
    });
    expect(sites.map(({ count }) => count("injected"))).not.to.include(0);
    const received = sites.map(({ read }) => read("received")).join("");
    expectNoSecrets(received + log + JSON.stringify(results), keyLines);
    await untilNothingIsLeft(operator.sshd.root, directoriesIn(received));
  }

  const requests = { probe: 0, repair: 0 };

  before(async () => {
    prepareNode();
    const site = newCase();
    const repaired = await site.withNodes(site.repair);
    expect([isAllClear(repaired.plan), site.count("starts")], JSON.stringify(repaired.plan)).to.deep.equal([true, 1]);
    requests.repair = site.count("requests");
    const seen = await site.withNodes((nodes) => nodes.observe("cp-0"));
    expect(isAllClear(planControlPlane(site.controlPlane, [seen]))).to.equal(true);
    // The probe read the file that contains the key.
    expect(JSON.stringify(seen)).to.contain(`${site.root}/peer.crt`);
    requests.probe = site.count("requests") - requests.repair;
    expectNoSecrets(site.read("received"), keyLines);
  });

  for (const [name, fault] of Object.entries(faults)) {
    it(`never shows a healthy node as healthy while it is ${name}, from any request of a probe on`, () =>
      atEveryRequest(requests.probe, async (site, request) => {
        writeFileSync(join(site.root, "starts"), "\n");
        const seen = await site.withNodes((nodes) => nodes.observe("cp-0"), fault, request, 1000);
        if (seen.kind === "observed") {
          const { host, manifests, containers, services, residue } = seen;
          expect([host, manifests, containers, services, residue].map(({ kind }) => kind)).to.include("unknown");
        }
        const plan = planControlPlane(site.controlPlane, [seen]);
        expect([plan.steps, plan.blockers.length > 0], `request ${request}`).to.deep.equal([[], true]);
        return seen;
      }));

    it(`repeats no step and converges in the next run after it was ${name} at any request of a repair`, () =>
      atEveryRequest(requests.repair, async (site, request) => {
        const hit = await site.withNodes(site.repair, fault, request);
        if (isAllClear(hit.plan)) expect(site.count("starts"), `request ${request}`).to.equal(1);
        const next = await site.withNodes(site.repair);
        expect([isAllClear(next.plan), next.failures, site.count("starts")], `request ${request}`).to.deep.equal([
          true,
          [],
          1,
        ]);
        return [hit, next];
      }));
  }
});
