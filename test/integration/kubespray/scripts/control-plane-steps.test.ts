// The effects of the scripts that place keys, reset a control plane, change its endpoint and verify it.

import { X509Certificate } from "node:crypto";
import { chmodSync, existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { expect } from "chai";
import { prints, withoutQuorum } from "../../../kubespray/scripts/answers";
import { createCa } from "../../../kubespray/scripts/cluster-keys";
import { FakeHost, kubeconfig } from "../../../kubespray/scripts/fake-host";
import { expectWording } from "../../../wording";

const kill = (name: string) => `pkill -KILL -x kube-${name}`;
const restart = [kill("controller"), kill("scheduler"), "systemctl restart kubelet.service"];
const keyNames = {
  etcd: ["ca.pem", "ca-key.pem"],
  kubernetes: ["front-proxy-ca.crt", "front-proxy-ca.key", "ca.crt", "ca.key", "sa.key", "sa.pub"],
};
const filesIn = (directory: string, names: readonly string[]) =>
  Object.fromEntries(names.map((name) => [`${directory}/${name}`, `${name}\n`.repeat(300)]));

describe("the recovery's control-plane scripts", () => {
  const host = new FakeHost();
  const aside = (name: string) => `kept/a1/files${host.path(name)}`;

  for (const [SET, source, target, more] of [
    ["etcd", "etc/ssl/etcd/ssl", "certs", []],
    ["kubernetes", "./etc/kubernetes/ssl", "kube/ssl", ["secrets_encryption.yaml"]],
    ["kubernetes", "cp2/etc/kubernetes/pki", "kube/ssl", []],
  ] as const) {
    it(`install only the cluster's keys from ${source} in an archive, and keep a different file`, () => {
      const names = [...keyNames[SET], ...more];
      const ARCHIVE = host.pack(filesIn(source, ["etcd/ca.crt", "apiserver.key", ...names]));
      const variables = { SET, KEYS: host.pass("read-keys", { variables: { SET, ARCHIVE } }).out };
      const first = `${target}/${names[0]}`;
      const { changed } = host.pass("place-keys", { variables, files: { [first]: "other" } });
      expect(changed).to.deep.equal({ ...filesIn(target, names), [aside(first)]: "other" });
      expect(host.mode(`${target}/${names[1]}`)).to.equal(0o600);
      expect(host.pass("place-keys", { variables }).changed).to.deep.equal({});
      expect(host.pass("read-keys", { variables: { SET } }).out).to.equal(variables.KEYS);
    });
  }

  it("put the workers' etcd certificates back, and issue those that no copy has", () => {
    const [ca, names] = [createCa(), ["node-w1.pem", "node-w1-key.pem"]];
    const backup = "etc/ssl/etcd/ssl";
    const ARCHIVE = host.pack({
      ...filesIn(backup, [...names, "node-gone.pem"]),
      [`${backup}/ca.pem`]: ca.certificate,
      [`${backup}/ca-key.pem`]: ca.key,
    });
    const variables = { SET: "etcd", WORKERS: "w1 w2", DAYS: "36500" };
    const KEYS = host.pass("read-keys", { variables: { ...variables, ARCHIVE } }).out;
    expect(host.pass("place-keys", { variables: { ...variables, KEYS } }).changed).to.include(filesIn("certs", names));
    const { changed } = host.pass("issue-worker-certificates", { variables });
    expect(changed).to.have.all.keys("certs/node-w2.pem", "certs/node-w2-key.pem", "kept/a1/usage.conf");
    const issued = new X509Certificate(changed["certs/node-w2.pem"]);
    expect([issued.subject, issued.verify(new X509Certificate(ca.certificate).publicKey)]).to.deep.equal([
      "CN=etcd-node-w2",
      true,
    ]);
  });

  it("offer the snapshot to the login user alone, and keep an uploaded one", () => {
    const variables = { LOGIN: String(process.getuid()) };
    const files = { "kept/a1/etcd-snapshot.db": "saved" };
    const offered = host.pass("transfer", { variables: { ...variables, ACTION: "offer" }, files });
    expect([offered.changed, host.mode("transfer")]).to.deep.equal([{ "transfer/etcd-snapshot.db": "saved" }, 0o700]);
    host.pass("transfer", { variables: { ACTION: "close" }, files: { "transfer/restore.db": "uploaded" } });
    expect([host.read("kept/a1/restore.db"), existsSync(host.path("transfer"))]).to.deep.equal(["uploaded", false]);
  });

  it("stop the static pod of a member that kubeadm runs", () => {
    const setup = {
      variables: { STACKED: "yes" },
      answers: withoutQuorum,
      files: { "kube/manifests/etcd.yaml": "pod" },
    };
    const { actions, changed } = host.pass("stop-etcd", setup);
    expect(actions.slice(0, 2)).to.deep.equal(["systemctl stop kubelet.service", "pkill -KILL -x etcd"]);
    expect(changed).to.include({ "kube/manifests/etcd.yaml": undefined, "data.quorate-a1/member/wal/0": "old data" });
  });

  it("give a Node's successor the labels and taints that it lacks", () => {
    // Recorded with etcdctl from a master of kubespray v2.31.
    writeFileSync(
      host.path("../node"),
      gunzipSync(readFileSync(join(__dirname, "../../../kubespray/recorded/node-v1.33.pb.gz"))),
    );
    const answers = { "* get /registry/minions/node1 *": 'cat "$STATE/node"', "* taint *": ":", "* label *": ":" };
    const saved = host.pass("delete-nodes", { variables: { NODES: "node1=cp1" }, answers }).changed[
      "kept/a1/node-node1.txt"
    ];
    const SAVED = `${saved}cp1 taint node.kubernetes.io/unreachable=:NoExecute`;
    const actions = host
      .pass("label-nodes", { variables: { SAVED, REBUILT: "cp1" }, answers })
      .actions.map((call) => call.split(":6443 ")[1]);
    expect(actions).to.include.members(["label node cp1 rack=r1", "label node cp1 empty="]);
    expect(actions.filter((call) => /^taint|hostname/.test(call))).to.deep.equal([
      "taint node cp1 dedicated=infra:NoSchedule --overwrite",
      "taint node cp1 node-role.kubernetes.io/control-plane=:NoSchedule --overwrite",
    ]);
  });

  for (const KEEPS_KEYS of ["yes", "no"]) {
    it(`move a broken control plane aside, with KEEPS_KEYS=${KEEPS_KEYS}`, () => {
      const { actions, changed } = host.pass("reset-control-plane", {
        without: ["kube/manifests/kube-scheduler.yaml", "kube/manifests/kube-controller-manager.yaml"],
        files: filesIn("kube", ["ssl/ca.key", "ssl/apiserver.crt", "manifests/kube-vip.yml"]),
        variables: { PROGRESS: "new", NODE_NAME: "cp1", KEEPS_KEYS },
      });
      expect(actions).to.deep.equal([
        "systemctl stop kubelet.service",
        ...["apiserver", "controller", "scheduler"].map(kill),
      ]);
      const moved = [
        "kubelet/config.yaml",
        "kube/manifests/kube-apiserver.yaml",
        "kube/admin.conf",
        "kube/kubelet.conf",
        "kube/ssl/apiserver.crt",
      ];
      if (KEEPS_KEYS === "no") moved.push("kube/ssl/ca.key");
      expect(changed).to.have.all.keys("kept/a1/reset", ...moved, ...moved.map(aside));
    });
  }

  it("keep a control plane that has joined again, but reset one whose join was interrupted", () => {
    const setup = {
      files: { "kept/a1/reset": "" },
      variables: { PROGRESS: "prepared", NODE_NAME: "cp1", KEEPS_KEYS: "no" },
    };
    expect(host.pass("reset-control-plane", setup)).to.deep.include({ changed: {}, actions: [] });
    host.pass("reset-control-plane", {
      ...setup,
      answers: { "* get node *": prints("cp1 Ready <none> 1d v1.33.1 a=b") },
    });
    expect(existsSync(host.path("kube/admin.conf"))).to.equal(false);
  });

  it("delete exactly the named Nodes", () => {
    const { actions } = host.pass("delete-nodes", { variables: { NODES: "cp1=cp1 cp2=cp4 " } });
    expect(actions).to.deep.equal(
      ["cp1", "cp2"].map((node) => `etcdctl https://127.0.0.1:2379 del /registry/minions/${node}`),
    );
  });

  for (const [lost, similar, survivor, quote] of [
    ["10.0.0.1", "10.0.0.11", "10.0.0.2", ""],
    ["10.0.0.1", "110.0.0.1", "10.0.0.11", '"'],
    ["[fd00::1]", "[fd00::11]", "[fd00::2]", "'"],
    ["cp.lab", "cp-lab", "10.0.0.2", ""],
  ] as const) {
    it(`change the endpoint ${lost} to ${survivor}, and leave ${similar}`, () => {
      const bare = (address: string) => address.replace(/[[\]]/g, "");
      const info = (address: string) => JSON.stringify({ data: { kubeconfig: kubeconfig(address) } });
      const config = (address: string) =>
        JSON.stringify({
          data: { config: `controlPlaneEndpoint: ${quote}${address}:6443${quote}\netcd: https://${lost}:2379\n` },
        });
      chmodSync(host.path("kube/admin.conf"), 0o640);
      const { changed, actions, error } = host.pass("repoint-endpoint", {
        variables: { LOST_ADDRESSES: `cp9  ${bare(lost)}`, ENDPOINT_ADDRESS: bare(survivor), RESTORES: "no" },
        files: {
          "kube/admin.conf": kubeconfig(lost),
          ".kube/config": kubeconfig(lost),
          "kube/kubelet.conf": kubeconfig(similar),
        },
        answers: {
          "* -n kube-public get configmap cluster-info *": prints(info(lost)),
          "* -n kube-system get configmap kubeadm-config *": prints(config(lost)),
          "* -n kube-system get configmap kube-proxy *": prints(info(similar)),
          "kubectl * --server https://127.0.0.1:6443 replace -f -": 'cat >>"$STATE/replaced"',
        },
      });
      expect(error).to.equal("");
      expect(changed).to.deep.equal({
        "kube/admin.conf": kubeconfig(survivor),
        ".kube/config": kubeconfig(survivor),
        "kept/a1/admin.conf": kubeconfig(lost),
        "kept/a1/lost": `cp9  ${bare(lost)}\n`,
        "kept/a1/config": kubeconfig(lost),
        "kept/a1/cluster-info.json": `${info(lost)}\n`,
        "kept/a1/kubeadm-config.json": `${config(lost)}\n`,
      });
      expect(host.mode("kube/admin.conf")).to.equal(0o640);
      expect(host.read("../replaced")).to.equal(`${info(survivor)}\n${config(survivor)}\n`);
      expect(actions).to.have.length(2);
    });
  }

  for (const [title, more, files, actions] of [
    ["nothing if no host is lost", {}, {}, []],
    ["the control plane once after a restore", { RESTORES: "yes" }, {}, [kill("apiserver"), ...restart]],
    [
      "the clients of a changed kubeconfig",
      { LOST_ADDRESSES: "cp3" },
      { "kube/kubelet.conf": kubeconfig("cp3") },
      restart,
    ],
    ["the clients that an interrupted run did not restart", {}, { "kept/a1/must-restart": "" }, restart],
  ] as const) {
    it(`restart ${title}`, () => {
      const variables = {
        LOST_ADDRESSES: " ",
        ENDPOINT_ADDRESS: "10.0.0.2",
        RESTORES: "no",
        ...more,
      };
      expect(host.pass("repoint-endpoint", { variables, files }).actions).to.deep.equal(actions);
      expect(host.read("kube/admin.conf")).to.equal(kubeconfig("10.0.0.1"));
      expect(host.pass("repoint-endpoint", { variables })).to.deep.include({ changed: {}, actions: [] });
    });
  }

  it("verify a working cluster without a change, and say what was not checked", () => {
    expect(host.pass("verify-control-plane")).to.deep.include({ out: "", changed: {}, actions: [] });
    const result = host.pass("verify-cluster", { variables: { NODES: "cp1", OTHER_NODES: "w1" } });
    expect(result).to.deep.include({ changed: {}, actions: [] });
    expectWording(result.out);
  });
});
