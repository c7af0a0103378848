// The rows of the node contract for the steps that change declared files.

import { expect } from "chai";
import { privateDirectory } from "../../src/adapters/private-directory";
import type { StepOutcome } from "../../src/core/step";
import { sha256Of } from "../../src/nodes/files/record";
import { type ObservedNode, valueIn } from "../../src/nodes/observation";
import type { DeliverPkiStep } from "../../src/nodes/steps/deliver-pki";
import { writeArchive } from "../backup/repository/archives";
import type { ContractCase, ContractSubject } from "./contract";
import { kubeletIn } from "./node-parts";

/** The drop-in has only comments, so it never changes the kubelet. */
export const contractPath = "/etc/systemd/system/kubelet.service.d/99-contract.conf";
const path = contractPath;
const [oldText, newText] = ["# old\n", "# new\n"];

/** The files that the subject must declare. */
export const contractFiles = { [path]: { kind: "configuration" as const, content: newText, services: ["kubelet"] } };

const fileIn = (node: ObservedNode) => valueIn(node.files)?.files.find((file) => file.path === path);
const recordsIn = (node?: ObservedNode) => valueIn(node?.files)?.records ?? [];
const needsReload = (node: ObservedNode) => valueIn(node.files)?.readers[0]?.needsDaemonReload;

const record = { state: "pending" as const, digest: "contract", restart: ["kubelet"], worked: ["kubelet"] };
const base = ({ node, archiveDirectory }: ContractSubject) => ({ node, archiveDirectory, reason: "contract" });
const holding = (text: string) => ({ state: "present", sha256: sha256Of(text) }) as const;
const change = (subject: ContractSubject) => ({ ...base(subject), path, expected: holding(oldText), record });
const write = (subject: ContractSubject) =>
  ({ kind: "writeFile", ...change(subject), source: { kind: "text", text: newText }, mode: "0664" }) as const;

const withOldFile = {
  faults: ({ node }: ContractSubject) => [{ kind: "file-written", node, path, text: oldText } as const],
  isReady: (before: ObservedNode) => fileIn(before)?.text === oldText,
};
const afterWrite = {
  ...withOldFile,
  earlierStep: write,
  isReady: (before: ObservedNode) => recordsIn(before).length > 0,
};

/** Sends an archive that has the declared file. */
export async function deliverArchive({ nodes }: ContractSubject, step: DeliverPkiStep): Promise<StepOutcome> {
  const directory = privateDirectory();
  try {
    const archive = await writeArchive(`${directory.path}/files.tar.gz`, { [path]: newText });
    const outcome = await nodes.deliver({ ...step, sha256: archive.sha256 }, { path: archive.file });
    return outcome.kind === "done" ? { kind: "done" } : outcome;
  } finally {
    directory.remove();
  }
}

type Kind = "deliverPki" | "writeFile" | "archiveFile" | "setFileAttributes" | "settleFiles" | "reloadUnits";

export const fileContract: { readonly [K in Kind]: readonly [ContractCase<K>, ...ContractCase<K>[]] } = {
  writeFile: [
    {
      title: "replaces a file, records the change, and restarts nothing",
      ...withOldFile,
      step: write,
      check: (after, before, { archiveDirectory }) => {
        expect(fileIn(after)).to.include({ text: newText, owner: "root:root", mode: "0664" });
        expect(recordsIn(after)[0]).to.deep.include({ ...record, path });
        expect(recordsIn(after)[0]?.archived).to.contain(`${archiveDirectory}/files/etc/systemd/`);
        expect(kubeletIn(after)).to.deep.equal(kubeletIn(before));
      },
    },
    {
      title: "takes a change back from the archive, with the old mode",
      ...afterWrite,
      step: (subject, before) => ({
        kind: "writeFile",
        ...change(subject),
        expected: holding(newText),
        source: { kind: "archive", archived: recordsIn(before)[0]?.archived ?? "" },
        record: { ...record, state: "taken-back" },
      }),
      check: (after, before) => {
        expect(fileIn(after)).to.include({ text: oldText, mode: "0644" });
        expect(recordsIn(after)[0]).to.include({ state: "taken-back", archived: recordsIn(before)[0]?.archived });
      },
    },
  ],
  deliverPki: [
    {
      title: "puts a missing file back, and restarts nothing",
      ...withOldFile,
      earlierStep: (subject) => ({ kind: "archiveFile", ...change(subject) }),
      isReady: (before) => fileIn(before)?.state === "missing",
      step: (subject) => ({
        kind: "deliverPki",
        node: subject.node,
        reason: "contract",
        paths: [path],
        localFile: "",
        sha256: "",
      }),
      check: (after, before) => {
        expect(fileIn(after)).to.include({ state: "present", owner: "root:root", mode: "0644" });
        expect(kubeletIn(after)).to.deep.equal(kubeletIn(before));
      },
    },
  ],
  archiveFile: [
    {
      title: "removes a file, and records its copy",
      ...withOldFile,
      step: (subject) => ({ kind: "archiveFile", ...change(subject) }),
      check: (after) => {
        expect(fileIn(after)?.state).to.equal("missing");
        expect(recordsIn(after)[0]?.archived).to.match(/Z-(\d-)?99-contract\.conf$/);
      },
    },
  ],
  setFileAttributes: [
    {
      title: "sets the owner and the mode, and keeps the content",
      ...withOldFile,
      step: (subject) => ({ kind: "setFileAttributes", ...base(subject), path, owner: "nobody:nogroup", mode: "0444" }),
      check: (after) => expect(fileIn(after)).to.include({ text: oldText, owner: "nobody:nogroup", mode: "0444" }),
    },
  ],
  settleFiles: [
    {
      title: "removes the record of a finished change",
      ...afterWrite,
      step: (subject, before) => ({
        kind: "settleFiles",
        ...base(subject),
        records: recordsIn(before),
        as: "finished",
      }),
      check: (after, before) => expect([recordsIn(after), fileIn(after)]).to.deep.equal([[], fileIn(before)]),
    },
    {
      title: "changes only the state of a rejected change",
      ...afterWrite,
      step: (subject, before) => ({
        kind: "settleFiles",
        ...base(subject),
        records: recordsIn(before),
        as: "rejected",
      }),
      check: (after, before) =>
        expect(recordsIn(after)).to.deep.equal([{ ...recordsIn(before)[0], state: "rejected" }]),
    },
  ],
  reloadUnits: [
    {
      title: "loads a changed drop-in without a restart",
      ...withOldFile,
      isReady: (before) => needsReload(before) === true,
      step: (subject) => ({ kind: "reloadUnits", ...base(subject), unit: "kubelet" }),
      check: (after, before) =>
        expect([needsReload(after), kubeletIn(after)]).to.deep.equal([false, kubeletIn(before)]),
    },
  ],
};
