// After each kind of change to a real node, an observation that may reuse sections equals one that reads everything.
// test/real/host/reuse.test.ts covers the changes that need no runtime, kubelet or monit.

import { expect } from "chai";
import { openSshNodes } from "../../../src/adapters/open-ssh-node";
import { controlPlaneSchema } from "../../../src/control-plane/declaration";
import type { NodeAccess } from "../../../src/control-plane/node-access";
import { answered } from "../../../src/etcd/observation";
import { containersOf, valueIn } from "../../../src/nodes/observation";
import { ReuseCheck, reusedSections } from "../reuse";
import { type LabHost, labOrSkip, openKubeadmLab, openPksLab, openTimeoutMs, type Site, waitUntil } from "./lab";

describe("reused sections", function () {
  this.timeout(3 * 60_000);
  let lab: Site | undefined;
  let host: LabHost;
  let nodes: NodeAccess | undefined;
  let check: ReuseCheck;

  function connect(site: Site, services: object, runner: object, name: string, more: object = {}): void {
    lab = site;
    host = site.hosts[0] ?? expect.fail("the lab has no host");
    const address = host.name.startsWith("master-") ? `${host.name}.etcd.cfcr.internal` : host.address;
    const member = { name, peerUrl: `https://${address}:2380`, clientUrl: `https://${address}:2379` };
    const access = { kind: "ssh", host: host.name, user: "root", configFile: site.sshConfig };
    nodes = openSshNodes(
      controlPlaneSchema.parse({
        nodes: { [host.name]: { access, services } },
        etcd: { runner, snapshotDirectory: "/srv/snapshots", members: { [host.name]: member } },
        ...more,
      }),
    );
    check = new ReuseCheck(nodes, host.name);
  }

  async function close(): Promise<void> {
    await nodes?.close();
    await lab?.close();
    [nodes, lab] = [undefined, undefined];
  }

  describe("on a kubeadm node", () => {
    before(async function () {
      this.timeout(openTimeoutMs);
      const site = labOrSkip(this, await openKubeadmLab({ nodes: 1 }));
      connect(site, { kubelet: {} }, { kind: "static-pod" }, "cp-0", { certificates: {} });
    });
    after(close);

    const containersNow = async () => valueIn((await check.expectFresh()).containers) ?? expect.fail("unknown");

    it("reuses everything that has a fingerprint while the node is healthy", async () => {
      const etcd = ["tool", "data", "definition", "certificates", "snapshots", "log", "service"].map(
        (name) => `etcd-${name}`,
      );
      await check.untilReused("host", "manifests", "containers", "residue", "clues-certificates", "services", ...etcd);
      const { tools } = valueIn((await check.expectFresh()).etcd) ?? expect.fail("unknown");
      const [, version] = /version: (\S+)/.exec(await host.run("/opt/lab-tools/etcdutl version")) ?? [];
      expect(tools).to.include({ etcdctl: version, etcdutl: version });
    });

    it("keeps the free disk space of a reused section current", async () => {
      await host.run("mount -t tmpfs -o size=10m none /srv");
      await check.untilReused("etcd-snapshots");
      await host.run("head -c 1048576 /dev/zero >/srv/filler");
      const node = await check.observe();
      expect(reusedSections(node)).to.include("etcd-snapshots");
      expect(answered(valueIn(node.etcd)?.snapshots)?.freeBytes).to.equal(9 * 1048576);
    });

    it("shows a removed certificate, and a separate mount in the data directory", async () => {
      await check.expectNoticed("clues-certificates", () =>
        host.run("mv /etc/kubernetes/pki/front-proxy-ca.key /root"),
      );
      const wal = "/var/lib/etcd/member/wal";
      await check.expectNoticed("etcd-data", () => host.run(`mount --bind ${wal} ${wal}`));
      await host.run(`umount -l ${wal}`);
    });

    it("shows that a running unit was masked, restarted or stopped", async () => {
      for (const command of ["mask --runtime", "unmask --runtime", "restart"]) {
        await check.untilReused("services");
        await host.run(`systemctl ${command} kubelet`);
        expect(reusedSections(await check.observe()), command).not.to.include("services");
      }
      await check.expectNoticed("services", () => host.run("systemctl stop kubelet"));
      await host.run("systemctl start kubelet");
    });

    it("shows a manifest that only the kubelet rejects", async () => {
      const spec = { containers: [{ name: "a", image: "a", terminationMessagePolicy: "Wrong" }] };
      const input = JSON.stringify({ apiVersion: "v1", kind: "Pod", metadata: { name: "rejected" }, spec });
      await host.run("systemctl stop kubelet; cat >/etc/kubernetes/manifests/rejected.yaml", { input });
      expect(JSON.stringify((await check.observe()).manifests)).not.to.contain("not-a-pod");
      await check.expectNoticed("manifests", async () => {
        await host.run("systemctl start kubelet");
        await waitUntil("the kubelet rejects it", async () =>
          JSON.stringify((await check.observe()).manifests).includes("not-a-pod"),
        );
      });
      await host.run("rm /etc/kubernetes/manifests/rejected.yaml");
    });

    it("lists the same containers with crictl, with containerd's API and with ctr", async () => {
      await host.run("systemctl stop kubelet");
      await check.expectNoticed("containers", async () => {
        await host.run("pkill -KILL -x kube-scheduler; until crictl ps -q --state exited | grep .; do sleep 0.1; done");
      });
      const facts = async () =>
        (await containersNow()).containers
          .map(({ pod, state, exitCode, message, command }) => ({ pod, state, exitCode, message, command }))
          .sort((a, b) => a.pod.localeCompare(b.pod));
      const withCrictl = await facts();
      expect(withCrictl.find(({ exitCode }) => exitCode === 137)?.message).to.be.a("string");
      await check.expectNoticed("containers", () => host.run("mv /usr/bin/crictl /root"));
      expect(await facts()).to.deep.equal(withCrictl);
      const withApi = await containersNow();
      await host.run("mv /usr/bin/curl /root");
      expect((await containersNow()).containers).to.have.deep.members(withApi.containers);
      await host.run("mv /root/curl /usr/bin; systemctl start kubelet");
    });

    it("shows that a container is no longer ready, although no file has changed", async () => {
      const isReady = async () => containersOf(await check.observe(), "kube-apiserver")?.[0]?.ready;
      await waitUntil("the API server is ready", async () => (await isReady()) === true, { deadlineMs: 90_000 });
      await check.untilReused("containers");
      await host.run("iptables -I OUTPUT -p tcp --dport 6443 -j REJECT --reject-with tcp-reset");
      await waitUntil("the API server is not ready", async () => (await isReady()) === false, { deadlineMs: 20_000 });
      await host.run("iptables -D OUTPUT 1");
    });

    it("shows that etcd has died, and that containerd has stopped", async () => {
      await host.run("systemctl stop kubelet; [ -e /usr/bin/crictl ] || mv /root/crictl /usr/bin");
      await check.expectNoticed("etcd-data", () => host.run("pkill -KILL -x etcd"));
      await check.untilReused("containers");
      await host.run("systemctl stop containerd");
      // crictl's error has a time in it, so no two observations are equal from now on.
      const node = await check.observe();
      expect(reusedSections(node)).not.to.include("containers");
      expect(valueIn(node.containers)?.source).to.equal("containerd");
    });
  });

  describe("on a PKS master", () => {
    before(async function () {
      this.timeout(openTimeoutMs);
      const site = labOrSkip(this, await openPksLab({ etcdVersion: "3.4" }));
      connect(site, { etcd: { manager: "monit" } }, { kind: "monit" }, site.instanceIds[0] ?? "");
    });
    after(close);

    it("shows monit's state, a new log line, a dead member and a changed job", async () => {
      await check.untilReused("containers", "services", "etcd-data");
      await check.expectNoticed("etcd-service", () => host.run("/var/vcap/bosh/bin/monit unmonitor etcd"));
      await check.expectNoticed("etcd-log", () => host.run("echo 'an error' >>/var/vcap/sys/log/etcd/etcd.stderr.log"));
      await check.untilReused("etcd-tool");
      await check.expectNoticed("etcd-service", () => host.run("pkill -KILL -x etcd"));
      await check.expectNoticed("etcd-logged-members", () => host.run("rm -r /var/vcap/store/etcd/member/wal"));
      await check.expectNoticed("etcd-definition", () => host.run("rm -r /var/vcap/store/etcd/member"));
    });

    it("shows every command that monit receives in the very next observation", async () => {
      for (const command of ["monitor", "unmonitor", "start", "stop"]) {
        await check.untilReused("services");
        await host.run(`/var/vcap/bosh/bin/monit ${command} etcd`);
        expect(reusedSections(await check.observe()), command).not.to.include("services");
      }
    });

    it("reuses nothing after a reboot", async () => {
      await check.untilReused("manifests", "etcd-certificates");
      await host.powerOff();
      await host.powerOn();
      expect(reusedSections(await check.observe())).to.deep.equal([]);
    });
  });
});
