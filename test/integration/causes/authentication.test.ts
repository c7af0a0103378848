import { expect } from "chai";
import { findCauses } from "../../../src/causes";
import { etcdctlLine } from "../../../src/causes/etcd/etcdctl";
import { nodeFacts } from "../../../src/causes/node-facts";
import { resolveMember } from "../../../src/etcd/settings";
import { observed } from "../../builders";
import { find } from "../../causes/builders";
import { TestCa } from "../../causes/certificates";
import { members } from "../../causes/etcd-cases";
import { declare } from "../../etcd/plan/builders";

describe("the command that adds a certificate as an etcd user", () => {
  it("passes the password to a pod's etcdctl in the environment", () => {
    const authority = new TestCa("etcd-ca");
    const pem = authority.sign("admin", "IP:10.0.0.10").certificate;
    authority.close();
    const certificates = [{ role: "client", path: "/c.crt", state: "readable", names: [], pem }] as const;
    const read = { kind: "failed", failure: "denied", message: "etcdserver: permission denied" } as const;
    const found = find(members({ etcd: { read, certificates } })).find(({ code }) => code === "etcd-authentication-on");
    expect(found?.nextStep.toString())
      .to.match(/export ETCDCTL_USER=.* nsenter .* -samefile \/var\/lib\/etcd\/member\/snap\/db .* user add admin/)
      .and.not.contain("--user");
  });
});

describe("an etcdctl command for a member with its own paths", () => {
  const client = { etcdctl: "/opt/bin/etcdctl", ca: "/ca", certificate: "/peer", key: "/key", user: "operator" };
  const etcd = declare(1, "systemd", { client });

  it("adds the peer certificate as a user if Quorate logs in with it", () => {
    const authority = new TestCa("etcd-ca");
    const pem = authority.sign("peer", "IP:10.0.0.10").certificate;
    authority.close();
    const certificates = [{ role: "peer", path: "/peer", state: "readable", names: [], pem }] as const;
    const read = { kind: "failed", failure: "denied", message: "etcdserver: permission denied" } as const;
    const node = observed("cp-0", [], members({ etcd: { read, certificates } }).change);
    expect(
      findCauses([node], [], "/m", etcd)
        .find(({ code }) => code === "etcd-authentication-on")
        ?.nextStep.toString(),
    )
      .to.match(/ \/opt\/bin\/etcdctl .* --cacert=\/ca --cert=\/peer --key=\/key .* user add peer/)
      .and.not.contain("--user");
  });

  it("logs in as the declared user", () => {
    const node = {
      ...nodeFacts(observed("cp-0", []), new Set(), "/m"),
      etcdClient: resolveMember(etcd, "cp-0")?.client,
    };
    expect(etcdctlLine(node, ["alarm disarm"])).to.contain('--user=operator "$@"; }; e alarm disarm');
  });
});
