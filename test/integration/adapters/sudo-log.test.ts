// Tests what passes through a fake sudo that records both streams. test/real/lab/sudo-log.test.ts uses the real program.

import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { expect } from "chai";
import { rememberSecrets } from "../../../src/adapters/known-secrets";
import { localTransport } from "../../../src/adapters/local-node";
import { accessByLinks } from "../../../src/adapters/node-link";
import { privateDirectory } from "../../../src/adapters/private-directory";
import { SessionLink } from "../../../src/adapters/session/session-link";
import { withheldMarker } from "../../../src/control-plane/probe/session-script";
import type { JsonObject } from "../../../src/core/json";
import { splitSections } from "../../../src/core/probe-output";
import { quoteWord } from "../../../src/core/quote";
import { renderManifest } from "../../../src/nodes/manifest-text";
import { controlPlane, pod, schedulerStep } from "../../builders";
import { credentialLines, publicLines } from "../../core/credential-samples";
import { findMarkers } from "../../real/leak-search";
import { skip } from "../../skip";

const sudo = `#!/bin/sh
while [ "$1" != -- ]; do shift; done; shift; export SUDO_USER=ops
[ ! -e "$0.quiet" ] || exec "$@"
mkfifo "$0.$$"
exec 3<&0
tee -a "$0.log" <&3 >"$0.$$" 2>/dev/null &
"$@" <"$0.$$" | tee -a "$0.log"
kill $! 2>/dev/null
`;

