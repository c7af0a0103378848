// A test fixture that opens nodes on one real sshd, and closes whatever a test left open.

import { mkdirSync } from "node:fs";
import { join } from "node:path";
import type { Context } from "mocha";
import { openSshNodes } from "../../../../src/adapters/open-ssh-node";
import { type ControlPlaneDeclaration, controlPlaneSchema } from "../../../../src/control-plane/declaration";
import type { NodeAccess } from "../../../../src/control-plane/node-access";
import type { NodeObservation, UnreachableNode } from "../../../../src/nodes/observation";
import type { WriteManifestStep } from "../../../../src/nodes/steps/write-manifest";
import { pod, schedulerStep } from "../../../builders";
import { skip } from "../../../skip";
import { installTimeoutMs, prepareSshd, RealSshd } from "./real-sshd";

/** Overrides for the default ssh access. */
export type Access = Readonly<Record<string, unknown>>;

/** The operator's side of a test. */
class Operator {
  readonly sshd = new RealSshd();
  private opened: NodeAccess[] = [];

  /** For `before`: starts the sshd, or skips the tests with the reason. */
  async start(context: Context): Promise<void> {
    context.timeout(installTimeoutMs);
    const missing = await prepareSshd();
    if (missing !== undefined) skip(context, missing);
    await this.sshd.start();
  }

  /** For `afterEach`: closes the opened nodes and restores the default configuration. */
  async tidy(): Promise<void> {
    await Promise.all(this.opened.map((nodes) => nodes.close()));
    this.opened = [];
    this.sshd.clearShims();
    this.sshd.configure([]);
  }

  /** The directory that the nodes' kubelet would read. */
  get manifestDirectory(): string {
    return join(this.sshd.root, "kubernetes/manifests");
  }

  /** The file that {@link step} writes. */
  get target(): string {
    return join(this.manifestDirectory, "kube-scheduler.yaml");
  }

  /** A declaration of nodes, each with its access. */
  controlPlaneOf(accesses: Readonly<Record<string, Access>>): ControlPlaneDeclaration {
    mkdirSync(this.manifestDirectory, { recursive: true });
    const staticPods = { "kube-scheduler": pod("kube-scheduler") };
    const nodes = Object.entries(accesses).map(([name, access]) => [
      name,
      { access: { kind: "ssh", configFile: this.sshd.configFile, ...access }, staticPods },
    ]);
    return controlPlaneSchema.parse({
      nodes: Object.fromEntries(nodes),
      manifestDirectory: this.manifestDirectory,
      archiveDirectory: join(this.sshd.root, "archive"),
    });
  }

  /** Opens the declared nodes until the test finishes. */
  openAll(controlPlane: ControlPlaneDeclaration, parallel = 8): NodeAccess {
    const nodes = openSshNodes(controlPlane, { connectTimeoutSeconds: 2, parallel });
    this.opened.push(nodes);
    return nodes;
  }

  /** Opens the node cp-0 with the given overrides. */
  open(access: Access = {}): NodeAccess {
    return this.openAll(this.controlPlaneOf({ "cp-0": { host: "127.0.0.1", port: this.sshd.port, ...access } }));
  }

  /** A step that writes a manifest on cp-0. */
  get step(): WriteManifestStep {
    return schedulerStep(this.sshd.root);
  }
}

/** Returns an operator for the current suite. Its sshd runs from `before` to `after`, and is reset after each test. */
export function useOperator(): Operator {
  const operator = new Operator();
  before(async function () {
    await operator.start(this);
  });
  afterEach(() => operator.tidy());
  after(() => operator.sshd.close());
  return operator;
}

/** Asserts that the node was unreachable and that the message is one line, and returns the observation. */
export function unreachable(observation: NodeObservation): UnreachableNode {
  if (observation.kind !== "unreachable") throw new Error(`the node responded: ${JSON.stringify(observation.host)}`);
  if (observation.message.includes("\n")) throw new Error(`not one line: ${observation.message}`);
  return observation;
}
