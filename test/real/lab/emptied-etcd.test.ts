// The only etcd member starts empty, and is filled again as an API server would do it. The printed commands bring the data back.

import { randomUUID } from "node:crypto";
import { expect } from "chai";
import { declareEtcdctl, extendEtcd } from "./etcd-project";
import { type LabHost, labOrSkip, openSystemdEtcdLab, openTimeoutMs, type SystemdEtcdLab } from "./lab";
import { expectExit, Project } from "./project";

describe("an emptied etcd on a real host", function () {
  this.timeout(5 * 60_000);
  let lab: SystemdEtcdLab;
  let host: LabHost;
  let project: Project;

  async function createKubeSystem(): Promise<void> {
    const metadata = { name: "kube-system", uid: randomUUID(), creationTimestamp: new Date().toISOString() };
    await lab.etcdctl(
      `put /registry/namespaces/kube-system '${JSON.stringify({ apiVersion: "v1", kind: "Namespace", metadata })}'`,
      host,
    );
  }

  /** Kills etcd right after a write, which is then only in the WAL. */
  async function startEmpty(change: string, isKubernetes = true): Promise<void> {
    await lab.etcdctl("put last acknowledged && systemctl kill -s KILL etcd", host);
    await host.run(`systemctl stop etcd; ${change}
      sed -i s/STATE=existing/STATE=new/ /etc/etcd.env; systemctl start etcd`);
    await lab.waitHealthy();
    if (isKubernetes) await createKubeSystem();
    await lab.writeKeys(300);
  }

  async function printedCommand(start: string): Promise<readonly string[]> {
    const output = expectExit(await project.up(), 3);
    expect(output).to.contain("emptied").and.not.to.contain("the recorded cluster");
    return new RegExp(`\`quorate (${start}[^\`]+)`).exec(output)?.[1]?.split(/\s+/) ?? expect.fail(output);
  }

  /** Replaces the project with a new one, and returns the output of `capture`. */
  async function capture(): Promise<string> {
    project?.remove();
    project = new Project("one");
    const output = expectExit(
      await project.run("capture", "-s", project.stack, "-n", "node1=node1", "--ssh-config", lab.sshConfig),
      0,
    );
    extendEtcd(project, { storedSnapshots: `${project.folder}/snapshots` });
    await project.initStack(project.stack);
    return output;
  }

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openSystemdEtcdLab({ hostNames: ["node1"] }));
    host = lab.hosts[0] ?? expect.fail("the lab has no host");
  });
  beforeEach(async () => {
    await createKubeSystem();
    await capture();
  });
  afterEach(async () => {
    project?.remove();
    await lab?.reset();
  });
  after(() => lab?.close());

  it("is refused by the first up, and restored from member.bak with its last write", async () => {
    await startEmpty("mv /var/lib/etcd/member /var/lib/etcd/member.bak");
    expect(expectExit(await project.run("doctor"), 2)).to.contain("member.bak");
    await project.succeed(...(await printedCommand("restore")), "--yes");
    expect(await lab.etcdctl("get last", host)).to.contain("acknowledged");
    expectExit(await project.up(), 0);
  });

  it("is not rolled back by the printed command once a colleague has put the data back", async () => {
    await startEmpty("mv /var/lib/etcd/member /var/lib/etcd/member.bak");
    const restore = await printedCommand("restore");
    await host.run(
      "cd /var/lib/etcd; systemctl stop etcd; rm -r member; cp -a member.bak member; systemctl start etcd",
    );
    await lab.waitHealthy();
    await lab.etcdctl("put since repaired", host);
    expectExit(await project.run(...restore, "--yes"), 3);
    expect(await lab.etcdctl("get since", host)).to.contain("repaired");
  });

  it("is found with etcdctl, is not adopted by a refresh, and is kept with consent", async () => {
    declareEtcdctl(project, "/usr/local/bin/etcdctl");
    expectExit(await project.up(), 0);
    await startEmpty("rm -r /var/lib/etcd/member");
    await project.run("refresh", "--yes");
    await project.succeed(...(await printedCommand("up")), "--yes");
    expectExit(await project.up(), 0);
  });

  it("is not started without consent once it has stopped", async () => {
    expectExit(await project.up(), 0);
    await startEmpty("rm -r /var/lib/etcd/member");
    await host.run("systemctl stop etcd");
    const consent = await printedCommand("up");
    await host.run("! systemctl is-active etcd");
    await project.succeed(...consent, "--yes");
    expectExit(await project.up(), 0);
  });

  it("does not go back to the old copy after the data was moved", async () => {
    await host.run(`systemctl stop etcd; cp -a /var/lib/etcd /srv/etcd; touch /var/lib/etcd/member/wal/*.wal
      sed -i 's#^ETCD_DATA_DIR=.*#ETCD_DATA_DIR=/srv/etcd#' /etc/etcd.env; systemctl start etcd`);
    expect(expectExit(await project.up(), 3)).to.contain("file-not-loadable");
    await host.run("grep -q /srv/etcd /etc/etcd.env");
  });

  it("returns to the declared data directory", async () => {
    await startEmpty("sed -i 's#^ETCD_DATA_DIR=.*#&-typo#' /etc/etcd.env");
    expectExit(await project.up(), 0);
    expect(await lab.etcdctl("get last", host)).to.contain("acknowledged");
  });

  it("leaves that return to the operator if the cluster may have run elsewhere for hours", async () => {
    await startEmpty(
      "sed -i 's#^ETCD_DATA_DIR=.*#&-typo#' /etc/etcd.env; find /var/lib/etcd -exec touch -d -3hours {} +",
    );
    expect(expectExit(await project.up(), 3)).to.contain("back to /var/lib/etcd, restart etcd");
    await host.run("grep -q etcd-typo /etc/etcd.env && sed -i s/-typo// /etc/etcd.env && systemctl restart etcd");
    expectExit(await project.up(), 0);
    expect(await lab.etcdctl("get last", host)).to.contain("acknowledged");
  });

  for (const isKubernetes of [true, false])
    it(`is not adopted by a new project next to member.bak, ${isKubernetes ? "with" : "without"} Kubernetes`, async () => {
      if (!isKubernetes) await lab.etcdctl("del /registry/namespaces/kube-system", host);
      await startEmpty("sleep 1; mv /var/lib/etcd/member /var/lib/etcd/member.bak", isKubernetes);
      const captured = await capture();
      const command = await printedCommand("restore");
      expect(captured).to.match(/warning: etcd started empty .*member.bak/);
      await project.succeed(...command, "--yes");
      expect(await lab.etcdctl("get last", host)).to.contain("acknowledged");
      expectExit(await project.up(), 0);
      expect(await capture()).not.to.contain("started empty");
      expectExit(await project.up(), 0);
    });

  describe("without Kubernetes", () => {
    beforeEach(async () => {
      await lab.etcdctl("del /registry/namespaces/kube-system", host);
      await capture();
    });

    it("is refused at the recorded revision, from init on, and is kept with consent", async () => {
      for (const recordedIn of ["etcd.identity", "the state"]) {
        await startEmpty("sleep 1; rm -r /var/lib/etcd/member", false);
        await project.run("refresh", "--yes");
        const command = await printedCommand("up");
        expect(command.at(-1), recordedIn).to.match(/^adopt-emptied-/);
        await project.succeed(...command, "--yes");
        expectExit(await project.up(), 0);
        expectExit(await project.up(), 0);
      }
    });

    it("is refused also after it has purged the start of its log", async () => {
      const purge = async () => {
        await host.run(
          "cd /var/lib/etcd/member/wal && mv 0000000000000000-0*.wal 0000000000000001-0000000000000000.wal",
        );
      };
      await purge();
      expectExit(await project.up(), 0);
      await startEmpty("sleep 1; rm -r /var/lib/etcd/member/*", false);
      await purge();
      await project.succeed(...(await printedCommand("up")), "--yes");
      expectExit(await project.up(), 0);
    });

    it("is not suspected after maintenance or a copy of its directory, and is kept with consent after a restore by hand", async () => {
      expectExit(await project.up(), 0);
      await lab.etcdctl("compact 2", host);
      await lab.etcdctl("defrag", host);
      await host.run(`systemctl stop etcd; sleep 1; cd /var/lib/etcd; mv member member.bak; cp -a member.bak member
        systemctl start etcd`);
      await lab.waitHealthy();
      expectExit(await project.up(), 0);
      expect(await capture()).not.to.contain("started empty");
      expectExit(await project.up(), 0);
      await lab.etcdctl("snapshot save /var/tmp/by-hand.db", host);
      await host.run(`systemctl stop etcd; set -a; . /etc/etcd.env; set +a; owner=$(stat -c %U /var/lib/etcd)
        $(command -v etcdutl || echo etcdctl) snapshot restore /var/tmp/by-hand.db --data-dir /var/tmp/by-hand --name "$ETCD_NAME" \\
          --initial-cluster "$ETCD_INITIAL_CLUSTER" --initial-cluster-token "$ETCD_INITIAL_CLUSTER_TOKEN" \\
          --initial-advertise-peer-urls "$ETCD_INITIAL_ADVERTISE_PEER_URLS" &&
        rm -r /var/lib/etcd/member && mv /var/tmp/by-hand/member /var/lib/etcd && chown -R "$owner" /var/lib/etcd && systemctl start etcd`);
      await lab.waitHealthy();
      await project.succeed(...(await printedCommand("up")), "--yes");
      expectExit(await project.up(), 0);
    });
  });
});
