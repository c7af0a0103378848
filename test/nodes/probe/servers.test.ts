// Parses the settings of servers that do not run as static pods.

import { expect } from "chai";
import { diagnosticParsers } from "../../../src/nodes/probe/diagnostics";

const record = (name: string, path: string, settings: readonly string[]) =>
  `server ${name} ${path} ${Buffer.from(settings.join("\n")).toString("base64")}\n`;

describe("the servers diagnostic", () => {
  it("returns the flags of a BOSH job without their quotes", () => {
    const shown = record("kube-apiserver", "/var/vcap/jobs/kube-apiserver/config/bpm.yml", [
      '--etcd-servers="https://a:2379"',
    ]);
    expect(diagnosticParsers.servers(shown)).to.deep.equal([
      {
        name: "kube-apiserver",
        path: "/var/vcap/jobs/kube-apiserver/config/bpm.yml",
        flags: ["--etcd-servers=https://a:2379"],
      },
    ]);
  });
});
