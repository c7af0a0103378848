// Runs `--verbose` end to end over a real sshd and real HTTPS, with secrets planted on the node, in the declaration and in the config.

import * as fs from "node:fs";
import * as path from "node:path";
import { text } from "node:stream/consumers";
import { expect } from "chai";
import { stringify } from "yaml";
import { systemClock } from "../../../src/adapters/system-clock";
import { servePracticeDirector } from "../../../src/bosh/simulated/practice";
import { pksDeploymentName } from "../../../src/bosh/simulated/scenarios";
import { expectNoSecrets, verboseLinesOf } from "../../adapters/verbose-capture";
import { pod } from "../../builders";
import { Project } from "../lab/project";
import { useOperator } from "./open-ssh-node/operator";

const planted = {
  live: "planted-in-the-live-manifest-4c1e",
  declared: "planted-in-the-declaration-b820",
  stderr: "planted-on-standard-error-66fa",
};

/** A fake crictl that reports the pod as running since its manifest was written, and prints a secret as a warning. */
const crictl = (manifest: string) => `
echo ${planted.stderr} >&2
case "$*" in "ps -a -o json") ;; *) exit 0 ;; esac
cat <<END
{"containers": [{"id": "1", "state": "CONTAINER_RUNNING", "createdAt": "$(stat -c %.Y ${manifest} | tr -d .)", "labels": {
  "io.kubernetes.container.name": "kube-scheduler", "io.kubernetes.pod.name": "kube-scheduler-$(hostname | tr A-Z a-z)",
  "io.kubernetes.pod.namespace": "kube-system", "io.kubernetes.pod.uid": "1"}}]}
END`;

describe("--verbose over a real sshd", function () {
  this.timeout(300_000);
  const operator = useOperator();
  const project = new Project("site");
  after(() => project.remove());

  /** Runs a command, checks that its log contains no secret, and returns both streams. */
  async function run(...words: readonly string[]) {
    const { child, ended } = project.start([...words, "--stack", "site"]);
    const [stdout = "", stderr = ""] = await Promise.all(
      [child.stdout, child.stderr].map((stream) => text(stream ?? expect.fail())),
    );
    await ended;
    const key = fs.readFileSync(path.join(operator.sshd.root, "user"), "utf8").split("\n")[2] ?? "";
    const secrets = [...Object.values(planted), key, project.environment.PULUMI_CONFIG_PASSPHRASE];
    expectNoSecrets(verboseLinesOf(stderr), secrets);
    expect(verboseLinesOf(stdout)).to.equal("");
    return { stdout, stderr };
  }

  it("logs ssh from the provider and from the command itself, and does not change the --json output", async () => {
    const { sshd, target, manifestDirectory } = operator;
    const scheduler = (value: string) => stringify(pod("kube-scheduler", ["kube-scheduler", `--x=${value}`]));
    fs.mkdirSync(manifestDirectory, { recursive: true });
    fs.writeFileSync(target, scheduler(planted.live), { mode: 0o600 });
    // A pod that has just started would settle between the two previews.
    const anHourAgo = new Date(Date.now() - 3_600_000);
    fs.utimesSync(target, anHourAgo, anHourAgo);
    sshd.shim("crictl", crictl(target));
    const manifests = path.join(project.folder, "stacks/site/manifests");
    fs.mkdirSync(manifests, { recursive: true });
    fs.writeFileSync(path.join(manifests, "kube-scheduler.yaml"), scheduler(planted.declared));
    const config = {
      "quorate:topology": "kubeadm",
      "quorate:manifests": "site/manifests",
      "quorate:nodes": {
        "cp-0": { access: { kind: "ssh", host: "127.0.0.1", port: sshd.port, configFile: sshd.configFile } },
      },
      "quorate:services": {},
      "quorate:manifestDirectory": manifestDirectory,
      "quorate:archiveDirectory": path.join(sshd.root, "archive"),
    };
    fs.writeFileSync(path.join(project.folder, "stacks/Pulumi.site.yaml"), stringify({ config }));
    await project.succeed("stack", "init", "site");

    // The pod works, so the revert of its unknown flag needs consent.
    const [{ risks }] = JSON.parse((await run("preview", "--json")).stdout).blockers;
    const consent = ["--accept", risks[0].id];
    const quiet = await run("preview", "--json", ...consent);
    const verbose = await run("preview", "--json", "--verbose", ...consent);
    expect(quiet.stderr).to.equal("");
    // Digests have a random key in each run.
    const stable = (json: string) => json.replace(/"(seconds|ageSeconds|duration|digest)": .*/g, "");
    expect(stable(verbose.stdout)).to.equal(stable(quiet.stdout));
    expect(JSON.parse(verbose.stdout).plan).not.to.be.empty;
    expect(verbose.stderr).to.match(
      new RegExp(`> ssh -F \\S+ -p ${sshd.port} .* -o ControlMaster=yes .* -- 127.0.0.1 'exec sh -c .*\n`),
    );
    expect(verbose.stderr).to.contain("cp-0: probe sections: host exit 0");

    const up = await run("up", "--yes", "--skip-preview", "--verbose", ...consent);
    expect(fs.readFileSync(target, "utf8")).to.contain(planted.declared);
    expect(up.stderr).to.contain("> cp-0: step writeManifest").and.contain("< cp-0: done");

    expect((await run("doctor", "--verbose")).stderr).to.contain("> cp-0: probe with diagnostics");

    const [{ id }] = JSON.parse((await run("history", "--json")).stdout) as [{ readonly id: string }];
    const undo = await run("undo", id, "--yes", "--verbose");
    expect(fs.readFileSync(target, "utf8")).to.contain(planted.live);
    expect(undo.stderr).to.contain("> cp-0: download collectArchivedManifest");
  });
});

describe("--verbose with a director", function () {
  this.timeout(300_000);

  it("masks a name and an address that are secrets in the stack's configuration", async () => {
    const authentication = { kind: "uaa", client: "admin", secret: "planted-client-secret-20ce" } as const;
    const options = {
      scenario: "pks-lost-job-directory",
      port: 0,
      authentication,
      wall: systemClock(),
      speed: 300,
      seed: "verbose",
    };
    const { served, caCertificate } = await servePracticeDirector(options);
    const address = `127.0.0.1:${served.port}`;
    const project = new Project("site");
    try {
      const config = { "quorate:topology": "pks", "quorate:masters": "controller" };
      fs.writeFileSync(path.join(project.folder, "stacks/Pulumi.site.yaml"), stringify({ config }));
      await project.succeed("stack", "init", "site");
      const secrets = {
        "quorate:deployment": pksDeploymentName,
        "quorate:director.environment": address,
        "quorate:clientSecret": authentication.secret,
      };
      await project.succeed("config", "set", "--stack", "site", "--path", "quorate:director.client", "admin");
      for (const entry of Object.entries(secrets))
        await project.succeed("config", "set", "--stack", "site", "--secret", "--path", ...entry);
      const { output } = await project.start(["preview", "--stack", "site", "--verbose"], {
        BOSH_CA_CERT: caCertificate,
        NO_PROXY: "127.0.0.1",
        no_proxy: "127.0.0.1",
      }).ended;
      const log = verboseLinesOf(output);
      expect(log, output).to.contain("> GET https://[secret]/deployments/[secret]/instances?format=full");
      expect(log).to.contain("> POST https://[secret]/uaa/oauth/token");
      expectNoSecrets(log, Object.values(secrets));
    } finally {
      project.remove();
      await served.close();
    }
  });
});
