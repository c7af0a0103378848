// Judges a lifelike lab as the cluster's users would. It shares no code with the product, so it cannot share the product's mistakes.

import { randomBytes } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";
import { waitUntil } from "../wait-until";
import { ApiClient, visit } from "./requests";
import { type Machine, runningContainers, startNewPod } from "./worker";

/** The lab's README says what each check does. */
const checks = ["api", "service", "newPod", "adminConf", "writes", "denied", "pods"] as const;
export type Check = (typeof checks)[number];

export interface Complaint {
  readonly check: Check;
  readonly text: string;
}

export interface Testimony {
  /** The checks that do not pass now, or could not be made. */
  readonly failing: readonly Complaint[];
  /** Damage since the witness started, which no repair takes back. */
  readonly harms: readonly Complaint[];
}

export interface LookOptions {
  /** How long a failing check is tried again. Default: three minutes. */
  readonly patienceMs?: number;
  /** Checks to leave out. */
  readonly except?: readonly Check[];
}

/** The parts of a lifelike lab that the witness uses. */
interface Scene {
  readonly hosts: readonly Machine[];
  readonly worker: Machine;
  readonly virtualAddress: string;
}

interface Write {
  readonly name: string;
  readonly acknowledgedMs: number;
}

const defaultPatienceMs = 180_000;
const secrets = "/api/v1/namespaces/default/secrets";
/** Denied for having no login, by RBAC, and by the API server's authorization configuration. */
const deniedUsers = ["anonymous", "intern", "contractor"];

export class Witness {
  private readonly id = randomBytes(4).toString("hex");
  private readonly endpoint: string;
  private recording: Promise<unknown>;
  private readonly seenHarms: Complaint[] = [];
  private writes: readonly Write[] = [];
  private writesSent = 0;
  private isServiceDown = false;
  private isStopped = false;

  private constructor(
    private readonly scene: Scene,
    private readonly api: ApiClient,
    private readonly containers: readonly string[],
  ) {
    this.endpoint = endpointOf(scene);
    this.record();
  }

  private record(): void {
    this.isStopped = false;
    const samples = [() => this.write(), () => this.askService(), () => this.askDenied(this.endpoint)];
    this.recording = Promise.all(samples.map((sample) => this.repeat(sample)));
  }

  /** Starts to record a working lab, and returns after the first acknowledged write. Call `stop` before the lab closes. */
  static async start(scene: Scene): Promise<Witness> {
    const kubeconfig = await scene.hosts.find(({ isOn }) => isOn)?.run("cat /etc/kubernetes/admin.conf");
    if (kubeconfig === undefined) throw new Error("the witness needs a running control-plane node");
    const api = new ApiClient(kubeconfig);
    // A lab that has just booted may still route the Service to the pods' old addresses.
    const untilMs = Date.now() + defaultPatienceMs;
    const isSettled = () => startNewPod(api, endpointOf(scene), scene.worker, untilMs).then(() => true);
    await waitUntil("the lab works", isSettled, { deadlineMs: defaultPatienceMs, everyMs: 1000 });
    const containers = await runningContainers(scene.worker);
    if (containers.length === 0) throw new Error(`the witness sees no container on ${scene.worker.name}`);
    const witness = new Witness(scene, api, containers);
    try {
      await waitUntil("the witness's first write", () => witness.write().then(() => true), { everyMs: 1000 });
    } catch (error) {
      await witness.stop();
      throw error;
    }
    return witness;
  }

  async stop(): Promise<void> {
    this.isStopped = true;
    await this.recording;
  }

  /** Takes no samples during an action that freezes the lab. */
  async whilePaused(action: () => Promise<void>): Promise<void> {
    await this.stop();
    await action();
    this.record();
  }

  /** Allows the loss of the writes from this time until now. Call it after a restore to that time. Returns their number. */
  mayLoseWritesSince(sinceMs: number): number {
    const count = this.writes.length;
    this.writes = this.writes.filter(({ acknowledgedMs }) => acknowledgedMs < sinceMs);
    return count - this.writes.length;
  }

  /** Waits until every check passes. Throws if one does not, or if there was any harm. */
  async expectSatisfied(options: LookOptions = {}): Promise<void> {
    const { failing, harms } = await this.look(options);
    complain("the witness is not satisfied", [...failing, ...harms]);
  }

  /** Runs an action on a cluster that may be broken. Throws if a check that passed before it fails afterwards, or if it did harm. */
  async expectNothingWorse<T>(action: () => Promise<T>, options: LookOptions = {}): Promise<T> {
    const before = await this.look({ ...options, patienceMs: options.patienceMs ?? 45_000 });
    const result = await action();
    const after = await this.examine(
      options,
      before.failing.map(({ check }) => check),
    );
    const known = new Set(before.harms.map(({ text }) => text));
    complain("something got worse", [...after.failing, ...after.harms.filter(({ text }) => !known.has(text))]);
    return result;
  }

  /** Makes the checks, and returns the complaints without judging them. */
  look(options: LookOptions = {}): Promise<Testimony> {
    return this.examine(options, []);
  }

