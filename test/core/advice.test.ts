// One advice value is worded for each reader, gives the next actions, and is stored only as text.

import { expect } from "chai";
import {
  acceptRisks,
  advice,
  adviceText,
  bareKey,
  commandFor,
  configKey,
  declarationFile,
  inProject,
  quorate,
  setKey,
  settingsBelow,
  worded,
} from "../../src/core/advice";
import { fault } from "../../src/core/finding";
import { restoreNewestBackup } from "../../src/core/next-action";
import { findingWithoutPasswords } from "../../src/core/password";
import { maskEntry } from "../../src/runs/record/secrets";
import { expectWording } from "../wording";

const withoutProject = { nodeOptions: "-n cp-0=10.0.0.10" };

describe("advice", () => {
  it("is worded for a stack, a program and a run without a project", () => {
    const choices = [
      { title: "keep cp-0", settings: { identity: "12e4", snapshotMaxAgeMinutes: 7, restore: undefined } },
      { title: "from cp-1", settings: { identity: "ab", restore: { name: "first" } } },
    ];
    const all = [
      advice`set ${configKey("certificates", "{}")}, then run ${quorate("up", "--node", "a b")}`,
      setKey("etcd.identity", "12e4@1"),
      advice`run ${commandFor(restoreNewestBackup)}${inProject(advice`, or ${quorate("preview")}`)}`,
      advice`run ${quorate("restore", "--files-only")}`,
      advice`add this under ${bareKey("etcd")} in ${declarationFile}${settingsBelow(choices)}; then wait`,
    ];
    for (const reader of [{}, { isHandWritten: true }, withoutProject])
      expectWording(all.map((one) => adviceText(one, reader)));
  });

  it("offers a consent in the way that the refused command takes it", () => {
    const readers = [
      {},
      { onlyNodes: ["cp-0"], accept: ["earlier"] },
      { command: "restore" },
      { isPulumi: true },
      { isPulumi: true, isHandWritten: true },
    ];
    expectWording(readers.map((reader) => adviceText(acceptRisks(["first", "second"]), reader)));
  });

  it("leaves quoted output as it is, even if it looks like a key or command", () => {
    const quoted = "`quorate restore` quorate:etcd in the stack config file";
    for (const reader of [{ isHandWritten: true }, withoutProject])
      expect(adviceText(advice`${quoted}: ${quorate("explain")}`, reader)).to.equal(`${quoted}: \`quorate explain\``);
  });

  it("gives only the actions that it prints", () => {
    const nextStep = advice`${commandFor(restoreNewestBackup)}${inProject(commandFor({ kind: "up" }))}`;
    expect(worded({ nextStep }).nextActions).to.eql([restoreNewestBackup, { kind: "up" }]);
    expect(worded({ nextStep }, withoutProject).nextActions).to.eql([restoreNewestBackup]);
  });

  it("is text in JSON and in a record, where a secret that spans its parts is masked", () => {
    const nextStep = advice`remove ${"hun"}${"ter2"}, then run ${quorate("up")}`;
    expect(JSON.stringify(nextStep)).to.equal('"remove hunter2, then run `quorate up`"');
    expect(maskEntry({ nextStep }, (text) => text.replace("hunter2", "X"))).to.eql({
      nextStep: "remove X, then run `quorate up`",
    });
  });

  it("can still be worded after passwords are masked", () => {
    const masked = (flag: string) =>
      findingWithoutPasswords(
        fault("kind", "cp-0", "cause", { nextStep: advice`${flag}=${"hunter2"} ${declarationFile}` }),
      );
    expect(worded(masked("--name"), { isHandWritten: true }).nextStep).to.equal("--name=hunter2 your program");
    expect(worded(masked("--password")).nextStep).to.contain("--password=[secret]");
  });
});
