// Bad input gets a clear error and a non-zero exit code, and changes nothing.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { parseDocument, stringify } from "yaml";
import { createWorldFile, injectFault, openWorldFile } from "../../../src/simulator";
import { expectLines } from "../../cli/expect-lines";
import { InProcessProject } from "../../cli/in-process";
import { kubeadmWorld, misspeltScheduler } from "../../simulator/worlds";

describe("the command line on bad input", function () {
  this.timeout(120_000);
  let project: InProcessProject;
  let configFile: string;
  let healthyConfig: string;

  const world = () => path.join(project.folder, "world.json");
  const edit = (change: (config: Record<string, unknown>) => void) => {
    const document = parseDocument(healthyConfig).toJS() as { config: Record<string, unknown> };
    change(document.config);
    fs.writeFileSync(configFile, stringify(document));
  };
  const nodesOf = (config: Record<string, unknown>) =>
    config["quorate:nodes"] as Record<string, Record<string, unknown>>;
  /** The nodes and the recorded state, which must not change. */
  const everything = () => ({
    trace: openWorldFile(world()).read().trace.digest,
    state: stateOf(path.join(project.folder, "state/.pulumi/stacks/quorate/demo.json")),
  });

  before(async () => {
    project = new InProcessProject("demo");
    fs.cpSync(path.join(__dirname, "../../../stacks/demo"), path.join(project.folder, "stacks/demo"), {
      recursive: true,
    });
    createWorldFile(world(), injectFault(kubeadmWorld(3), misspeltScheduler("cp-0")));
    configFile = path.join(project.folder, "stacks/Pulumi.demo.yaml");
    const node = (address: string) => ({ access: { kind: "simulated", world: world() }, values: { address } });
    const nodes = { "cp-0": node("10.0.0.11"), "cp-1": node("10.0.0.12"), "cp-2": node("10.0.0.13") };
    fs.writeFileSync(
      configFile,
      stringify({
        config: { "quorate:topology": "kubeadm", "quorate:manifests": "demo/manifests", "quorate:nodes": nodes },
      }),
    );
    await project.initStack("demo");
    healthyConfig = fs.readFileSync(configFile, "utf8");
  });
  after(() => project?.remove());
  beforeEach(() => {
    fs.writeFileSync(configFile, healthyConfig);
    fs.cpSync(path.join(__dirname, "../../../stacks/demo"), path.join(project.folder, "stacks/demo"), {
      recursive: true,
    });
  });

  const refused = async (
    args: readonly string[],
    values: readonly (string | RegExp)[],
    env: NodeJS.ProcessEnv = {},
  ) => {
    const before = everything();
    const { exitCode, output } = await project.runWith(env, args);
    expect(exitCode, output).to.be.greaterThan(0);
    expectLines(output, ...values);
    expect(output, "a stack trace").not.to.match(/\n\s+at .*:\d+:\d+/);
    expect(everything()).to.deep.equal(before);
  };
  const up = ["up", "--stack", "demo", "--yes", "--skip-preview"];

  for (const unknown of ["kubernetes", "toString"]) {
    it(`names the unknown topology ${unknown} and the known ones`, async () => {
      edit((config) => {
        config["quorate:topology"] = unknown;
      });
      const known = "cloud-foundry, kubeadm, kubespray, pks";
      await refused(up, [new RegExp(`quorate:topology .*${known}.*${unknown}`)]);
    });
  }

  it("reports all config errors at once, each with its path", async () => {
    edit((config) => {
      config["quorate:manifests"] = 7;
      config["quorate:servics"] = {};
      (nodesOf(config)["cp-1"] ?? {}).access = { kind: "telnet" };
    });
    await refused(up, [/\b3 \w+ in /, /quorate:manifests/, /servics/, /quorate:nodes\.cp-1\.access\.kind/]);
  });

  it("accepts kubeadm-style nodes under the kubespray topology, and reports the other errors", async () => {
    edit((config) => {
      config["quorate:topology"] = "kubespray";
      config["quorate:manifests"] = 7;
    });
    await refused(up, [/\b1 \w+ in /, /quorate:manifests/]);
  });

  it("names the manifest that is not YAML", async () => {
    const file = path.join(project.folder, "stacks/demo/manifests/kube-scheduler.yaml");
    fs.writeFileSync(file, "a: [b\n");
    await refused(up, [/kube-scheduler\.yaml: .*YAML/]);
  });

  it("names a Pod without containers by its path in the declaration", async () => {
    const file = path.join(project.folder, "stacks/demo/manifests/kube-scheduler.yaml");
    fs.writeFileSync(
      file,
      stringify({ apiVersion: "v1", kind: "Pod", metadata: { name: "kube-scheduler" }, spec: {} }),
    );
    await refused(up, [/staticPods\["kube-scheduler"\]\.spec\.containers/]);
  });

  it("names the value that a node lacks", async () => {
    edit((config) => {
      (nodesOf(config)["cp-2"] ?? {}).values = {};
    });
    await refused(up, [/cp-2 .*\{\{address\}\}/]);
  });

  it("refuses two nodes at one address", async () => {
    edit((config) => {
      for (const name of ["cp-0", "cp-1", "cp-2"])
        (nodesOf(config)[name] ?? {}).access = { kind: "ssh", host: "10.0.0.11" };
    });
    await refused(up, [/cp-0 .*cp-1 .*cp-2 .*10\.0\.0\.11/]);
  });

  for (const host of ["-oProxyCommand=touch /tmp/pwned", "$(reboot)", "a'b", 'a"b', "a\nb", "a b;c"]) {
    it(`refuses the host name ${JSON.stringify(host)} without running any of it`, async () => {
      edit((config) => {
        (nodesOf(config)["cp-0"] ?? {}).access = { kind: "ssh", host };
        delete nodesOf(config)["cp-1"];
        delete nodesOf(config)["cp-2"];
      });
      await refused(up, ['nodes["cp-0"].access.host: ']);
      expect(fs.existsSync("/tmp/pwned")).to.equal(false);
    });
  }

  it("names the world that does not exist", async () => {
    edit((config) => {
      for (const name of ["cp-0", "cp-1", "cp-2"])
        (nodesOf(config)[name] ?? {}).access = { kind: "simulated", world: "/nowhere/world.json" };
    });
    await refused(up, ["/nowhere/world.json"]);
  });

  it("names a missing stack and the command that creates it", async () => {
    await refused(["preview", "--stack", "nosuch"], [/^error: .*nosuch/, "`quorate stack init nosuch`"]);
  });

  for (const name of ["../../demo", "a/b/c/demo", "/demo"]) {
    it(`refuses ${name} as a stack name`, async () => {
      await refused(["preview", "--stack", name], [JSON.stringify(name)]);
    });
  }

  it("asks for the passphrase when there is none", async () => {
    await refused(up, [/^error: .*passphrase/, "PULUMI_CONFIG_PASSPHRASE"], {
      PULUMI_CONFIG_PASSPHRASE: undefined,
      PULUMI_CONFIG_PASSPHRASE_FILE: undefined,
    });
  });

  it("distinguishes a wrong passphrase from a missing one", async () => {
    for (const words of [up, ["preview", "--stack", "demo"]])
      await refused(words, [/error: .*passphrase/], {
        PULUMI_CONFIG_PASSPHRASE: "wrong",
      });
  });

  it("names an unsupported state version", async () => {
    const state = path.join(project.folder, "state/.pulumi/stacks/quorate/demo.json");
    const text = fs.readFileSync(state, "utf8");
    fs.writeFileSync(state, JSON.stringify({ ...JSON.parse(text), version: 99 }));
    await refused(up, ["version 99"], { PATH: "" });
    fs.writeFileSync(state, text);
  });

  it("changes nothing without a terminal and without --yes", async () => {
    await refused(["up", "--stack", "demo"], [/^error: /, "--yes"]);
  });

  it("refuses a directory that is not a project", async () => {
    await refused(["preview", "--stack", "demo", "--cwd", "/nowhere"], [/Pulumi\.yaml .*\/nowhere/]);
  });

  it("repairs the nodes once the errors are fixed", async () => {
    const { exitCode, output } = await project.up();
    expect(exitCode, output).to.equal(0);
    expect((await project.preview("--expect-no-changes")).exitCode).to.equal(0);
  });
});

/** Returns the recorded resources without the root and the providers, or "foreign" for an unsupported state version. */
function stateOf(file: string): unknown {
  const { version, checkpoint } = JSON.parse(fs.readFileSync(file, "utf8")) as {
    readonly version: number;
    readonly checkpoint: { readonly latest: { readonly resources?: readonly { readonly type: string }[] } };
  };
  const resources = checkpoint.latest.resources ?? [];
  return version > 4
    ? "foreign"
    : resources.filter(({ type }) => type !== "pulumi:pulumi:Stack" && !type.startsWith("pulumi:providers:"));
}
