// Runs the probe's filter over the first bytes of the logs of real members.

import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { privateDirectory } from "../../../../src/adapters/private-directory";
import { writeMessage } from "../../../../src/core/protobuf";
import { renderTemplate } from "../../../../src/core/template";
import { isBlankLog, parseCreationTime } from "../../../../src/etcd/probe/wal-identity";
import { field } from "../../../objects/stored-objects";

const samples: readonly { version: string; origin: string; start: string }[] = JSON.parse(
  readFileSync(join(__dirname, "../../../etcd/probe/wal-starts.json"), "utf8"),
);

function printedFor(log: Buffer): string {
  const { path, remove } = privateDirectory();
  try {
    writeFileSync(join(path, "0000000000000000-0000000000000000.wal"), log);
    const script = `${renderTemplate("etcd/parts/other-data", {})}\nwal_start "$1"`;
    return execFileSync("sh", ["-c", script, "sh", path], { encoding: "utf8" });
  } finally {
    remove();
  }
}

function frame(type: number, data: Buffer): Buffer {
  const record = Buffer.concat([writeMessage({ 1: type, 2: 7 }), field(3, data)]);
  return Buffer.concat([Buffer.from([record.length, 0, 0, 0, 0, 0, 0, 0]), record]);
}

describe("the start of a write-ahead log, as the probe prints it", function () {
  this.timeout(60_000);

  it("shows the same creation time as the log itself", () => {
    for (const { version, origin, start } of samples) {
      const printed = printedFor(Buffer.from(start, "base64"));
      expect([parseCreationTime(printed), isBlankLog(printed)], `${version} ${origin}`).to.deep.equal([
        parseCreationTime(start),
        isBlankLog(start),
      ]);
    }
  });

  it("has no client write, and does not look blank without it", () => {
    const entry = (...data: readonly Buffer[]) => frame(2, Buffer.concat([writeMessage({ 2: 1, 3: 5 }), ...data]));
    const put = field(4, field(4, writeMessage({ 1: "/registry/secrets/db", 2: "marked" })));
    const end = Buffer.alloc(16);
    const printed = printedFor(Buffer.concat([entry(), entry(put), end]));
    expect(Buffer.from(printed, "base64").toString("latin1")).not.to.match(/secrets|marked/);
    expect([isBlankLog(printed), isBlankLog(printedFor(Buffer.concat([entry(), end])))]).to.deep.equal([false, true]);
  });
});
