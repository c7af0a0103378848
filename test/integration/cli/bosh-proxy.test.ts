// `quorate preview` with the compiled plugin, through a SOCKS5 proxy and with a UAA that answers 503 once.

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { stringify } from "yaml";
import { systemClock } from "../../../src/adapters/system-clock";
import { servePracticeDirector } from "../../../src/bosh/simulated/practice";
import { pksBrokenMaster, pksDeploymentName } from "../../../src/bosh/simulated/scenarios";
import { startProxy } from "../../adapters/loopback-proxies";
import { Project } from "../../real/lab/project";

describe("a BOSH stack behind BOSH_ALL_PROXY", () => {
  it("is previewed although the UAA answers 503 once", async function () {
    this.timeout(180_000);
    const authentication = { kind: "uaa", client: "admin", secret: "not-a-secret" } as const;
    const scenario = "pks-lost-job-directory";
    const options = { scenario, port: 0, authentication, wall: systemClock(), speed: 300, seed: "proxy" };
    const { served, director, caCertificate } = await servePracticeDirector(options);
    const address = `127.0.0.1:${served.port}`;
    const proxy = await startProxy("socks5", {
      login: "me:s3cr3t",
      faultFor: (target) => (target === address ? undefined : "forbidden"),
    });
    const project = new Project("site");
    try {
      const config = {
        "quorate:topology": "pks",
        "quorate:deployment": pksDeploymentName,
        "quorate:masters": "controller",
      };
      writeFileSync(join(project.folder, "stacks/Pulumi.site.yaml"), stringify({ config }));
      await project.initStack("site");
      director.uaaOutage.requests = 1;
      const { output } = await project.start(["preview", "--stack", "site"], {
        BOSH_ENVIRONMENT: address,
        BOSH_CA_CERT: caCertificate,
        BOSH_CLIENT: authentication.client,
        BOSH_CLIENT_SECRET: authentication.secret,
        BOSH_ALL_PROXY: proxy.url(),
        NO_PROXY: "",
        no_proxy: "",
      }).ended;
      expect(output).to.contain(`master/${pksBrokenMaster.id}: failing: fluentd`);
      expect(output).not.to.match(/s3cr3t|credentials|UAA/);
      expect(served.requests.filter(({ status }) => status === 503)).to.have.length(1);
      expect(proxy.targets).to.include(address);
    } finally {
      project.remove();
      proxy.close();
      await served.close();
    }
  });
});
