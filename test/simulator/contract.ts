// The node contract: how each kind of step must change the next observation. The table runs on the simulator and on the real
// lab, each of which provides a NodeAccess and a way to inject faults. If the two differ, the simulator is wrong.

import { expect } from "chai";
import type { NodeAccess } from "../../src/control-plane/node-access";
import { isWait } from "../../src/control-plane/step";
import type { Clock } from "../../src/core/clock";
import type { JsonObject } from "../../src/core/json";
import { type ContainerObservation, containersOf, type ObservedNode, valueIn } from "../../src/nodes/observation";
import { assessPodHealth } from "../../src/nodes/plan/pod-health";
import { diffRegistration } from "../../src/nodes/plan/registration";
import type { NodeChangeStep, NodeStep, NodeWaitStep } from "../../src/nodes/steps";
import type { Fault } from "../../src/simulator";
import { deliverArchive, fileContract } from "./file-contract";
import { command0, kubeletIn, manifestIn, otherFiles, podIn, stagedIn } from "./node-parts";
import { misspeltScheduler } from "./worlds";

/** The node under test. It is healthy at the start of every case. */
export interface ContractSubject {
  readonly nodes: NodeAccess;
  readonly clock: Clock;
  /** Name of the node. */
  readonly node: string;
  /** The Pod of kube-scheduler as it is on the healthy node. */
  readonly pod: JsonObject;
  readonly manifestDirectory: string;
  readonly archiveDirectory: string;
  /** Injects these faults on the node. */
  prepare(faults: readonly Fault[]): Promise<void>;
  /** Kills the process of a service. Its manager restarts it later. */
  killService(service: string): Promise<void>;
}

/** One contract row: the faults, the step and the expected change. */
export interface ContractCase<K extends NodeStep["kind"] = NodeStep["kind"]> {
  readonly title: string;
  readonly faults: (subject: ContractSubject) => readonly Fault[];
  /** A step that runs after the faults, to complete the set-up. */
  readonly earlierStep?: (subject: ContractSubject) => NodeChangeStep;
  /** The precondition of the step. The node is polled until it is true. */
  readonly isReady: (before: ObservedNode) => boolean;
  /** Triggers the condition of a wait step. Runs after `before` is observed, so the condition is false when the wait starts. */
  readonly begin?: (subject: ContractSubject) => Promise<void>;
  readonly step: (subject: ContractSubject, before?: ObservedNode) => Extract<NodeStep, { kind: K }>;
  /** Asserts the change between the observations right before and right after the step. */
  readonly check: (after: ObservedNode, before: ObservedNode, subject: ContractSubject) => void;
}

const pod = "kube-scheduler";
const fileName = "kube-scheduler.yaml";
const stray = `${fileName}.bak`;
const typo = ({ node }: ContractSubject) => misspeltScheduler(node);
const place = ({ node, manifestDirectory, archiveDirectory }: ContractSubject) => ({
  node,
  manifestDirectory,
  archiveDirectory,
  fileName,
});
const write = (subject: ContractSubject) =>
  ({
    kind: "writeManifest",
    ...place(subject),
    reason: "contract",
    pod,
    manifest: subject.pod,
    owner: "root:root",
    mode: "0600",
  }) as const;
const kubelet = { service: "kubelet", manager: "systemd", reason: "contract" } as const;
const putManifest = ({ node, prepare }: ContractSubject, manifest: JsonObject) =>
  prepare([{ kind: "manifest-content", node, fileName, content: { kind: "pod", pod: manifest } }]);
const waitForPod = ({ node, manifestDirectory }: ContractSubject) =>
  ({
    kind: "waitForPod",
    node,
    pod,
    fileName,
    manifestDirectory,
    timeoutSeconds: 90,
    reason: "contract",
  }) as const;

const pki = "/etc/kubernetes/pki";
const schedulerConf = "/etc/kubernetes/scheduler.conf";
const certificateIn = (node: ObservedNode, path: string) =>
  valueIn(node.certificates)?.certificates.find((one) => one.path === path);
