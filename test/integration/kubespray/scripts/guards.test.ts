// Fires the guards of the scripts on the hosts.

import { expect } from "chai";
import { findGuards, readGuardedFiles } from "../../../guards/markers";
import { FakeHost } from "../../../kubespray/scripts/fake-host";
import { refusals, taskVariables } from "../../../kubespray/scripts/refusals";
import { expectWording } from "../../../wording";

const texts = readGuardedFiles();
const guards = findGuards(texts);

/** Returns the fixed parts of the message below a guard's marker, also while the guard is disabled. */
function messageParts(guard: string): readonly string[] {
  const { file, offset } = guards.find(({ name }) => name === guard);
  const [line] = texts.get(file).slice(offset).replaceAll("\\\n", "").split("\n");
  const message = /(?:fail|:) "(.*)"/.exec(line)?.[1] ?? expect.fail(`${guard} marks no call of fail`);
  return message.split(/\$\(.*\)|\$\{.*?\}|\$\w+/);
}

describe("a recovery script", () => {
  const host = new FakeHost();

  for (const [guard, script, condition, { changed = [], actions = [], ...setup }] of refusals) {
    it(`${script} stops at ${guard} if ${condition} [guard: ${guard}]`, () => {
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
