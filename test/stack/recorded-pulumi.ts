// Takes the place of `pulumi`: `recorded-pulumi.ts DIRECTORY REAL ARGS...`. If REAL is the path of the real CLI, runs it and appends what
// it did to DIRECTORY/calls.ndjson. If REAL is empty, takes the first call from that file and repeats what the CLI did.

import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";

const [folder = "", real = "", ...args] = process.argv.slice(2);
const { QUORATE_RUN_FOLDER: runFolder, PULUMI_DEBUG_PROVIDERS: standIn } = process.env;
const callsFile = path.join(folder, "calls.ndjson");
const eventLog = args.find((_, index) => args[index - 1] === "--event-log");
const line = args.filter((arg) => arg !== eventLog).join(" ");
const linesOf = (file: string) =>
  fs.existsSync(file) ? fs.readFileSync(file, "utf8").split("\n").filter(Boolean) : [];

function record() {
  const scratch = fs.mkdtempSync(path.join(folder, "call-"));
  const [events, grpc] = [path.join(scratch, "events"), path.join(scratch, "grpc")];
  const { stdout, stderr, status } = spawnSync(
    real,
    args.map((arg) => (arg === eventLog ? events : arg)),
    {
      encoding: "utf8",
      stdio: ["inherit", "pipe", "pipe"],
      env: { ...process.env, ...(standIn && { PULUMI_DEBUG_GRPC: grpc }) },
    },
  );
  const names = runFolder === undefined ? [] : fs.readdirSync(runFolder).filter((name) => name.endsWith(".jsonl"));
  const isNoise = (key: string) => key === "stackTrace" || key === "sourcePosition";
  const compact = () => JSON.stringify(JSON.parse(stdout), (key, value) => (isNoise(key) ? undefined : value));
  const call = {
    ...{ line, status, stderr },
    stdout: stdout.startsWith("{") ? compact() : stdout,
    events: linesOf(events)
      .map((text) => JSON.parse(text))
      .filter((event) => event.diagnosticEvent?.severity !== "debug"),
    checks: linesOf(grpc)
      .map((text) => JSON.parse(text))
      .filter(({ method, response }) => method.endsWith("Provider/Check") && response !== undefined)
      .map(({ request: { urn, news } }) => ({ urn, news })),
    records: names.map((name) => [name, fs.readFileSync(path.join(runFolder ?? "", name), "utf8")]),
  };
  fs.appendFileSync(
    callsFile,
    `${JSON.stringify(call).replaceAll(folder, "<root>").replaceAll(path.dirname(real), "<bin>")}\n`,
  );
  return call;
}

async function replay(): Promise<ReturnType<typeof record>> {
  const [first = "{}", ...rest] = linesOf(callsFile);
  const call = JSON.parse(first.replaceAll("<root>", folder));
  if (call.line !== line) throw new Error(`error: expected "${call.line}", but got "${line}"`);
  fs.writeFileSync(callsFile, rest.join("\n"));
  for (const [name, text] of call.records) fs.writeFileSync(path.join(runFolder ?? "", name), text);
  for (const { urn, news } of call.checks) {
    const { ResourceProviderClient } = require("@pulumi/pulumi/proto/provider_grpc_pb");
    const { CheckRequest } = require("@pulumi/pulumi/proto/provider_pb");
    const client = connect(ResourceProviderClient, standIn ?? "");
    const request = new CheckRequest().setUrn(urn).setNews(require("../../src/wire/struct").structOf(news));
    await new Promise((resolve) => client.check(request, resolve));
  }
  return call;
}

function connect(Client, address: string) {
  const insecure = require("@grpc/grpc-js").credentials.createInsecure();
  return new Client(`127.0.0.1:${address.split(":").at(-1)}`, insecure, { "grpc.enable_http_proxy": 0 });
}

async function main(): Promise<void> {
  const call = real === "" ? await replay() : record();
  if (eventLog !== undefined)
    fs.writeFileSync(eventLog, call.events.map((event) => `${JSON.stringify(event)}\n`).join(""));
  process.stdout.write(call.stdout);
  process.stderr.write(call.stderr);
  process.exitCode = call.status ?? 1;
}

void main();
