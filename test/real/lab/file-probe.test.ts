// Finds and observes the files of a real etcd under systemd.

import { expect } from "chai";
import { openSshNodes } from "../../../src/adapters/open-ssh-node";
import { controlPlaneSchema } from "../../../src/control-plane/declaration";
import { discoverFiles } from "../../../src/control-plane/discover/files";
import type { NodeAccess } from "../../../src/control-plane/node-access";
import type { DeclaredFiles } from "../../../src/nodes/files/declaration";
import { valueIn } from "../../../src/nodes/observation";
import { ReuseCheck } from "../reuse";
import { type LabHost, labOrSkip, openSystemdEtcdLab, openTimeoutMs, type SystemdEtcdLab } from "./lab";

describe("the files of a real node", function () {
  this.timeout(2 * 60_000);
  const dropIns = "/etc/systemd/system/etcd.service.d";
  const connections: NodeAccess[] = [];
  let lab: SystemdEtcdLab;
  let host: LabHost;
  let found: DeclaredFiles;

  function connect(files?: DeclaredFiles): NodeAccess {
    const { name, address } = host;
    const access = { kind: "ssh", host: name, user: "root", configFile: lab.sshConfig };
    const member = { name: "etcd1", peerUrl: `https://${address}:2380`, clientUrl: `https://${address}:2379` };
    const etcd = files && { runner: { kind: "systemd" }, members: { [name]: member } };
    const nodes = openSshNodes(controlPlaneSchema.parse({ nodes: { [name]: { access, files } }, etcd }));
    connections.push(nodes);
    return nodes;
  }

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openSystemdEtcdLab({ hostNames: ["node1"] }));
    [host] = lab.hosts;
    found = discoverFiles(await connect().observe(host.name, { withFileSearch: true }));
  });

  after(async () => {
    for (const nodes of connections) await nodes.close();
    await lab?.close();
  });

  it("are found from etcd's unit, without a key", async () => {
    const services = ["etcd"];
    expect(found["/etc/etcd.env"]).to.deep.include({ kind: "configuration", services, owner: "root:root" });
    expect(found["/etc/systemd/system/etcd.service"].content).to.include("ExecStart=");
    expect(found[`${dropIns}/*.conf`]).to.deep.equal({ kind: "configuration", absent: true, services });
    expect(found["/usr/local/bin/etcd"]).to.include({ kind: "packaged", mode: "0755" });
    expect(found["/etc/ssl/etcd/ssl/ca.pem"]).to.include({ kind: "key" });
    expect(JSON.stringify(found)).not.to.include("PRIVATE KEY");
  });

  it("are read again after an edit, a new drop-in, a reload, a restart, a failed start and a stop", async () => {
    const check = new ReuseCheck(connect(found), host.name);
    const readerAfter = async (command: string) => {
      await check.expectNoticed("files", () => host.run(command));
      return valueIn((await check.observe()).files)?.readers[0] ?? expect.fail("unknown");
    };
    const { version, startedAtSeconds } = await readerAfter("echo ETCD_LOG_LEVEL=warn >>/etc/etcd.env");
    expect(version).to.match(/^3\.5\.\d+$/);
    // systemd's NeedDaemonReload misses a drop-in in a new directory, but the pattern shows it.
    await readerAfter(`mkdir ${dropIns}; echo [Service] >${dropIns}/90-site.conf`);
    expect(await readerAfter("echo >>/etc/systemd/system/etcd.service")).to.include({ needsDaemonReload: true });
    expect(await readerAfter("systemctl daemon-reload")).to.include({ needsDaemonReload: false, startedAtSeconds });
    expect((await readerAfter("systemctl restart etcd")).startedAtSeconds).to.be.above(startedAtSeconds);
    const failing = `printf '[Service]\\nExecStart=\\nExecStart=/bin/false\\nRestartSec=1h\\n' >${dropIns}/90-site.conf`;
    const failed = await readerAfter(`${failing}; systemctl daemon-reload; timeout 10 systemctl restart etcd || true`);
    expect(failed.lastStartAtSeconds).to.be.above(startedAtSeconds);
    expect(failed).not.to.have.property("startedAtSeconds");
    await host.run(`rm ${dropIns}/90-site.conf; systemctl daemon-reload; systemctl restart etcd`);
    const gone = await readerAfter("systemctl stop etcd; rm /etc/systemd/system/etcd.service; systemctl daemon-reload");
    expect(gone).to.include({ version }).and.not.to.have.property("startedAtSeconds");
  });
});
