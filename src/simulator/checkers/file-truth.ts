// The conditions that justify each refusal about a declared file. They use the true simulated state, not the planner's output.

import { diskOf, fileAt } from "../../nodes/world/disk";
import type { Subject } from "../rehearsal/subject";
import { nodeNames, type World } from "../world";

type IsGiven = (world: World, node: string, subject: Subject) => boolean;

const declaredOn = (node: string, { controlPlane }: Subject) => Object.entries(controlPlane.nodes[node]?.files ?? {});
const hasFiles: IsGiven = (_world, node, subject) => declaredOn(node, subject).length > 0;
const hasOtherKey: IsGiven = (world, node, subject) =>
  declaredOn(node, subject).some(
    ([path, file]) => file.kind === "key" && file.fingerprint !== `sha256:${fileAt(world, node, path).sha256}`,
  );

export const fileTruths = {
  "file-rejected": (world, node) => Object.values(diskOf(world, node).records).some(({ state }) => state !== "pending"),
  "file-needs-healthy-peers": (world, node, subject) => nodeNames(world).length > 1 && hasFiles(world, node, subject),
  "file-not-loadable": hasFiles,
  "file-not-restorable": (world, node, subject) =>
    declaredOn(node, subject).some(
      ([path, { kind }]) => kind === "packaged" && fileAt(world, node, path).state !== "present",
    ),
  "key-file-lost": hasOtherKey,
  "key-file-changed": hasOtherKey,
  "key-only-in-memory": hasOtherKey,
} satisfies Record<string, IsGiven>;
