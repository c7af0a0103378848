// Fires the guards of the scripts on the hosts, and checks that every guard in the templates has a test.

import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { expectWording } from "../../wording";
import { refusedAssessments } from "./assessments";
import { FakeHost, templates } from "./fake-host";
import { refusals, taskVariables } from "./refusals";

/** Reads a template, with continued lines joined. */
const readJoined = (file: string) => readFileSync(join(templates, file), "utf8").replaceAll("\\\n", "");

const guards = readdirSync(templates, { recursive: true, encoding: "utf8" })
  .filter((file) => /\.(sh|hbs)$/.test(file))
  .flatMap((file) => {
    const markers = readJoined(file).matchAll(/# guard: (\S+).*\n(.*)/g);
    return [...markers].map(([, name = "", line = ""]) => ({ name, line, isScript: file.endsWith(".sh") }));
  });

/** Returns the fixed parts of the message below a guard's marker. */
function messageParts(guard: string): readonly string[] {
  const line = guards.find(({ name }) => name === guard)?.line ?? "";
  const message = /fail "(.*)"/.exec(line)?.[1] ?? expect.fail(`${guard} marks no call of fail`);
  return message.split(/\$\(.*\)|\$\{.*?\}|\$\w+/);
}

describe("the guards in templates/kubespray", () => {
  it("have a test each, in the scripts", () => {
    const fired = [...refusals.map(([guard]) => guard), ...refusedAssessments.flatMap(({ problems }) => problems)];
    const marked = guards.filter(({ isScript }) => isScript).map(({ name }) => name);
    expect([...new Set(fired)].sort()).to.deep.equal(marked.sort());
  });

  it("have a test each in the ansible tier, in the playbooks", () => {
    const test = readFileSync(join(__dirname, "../../real/ansible/kubespray/guards.test.ts"), "utf8");
    expect(guards.filter(({ name, isScript }) => !isScript && !test.includes(`"${name}"`))).to.deep.equal([]);
  });

  it("mark every refusal in the scripts", () => {
    const lines = readdirSync(join(templates, "scripts")).flatMap((file) => readJoined(`scripts/${file}`).split("\n"));
    const refusing = lines.filter((line) => /\b(fail|problem [a-z-]+) "/.test(line));
    expect(refusing.filter((line) => !guards.some((guard) => guard.line === line))).to.deep.equal([]);
  });
});

describe("a recovery script", () => {
  const host = new FakeHost();

  for (const [guard, script, condition, { changed = [], actions = [], ...setup }] of refusals) {
    it(`${script} stops at ${guard} if ${condition}`, () => {
      const result = host.run(script, { ...setup, variables: { ...taskVariables, ...setup.variables } });
      expect(result.status, result.error).to.equal(1);
      const message = /^quorate: cp1: .*/m.exec(result.error)?.[0] ?? expect.fail(result.error);
      for (const part of messageParts(guard)) expect(message).to.contain(part);
      expect(Object.keys(result.changed)).to.have.members(changed);
      expect(result.actions, result.actions.join("\n")).to.have.length(actions.length);
      for (const [index, action] of actions.entries()) expect(result.actions[index]).to.match(action);
      expect(result.out).not.to.contain("checked:");
      expectWording(message);
    });
  }
});
