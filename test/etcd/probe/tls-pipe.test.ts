// Tests which members get a TLS pipe, and how the errors of openssl are classified.

import { expect } from "chai";
import { explainPipeEnd, pipeTarget } from "../../../src/etcd/probe/tls-pipe";
import { declare } from "../plan/builders";

function targetAt(clientUrl: string, client: object = {}) {
  const members = { "cp-0": { name: "cp-0", peerUrl: "https://cp-0.lab:2380", clientUrl, client } };
  return pipeTarget(declare(1, "monit", { members }), "cp-0");
}

describe("the TLS pipe to etcd", () => {
  it("verifies the endpoint's name or address, with the runner's default files", () => {
    const key = "/var/vcap/jobs/etcd/config/etcdctl.key";
    expect(targetAt("https://cp-0.lab:2379")).to.include({ host: "cp-0.lab", isIp: false, key });
    expect(targetAt("https://192.0.2.1:2379")).to.include({ host: "192.0.2.1", isIp: true });
    expect(targetAt("https://[::1]:2379")).to.include({ address: "[::1]:2379", host: "::1", isIp: true });
  });

  it("is not used without TLS or with a declared command", () => {
    expect(targetAt("http://cp-0.lab:2379")).to.equal(undefined);
    expect(targetAt("https://cp-0.lab:2379", { command: ["etcdctl", "--user=root"] })).to.equal(undefined);
  });

  const ends = [
    ["refused", "connect: Connection refused\nconnect:errno=111\n@m exit 1\n"],
    ["no-connection", "connect:errno=113\n@m exit 1\n"],
    ["no-connection", "write:errno=104\n@m exit 1\n"],
    ["no-connection", "verify return:1\n@m exit 0\n"],
    ["certificate", "verify error:num=10:certificate has expired\n@m exit 1\n"],
    ["certificate", "ssl3_read_bytes:sslv3 alert bad certificate:s3_pkt.c:1498:SSL alert number 42\n@m exit 1\n"],
    // The limits of openssl, and the end of the ssh connection, say nothing about etcd.
    ["not-asked", "verify error:num=66:EE certificate key too weak\n@m exit 1\n"],
    ["not-asked", "unknown option -verify_ip\n@m exit 1\n"],
    ["not-asked", "getservbyname failure for :1]:2379\nusage: s_client args\n@m exit 1\n"],
    ["not-asked", "gethostbyname failure\nconnect:errno=111\n@m exit 1\n"],
    ["not-asked", "@m listening\nverify depth is 10\nconnect: Connection refused\nconnect:errno=111\n@m exit 1\n"],
    ["not-asked", "openssl not found on the node\n"],
    ["not-asked", "verify return:1\nConnection reset by peer\n"],
    ["not-asked", "connect:errno=111\n"],
  ] as const;
  for (const [failure, stderr] of ends)
    it(`reports ${JSON.stringify(stderr)} as ${failure}`, () => {
      const target = targetAt("https://cp-0.lab:2379") ?? expect.fail();
      expect(explainPipeEnd(target, "@m", stderr).failure).to.equal(failure);
    });
});
