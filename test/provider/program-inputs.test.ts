// Tests how the text of a declared file is read from a program's inputs.

import { expect } from "chai";
import { type JsonObject, valueAt } from "../../src/core/json";
import { readProgramInputs } from "../../src/provider/program-inputs";
import { unknownSentinels } from "../../src/wire/signatures";
import { expectWording } from "../wording";

const crlf = (text: string) => text.replaceAll("\n", "\r\n");

function inputsOf(path: string, content: string, entry = {}, node = {}): JsonObject {
  const own = { files: { [path]: { kind: "configuration", content, ...entry } }, ...node };
  return { nodes: { "cp-0": own, "cp-1": own } };
}

/** Returns the declared text, or the problems. */
function read(path: string, content: string, entry = {}, recorded: JsonObject = {}) {
  const result = readProgramInputs(inputsOf(path, content, entry), recorded);
  if (result.kind === "invalid") return result.problems;
  expect(valueAt(result.inputs, "nodes", "cp-0", "files", path)).to.have.all.keys("kind", "content");
  return valueAt(result.inputs, "nodes", "cp-0", "files", path, "content");
}

describe("the declared text in a program's inputs", () => {
  const script = "#!/bin/sh\ntr -d '\r' <a\n";
  const haproxy = "global\n  daemon\n";
  const large = `${"# comment\n".repeat(200_000)}a: 1\n`;

  it("gets LF line endings and loses its byte order mark, unless it must keep them", () => {
    for (const saved of [
      crlf(script),
      `\ufeff${script}`,
      `\ufeff${crlf(crlf(script))}`,
      script.replace("\n", "\r\n"),
    ]) {
      expect(read("/usr/local/bin/pre", saved)).to.equal(script);
      expect(read("/usr/local/bin/pre", saved, { keepLineEndings: true })).to.equal(saved);
    }
    expect(read("/etc/haproxy.cfg", haproxy.replaceAll("\n", "\r"))).to.equal(haproxy);
    expect(read("/etc/a.json", '\ufeff{"a": 1}\r\n')).to.equal('{"a": 1}\n');
  });

  it("is refused if it is invalid or too large, without quoting it [guard: invalid-declared-text]", () => {
    const problems = Object.entries({
      "/var/lib/kubelet/config.yaml": 'a: 1\npassword: "hunter22\n',
      "/etc/pasted.yaml": "logging:\n\u00a0\u00a0verbosity: 2\n",
      "/etc/docker/daemon.json": '{"a": 1,\n}',
      "/etc/containerd/config.toml": "version = 2\n[plugins\n",
      "/etc/systemd/system/etcd.service": "[Service\nType=notify\n",
      "/etc/etcd.env": 'ETCD_NAME="a\n',
      "/etc/large.yaml": large,
    }).map(([path, text]) => read(path, text));
    for (const found of problems) expect(found).to.be.an("array").with.length(1);
    expectWording(problems.flat());
    expect(read("/etc/large.yaml", large, { checkSyntax: false })).to.be.an("array");
  });

  it("is accepted without settings, with an unknown value, and with `checkSyntax: false`", () => {
    for (const text of ["", "# Nothing yet.\n", "- a\n"]) expect(read("/etc/a.yaml", text)).to.equal(text);
    for (const text of unknownSentinels) expect(read("/etc/a.toml", text)).to.equal(text);
    expect(read("/etc/a.json", "// a\r\n{}", { checkSyntax: false })).to.equal("// a\n{}");
  });

  it("stays valid once the state has it, until it is edited", () => {
    for (const text of ["a: [\n", large]) {
      const recorded = inputsOf("/etc/a.yaml", text);
      expect(read("/etc/a.yaml", crlf(text), {}, recorded) === text).to.equal(true);
      expect(read("/etc/a.yaml", `${text}b: 2\n`, {}, recorded)).to.be.an("array");
    }
  });

  it("keeps the CRLF that an earlier release has applied, unless the file is a script or must be written anyway", () => {
    const path = "/etc/haproxy.cfg";
    const applied = inputsOf(path, crlf(haproxy));
    for (const saved of [haproxy, crlf(haproxy)]) expect(read(path, saved, {}, applied)).to.equal(crlf(haproxy));
    const drifted = inputsOf(path, crlf(haproxy), {}, { fileDrift: { [path]: "missing" } });
    expect(read(path, crlf(haproxy), {}, drifted)).to.equal(haproxy);
    expect(read("/bin/pre", crlf(script), {}, inputsOf("/bin/pre", crlf(script)))).to.equal(script);
  });

  it("refuses a Pod whose manifest could not be read back", () => {
    const pod = { metadata: { name: "proxy" }, spec: { containers: [{ args: Array(5000).fill("a") }] } };
    for (const inputs of [{ pod }, { nodes: { "cp-0": { staticPods: { proxy: pod } } } }])
      expect(readProgramInputs(inputs, {})).to.deep.equal({
        kind: "invalid",
        problems: ["the manifest of proxy exceeds the manifest length limit of 4,000 tokens"],
      });
  });
});
