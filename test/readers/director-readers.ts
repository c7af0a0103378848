// Readers for BOSH director responses, an instance's monit output, and the bosh CLI's configuration.

import { classifySshError } from "../../src/adapters/open-ssh-node/ssh-error";
import { authenticatorFor } from "../../src/bosh/client/authenticator";
import { readRefusal } from "../../src/bosh/client/director-failures";
import { readDirectorSettings } from "../../src/bosh/director/director-settings";
import { parseMonitReport } from "../../src/bosh/director/monit-report";
import * as responses from "../../src/bosh/director-responses";
import { findLoadBalancers } from "../../src/bosh/load-balancers";
import { summarizeManifest } from "../../src/bosh/manifest-summary";
import { renderPause } from "../../src/bosh/resurrection";
import { readConfig } from "../../src/bosh/resurrection-config";
import { cfManifestOf } from "../../src/bosh/simulated/manifests";
import { TaskEventReader } from "../../src/bosh/task";
import { ownerOf } from "../../src/wire/private-listener";
import { isCut, readRecordings } from "../conformance/bosh/recorded";
import { type Reader, textReader } from "./reader";

const base64 = (text: string) => Buffer.from(text).toString("base64");
const answers = readRecordings().flatMap(({ exchanges }) => exchanges.filter((exchange) => !isCut(exchange)));
const answersAt = (pattern: RegExp) => [
  ...new Set(answers.filter(({ url, res }) => pattern.test(url) && /^[[{]/.test(res)).map(({ res }) => res)),
];

const uaa = { type: "uaa", options: { url: "https://10.0.0.6:8443" } };
const instance = {
  job_name: "master",
  id: "9b8ad6e0-a438-4033-9767-46c586fb4771",
  index: 0,
  job_state: "running",
  processes: [{ name: "etcd", state: "running" }],
  vitals: { disk: { system: {}, persistent: {} } },
  disk_cid: "disk-aaa",
};
const problem = {
  id: 1,
  type: "missing_vm",
  description: "gone",
  resolutions: [{ name: "recreate_vm", plan: "again" }],
};
const config = { id: "1", type: "resurrection", name: "default", content: "rules: []" };
const shell = {
  status: "success",
  ip: "10.0.0.7",
  host_public_key: "ssh-ed25519 AAAA",
  id: instance.id,
  job: "master",
};
const placement = { job: "master", id: instance.id, index: 0, expects_vm: true };
const events = [
  { time: 1, stage: "Updating", tags: ["master"], total: 3, task: "master/0", index: 1, state: "started", progress: 0 },
  { time: 2, error: { code: 450001, message: "is not running after update" } },
];
const environment = { url: "https://10.0.0.6", alias: "prod", username: "ops", password: "x", ca_cert: "BEGIN" };
const summary =
  "The Monit daemon 5.2.5 uptime: 22m\n\nProcess 'etcd'   running\nProcess 'fluentd'   Execution failed\n";
const monitrc = 'check process etcd\n  start program "/var/vcap/jobs/etcd/bin/ctl start" with timeout 60 seconds\n';
const report = `summary 0 ${base64(summary)}\nmonitrc ${base64(monitrc)}\nprogram-missing ${base64("/var/vcap/jobs/a/ctl")}\n`;
const connections =
  "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid\n   0: 0100007F:1F90 0100007F:A2C4 01 00000000:00000000 00:00000000 00000000  1000 0 1\n";

const json = (name: string, recorded: RegExp | undefined, more: readonly unknown[], read: (text: string) => unknown) =>
  textReader(
    `director: ${name}`,
    [...(recorded === undefined ? [] : answersAt(recorded)), ...more.map((value) => JSON.stringify(value))],
    read,
  );

/** Also builds the authenticator, because the director's info determines how to log in. */
function readInfo(text: string): void {
  const { authentication } = responses.parseDirectorInfo(text);
  const credentials = { kind: "client", client: "a", secret: "b" } as const;
  const unused = async (): Promise<never> => Promise.reject(new Error("unexpected request"));
  authenticatorFor(authentication, { credentials }, unused, { nowMs: () => 0, sleep: unused });
}

/** The readers of responses from a director and its instances. */
export const directorReaders: readonly Reader[] = [
  json("info", /\/info$/, [{ uuid: "a", user_authentication: uaa }], readInfo),
  json("placements", undefined, [[placement]], responses.parsePlacements),
  json("instances", undefined, [instance], responses.parseInstances),
  json("task", /\/tasks\/\d+$/, [], (text) => responses.parseTask(text, "GET /tasks/1")),
  json("tasks", /\/tasks\?/, [], responses.parseTasks),
  json(
    "locks",
    undefined,
    [[{ type: "deployment", resource: ["a"], timeout: "1.5", task_id: "7" }]],
    responses.parseLocks,
  ),
  json("problems", undefined, [[problem]], responses.parseProblems),
  json("configs", undefined, [[config]], responses.parseConfigs),
  json("resurrection", undefined, [{ resurrection: true }], responses.parseResurrection),
  json("shells", undefined, [[shell]], (text) =>
    responses.parseShellOutcome({ group: "master", id: instance.id }, text),
  ),
  {
    name: "director: events",
    samples: [Buffer.from(events.map((event) => `${JSON.stringify(event)}\n`).join(""))],
    read: (input) => {
      const reader = new TaskEventReader();
      for (let from = 0; from < input.length; from += 8192) reader.take(input.subarray(from, from + 8192));
    },
  },
  {
    name: "director: refusal",
    samples: [Buffer.from('{"code":70000,"description":"Deployment \'a\' doesn\'t exist"}')],
    read: (body) => readRefusal({ status: 404, headers: {}, body }),
  },
  textReader("resurrection rules", [renderPause("a", { host: "jump", pid: 7, sinceMs: 0 })], (content) =>
    readConfig({ name: "default", id: "1", content }),
  ),
  textReader("BOSH manifest", [cfManifestOf("cf", [["api", 2]])], summarizeManifest),
  textReader("cloud config", ["vm_extensions:\n- { name: web, cloud_properties: { elbs: [a] } }\n"], (text) =>
    findLoadBalancers([text]),
  ),
  textReader("bosh CLI config", [JSON.stringify({ environments: [environment] })], (text) =>
    readDirectorSettings({ environment: "prod" }, { variables: {}, homeDirectory: "/home/op", readFile: () => text }),
  ),
  textReader("monit report", [report], parseMonitReport),
  textReader(
    "ssh error output",
    ["kex_exchange: Connection closed\nssh: connect to host a port 22: timed out\n"],
    classifySshError,
  ),
  textReader("connections of this machine", [connections], (text) =>
    ownerOf(text, { address: "127.0.0.1", port: 8080 }, { address: "127.0.0.1", port: 41668 }),
  ),
];
