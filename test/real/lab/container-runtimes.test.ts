// Runs the probe and etcd's steps on a host whose kubelet is configured for cri-dockerd or CRI-O, with real Docker, podman and crictl.
// There is no kubelet, and containerd serves the runtime's socket: cri-dockerd and CRI-O themselves do not run.

import { join } from "node:path";
import { expect } from "chai";
import { openSshNodes } from "../../../src/adapters/open-ssh-node";
import { controlPlaneSchema } from "../../../src/control-plane/declaration";
import { resolveMember, withPodManifests } from "../../../src/etcd/settings";
import type { EtcdStep } from "../../../src/etcd/steps";
import { renderEtcdStep } from "../../../src/etcd/text/step-command";
import { valueIn } from "../../../src/nodes/observation";
import { buildComponent, unpackDebian } from "./binaries";
import { type LabHost, labOrSkip, openTimeoutMs } from "./lab";
import { applyVariants } from "./layouts/host-variants";
import { prepareMachine } from "./requirements";
import { outputOf } from "./run-process";
import { openSite, type Site } from "./site";
import { waitUntil } from "./wait-until";

const image = "registry.local/etcd:3.5.21-0";
const member = { name: "default", peerUrl: "http://localhost:2380", clientUrl: "http://127.0.0.1:2379" };

const setUp = `set -e
rm /usr/bin/etcd /usr/bin/etcdctl
rm -f /usr/local/bin/docker
mkdir -p /etc/containers /etc/kubernetes/manifests /var/lib/kubelet /run/crio
echo '    image: ${image}' >/etc/kubernetes/manifests/etcd.yaml
echo 'runtime-endpoint: unix:///run/removed.sock' >/etc/crictl.yaml
echo '{"default": [{"type": "insecureAcceptAnything"}]}' >/etc/containers/policy.json
printf '%s\\n' '[storage]' 'driver="vfs"' 'runroot="/run/containers"' 'graphroot="/var/lib/containers"' >/etc/containers/storage.conf
printf '%s\\n' '[containers]' 'default_ulimits=["nofile=1024:1024", "nproc=1024:1024"]' >/etc/containers/containers.conf
ln -s /run/containerd/containerd.sock /run/cri-dockerd.sock
ln -s /run/containerd/containerd.sock /run/crio/crio.sock`;

const runtimes = [
  { runtime: "docker", engine: "docker", flag: "--container-runtime-endpoint=unix:///var/run/cri-dockerd.sock" },
  { runtime: "crio", engine: "podman", flag: "" },
] as const;

describe("a node whose kubelet does not use containerd", function () {
  this.timeout(5 * 60_000);
  let site: Site;
  let host: LabHost;

  before(async function () {
    this.timeout(openTimeoutMs);
    const unfit = await prepareMachine();
    if (unfit !== undefined) labOrSkip(this, unfit);
    const etcd = labOrSkip(this, await buildComponent("etcd-3.5"));
    const crictl = labOrSkip(this, await buildComponent("crictl"));
    const podman = labOrSkip(this, await unpackDebian("podman", "conmon", "libgpgme11", "libassuan0", "libsubid4"));
    const programs = [
      { from: etcd.directory, to: "opt/image/usr/local/bin" },
      { from: join(crictl.directory, "crictl"), to: "usr/bin/crictl" },
    ];
    site = await openSite({ hostNames: ["cp-0"], trees: ["containerd-1"], programs });
    host = site.hosts[0] ?? expect.fail();
    await outputOf("cp", ["-aT", "--remove-destination", podman.directory, join(host.liveDirectory, "usr")]);
    const noDocker = await applyVariants([host], ["docker"]);
    if (noDocker !== undefined) labOrSkip(this, noDocker);
    await host.run(setUp);
  });
  after(() => site?.close());

  const declaration = () =>
    controlPlaneSchema.parse({
      nodes: { "cp-0": { access: { kind: "ssh", host: "cp-0", configFile: site.sshConfig } } },
      etcd: { runner: { kind: "static-pod" }, members: { "cp-0": member } },
      probeTimeoutSeconds: 60,
    });

  async function observe() {
    const nodes = openSshNodes(declaration());
    const node = await nodes.observe("cp-0").finally(() => nodes.close());
    return node.kind === "observed" ? node : expect.fail(node.message);
  }

  function apply(step: object): Promise<string> {
    const declared = declaration();
    const at = withPodManifests(resolveMember(declared.etcd ?? expect.fail(), "cp-0") ?? expect.fail(), declared);
    const common = {
      node: "cp-0",
      reason: "a test",
      subject: "cp-0",
      at,
      fileTool: "etcdutl",
      databaseBytes: 1_000_000,
    };
    return host.run("sh -s", { input: renderEtcdStep({ ...common, ...step } as EtcdStep) });
  }

  const configureKubelet = (flag: string) =>
    host.run(`echo 'containerRuntimeEndpoint: unix:///run/crio/crio.sock' >/var/lib/kubelet/config.yaml
      echo 'KUBELET_KUBEADM_ARGS="${flag}"' >/var/lib/kubelet/kubeadm-flags.env`);

  for (const { runtime, engine, flag } of runtimes)
    it(`lists containers at the socket of ${runtime}, and saves and restores a snapshot with ${engine}`, async () => {
      await configureKubelet(flag);
      await host.run(`tar -C /opt/image -c . | ${engine} import --change 'ENV PATH=/usr/local/bin' - ${image}`);
      await host.run(`rm -rf /var/lib/etcd && mkdir -m 700 /var/lib/etcd &&
        ${engine} run -d --name etcd --network host -v /var/lib/etcd:/var/lib/etcd ${image} etcd --data-dir=/var/lib/etcd`);
      await waitUntil("etcd accepts a write", () => host.run("/opt/image/usr/local/bin/etcdctl put key value"));
      const path = `/var/lib/etcd-snapshots/${engine}.db`;
      await apply({ kind: "etcdSaveSnapshot", path });
      // containerd does not know podman's container, so only Docker's can be queried.
      if (engine === "docker")
        expect(valueIn((await observe()).etcd)?.keyCount).to.deep.equal({ kind: "seen", value: 1 });
      await host.run(`${engine} rm -f etcd && rm -r /var/lib/etcd/member`);
      const [sha256] = (await host.run(`sha256sum ${path}`)).split(" ");
      await apply({
        kind: "etcdRestoreSnapshot",
        path,
        sha256,
        token: "again",
        initialCluster: [member],
        canBumpRevision: true,
      });
      const node = await observe();
      expect(valueIn(node.host)?.runtime).to.equal(runtime);
      expect(valueIn(node.containers)?.source, JSON.stringify(node.containers)).to.equal("crictl");
      expect(valueIn(node.etcd)?.data.offline?.revision).to.equal(1_000_000_002);
      expect(await host.run(`${engine} ps -aq`)).to.equal("");
    });

  it("does not start a stopped Docker, and does not take containerd's empty list for the kubelet's", async () => {
    await configureKubelet(runtimes[0].flag);
    await host.run("systemctl stop docker.service && systemctl is-active docker.socket");
    expect((await observe()).containers)
      .to.have.property("reason")
      .that.contains("dockerd is not running");
    expect((await host.ssh("pidof dockerd")).exitCode).to.equal(1);
  });
});
