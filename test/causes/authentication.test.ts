import { expect } from "chai";
import { find } from "./builders";
import { TestCa } from "./certificates";
import { members } from "./etcd-cases";

describe("the command that adds a certificate as an etcd user", () => {
  it("passes the password to a pod's etcdctl in the environment", () => {
    const authority = new TestCa("etcd-ca");
    const pem = authority.sign("admin", "IP:10.0.0.10").certificate;
    authority.close();
    const certificates = [{ role: "client", path: "/c.crt", state: "readable", names: [], pem }] as const;
    const read = { kind: "failed", failure: "denied", message: "etcdserver: permission denied" } as const;
    const found = find(members({ etcd: { read, certificates } })).find(({ code }) => code === "etcd-authentication-on");
    expect(found?.nextStep)
      .to.match(/export ETCDCTL_USER=.* nsenter .* -samefile \/var\/lib\/etcd\/member\/snap\/db .* user add admin/)
      .and.not.contain("--user");
  });
});
