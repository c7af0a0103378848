// A quarantined member is replaced. While the cluster needs it, it counts only if its hash matches a peer's at the same revision.

import { expect } from "chai";
import type { EtcdNodeView } from "../../../src/etcd/assessment";
import type { EtcdHash } from "../../../src/etcd/observation";
import { assessEtcd } from "../../../src/etcd/plan/assess";
import { compareHashes } from "../../../src/etcd/plan/assess/corruption";
import {
  change,
  data,
  declare,
  fields,
  healthyViews,
  membership,
  nodeNames,
  noHistory,
  status,
  stopped,
} from "./builders";

const nodes = nodeNames(3);
const three = healthyViews(membership(nodes), nodes);
const oneDown = change(three, "cp-1", stopped);
const hash = (value: string, revision = 1000, more: Partial<EtcdHash> = {}) =>
  fields({ hash: { kind: "seen", value: { hash: value, revision, compactRevision: 900, ...more } } });
const quarantined = data({ isQuarantined: true });
const lagging = [status({ revision: 999 }), hash("777", 999)] as const;
const withEarlier = (hashes: readonly [string, string, string]): readonly EtcdNodeView[] =>
  nodes.reduce(
    (views, node, index) =>
      change(
        views,
        node,
        status({ revision: 1000 + index }),
        hash(`${index}`, 1000 + index, { earlier: { hash: hashes[index] ?? "", revision: 901 } }),
      ),
    three,
  );

interface Case {
  readonly title: string;
  readonly views: readonly EtcdNodeView[];
  readonly want: readonly [verdict: string, condition: string];
}

const cases: readonly Case[] = [
  {
    title: "keeps the quarantine if the member's hash is for a different revision than its peers' hashes",
    views: change(oneDown, "cp-2", quarantined, ...lagging),
    want: ["minority-lost", "quarantined"],
  },
  {
    title: "keeps the quarantine if the member's hash could not be read",
    views: change(
      oneDown,
      "cp-2",
      quarantined,
      fields({ hash: { kind: "failed", failure: "no-answer", message: "" } }),
    ),
    want: ["minority-lost", "quarantined"],
  },
  {
    title: "keeps the quarantine if the hashes match only at an earlier revision",
    views: change(change(withEarlier(["8", "8", "8"]), "cp-2", quarantined), "cp-1", stopped),
    want: ["minority-lost", "quarantined"],
  },
  {
    title: "keeps the quarantine if the hash matches only another quarantined member",
    views: change(change(change(three, "cp-2", quarantined), "cp-1", quarantined), "cp-0", hash("4242", 1001)),
    want: ["minority-lost", "quarantined"],
  },
  {
    title: "keeps the quarantine despite equal hashes if the other voters can do without the member",
    views: change(three, "cp-2", quarantined),
    want: ["minority-lost", "quarantined"],
  },
  {
    title: "counts the member while another is down, if its hash matches a peer's at the same revision",
    views: change(oneDown, "cp-2", quarantined),
    want: ["minority-lost", "voting"],
  },
  {
    title: "trusts the member that is not quarantined if two hashes differ and the third is missing",
    views: change(
      change(three, "cp-1", fields({ hash: { kind: "failed", failure: "no-answer", message: "" } })),
      "cp-2",
      quarantined,
      hash("666"),
    ),
    want: ["corrupt", "corrupt"],
  },
  {
    title: "finds the corrupt member by the earlier hashes if the newest hashes are for three different revisions",
    views: withEarlier(["8", "8", "9"]),
    want: ["corrupt", "corrupt"],
  },
  {
    title: "reports healthy if the earlier hashes are equal",
    views: withEarlier(["8", "8", "8"]),
    want: ["healthy", "voting"],
  },
  {
    title: "blames no member if all earlier hashes differ",
    views: withEarlier(["7", "8", "9"]),
    want: ["corrupt", "voting"],
  },
  {
    title: "does not compare hashes with different compact revisions",
    views: change(withEarlier(["8", "8", "9"]), "cp-2", hash("2", 1002, { compactRevision: 950 })),
    want: ["healthy", "voting"],
  },
];

describe("assessEtcd with quarantined data or hashes that cannot be compared at the newest revision", () => {
  for (const { title, views, want } of cases)
    it(title, () => {
      const { clusterState, members } = assessEtcd(declare(3), views, noHistory);
      expect([clusterState.kind, members.find(({ node }) => node === "cp-2")?.state]).to.deep.equal(want);
    });

  it("does not treat equal earlier hashes as proof that the data is equal now", () => {
    const views = withEarlier(["8", "8", "8"]);
    const { quorum } = assessEtcd(declare(3), views, noHistory);
    if (quorum === undefined) throw new Error("no quorum");
    expect(compareHashes(views, quorum)).to.deep.include({ isCompared: true, isProvenEqual: false, sound: [] });
    expect(compareHashes(three, quorum)).to.deep.include({ isCompared: true, isProvenEqual: true, sound: nodes });
  });
});
