// Draws the events of a campaign from its seed. They are plain data, so that a resumed campaign draws the same ones.

import { createPrng } from "../../../../src/core/prng";
import { ordinaryChanges, unrelatedFaults } from "../lifelike/changes";

export interface CampaignOutage {
  readonly name: string;
  /** A script with the tools of causes/outage-tools.sh. */
  readonly make: string;
  /** It is made on one of three nodes, because on more nodes a repair would need consent to lose data. */
  readonly isForMinority?: true;
}

/** The second operator's checkout is as old as the last `pull`. */
export type Operator = "first" | "second";

export type CampaignEvent = { readonly title: string } & (
  | { readonly kind: "change"; readonly change: (typeof ordinaryChanges)[number]; readonly isCaptured: boolean }
  | { readonly kind: "upgrade"; readonly isDeclared: boolean }
  | { readonly kind: "renewal" | "expiry" | "power-cut" | "pull" }
  | {
      readonly kind: "outage";
      readonly make: string;
      readonly nodes: readonly number[];
      readonly operator: Operator;
      /** The other operator's `up` is killed at its first step. */
      readonly isKilledFirst: boolean;
    }
);

const [typo, lostManifest, lostKubeconfig, invalidManifest, stoppedRuntime] = unrelatedFaults;

const outages: readonly CampaignOutage[] = [
  { name: "a misspelled scheduler", make: typo },
  { name: "a lost manifest", make: lostManifest },
  { name: "a lost kubeconfig", make: lostKubeconfig },
  { name: "an invalid manifest", make: invalidManifest },
  { name: "a stopped runtime", make: stoppedRuntime },
  { name: "a stopped kubelet", make: "systemctl stop kubelet" },
  { name: "a lost key of the API server", make: "rm $pki/apiserver.key; kill_programs kube-apiserver" },
  { name: "a lost sa.key", make: "rm $pki/sa.key; kill_programs kube-apiserver kube-controller-manager" },
  { name: "an empty certificate of etcd", make: ": > $pki/etcd/server.crt; kill_programs etcd" },
  { name: "a kubelet that is not executable", make: "chmod -x /usr/bin/kubelet; systemctl restart kubelet || true" },
  {
    name: "an unknown flag of the controller manager",
    make: "add_flag kube-controller-manager --port=0; kill_programs kube-controller-manager",
  },
  { name: "a wiped member", make: "stop_control_plane; rm -r /var/lib/etcd/member", isForMinority: true },
];

const kinds = ["change", "outage", "change", "outage", "outage", "other"] as const;
const others = ["renewal", "pull", "expiry", "power-cut"] as const;
const titles = {
  renewal: "kubeadm renews all certificates",
  pull: "the second operator pulls the project",
  expiry: "all certificates expire",
  "power-cut": "the control plane loses power",
};

export function drawEvents(seed: string, count: number, nodeCount: number): readonly CampaignEvent[] {
  const random = createPrng(`campaign ${seed}`);
  const chance = (oneIn: number): boolean => random.chance(1, oneIn);
  const shuffled = <T>(items: readonly T[]): T[] => [...random.shuffle(items)];
  /** Returns a function that uses every item once before it repeats one. */
  const deck = <T>(items: readonly T[]) => {
    let left: T[] = [];
    return (): T => {
      if (left.length === 0) left = shuffled(items);
      return left.pop();
    };
  };
  const nextKind = deck(kinds);
  const nextOther = deck(others);
  const nextOutage = deck(outages.filter(({ isForMinority }) => nodeCount > 1 || !isForMinority));
  const changes = shuffled(ordinaryChanges);
  const upgradeAt = random.integer(Math.floor(count / 4), Math.floor(count / 2));

  function outage(): CampaignEvent {
    const { name, make, isForMinority } = nextOutage();
    const all = shuffled(Array.from({ length: nodeCount }, (_, index) => index));
    const nodes = all.slice(0, isForMinority ? 1 : random.integer(1, nodeCount)).sort();
    const [isAllDown, isKilledFirst, operator] = [chance(3), chance(4), chance(3) ? "second" : "first"] as const;
    const details = [isAllDown && "all processes down", isKilledFirst && "a killed run", `${operator} operator`];
    return {
      kind: "outage",
      title: `${name} on ${nodes.map((index) => `cp-${index}`).join(", ")} (${details.filter(Boolean).join("; ")})`,
      make: isAllDown ? `stop_control_plane; ${make}` : make,
      nodes,
      operator,
      isKilledFirst,
    };
  }

  return Array.from({ length: count }, (_, index): CampaignEvent => {
    if (index === upgradeAt) {
      const isDeclared = chance(2);
      return { kind: "upgrade", title: `an upgrade ${isDeclared ? "that is declared" : "by hand"}`, isDeclared };
    }
    const kind = nextKind();
    if (kind === "other") {
      const other = nextOther();
      return { kind: other, title: titles[other] };
    }
    const change = kind === "change" ? changes.pop() : undefined;
    if (change === undefined) return outage();
    const isCaptured = chance(2);
    return { kind: "change", title: `${change.name}, ${isCaptured ? "" : "not "}captured`, change, isCaptured };
  });
}
