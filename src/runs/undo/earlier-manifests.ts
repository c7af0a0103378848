// Reads the previous version of a replaced manifest from a node's archive.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { Blocker } from "../../control-plane/control-plane-plan";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import type { NodeAccess } from "../../control-plane/node-access";
import { checkEarlierManifest, type EarlierManifest } from "../../control-plane/plan/undo";
import { advice, quorate } from "../../core/advice";
import { parseManifest } from "../../nodes/manifest-reader";
import type { RecordedManifest } from "./replaced-manifests";

/** Downloads an archived manifest into `folder` and parses it. Returns a blocker if it is unreadable or unsafe to restore. */
export async function readArchivedManifest(
  nodes: NodeAccess,
  controlPlane: ControlPlaneDeclaration,
  replaced: RecordedManifest,
  folder: string,
): Promise<EarlierManifest | Blocker> {
  const { node, pod, archived } = replaced;
  const path = join(folder, `${node}-${pod}`);
  const reason = `to compare ${pod} with its previous version`;
  const outcome = await nodes.collect({ kind: "collectArchivedManifest", node, archived, reason }, { path });
  if (outcome.kind !== "done")
    return {
      reason: outcome.kind === "interrupted" ? "node-unreachable" : "undo-unusable",
      where: node,
      message: `node ${node}: could not read the previous manifest of ${pod}: ${outcome.message}`,
      nextStep:
        outcome.kind === "interrupted"
          ? advice`make the node reachable, then run ${quorate("undo")} again`
          : advice`fix the declaration by hand, then run ${quorate("up")}; the archive keeps only the last 20 versions of each manifest`,
    };
  const bytes = readFileSync(path);
  return checkEarlierManifest(replaced, parseManifest(bytes), textOf(bytes), controlPlane);
}

/** Returns the content as newline-terminated text for use in a script. Undefined if it is not valid UTF-8 or contains NUL. */
function textOf(bytes: Buffer): string | undefined {
  const text = bytes.toString("utf8");
  if (!Buffer.from(text).equals(bytes) || text.includes("\0")) return undefined;
  return text.endsWith("\n") ? text : `${text}\n`;
}
