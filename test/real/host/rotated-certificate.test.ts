// A kubelet rotates its certificate while the probe reads it.

import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { describeCertificates } from "../../../src/certificates/probe/certificates";
import { renderTemplate } from "../../../src/core/template";
import { parseCertificates } from "../../../src/nodes/probe/clues/certificates";
import { Authority } from "../lab/certificates";

describe("the certificates probe", () => {
  let directory: string;

  // The probe reads no path below /tmp.
  before(() => {
    directory = fs.mkdtempSync("/var/tmp/quorate-rotation-");
  });
  after(() => fs.rmSync(directory, { recursive: true }));

  it("reports a certificate with its own key when both are replaced between the two reads", async () => {
    const file = (name: string) => path.join(directory, name);
    const authority = await Authority.create(file("ca"));
    for (const name of ["current", "next"]) {
      const { certificate, key } = await authority.issue({ commonName: name, alternativeNames: ["DNS:localhost"] });
      fs.writeFileSync(file(`${name}.pem`), `${certificate}${key}`);
    }
    for (const name of ["manifests", "bin"]) fs.mkdirSync(file(name));
    fs.writeFileSync(file("manifests/pod.yaml"), `- --client-certificate=${file("current.pem")}\n`);
    const rotating = `#!/bin/sh\nmv ${file("next.pem")} ${file("current.pem")} 2>/dev/null\nexec /usr/bin/openssl "$@"\n`;
    fs.writeFileSync(file("bin/openssl"), rotating, { mode: 0o755 });

    const input = renderTemplate("nodes/clues/certificates", { manifestDirectory: file("manifests") });
    const env = { PATH: `${file("bin")}:${process.env.PATH}` };
    const { certificates } = describeCertificates(
      parseCertificates(execFileSync("sh", { input, env, encoding: "utf8" })),
    );
    expect(certificates.find((each) => each.path === file("current.pem"))).to.include({
      subject: "/CN=next",
      isPair: true,
    });
  });
});
