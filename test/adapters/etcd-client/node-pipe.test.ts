// A fault of the channel to the node says nothing about etcd. It must never look like a stopped or a healthy member.

import { PassThrough } from "node:stream";
import { expect } from "chai";
import { openObserver } from "../../../src/adapters/node-observer";
import type { Channel, NodeShell } from "../../../src/adapters/node-shell";
import { controlPlaneSchema } from "../../../src/control-plane/declaration";
import type { ProbeSection } from "../../../src/core/probe-output";
import { valueIn } from "../../../src/nodes/observation";
import { declare } from "../../etcd/plan/builders";

const controlPlane = controlPlaneSchema.parse({ nodes: { "cp-0": { access: { kind: "local" } } }, etcd: declare(1) });
const notFound: ProbeSection = { kind: "ended", stdout: "", stderr: "etcdctl not found on the node", exitCode: 127 };

interface Script {
  readonly marker: string;
  print(text: string): void;
  end(stderr: string): void;
}

/** Observes a node without etcdctl. `onConnect` runs when the client asks for a connection. Without it, the script prints nothing. */
async function observe(onStart: (script: Script) => void, onConnect?: (script: Script) => void) {
  const shell: NodeShell = {
    runSections: async ({ sections }) => ({
      sections: new Map(sections.map(({ name }) => [name, notFound])),
      connection: "",
    }),
    openChannel: async (text) => {
      const [input, output] = [new PassThrough(), new PassThrough()];
      const ended: Channel["ended"] = new Promise((resolve) => {
        const script: Script = {
          marker: /@[0-9a-f]{32}/.exec(text)?.[0] ?? "",
          print: (printed) => output.write(printed),
          end: (stderr) => resolve({ exitCode: 255, stderr }),
        };
        onStart(script);
        input.once("data", () => onConnect?.(script));
      });
      return { input, output, ended, close: () => Promise.resolve() };
    },
  };
  const observer = openObserver(controlPlane, "cp-0", shell);
  const observation = await observer.observe({ timeoutSeconds: 1 }).finally(observer.close);
  const etcd = observation.kind === "observed" ? valueIn(observation.etcd) : undefined;
  expect(etcd?.unseen ?? []).not.to.include("status");
  return etcd?.status.kind === "failed" ? etcd.status.failure : etcd?.status.kind;
}

const ready = ({ marker, print }: Script) => print(`Welcome!\n${marker} listeners 4711,\n`);

describe("the channel to a node's etcd", function () {
  this.timeout(10_000);

  it("reports a refused connection without etcdctl, and ignores a login banner", async () => {
    expect(await observe(ready, ({ marker, end }) => end(`connect:errno=111\n${marker} exit 1\n`))).to.equal("refused");
  });

  it("reports garbage in place of etcd's response", async () => {
    expect(await observe(ready, ({ print }) => print("x".repeat(100)))).to.equal("garbage");
  });

  const faults: Readonly<Record<string, Parameters<typeof observe>>> = {
    "is killed at its start": [({ end }) => end("")],
    "is killed while it connects": [ready, ({ end }) => end("Connection reset by peer")],
    stalls: [() => undefined],
    "prints endlessly": [({ print }) => print("x".repeat(100_000))],
  };
  for (const [name, script] of Object.entries(faults))
    it(`falls back to etcdctl if it ${name}`, async () => {
      expect(await observe(...script)).to.equal("tool-missing");
    });
});
