// Discovers etcd units with unusual layouts. The search for tools and certificates runs in a real shell on a temporary directory.

import { execFileSync } from "node:child_process";
import { chmodSync, copyFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { findCauses } from "../../../../src/causes";
import { discoverControlPlane } from "../../../../src/control-plane/converge/discover";
import { controlPlaneSchema } from "../../../../src/control-plane/declaration";
import { etcdDiagnosticVariables, withEtcdServer } from "../../../../src/control-plane/probe/installation";
import { renderTemplate } from "../../../../src/core/template";
import { parseCertificates } from "../../../../src/etcd/probe/certificates";
import { parseInstallation } from "../../../../src/etcd/probe/installation";
import { installedFilesVariables, parseInstalledFiles } from "../../../../src/etcd/probe/installed-files";
import { isQueriedDirectly, resolveMember } from "../../../../src/etcd/settings";
import { parseCertificates as parseCertificateFiles } from "../../../../src/nodes/probe/diagnostics/certificates";
import { parseFiles } from "../../../../src/nodes/probe/diagnostics/files";
import { observed, seen } from "../../../builders";
import { membership, nodeNames, stopped, voterEtcd } from "../../../etcd/plan/builders";
import { processRecord, unitRecords } from "../../../etcd/probe/unit-records";
import { sectionLine } from "../../../readers/probe-text";
import { Authority } from "../../../real/lab/certificates";

const names = nodeNames(3);
const run = (template: string, variables: object) =>
  execFileSync("sh", { input: renderTemplate(template, variables), encoding: "latin1" });

const commandOf = (node: string, more = "", port = 2379, scheme = "https") =>
  `/bin/etcd --name=${node} --data-dir=/var/lib/etcd --initial-advertise-peer-urls=https://${node}.lab:${port + 1} ` +
  `--listen-client-urls=${scheme}://${node}.lab:${port} --advertise-client-urls=${scheme}://${node}.lab:${port} ${more}`.trim();

/** `recordsOn` returns undefined for an unreachable node. `answer` changes what a member reports to a given client. */
function discover(recordsOn, { files = undefined, answer = (etcd, _client) => etcd } = {}) {
  const nodes = Object.fromEntries(names.map((name) => [name, { access: { kind: "ssh", host: name } }]));
  return discoverControlPlane(controlPlaneSchema.parse({ nodes }), async ({ etcd }) =>
    names.map((node) => {
      if (recordsOn(node) === undefined) return { kind: "unreachable", node, level: "connect", message: "no route" };
      if (etcd === undefined)
        return observed(node, [], { etcdInstallation: seen({ ...parseInstallation(recordsOn(node), []), files }) });
      return observed(node, [], {
        etcd: seen(answer(voterEtcd(membership(names), node), resolveMember(etcd, node).client)),
      });
    }),
  );
}

describe("discovery of etcd's layout", () => {
  it("declares a shared WAL directory once, and each member's own data directory, also for an unreachable node", async () => {
    const recordsOn = (node) =>
      unitRecords({ command: commandOf(node, `--wal-dir=/wal/etcd --data-dir=/data/${node}`) });
    const { etcd } = await discover((node) => (node === "cp-2" ? undefined : recordsOn(node)));
    expect(etcd.etcd.walDirectory).to.equal("/wal/etcd");
    expect(names.map((node) => etcd.etcd.members[node].dataDirectory)).to.deep.equal(
      names.map((node) => `/data/${node}`),
    );
  });

  it("declares plain http, other ports and units with different names while every member is down", async () => {
    const cluster = `--initial-cluster=${names.map((node) => `${node}=https://${node}.lab:4002`)}`;
    const recordsOn = (node) =>
      unitRecords({ id: `etcd@${node}.service`, command: commandOf(node, cluster, 4001, "http") });
    const member = resolveMember((await discover(recordsOn, { answer: stopped })).controlPlane.etcd, "cp-1");
    expect(member).to.deep.include({ clientUrl: "http://cp-1.lab:4001", certificates: [] });
    expect(member.runner.unit).to.equal("etcd@cp-1.service");
  });

  it("declares an API server's unit as a writer and as a service", async () => {
    const { controlPlane } = await discover(
      (node) => unitRecords({ command: commandOf(node) }) + sectionLine("api-server", "ExecStart="),
    );
    expect(controlPlane.etcd.writers).to.deep.equal([{ kind: "service", manager: "systemd", name: "kube-apiserver" }]);
    expect(controlPlane.nodes["cp-0"].services).to.have.property("kube-apiserver");
  });

  it("does not mistake another etcd for the stopped one", () => {
    const main = unitRecords({ id: "kv.service", command: commandOf("cp-0") });
    const command = commandOf("other", "", 6666);
    for (const id of ["etcd-events.service", "calico-etcd.service"]) {
      const found = parseInstallation(
        unitRecords({ id, command, properties: ["MainPID=12"] }) + processRecord(command) + main,
        [],
      );
      expect([found.runner.unit, found.pid, found.rivals]).to.deep.equal(["kv.service", undefined, undefined]);
    }
  });

  it("refuses to choose between two units that are equally likely [guard: discover-one-of-several-units]", async () => {
    const recordsOn = (node) =>
      [4001, 5001].map((port) => unitRecords({ id: `etcd-${port}.service`, command: commandOf(node, "", port) }));
    const { etcd, controlPlane } = await discover((node) => recordsOn(node).join(""));
    expect([etcd.kind, controlPlane.etcd]).to.deep.equal(["unclear", undefined]);
  });

  it("refuses self-signed certificates for clients, and accepts them for peers [guard: discover-auto-tls]", async () => {
    const find = (flags: string, scheme: string) =>
      discover((node) => unitRecords({ command: commandOf(node, flags, 2379, scheme) }), { answer: stopped });
    expect((await find("--auto-tls", "https")).etcd.reason).to.contain("--auto-tls");
    expect((await find("--auto-tls --cert-file=/pki/a.crt", "https")).etcd.kind).to.equal("seen");
    const { controlPlane } = await find("--auto-tls --peer-auto-tls", "http");
    expect(resolveMember(controlPlane.etcd, "cp-0").certificates).to.deep.equal([]);
  });

  it("does not report an etcd that could not be observed as absent", async () => {
    const nodes = controlPlaneSchema.parse({ nodes: { "cp-0": { access: { kind: "ssh", host: "cp-0" } } } });
    const etcd = { kind: "unknown", reason: "invalid output" };
    const found = await discoverControlPlane(nodes, async () => [observed("cp-0", [], { etcd })]);
    expect(found.etcd.kind).to.equal("unclear");
  });

  it("keeps monit as the runner if etcd is its only process", async () => {
    const nodes = controlPlaneSchema.parse({ nodes: { "cp-0": { access: { kind: "ssh", host: "cp-0" } } } });
    const first = { services: seen([{ name: "etcd", manager: "monit", state: "running" }]) };
    const later = { services: seen([]), etcd: seen(voterEtcd(membership(["cp-0"]), "cp-0")) };
    const found = await discoverControlPlane(nodes, async ({ etcd }) => [observed("cp-0", [], etcd ? later : first)]);
    expect(found.etcd.etcd.runner).to.deep.equal({ kind: "monit" });
  });

  it("keeps a unit's passwords out of the observation", () => {
    const properties = ["Environment=ETCDCTL_USER=root:hunter2 ETCD_ROOT_PASSWORD=hunter2 ETCD_NAME=kept"];
    expect(JSON.stringify(parseInstallation(unitRecords({ properties }), [])))
      .to.contain("kept")
      .and.not.to.contain("hunter2");
  });

  describe("with certificates and tools in other places", () => {
    let [root, files] = [];
    const at = (path: string) => join(root, path);
    const tls = (prefix: string, name: string) =>
      `--${prefix}trusted-ca-file=${at(`pki/${prefix}ca.pem`)} --${prefix}cert-file=${at(`pki/${name}.pem`)} --${prefix}key-file=${at(`pki/${name}-key.pem`)}`;
    const recordsOn = (node) =>
      unitRecords({ command: root + commandOf(node, `${tls("", "server")} ${tls("peer-", "peer")}`) });

    before(async () => {
      root = mkdtempSync(join(tmpdir(), "quorate-layout-"));
      for (const name of ["pki", "bin"]) mkdirSync(at(name), { mode: 0o755 });
      copyFileSync("/bin/true", at("bin/etcdctl"));
      chmodSync(at("bin/etcdctl"), 0o755);
      for (const [name, leaves] of Object.entries({ ca: ["server", "client"], "peer-ca": ["peer"] })) {
        const authority = await Authority.create(at(name));
        writeFileSync(at(`pki/${name}.pem`), authority.own.certificate);
        for (const commonName of leaves) {
          const issued = await authority.issue({ commonName, alternativeNames: ["DNS:*.lab"] });
          writeFileSync(at(`pki/${commonName}.pem`), issued.certificate);
          writeFileSync(at(`pki/${commonName}-key.pem`), issued.key);
        }
      }
      const found = parseInstallation(recordsOn("cp-0"), []);
      files = parseInstalledFiles(
        run("etcd/probe/installed-files", installedFilesVariables(found, "cp-0")),
        found,
        "cp-0",
      );
    });
    after(() => rmSync(root, { recursive: true }));

    it("declares each certificate with the CA that verifies it", async () => {
      const { certificates } = (await discover(recordsOn, { files })).etcd.etcd;
      const roles = ["ca", "peer-ca", "server", "peer", "client"];
      expect(certificates).to.deep.equal(roles.map((role) => ({ role, path: at(`pki/${role}.pem`) })));
      const read = parseCertificates({ exitCode: 0, stdout: run("etcd/probe/certificates", { certificates }) });
      expect(read.map(({ isSignedByCa }) => isSignedByCa)).to.deep.equal(roles.map(() => true));
    });

    /** Returns the codes of doctor's findings about the files of an etcd with these flags. */
    function causesWith(flags: string) {
      const command = commandOf("cp-0", `${tls("", "server")} ${tls("peer-", "peer")} ${flags}`);
      const found = { ...parseInstallation(unitRecords({ command }), []), files };
      const variables = { manifestDirectory: at("manifests"), ...etcdDiagnosticVariables(found) };
      const clues = {
        servers: seen([]),
        files: seen(parseFiles(run("nodes/diagnostics/files", variables))),
        certificates: seen(
          parseCertificateFiles(run("nodes/diagnostics/certificates", { ...variables, credentials: false })),
        ),
      };
      const node = observed("cp-0", [], { etcdInstallation: seen(found), clues: withEtcdServer(clues, found) });
      return findCauses([node], [], at("manifests"))
        .filter(({ path }) => path?.startsWith(root))
        .map(({ code }) => code);
    }

    it("lets doctor find a wrong key, and accept a separate CA for clients", () => {
      expect(causesWith(`--key-file=${at("pki/peer-key.pem")}`)).to.deep.equal(["key-other"]);
      expect(causesWith(`--trusted-ca-file=${at("pki/peer-ca.pem")}`)).to.deep.equal([]);
    });

    it("declares the etcdctl next to etcd, and keeps the direct client and the check of its owner", async () => {
      const { etcd } = (await discover(recordsOn, { files })).controlPlane;
      expect(resolveMember(etcd, "cp-0").client).to.deep.include({
        command: [at("bin/etcdctl")],
        declaredPrograms: [],
      });
      expect(isQueriedDirectly(etcd, "cp-0")).to.equal(true);
    });

    it("declares the certificate that etcd's authentication accepts, or else the first one", async () => {
      const read = { kind: "failed", failure: "denied", message: "etcdserver: permission denied" };
      for (const [accepted, declared] of Object.entries({ server: "server", peer: "client" })) {
        const answer = (etcd, { certificate }) =>
          certificate === at(`pki/${accepted}.pem`) ? etcd : { ...etcd, read };
        expect((await discover(recordsOn, { files, answer })).etcd.etcd.client.key).to.equal(
          at(`pki/${declared}-key.pem`),
        );
      }
    });
  });
});
