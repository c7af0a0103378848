// Plants canaries in declared and live files, runs the commands of a repair, and searches everything that they print or store.

import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { fileAt } from "../../../src/nodes/world/disk";
import { openWorldFile } from "../../../src/simulator";
import { kubeadmPaths, withKubeadmFiles } from "../../../src/simulator/kubeadm-files";
import { acceptWords } from "../../printed-ids";
import { createSimulatedControlPlane, type SimulatedControlPlane } from "../../scenarios/simulated-control-plane";
import { misspeltScheduler } from "../../simulator/worlds";

const { runtimeConfiguration, kubeletFlags } = kubeadmPaths;
const node = "cp-0";

/** Too large for a gRPC header, even when compressed. */
const large = createHash("shake256", { outputLength: 40_000 }).digest().join(" ");

const program = (world: string) => `
import * as pulumi from "@pulumi/pulumi";
import * as quorate from "quorate";
const kind = "configuration";
const node = (address) => ({ access: { kind: "simulated", world: ${JSON.stringify(world)} }, values: { address, site: pulumi.secret("canary-value") } });
new quorate.ControlPlane("control-plane", {
  nodes: { "cp-0": node("10.0.0.11") },
  staticPods: quorate.readStaticPods("demo/manifests"),
  services: { containerd: {}, kubelet: {} },
  files: {
    "${runtimeConfiguration}": { kind, content: "version = 2\\npassword = 'canary-unmarked'\\n", services: ["containerd"] },
    "${kubeletFlags}": { kind, content: 'KUBELET_KUBEADM_ARGS="--register-schedulable=true --v=2"\\n', services: ["kubelet"] },
    "/etc/site.yaml": ({ values }) => ({ kind, content: "site: '" + values.site + "'\\n", services: ["kubelet"] }),
    "/etc/site.d/*.conf": { kind, absent: true },
    "/etc/large.txt": { kind, content: "${large}" },
  },
});`;

describe("credentials in declared files", function () {
  this.timeout(300_000);
  let site: SimulatedControlPlane;
  after(() => site?.project.remove());

  it("reach no output, state, history, report, runbook or bundle", async () => {
    site = createSimulatedControlPlane("prod");
    const { project, world } = site;
    const at = (name: string) => path.join(project.folder, name);
    const live = (file: string) => fileAt(openWorldFile(world).read(), node, file).text;
    const secretTexts = [
      "version = 2\npassword = 'canary-unmarked'\n",
      "site: 'canary-edited'\n",
      "token = canary-stray\n",
    ];
    const digests = secretTexts.map((text) => createHash("sha256").update(text).digest("hex").slice(0, 16));
    const expectClean = (text: string, name: string) => {
      const at = text.search(["canary", '"files": ?"[0-9a-f]{16}"', ...digests].join("|"));
      expect(at < 0 ? "" : text.slice(Math.max(0, at - 150), at + 30), name).to.equal("");
    };
    const run = async (...args: string[]) => {
      // The verbose log goes to the standard error of a real process.
      const words = [...args, "--stack", "prod"];
      const end = await (args.includes("--verbose") ? project.start(words).ended : project.run(...words));
      expectClean(end.output, args.join(" "));
      for (const file of fs.readdirSync(at("state"), { recursive: true, withFileTypes: true }))
        if (file.isFile()) expectClean(fs.readFileSync(path.join(file.parentPath, file.name), "utf8"), file.name);
      return end;
    };
    const succeed = async (...args: string[]) => {
      const { exitCode, output } = await run(...args);
      expect(exitCode, output).to.equal(0);
      return output;
    };
    fs.writeFileSync(at("stacks/index.ts"), program(world));
    fs.rmSync(at("stacks/Pulumi.prod.yaml"));
    await openWorldFile(world).change((before) => ({ world: withKubeadmFiles(before), result: undefined }));
    await project.initStack("prod");
    const [risk] = /revert-file-\w+/.exec((await run("preview")).output);
    await succeed("up", "--yes", "--diff", "--accept", risk);
    expect([live(runtimeConfiguration), live("/etc/site.yaml")].join()).to.match(/canary-unmarked.*canary-value/s);

    await site.inject(
      { kind: "file-edited", node, path: runtimeConfiguration, from: "unmarked'", to: "unclosed" },
      {
        kind: "file-edited",
        node,
        path: kubeletFlags,
        from: "KUBELET",
        to: "PROXY=http://kim:canary-added@proxy\nKUBELET",
      },
      { kind: "file-edited", node, path: "/etc/site.yaml", from: "value", to: "edited" },
      { kind: "file-written", node, path: "/etc/site.d/a.conf", text: "token = canary-stray\n" },
    );
    const drifted = await run("preview", "--diff", "--expect-no-changes");
    expect(drifted.exitCode).not.to.equal(0);
    for (const shown of ["-PROXY", "~site", "stray file", "at line 2", "kubelet"])
      expect(drifted.output).to.contain(shown);
    await site.inject(misspeltScheduler(node));
    await run("refresh", "--yes", "--json");
    expect((await run("runbook")).output).to.contain("These commands contain secrets");
    await run("doctor", "--json", "--bundle", "bundle.tgz");
    expectClean(execFileSync("tar", ["-xzOf", at("bundle.tgz")], { encoding: "utf8", maxBuffer: 1e8 }), "bundle");
    const accept = acceptWords(drifted.output, "revert-file");
    await succeed("up", "--yes", "--json", "--verbose", "--report", "report.html", ...accept);
    expectClean(fs.readFileSync(at("report.html"), "utf8"), "report");
    expect(live(kubeletFlags)).not.to.contain("PROXY");

    const id = path.basename(fs.readdirSync(at("state/.quorate/runs/quorate/prod")).sort().at(-1) ?? "", ".json");
    await succeed("undo", id, "--yes", "--file", kubeletFlags, "--file", "site.yaml", "--file", "a.conf");
    expect([kubeletFlags, "/etc/site.yaml", "/etc/site.d/a.conf"].map(live).join()).to.match(/added.*edited.*stray/s);
  });
});
