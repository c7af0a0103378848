// Causes on nodes with IPv6 addresses and other ports.

import { expect } from "chai";
import { pod } from "../builders";
import { exitedContainer, find, healthy, servers } from "./builders";

describe("the causes on a node with IPv6 and other ports", () => {
  function codesWith(endpoint: string, droppedPort = 1) {
    const rules = [`-A INPUT -p tcp -m tcp --dport ${droppedPort} -j DROP`];
    return find({
      pods: [
        pod("kube-apiserver", ["kube-apiserver", "--advertise-address=FD00:0::1:2", `--etcd-servers=${endpoint}`]),
        ...servers.slice(1),
        pod("etcd", ["etcd", "--data-dir=/var/lib/etcd", "--listen-client-urls=https://[fd00::1:2]:4001"]),
      ],
      containers: [exitedContainer("kube-apiserver", "connection refused")],
      clues: { network: { ...healthy.network, addresses: ["127.0.0.1", "fd00::1:2"], rules } },
    }).map(({ code }) => code);
  }

  it("accept another spelling of the node's address, and a closed default port", () => {
    const codes = codesWith("https://[FD00::1:02]:4001", 2379);
    for (const code of ["address-missing", "etcd-elsewhere", "port-dropped"]) expect(codes).not.to.include(code);
  });

  it("report a wrong port, and a firewall rule for etcd's real port", () => {
    expect(codesWith("https://[fd00::1:2]:2379")).to.include("etcd-elsewhere");
    expect(codesWith("https://[fd00::1:2]:4001", 4001)).to.include("port-dropped");
  });
});