const timeIn = (node: ObservedNode) => valueIn(node.host)?.timeSeconds ?? 0;

/** The rows for each kind of step. A missing kind is a compile error. */
export const contract: { readonly [K in NodeStep["kind"]]: readonly [ContractCase<K>, ...ContractCase<K>[]] } = {
  writeManifest: [
    {
      title: "replaces a broken manifest with the declared content, owner and mode, and leaves no staged file",
      faults: (subject) => [typo(subject)],
      isReady: (before) => podIn(before, fileName)?.includes("kube-schedulerrrr") === true,
      step: write,
      check: (after, before, subject) => {
        expect(manifestIn(after, fileName)).to.deep.include({ owner: "root:root", mode: "0600" });
        expect(podIn(after, fileName)).to.equal(JSON.stringify(command0(subject.pod)));
        expect(manifestIn(after, fileName)?.modifiedAtSeconds).to.be.at.least(
          manifestIn(before, fileName)?.modifiedAtSeconds ?? 0,
        );
        expect(otherFiles(after, fileName)).to.deep.equal(otherFiles(before, fileName));
        expect(stagedIn(after)).to.deep.equal([]);
      },
    },
    {
      title: "restores a missing manifest",
      faults: ({ node }) => [{ kind: "manifest-removed", node, fileName }],
      isReady: (before) => manifestIn(before, fileName) === undefined,
      step: write,
      check: (after) => expect(manifestIn(after, fileName)).to.include({ owner: "root:root", mode: "0600" }),
    },
    {
      title: "cleans up a staged file from an interrupted step",
      faults: (subject) => [
        typo(subject),
        { kind: "staged-file-left", node: subject.node, path: stagedPathOf(subject) },
      ],
      isReady: (before) => stagedIn(before).length === 1,
      step: write,
      check: (after) => expect(stagedIn(after)).to.deep.equal([]),
    },
  ],
  ...fileContract,
  copyAuthorities: [
    {
      // Uses a single node. Copying between nodes is tested in test/control-plane/converge/certificates.test.ts and in the lab.
      title: "keeps the CAs and keys that the node already has",
      faults: () => [],
      isReady: () => true,
      step: ({ node, archiveDirectory }, before) => ({
        kind: "copyAuthorities",
        node,
        from: node,
        reason: "contract",
        archiveDirectory,
        authorities: [
          {
            path: `${pki}/etcd/ca.crt`,
            keyPath: `${pki}/etcd/ca.key`,
            fingerprint:
              valueIn(before?.certificates)?.authorities.find(({ path }) => path.endsWith("/etcd/ca.crt"))
                ?.fingerprints[0] ?? "",
          },
        ],
        others: [],
        added: [],
        replaced: [],
        settings: [],
      }),
      check: (after, before) => {
        const authorities = (seen: ObservedNode) => valueIn(seen.certificates)?.authorities;
        expect(authorities(after)?.map(({ keyPath }) => keyPath)).to.include(`${pki}/etcd/ca.key`);
        expect(authorities(after)).to.deep.equal(authorities(before));
      },
    },
  ],
  renewCertificates: [
    {
      title: "renews an expired certificate with the same key and names, and restarts the components that use it",
      faults: ({ node }) => [{ kind: "certificate-expired", node, path: schedulerConf }],
      isReady: (before) => (certificateIn(before, schedulerConf)?.notAfterSeconds ?? Infinity) < timeIn(before),
      step: ({ node, archiveDirectory }) => ({
        kind: "renewCertificates",
        node,
        reason: "contract",
        archiveDirectory,
        certificates: [
          {
            path: schedulerConf,
            holder: "kubeconfig",
            keyPath: schedulerConf,
            subject: "/CN=system:kube-scheduler",
            names: [],
            usages: ["clientAuth"],
            days: 365,
            authority: { path: `${pki}/ca.crt`, keyPath: `${pki}/ca.key` },
          },
        ],
        isOfEtcd: false,
        restarted: { service: "kubelet", programs: [pod] },
      }),
      check: (after, before) => {
        const [renewed, old] = [certificateIn(after, schedulerConf), certificateIn(before, schedulerConf)];
        expect(renewed?.notAfterSeconds).to.be.within(timeIn(after) + 363 * 86_400, timeIn(after) + 366 * 86_400);
        expect(renewed).to.include({ subject: old?.subject, authority: `${pki}/ca.crt` });
        expect(kubeletIn(after)?.state).to.equal("running");
        expect(runningIn(after)?.startedAtSeconds).to.not.equal(runningIn(before)?.startedAtSeconds);
      },
    },
  ],
  archiveStrayManifest: [
    {
      title: "removes a duplicate manifest from the directory and keeps the original",
      faults: ({ node }) => [{ kind: "manifest-copied", node, fileName, to: stray }],
      isReady: (before) => manifestIn(before, stray) !== undefined,
      step: (subject) => ({ kind: "archiveStrayManifest", ...place(subject), reason: "contract", fileName: stray }),
      check: (after, before) => {
        expect(manifestIn(after, stray)).to.equal(undefined);
        expect(otherFiles(after, stray)).to.deep.equal(otherFiles(before, stray));
      },
    },
    {
      title: "touches the manifest of the pod that the duplicate defined",
      faults: ({ node }) => [{ kind: "manifest-copied", node, fileName, to: stray }],
      isReady: (before) => manifestIn(before, stray) !== undefined,
      step: (subject) => ({
        kind: "archiveStrayManifest",
        ...place(subject),
        reason: "contract",
        fileName: stray,
        duplicateOf: pod,
      }),
      check: (after, before) => {
        const [old, touched] = [manifestIn(before, fileName), manifestIn(after, fileName)];
        expect(touched?.content).to.deep.equal(old?.content);
        expect(touched?.modifiedAtSeconds).to.be.greaterThan(old?.modifiedAtSeconds ?? Infinity);
      },
    },
    {
      title: "succeeds if the file is already gone",
      faults: () => [],
      isReady: () => true,
      step: (subject) => ({ kind: "archiveStrayManifest", ...place(subject), reason: "contract", fileName: stray }),
      check: (after, before) => expect(otherFiles(after, "")).to.deep.equal(otherFiles(before, "")),
    },
  ],
  setManifestOwner: [
    {
      title: "sets the declared owner without changing the content or the modification time",
      faults: ({ node }) => [{ kind: "manifest-owned", node, fileName, owner: "nobody:nogroup" }],
      isReady: (before) => manifestIn(before, fileName)?.owner === "nobody:nogroup",
      step: ({ node, manifestDirectory }) => ({
        kind: "setManifestOwner",
        node,
        manifestDirectory,
        pod,
        fileName,
        owner: "root:root",
        reason: "contract",
      }),
      check: (after, before) => {
        expect(manifestIn(after, fileName)).to.deep.equal({ ...manifestIn(before, fileName), owner: "root:root" });
      },
    },
  ],
  startService: [
    {
      title: "starts a stopped kubelet",
      faults: ({ node }) => [{ kind: "service-stopped", node, service: "kubelet" }],
      isReady: (before) => kubeletIn(before)?.state === "stopped",
      step: ({ node }) => ({ kind: "startService", node, ...kubelet }),
      check: (after) => expect(kubeletIn(after)).to.include({ state: "running", paused: false }),
    },
    {
      title: "unmasks and starts a kubelet that was masked at run time",
      faults: ({ node }) => [{ kind: "service-paused", node, service: "kubelet" }],
      isReady: (before) => kubeletIn(before)?.paused === true,
      step: ({ node }) => ({ kind: "startService", node, ...kubelet }),
      check: (after) => expect(kubeletIn(after)).to.include({ state: "running", paused: false }),
    },
  ],
  restartPod: [
    {
      title: "ends the pod's process and leaves its manifest alone",
      faults: () => [],
      isReady: (before) => containersOf(before, pod)?.[0]?.state === "running",
      step: ({ node }) => ({ kind: "restartPod", node, pod, reason: "contract" }),
      check: (after, before) => {
        const [old] = containersOf(before, pod) ?? [];
        const [newest] = containersOf(after, pod) ?? [];
        const isSame = newest?.state === "running" && newest.startedAtSeconds === old?.startedAtSeconds;
        expect(isSame, "the old container still runs").to.equal(false);
        expect(manifestIn(after, fileName)).to.deep.equal(manifestIn(before, fileName));
      },
    },
  ],
  restartService: [
    {
      title: "restarts the kubelet and leaves the containers running",
      faults: () => [],
      isReady: () => true,
      step: ({ node }) => ({ kind: "restartService", node, ...kubelet }),
      check: (after, before) => {
        expect(kubeletIn(after)?.state).to.equal("running");
        expect(kubeletIn(after)?.startedAtSeconds).to.be.above(
          kubeletIn(before)?.startedAtSeconds ?? Number.POSITIVE_INFINITY,
        );
        expect(containersOf(after, "etcd")?.[0]?.createdAtSeconds).to.equal(
          containersOf(before, "etcd")?.[0]?.createdAtSeconds,
        );
      },
    },
  ],
  enableService: [
    {
      title: "enables a disabled kubelet and leaves it running",
      faults: ({ node }) => [{ kind: "service-disabled", node, service: "kubelet" }],
      isReady: (before) => kubeletIn(before)?.atBoot === "disabled",
      step: ({ node }) => ({ kind: "enableService", node, ...kubelet }),
      check: (after, before) => {
        expect(kubeletIn(after)).to.not.have.property("atBoot");
        expect(kubeletIn(after)).to.include({
          state: "running",
          startedAtSeconds: kubeletIn(before)?.startedAtSeconds,
        });
      },
    },
  ],
  waitForService: [
    {
      title: "waits until a killed kubelet is running again",
      faults: () => [],
      isReady: (before) => kubeletIn(before)?.state === "running",
      begin: (subject) => subject.killService("kubelet"),
      step: ({ node }) => ({ kind: "waitForService", node, ...kubelet, timeoutSeconds: 60 }),
      check: (after, before) => {
        expect(kubeletIn(after)?.state).to.equal("running");
        expect(kubeletIn(after)?.startedAtSeconds).to.be.above(
          kubeletIn(before)?.startedAtSeconds ?? Number.POSITIVE_INFINITY,
        );
      },
    },
  ],
  waitForNode: [
    {
      title: "waits until the Node is registered as a control-plane node with the current boot ID",
      faults: () => [],
      isReady: (before) => kubeletIn(before)?.state === "running",
      step: ({ node }) => ({ kind: "waitForNode", node, reason: "contract", timeoutSeconds: 60 }),
      check: (after) =>
        expect(valueIn(after.registration)).to.include({ isMaster: true, bootId: valueIn(after.host)?.bootId }),
    },
  ],
  waitForPod: [
    {
      title: "waits until a pod is running after its manifest is restored",
      faults: ({ node }) => [{ kind: "manifest-removed", node, fileName }],
      isReady: (before) => before.containers.kind === "seen" && runningIn(before) === undefined,
      begin: (subject) => putManifest(subject, subject.pod),
      step: waitForPod,
      check: (after) => expect(runningIn(after)?.command?.[0]).to.equal(pod),
    },
    {
      title: "waits until a pod runs the new command from its manifest",
      faults: () => [],
      isReady: (before) => runningIn(before) !== undefined,
      begin: (subject) => putManifest(subject, withWord(subject.pod, "--v=1")),
      step: waitForPod,
      check: (after, before) => {
        expect(runningIn(after)?.command).to.deep.equal([...(runningIn(before)?.command ?? []), "--v=1"]);
      },
    },
  ],
};

