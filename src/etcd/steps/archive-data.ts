// Moves the old data and its write-ahead log to the archive. Nothing is deleted.
// A kubelet that still has the removed etcd pod is restarted first.

import { knownFields } from "../../core/known-fields";
import { quoteWord } from "../../core/quote";
import { noOutputExpected } from "../../core/step-kind";
import { etcdOf, type Planning, settingsOf } from "../planning";
import { podNameOf } from "../runners";
import { hasProcess } from "../world/etcd-world";
import { changeOwnNode, disturbsVoteAndData, type EtcdStepKind, loseOwnVote, stepOn } from "./step-kind";

const mayRestartKubelet =
  "No output, unless the kubelet still has the removed etcd pod after 25 s. It is then restarted.";

export function archiveData(planning: Planning, node: string, reason: string) {
  const step = stepOn("etcdArchiveData", planning, node, settingsOf(planning, node).dataDirectory, reason);
  return { ...step, ...knownFields({ innerArchive: etcdOf(planning, node)?.data.innerArchive }) };
}

export const archivingData: EtcdStepKind<ReturnType<typeof archiveData>, "archiveEtcdWal" | "archiveEtcdData"> = {
  kind: "etcdArchiveData",
  effects: ["archiveEtcdData"],
  effectsWithWal: ["archiveEtcdWal", "archiveEtcdData"],
  needs: ["data", "service", "definition"],
  disturbs: disturbsVoteAndData,
  describe: ({ at, innerArchive }) =>
    `move the old data from ${[at.dataDirectory, at.walDirectory ?? []].flat().join(" and ")} to ${innerArchive ?? at.archiveDirectory}`,
  variables: ({ at }) => ({ pod: podNameOf(at.runner) ?? "" }),
  guide: ({ at }) => ({
    title: "Archive the old data",
    expected: podNameOf(at.runner) === undefined ? noOutputExpected : mayRestartKubelet,
    verification: { command: `ls -A ${quoteWord(at.dataDirectory)}`, shows: "no `member` directory" },
    stop: "Stop if any of etcd's files remain. Nothing is deleted: the moved files are in the archive.",
  }),
  votesAfter: loseOwnVote,
  takesAway: true,
  // If quorum was lost after planning, this data may be the only copy left.
  restsOn: { quorum: true, data: { orNone: false } },
  act: changeOwnNode((node, _step, effect) => {
    if (hasProcess(node)) return `etcd on ${node.name} is still running`;
    if (node.data.kind === "none") return {};
    if (node.ground === "data-stays") return `the data of ${node.name} cannot be moved`;
    if (effect === "archiveEtcdWal") return { data: { kind: "damaged", lacksWal: true } };
    return { archive: [...node.archive, node.data], data: { kind: "none" } };
  }),
};
