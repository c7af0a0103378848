// Compares the manifests and configuration files in a backup with the declaration.

import { createHash } from "node:crypto";
import { join } from "node:path";
import { expect } from "chai";
import { compareNode } from "../../../src/backup/restore/compare-files";
import { controlPlaneSchema } from "../../../src/control-plane/declaration";
import { guardedSettingsOf } from "../../../src/control-plane/plan/changes/last-applied";
import { writeArchive } from "../repository/archives";
import { useDirectory } from "../repository/stored-backups";

const podWith = (name: string, ...flags: string[]) => ({
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name },
  spec: { containers: [{ name, image: `${name}:v1.33.1`, command: [name, ...flags] }] },
});
const pathOf = (pod: string) => `/etc/kubernetes/manifests/${pod}.yaml`;
const manifests = (...pods) => Object.fromEntries(pods.map((pod) => [pathOf(pod.metadata.name), JSON.stringify(pod)]));
const apiServer = (...flags: string[]) => podWith("kube-apiserver", "--advertise-address=10.0.0.1", ...flags);
const [config, dropIn] = ["/var/lib/kubelet/config.yaml", "/etc/systemd/system/kubelet.service.d/20-own.conf"];
const staticPods = { "kube-apiserver": apiServer(), etcd: podWith("etcd") };
const files = {
  [config]: { kind: "configuration", content: "maxPods: 110\n" },
  "/etc/systemd/system/kubelet.service.d/*.conf": { kind: "configuration", absent: true },
};
const asDeclared = { ...manifests(...Object.values(staticPods)), [config]: "maxPods: 110\n" };

describe("the settings in a backup", () => {
  const directory = useDirectory();

  async function compare(changed, { live = {}, newer = [] as string[], applied = {}, isRestored = false } = {}) {
    const archived = Object.entries({ ...asDeclared, ...changed }).filter(([, text]) => text !== undefined);
    const archive = await writeArchive(join(directory(), "b.tgz"), Object.fromEntries(archived));
    const request = {
      controlPlane: controlPlaneSchema.parse({ nodes: { "cp-0": { access: { kind: "local" }, staticPods, files } } }),
      files: { mode: "missing", archives: { "cp-0": archive }, takenAt: new Date(5000).toISOString() },
      readNeeds: () => ({ encrypted: [], rootCas: [], isKubernetes: true }),
      lastApplied: { "cp-0": applied },
    };
    const timeOf = (path: string) => new Date(newer.includes(path) ? 9000 : 0);
    const collect = async (_step, { path }) => ({ kind: "done", ...(await writeArchive(path, live, timeOf)) });
    return (await compareNode(request, { collect }, "cp-0", isRestored)).files;
  }
  const edited = { ...manifests(apiServer("--v=2"), podWith("extra")), [config]: "maxPods: 50\n" };

  it("are listed without their values, and the differing files are left to the plan", async () => {
    const { settings, missing } = await compare({ ...edited, [dropIn]: "[Service]\n" });
    expect(settings).to.deep.equal([
      "kube-apiserver (--v)",
      "extra (only in the backup)",
      `${config} (maxPods)`,
      `${dropIn} (only in the backup)`,
    ]);
    expect(missing).to.deep.equal([]);
  });

  it("do not differ by layout, membership flags or the node's address", async () => {
    const moved = { ...podWith("kube-apiserver", "--advertise-address=10.9.9.9"), status: {} };
    const same = {
      ...manifests(moved, podWith("etcd", "--initial-cluster=a=https://a:2380")),
      [config]: "# Edited.\nmaxPods:   110\n",
    };
    expect(await compare(same)).to.deep.include({ settings: [], missing: [config] });
  });

  it("are compared under any file name, and a manifest that cannot be read is named", async () => {
    const [own, other] = [pathOf("kube-apiserver"), "/etc/kubernetes/manifests/apiserver.manifest"];
    const { settings, unchecked } = await compare({ [own]: undefined, [other]: edited[own], [pathOf("odd")]: "a: [" });
    expect(settings).to.deep.equal(["kube-apiserver (--v)"]);
    expect(unchecked.join()).to.contain("odd.yaml is neither compared nor restored");
  });

  it("say so if nothing shows the cluster's CA", async () => {
    expect((await compare({})).unchecked).to.deep.equal([
      "cannot check that this node has the restored cluster's CA: the snapshot does not show its CA",
    ]);
  });

  it("do not count once the data is restored", async () => {
    expect((await compare(edited, { isRestored: true })).settings).to.deep.equal([]);
  });

  it("do not count if the node got the declared ones after the backup [guard: take-new-installation-for-newer-settings]", async () => {
    const live = { ...asDeclared, ...manifests(podWith("extra")) };
    expect((await compare(edited, { live, newer: [pathOf("kube-apiserver"), config] })).settings).to.deep.equal([]);
    for (const newer of [[], Object.keys(live)])
      expect((await compare(edited, { live, newer })).settings).to.have.length(2);
  });

  it("do not count if `up` applied them, and the declaration was edited since", async () => {
    const old = JSON.parse(JSON.stringify(apiServer()).replace("v1.33.1", "v1.33.0"));
    const backup = { ...manifests(old), [config]: edited[config] };
    const live = `sha256:${createHash("sha256").update(edited[config]).digest("hex").slice(0, 16)}`;
    const applied = { "kube-apiserver": guardedSettingsOf(old, "kube-apiserver"), [config]: { declared: "old", live } };
    expect((await compare(backup)).settings).to.have.length(2);
    expect((await compare(backup, { applied })).settings).to.deep.equal([]);
    old.spec.containers[0].command.push("--v=2");
    expect((await compare(manifests(old), { applied })).settings).to.have.length(1);
  });
});