/** Returns the faults and step of each kind's first row, so that other tests cover new kinds automatically. */
export function firstCases(subject: Pick<ContractSubject, "node" | "pod" | "manifestDirectory" | "archiveDirectory">) {
  return (Object.values(contract) as unknown as readonly (readonly [ContractCase])[]).map(([{ faults, step }]) => ({
    faults: faults(subject as ContractSubject),
    step: step(subject as ContractSubject),
  }));
}

/** Runs one row on a subject. */
export async function runContractCase(row: ContractCase, subject: ContractSubject): Promise<void> {
  await subject.prepare(row.faults(subject));
  if (row.earlierStep !== undefined) await subject.nodes.apply(row.earlierStep(subject));
  const before = await observeUntil(subject, 60, row.isReady);
  await row.begin?.(subject);
  const step = row.step(subject, before);
  if (isWait(step)) {
    row.check(
      await observeUntil(subject, step.timeoutSeconds, (node) => isWaitOver(step, node, subject)),
      before,
      subject,
    );
    return;
  }
  const outcome = await (step.kind === "deliverPki"
    ? deliverArchive(subject, step)
    : subject.nodes.apply(step as NodeChangeStep));
  const after = await observeUntil(subject, 0, () => true);
  // A rollback relies on these fields.
  const isReplaced = step.kind === "writeManifest" && manifestIn(before, fileName) !== undefined;
  const hasCopy = isReplaced || "expected" in step;
  const replaced = outcome.kind === "done" ? outcome.replaced : undefined;
  expect(outcome).to.deep.equal({ kind: "done", ...(hasCopy ? { replaced } : {}) });
  if (isReplaced) {
    expect(replaced?.archived).to.match(new RegExp(`^${subject.archiveDirectory}/\\d{8}T\\d{6}Z-.*${fileName}$`));
    expect(replaced?.writtenAtSeconds).to.equal(Math.floor(manifestIn(after, fileName)?.modifiedAtSeconds ?? 0));
  }
  row.check(after, before, subject);
}

