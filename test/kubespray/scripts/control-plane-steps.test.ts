// The effects of the scripts that place keys, reset a control plane, change its endpoint and verify it.

import { chmodSync, existsSync } from "node:fs";
import { expect } from "chai";
import { expectWording } from "../../wording";
import { prints } from "./answers";
import { FakeHost, kubeconfig } from "./fake-host";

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
    const { actions } = host.pass("delete-nodes", { variables: { NODES: "cp1 cp2 " } });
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
      const variables = { LOST_ADDRESSES: " ", ENDPOINT_ADDRESS: "10.0.0.2", RESTORES: "no", ...more };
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
