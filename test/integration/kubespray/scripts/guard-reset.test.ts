// What a recovery keeps from kubespray's `kubeadm reset`, and how it leaves the data directory for `kubeadm join`.

import { expect } from "chai";
import { type Answers, fails, prints, status, withoutQuorum } from "../../../kubespray/scripts/answers";
import { FakeHost, type Setup, type Texts } from "../../../kubespray/scripts/fake-host";

const wal = "member/wal/0";

/** Deletes what kubeadm 1.34 deletes: the data unless its phase is skipped, the manifests, and the last --cert-dir. */
const kubeadm: Answers = {
  "kubeadm reset *": `for last; do :; done
    case $* in *--skip-phases=remove-etcd-member*) ;; *) find "$HOME/data" -mindepth 1 -delete ;; esac
    for emptied in "$HOME/kube/manifests" "$last"; do [ ! -d "$emptied" ] || find "$emptied" -mindepth 1 -delete; done`,
};

describe("kubespray's kubeadm reset", () => {
  const host = new FakeHost();
  const siteFiles = {
    [`data/quorate-a0/${wal}`]: "archive",
    "kube/ssl/secrets_encryption.yaml": "key",
    "kube/manifests/kube-vip.yml": "vip",
  };
  const controlPlane = ["apiserver", "controller-manager", "scheduler"].map(
    (name) => `kube/manifests/kube-${name}.yaml`,
  );

  function reset({ answers, files }: Setup) {
    const args = ["kubeadm", "reset", "-f", "--cert-dir", host.path("kube/ssl")];
    const setup = { args, variables: { KEPT: "~/kept" }, answers: { ...kubeadm, ...answers } };
    return host.run("guard-reset", { ...setup, files: { ...siteFiles, ...files } });
  }
  const gone = (changed: Texts) => Object.keys(changed).filter((name) => changed[name] === undefined);

  it("deletes only kubeadm's own manifests if etcd is a unit or a Docker container", () => {
    const { status, error, changed, actions } = reset({});
    expect(status, error).to.equal(0);
    expect(actions).to.have.length(1);
    expect(gone(changed)).to.have.members(controlPlane);
  });

  it("puts the site's static pods back if the reset fails", () => {
    const { status, changed } = reset({ answers: { "kubeadm reset *": `${kubeadm["kubeadm reset *"]}; exit 1` } });
    expect(status).to.equal(1);
    expect(gone(changed)).to.have.members(controlPlane);
  });

  describe("if the failed join has started an etcd pod", () => {
    const pod = () => ({
      "kube/manifests/etcd.yaml": `    - --data-dir=${host.path("data")}\n    - --wal-dir=${host.path("own-wal")}\n`,
      "own-wal/0": "log",
    });
    const member: Answers = { "crictl ps *": "echo c1", "crictl exec c1 * endpoint status *": prints(status) };

    it("removes the member first, and moves its data and its WAL aside", () => {
      const { status, error, changed, actions } = reset({ files: pod(), answers: { ...member, "* remove *": ":" } });
      expect(status, error).to.equal(0);
      expect(actions).to.have.length(2);
      expect(actions[0]).to.match(/^crictl exec c1 etcdctl .* member remove 674089cf6ed1ef4$/);
      expect(gone(changed)).to.have.members([...controlPlane, "kube/manifests/etcd.yaml", `data/${wal}`, "own-wal/0"]);
      expect(Object.values(changed)).to.include.members(["old data", "log"]);
    });

    for (const [when, answers] of [
      ["etcd refuses the removal", { ...member, "* remove *": fails("Error: etcdserver: unhealthy cluster") }],
      ["the member does not run", { "crictl ps *": ":", "crictl exec *": "exit 1" }],
    ] as const)
      it(`does not run if ${when} [guard: reset-of-etcd-member]`, () => {
        const { status, changed, actions } = reset({ files: pod(), answers: { ...answers, "sleep *": ":" } });
        expect({ status, changed }).to.deep.equal({ status: 1, changed: {} });
        expect(actions.join("\n")).not.to.contain("kubeadm reset");
      });
  });
});

describe("stop-etcd, if kubeadm runs etcd", () => {
  const host = new FakeHost();

  for (const [place, mounts, archive] of [
    ["a directory", {}, "data.quorate-a1"],
    ["a mount point", { "mountpoint -q *": ":" }, "kept/a1/etcd"],
  ] as const)
    it(`empties ${place} for kubeadm join, and keeps earlier archives`, () => {
      const files = { [`data/quorate-a0/${wal}`]: "archive", "data/lost+found/1": "" };
      const setup = { variables: { STACKED: "yes" }, answers: { ...withoutQuorum, ...mounts } };
      expect(host.pass("stop-etcd", { ...setup, files }).changed).to.deep.equal({
        [`data/${wal}`]: undefined,
        [`data/quorate-a0/${wal}`]: undefined,
        [`${archive}/${wal}`]: "old data",
        [`${archive}/quorate-a0/${wal}`]: "archive",
      });
      expect(host.pass("stop-etcd", setup).changed).to.deep.equal({});
    });
});