function isWaitOver(step: NodeWaitStep, node: ObservedNode, subject: ContractSubject): boolean {
  if (step.kind === "waitForNode") return node.registration?.kind === "seen" && diffRegistration(node).length === 0;
  if (step.kind === "waitForService") return kubeletIn(node)?.state === "running";
  const file = manifestIn(node, step.fileName);
  return file !== undefined && assessPodHealth(node, subject.pod, file, step.timeoutSeconds).kind === "running";
}

async function observeUntil(
  subject: ContractSubject,
  seconds: number,
  isSeen: (node: ObservedNode) => boolean,
): Promise<ObservedNode> {
  const endMs = subject.clock.nowMs() + seconds * 1000;
  for (;;) {
    const observation = await subject.nodes.observe(subject.node);
    if (observation.kind === "observed" && isSeen(observation)) return observation;
    if (subject.clock.nowMs() >= endMs)
      throw new Error(`not seen within ${seconds} s: ${JSON.stringify(observation).slice(0, 4000)}`);
    await subject.clock.sleep(1000);
  }
}

/** Returns the pod's newest container if it is running. */
function runningIn(node: ObservedNode): ContainerObservation | undefined {
  const [newest] = containersOf(node, pod) ?? [];
  return newest?.state === "running" ? newest : undefined;
}

/** Returns the Pod with one more argument in its command. */
function withWord(value: JsonObject, word: string): JsonObject {
  const copy = JSON.parse(JSON.stringify(value));
  copy.spec.containers[0].command.push(word);
  return copy;
}

function stagedPathOf({ manifestDirectory }: ContractSubject): string {
  return `${manifestDirectory.slice(0, manifestDirectory.lastIndexOf("/"))}/.quorate-staged.${fileName}`;
}
