// Plays each of the five incident reports on simulated nodes. The core repeats four of them on real hosts.

import { expect } from "chai";
import { runInProcess } from "../cli/in-process";
import { expectExit } from "../real/lab/project";

const incidents = {
  "a PKS master lost a job directory": "pks-lost-job-directory",
  "a PKS master lost etcd's data": "pks-lost-etcd-data",
  "broken static pods": "broken-static-pods",
  "three of five etcd members are lost": "three-of-five-members-lost",
  "a zone outage": "zone-outage",
};

describe("the incident reports", () => {
  for (const [incident, drill] of Object.entries(incidents))
    it(`${incident}: recovers within the objectives`, async () => {
      const output = expectExit(await runInProcess(process.cwd(), {}, ["drill", drill, "--json"]), 0);
      const { drills } = JSON.parse(output).details;
      expect(drills).not.to.be.empty;
      for (const result of drills) expect(result).to.include({ isRecovered: true });
    });
});
