// What the archive of a node holds of a manifest that was replaced.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { Blocker } from "../../control-plane/control-plane-plan";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import type { NodeAccess } from "../../control-plane/node-access";
import { type EarlierManifest, judgeEarlier } from "../../control-plane/plan/undo";
import { parseManifest } from "../../nodes/manifest-reader";
import type { RecordedManifest } from "./replaced-manifests";

/** Reads one from its node, by way of a file in `folder`. What cannot or must not be put back is a refusal. */
export async function readEarlier(
  nodes: NodeAccess,
  controlPlane: ControlPlaneDeclaration,
  replaced: RecordedManifest,
  folder: string,
): Promise<EarlierManifest | Blocker> {
  const { node, pod, archived } = replaced;
  const path = join(folder, `${node}-${pod}`);
  const reason = `${pod} is compared with what it was`;
  const outcome = await nodes.collect({ kind: "collectArchivedManifest", node, archived, reason }, { path });
  if (outcome.kind !== "done")
    return {
      reason: outcome.kind === "interrupted" ? "node-unreachable" : "undo-unusable",
      where: node,
      message: `node ${node}: the earlier manifest of ${pod} cannot be read: ${outcome.message}`,
      nextStep:
        outcome.kind === "interrupted"
          ? "make the node reachable, then run undo again"
          : "of each manifest the newest twenty versions are kept; correct the declaration by hand, then run up",
    };
  const bytes = readFileSync(path);
  return judgeEarlier(replaced, parseManifest(bytes), textOf(bytes), controlPlane);
}

/** The text as a script carries it: whole lines of UTF-8. */
function textOf(bytes: Buffer): string | undefined {
  const text = bytes.toString("utf8");
  if (!Buffer.from(text).equals(bytes) || text.includes("\0")) return undefined;
  return text.endsWith("\n") ? text : `${text}\n`;
}