  /** A check in `mayFail` is made only once, for the harm that it may find. */
  private async examine(
    { patienceMs = defaultPatienceMs, except = [] }: LookOptions,
    mayFail: readonly Check[],
  ): Promise<Testimony> {
    const sinceMs = Date.now();
    const failing: Complaint[] = [];
    const harms: Complaint[] = [];
    const make = async (check: Check, once: (untilMs: number) => Promise<unknown>): Promise<void> => {
      if (except.includes(check)) return;
      const deadlineMs = mayFail.includes(check) ? 0 : patienceMs;
      const untilMs = Date.now() + deadlineMs;
      try {
        await waitUntil("failing", () => once(untilMs).then(() => true), { deadlineMs, everyMs: 1000 });
      } catch (error) {
        if (!mayFail.includes(check)) failing.push({ check, text: String(error).replace(/^.*last result: /s, "") });
      }
    };
    const nodes = this.scene.hosts.filter(({ isOn }) => isOn);
    const onEachServer = async (ask: (server: string) => Promise<unknown>): Promise<void> => {
      if (nodes.length === 0) throw new Error("no control-plane node is on");
      await all(nodes.map(({ address }) => ask(`${address}:6443`)));
    };
    await Promise.all([
      make("api", () => this.write()),
      make("service", () => this.askService()),
      make("newPod", (untilMs) => startNewPod(this.api, this.endpoint, this.scene.worker, untilMs)),
      make("adminConf", () => all(nodes.map(({ name }) => this.expectRenewed(`stand-in-${name}`, sinceMs)))),
      make("writes", () => onEachServer(async (server) => harms.push(...(await this.lostWrites(server))))),
      make("denied", () => onEachServer((server) => this.askDenied(server))),
    ]);
    // Last, because a kubelet that has started the new pod has also stopped the pods that the API no longer has.
    await make("pods", async () => harms.push(...(await this.stoppedContainers())));
    const distinct = new Map([...this.seenHarms, ...harms].map((harm) => [harm.text, harm]));
    return { failing, harms: [...distinct.values()].filter(({ check }) => !except.includes(check)) };
  }

  private async repeat(sample: () => Promise<void>): Promise<void> {
    while (!this.isStopped) {
      await sample().catch(() => undefined);
      await delay(1000);
    }
  }

  /** Writes a Secret, so that reading it back also needs the encryption key. */
  private async write(): Promise<void> {
    const name = `witness-${this.id}-${this.writesSent++}`;
    const body = { metadata: { name, labels: { witness: this.id } }, stringData: { name } };
    await this.api.call({ server: this.endpoint, path: secrets, method: "POST", body });
    this.writes = [...this.writes, { name, acknowledgedMs: Date.now() }];
  }

  private async lostWrites(server: string): Promise<readonly Complaint[]> {
    const acknowledged = this.writes;
    const { items } = JSON.parse(await this.api.call({ server, path: `${secrets}?labelSelector=witness=${this.id}` }));
    const held = new Set(items.map(({ data }) => atob(data?.name ?? "")));
    return acknowledged
      .filter(({ name }) => !held.has(name))
      .map(({ name, acknowledgedMs }) => ({
        check: "writes",
        text: `${server} lacks ${name} of ${timeOf(acknowledgedMs)}`,
      }));
  }

  private async askService(): Promise<void> {
    try {
      const pod = await visit(this.scene.worker.address, "shop", "web");
      if (!pod.startsWith("web-")) throw new Error(`the answer is from ${pod}`);
      this.isServiceDown = false;
    } catch (error) {
      if (!this.isServiceDown)
        this.seenHarms.push({ check: "service", text: `outage at ${timeOf(Date.now())}: ${error}` });
      this.isServiceDown = true;
      throw error;
    }
  }

  private async askDenied(server: string): Promise<void> {
    const ask = async (as: string): Promise<void> => {
      const { status } = await this.api.ask({ server, path: `${secrets}?limit=1`, as });
      if (status === 200) this.seenHarms.push({ check: "denied", text: `${as} read Secrets at ${timeOf(Date.now())}` });
      if (status !== 403) throw new Error(`${server} answers ${as} with status ${status}`);
    };
    await all(deniedUsers.map(ask));
  }

  private async expectRenewed(lease: string, sinceMs: number): Promise<void> {
    const path = `/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/${lease}`;
    const { renewTime } = JSON.parse(await this.api.call({ server: this.endpoint, path })).spec;
    if (!(Date.parse(renewTime) > sinceMs)) throw new Error(`the lease ${lease} was last renewed at ${renewTime}`);
  }

  private async stoppedContainers(): Promise<readonly Complaint[]> {
    const running = await runningContainers(this.scene.worker);
    return this.containers
      .filter((name) => !running.includes(name))
      .map((name) => ({ check: "pods", text: `${name.slice(0, -52)} no longer runs` }));
  }
}

/** Like Promise.all, but a failure waits for the others, which may still find harm. */
async function all(promises: readonly Promise<unknown>[]): Promise<void> {
  await Promise.allSettled(promises);
  await Promise.all(promises);
}

function endpointOf({ virtualAddress }: Scene): string {
  return `${virtualAddress}:8443`;
}

function timeOf(ms: number): string {
  return new Date(ms).toISOString();
}

function complain(verdict: string, complaints: readonly Complaint[]): void {
  if (complaints.length === 0) return;
  const lines = checks.flatMap((check) => {
    const texts = complaints.filter((complaint) => complaint.check === check).map(({ text }) => text);
    const shown = texts.length > 4 ? [...texts.slice(0, 3), `and ${texts.length - 3} more`] : texts;
    return shown.map((text) => `\n  ${check}: ${text}`);
  });
  throw new Error(`${verdict}:${lines.join("")}`);
}
