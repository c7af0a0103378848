// Checks the cause that doctor reports for a fault on one of three kubeadm nodes, where it can compare the node with healthy peers.

import { expect } from "chai";
import { fullRunOnly } from "../../matrix";
import { type ExpectedCause, faultsOn, isFirst, isNothing } from "./causes/doctor";
import { tools } from "./causes/faults";
import { type KubeadmLab, type LabHost, labOrSkip, openKubeadmLab, openTimeoutMs, waitUntil } from "./lab";

interface PeerFault extends ExpectedCause {
  readonly name: string;
  readonly group: "files" | "etcd";
  make(lab: KubeadmLab, host: LabHost): Promise<unknown>;
}

const manifests = "/etc/kubernetes/manifests";
const pki = "/etc/kubernetes/pki";
/** Stops the member, changes its data, and lets the kubelet start it again. */
const withoutEtcd = (change: string) =>
  `mv ${manifests}/etcd.yaml /root/; while pidof etcd >/dev/null; do sleep 0.5; done; ${change}; mv /root/etcd.yaml ${manifests}/`;

const faults: readonly PeerFault[] = [
  {
    name: "a regenerated CA",
    group: "files",
    make: (_, host) => host.run(`${tools}\nstranger etcd-ca ${pki}/etcd/ca`),
    code: "authority-other",
    says: /etcd\/ca\.crt differs from the CA on cp-0, cp-2/,
  },
  {
    name: "a hostNetwork setting that differs from the peers",
    group: "files",
    make: (_, host) => host.run(`sed -i '/hostNetwork: true/d' ${manifests}/kube-scheduler.yaml`),
    says: /kube-scheduler/,
  },
  {
    name: "a manifest that was moved away",
    group: "files",
    make: (_, host) => host.run(`mv ${manifests}/kube-controller-manager.yaml /root/`),
    code: "manifest-missing",
    says: /kube-controller-manager/,
  },
  {
    name: "a misspelled command",
    group: "files",
    make: (_, host) => host.run(`sed -i 's/- kube-scheduler$/- kube-schedulerrrr/' ${manifests}/kube-scheduler.yaml`),
    code: "executable-missing",
    says: /kube-schedulerrrr/,
  },
  {
    name: "a member that was removed",
    group: "etcd",
    make: async (lab, host) => {
      const [peer = host] = lab.hosts;
      const list = await lab.etcdctl("member list", peer);
      const id = new RegExp(`^([0-9a-f]+), .*, ${host.name}, `, "m").exec(list)?.[1] ?? expect.fail(list);
      await lab.etcdctl(`member remove ${id}`, peer);
    },
    code: "etcd-member-removed",
    says: /rejects this member/,
  },
  {
    name: "a member whose log is damaged",
    group: "etcd",
    make: (_, host) =>
      host.run(
        withoutEtcd(
          "for wal in /var/lib/etcd/member/wal/*.wal; do printf 'rubbish rubbish rubbish' | dd of=$wal bs=1 seek=64 conv=notrunc 2>/dev/null; done",
        ),
      ),
    code: "etcd-data-damaged",
    says: /damaged/,
  },
  {
    name: "a member whose data is gone",
    group: "etcd",
    make: (_, host) => host.run(withoutEtcd("rm -rf /var/lib/etcd/member")),
    says: /etcd/,
  },
];

// Each case needs a three-node lab. In a default run, test/causes covers them.
const selected = fullRunOnly("causes on one of three nodes", faults);

if (selected.length > 0)
  describe("doctor on one of three kubeadm nodes", function () {
    this.timeout(10 * 60_000);
    let lab: KubeadmLab;

    before(async function () {
      this.timeout(openTimeoutMs);
      lab = labOrSkip(this, await openKubeadmLab({ nodes: 3 }));
      await lab.waitHealthy();
    });
    after(() => lab?.close());

    it("finds nothing on a healthy cluster", async () => {
      await waitUntil("doctor finds nothing", async () => isNothing(await faultsOn(lab)), { deadlineMs: 180_000 });
    });

    for (const fault of selected)
      it(`reports ${fault.name} first`, async () => {
        const host = lab.hosts[1] ?? expect.fail("the lab has one host");
        const isNamed = async () => isFirst(fault, await faultsOn(lab), host.name);
        try {
          await fault.make(lab, host);
          await waitUntil("doctor reports it first", isNamed, { deadlineMs: 120_000 });
        } finally {
          await lab.reset();
        }
      });
  });