describe("a node whose sudo records input and output", function () {
  this.timeout(120_000);
  const cleanUps: (() => unknown)[] = [];
  before(function () {
    if (process.platform !== "linux") skip(this, "needs /proc");
  });
  afterEach(async () => {
    for (const cleanUp of cleanUps.splice(0).reverse()) await cleanUp();
  });

  function site() {
    const { path, remove } = privateDirectory();
    cleanUps.push(remove);
    writeFileSync(join(path, "sudo"), sudo, { mode: 0o755 });
    writeFileSync(join(path, "id"), '#!/bin/sh\nif [ "$1" = -u ]; then echo 1000; else echo ops; fi\n', {
      mode: 0o755,
    });
    writeFileSync(join(path, "sudo.log"), "");
    writeFileSync(join(path, "ca.key"), "marked-key-of-the-node");
    const command = (shell: string) => ({
      file: "sh",
      args: ["-c", shell],
      environment: { PATH: `${path}:${process.env.PATH}` },
    });
    const link = () => {
      const opened = new SessionLink(
        "cp-0",
        { ...localTransport(true), command, connect: (shell, _seconds, start) => start(command(shell)).reply },
        { timeoutSeconds: 60 },
      );
      cleanUps.push(() => opened.close());
      return opened;
    };
    const open = (pods: readonly JsonObject[] = [], accept: readonly string[] = []) =>
      accessByLinks(controlPlane(["cp-0"], pods, { manifestDirectory: path, accept }), link);
    const logged = (marker: string) => findMarkers(readFileSync(join(path, "sudo.log")), { marker }).length > 0;
    const collect = {
      kind: "collectPki",
      node: "cp-0",
      reason: "",
      paths: [join(path, "ca.key")],
      excluded: [],
    } as const;
    return { path, link, open, logged, collect, into: { path: join(path, "copy") } };
  }

  it("gives no file until the risk is accepted [guard: transfer-secret-in-sudo-log]", async () => {
    const { open, logged, collect, into } = site();
    const refused = await open().collect(collect, into);
    const message = "message" in refused ? refused.message : "";
    expect(message).to.contain("ops ALL=(root) NOPASSWD: NOLOG_INPUT: NOLOG_OUTPUT: /usr/bin/timeout");
    expect(logged("marked-key-of-the-node")).to.equal(false);
    const accept = message.match(/sudo-log-\w+/g) ?? [];
    expect(await open([], accept).collect(collect, into)).to.include({ kind: "done" });
    expect(logged("marked-key-of-the-node")).to.equal(true);
  });

  it("gives no file if the recording began after the login", async () => {
    const { path, open, logged, collect, into } = site();
    writeFileSync(join(path, "sudo.quiet"), "");
    const nodes = open();
    expect(await nodes.collect(collect, into)).to.include({ kind: "done" });
    rmSync(join(path, "sudo.quiet"));
    expect(await nodes.collect(collect, into)).to.include({ kind: "failed" });
    expect(logged("marked-key-of-the-node")).to.equal(false);
  });

  it("neither reads nor writes a manifest with an ordinary word that the stack marks as a secret", async () => {
    const { path, open, logged } = site();
    const manifest = pod("kube-scheduler", ["kube-scheduler", "--color=markedmauve"]);
    rememberSecrets(["--color=markedmauve"]);
    writeFileSync(join(path, "kube-scheduler.yaml"), renderManifest(manifest));
    const nodes = open([manifest]);
    expect(await nodes.observe("cp-0"))
      .to.have.nested.property("sudoLog.withheld")
      .that.includes("probe section manifests");
    expect(await nodes.apply({ ...schedulerStep(path), manifest }))
      .to.have.property("message")
      .that.contains("sudo-log-");
    expect(logged("--color=markedmauve")).to.equal(false);
  });

  /** Returns the texts that the node withholds if a section prints them. */
  async function withheldOf(texts: readonly string[], encode: (text: string) => string): Promise<readonly string[]> {
    const { path, link } = site();
    const sections = texts.map((text, index) => {
      writeFileSync(join(path, `text-${index}`), encode(text), "latin1");
      return { name: `s${index}`, deadlineSeconds: 60, text: `cat ${quoteWord(join(path, `text-${index}`))}` };
    });
    const answer = await link().runSections({ sections, timeoutSeconds: 60, withhold: async () => [] });
    if ("kind" in answer) return expect.fail(answer.message);
    return texts.filter((_, index) => JSON.stringify(answer.sections.get(`s${index}`)).includes(withheldMarker));
  }

  const inBase64 = (text: string) => `file %name ${Buffer.from(text).toString("base64")}\n`;
  const formsOf = (line: string) => {
    const [, name = "", value = ""] = /^(.*?)=(.*)/s.exec(line) ?? [];
    const container = { name: "a", env: [{ name, value }] };
    return [
      renderManifest(pod("a", ["a", `--${line}`])),
      renderManifest({ containers: [container] }),
      JSON.stringify(container),
    ];
  };

  it("withholds each section of a probe that shows a credential [guard: probe-secret-in-sudo-log]", async () => {
    const texts = [
      ...credentialLines.flatMap(formsOf),
      "  auth_pass hunter2\n",
      '[plugins.cri.registry.configs."r".auth]\n  password = "hunter2"\n',
      '{"auths": {"r": {"auth": "a2ltOmh1bnRlcjI="}}}',
      "providers:\n- aescbc:\n    keys:\n    - name: one\n      secret: c2VjcmV0\n",
      "command:\n- agent\n- --db-password\n- hunter2\n",
    ];
    expect(await withheldOf(texts, inBase64)).to.deep.equal(texts);
    expect(await withheldOf(["variables %A=1^DB_PASSWORD=hunter2\n"], (text) => text)).to.have.length(1);
  });

  it("withholds neither the usual settings, nor a section that real kubeadm nodes have printed", async () => {
    expect(await withheldOf(publicLines.flatMap(formsOf), inBase64)).to.deep.equal([]);
    const directory = join(__dirname, "../../control-plane/probe/samples");
    const printed = readdirSync(directory).flatMap((name) => {
      const output = gunzipSync(readFileSync(join(directory, name))).toString("latin1");
      const sections = splitSections(output, /^@(\S+) begin/m.exec(output)?.[1] ?? "");
      return [...sections.values()].map((section) => (section.kind === "ended" ? section.stdout : ""));
    });
    expect(printed.length).to.be.above(50);
    expect(await withheldOf([...new Set(printed)], (text) => text)).to.deep.equal([]);
  });
});
