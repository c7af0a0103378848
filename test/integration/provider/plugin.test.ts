// Starts the plugin as Pulumi's language host does: with the SDK's runner and only the options in PulumiPlugin.yaml.

import { spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { createInterface } from "node:readline";
import { credentials } from "@grpc/grpc-js";
import { ResourceProviderClient } from "@pulumi/pulumi/proto/provider_grpc_pb";
import { GetSchemaRequest } from "@pulumi/pulumi/proto/provider_pb";
import { expect } from "chai";
import { parse } from "yaml";
import { isProcessRunning, until } from "../../engine/fixture/cli-process";

const folder = resolve(__dirname, "../../../dist/provider");

describe("the plugin under Pulumi's own runner", function () {
  this.timeout(120_000);

  it("serves its package schema without the runner's type check, from outside the project directory", async () => {
    const { runtime } = parse(readFileSync(join(folder, "PulumiPlugin.yaml"), "utf8"));
    const { PULUMI_NODEJS_TYPESCRIPT: _, ...env } = process.env;
    const child = spawn(process.execPath, [require.resolve("@pulumi/pulumi/cmd/run-plugin"), folder, "127.0.0.1:1"], {
      cwd: "/",
      env: runtime.options.typescript ? { ...env, PULUMI_NODEJS_TYPESCRIPT: "true" } : env,
      stdio: ["ignore", "pipe", "pipe"],
    });
    try {
      let stderr = "";
      child.stderr.setEncoding("utf8").on("data", (text: string) => (stderr += text));
      const port = await new Promise<string>((resolveLine, reject) => {
        createInterface(child.stdout).once("line", resolveLine);
        child.once("close", (code) => reject(new Error(`the plugin exited with ${code}: ${stderr}`)));
      });
      const client = new ResourceProviderClient(`127.0.0.1:${port}`, credentials.createInsecure());
      const schema = await new Promise<string>((resolveSchema, reject) => {
        client.getSchema(new GetSchemaRequest(), (error, response) =>
          error === null ? resolveSchema(response.getSchema()) : reject(error),
        );
      });
      client.close();
      const { version } = JSON.parse(readFileSync(join(folder, "package.json"), "utf8"));
      const written = JSON.parse(readFileSync(join(folder, "../../schemas/pulumi-package.json"), "utf8"));
      expect(JSON.parse(schema)).to.deep.equal({ ...written, version });
    } finally {
      child.kill("SIGKILL");
    }
  });
});

describe("the plugin as a standalone program", function () {
  this.timeout(60_000);

  it("exits when the engine that started it is killed", async () => {
    const program = join(folder, "pulumi-resource-quorate");
    // A stand-in for the engine: it starts the plugin, prints the plugin's pid once it is ready, and keeps running.
    const script = `const child = require("node:child_process").spawn(${JSON.stringify(program)}, ["127.0.0.1:1"], { detached: true, stdio: ["ignore", "pipe", "inherit"] });
      child.stdout.once("data", () => console.log(child.pid)); setInterval(() => undefined, 1000);`;
    const engine = spawn(process.execPath, ["-e", script], { stdio: ["ignore", "pipe", "inherit"] });
    const pid = await new Promise<number>((found) =>
      createInterface(engine.stdout).once("line", (line) => found(Number(line))),
    );
    try {
      expect(isProcessRunning(pid)).to.equal(true);
      engine.kill("SIGKILL");
      const end = Date.now() + 10_000;
      await until(() => !isProcessRunning(pid) || Date.now() > end);
      expect(isProcessRunning(pid)).to.equal(false);
    } finally {
      if (isProcessRunning(pid)) process.kill(pid, "SIGKILL");
    }
  });
});
