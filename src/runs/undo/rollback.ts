// Plans and applies the rollback of one control plane's manifests and files. It uses the same loop as `up`.

import { privateDirectory } from "../../adapters/private-directory";
import type { Plan } from "../../control-plane/control-plane-plan";
import { type ConvergeEvent, type ConvergeResult, converge, observeAll } from "../../control-plane/converge/round";
import { declareEarlier, type EarlierManifest, planUndo } from "../../control-plane/plan/undo";
import type { EarlierFile } from "../../control-plane/plan/undo/file-checks";
import { withEarlierFiles } from "../../control-plane/plan/undo/files";
import { withAcceptedIds } from "../../core/consent/ids";
import { inputError } from "../../core/errors";
import { type RecordedControlPlane, recordedControlPlane } from "../../stack/recorded-control-plane";
import type { RecordedStack } from "../../stack/stack-engine";
import { openNodes, withNodes } from "../open/nodes";
import { readArchivedFile } from "./changed-files";
import { readArchivedManifest } from "./earlier-manifests";
import type { RecordedChange } from "./replaced-manifests";

export interface Rollback extends RecordedControlPlane {
  /** Type and name of the resource that declares the control plane. */
  readonly resource: string;
  readonly manifests: readonly EarlierManifest[];
  readonly files: readonly EarlierFile[];
  /** Contains blockers if the rollback is refused. */
  readonly plan: Plan;
}

type Notify = (note: string) => void;

/** Reads the archives and the live nodes, and plans the rollback. @throws RecoveryError "input" if the resource or a node is gone. */
export async function planRollback(
  stack: RecordedStack,
  resource: string,
  replaced: readonly RecordedChange[],
  notify: Notify,
  accept: readonly string[] = [],
): Promise<Rollback> {
  const recorded = recordedControlPlane(stack, resource);
  const gone = replaced.find(({ node }) => recorded?.controlPlane.nodes[node] === undefined);
  if (recorded === undefined || gone !== undefined)
    throw inputError(`stack ${stack.name} no longer declares ${recorded === undefined ? resource : gone?.node}`, {
      hint: "look for the replaced files in the archive directory on each node; their names include a timestamp",
    });
  const declared = withAcceptedIds(recorded.controlPlane, accept);
  // The probe reports an archived stray file as missing only if it is asked for that path.
  const strays = replaced
    .filter((change) => !("pod" in change) && declared.nodes[change.node]?.files?.[change.path] === undefined)
    .map(({ node, path }): EarlierFile => ({ node, path, file: { kind: "configuration", absent: true } }));
  const folder = privateDirectory();
  try {
    return await withNodes(openNodes, withEarlierFiles(declared, strays), logTo(notify), async ({ nodes }) => {
      const results = await Promise.all(
        replaced.map((change) =>
          "pod" in change
            ? readArchivedManifest(nodes, declared, change, folder.path)
            : readArchivedFile(nodes, declared, change, folder.path),
        ),
      );
      const manifests = results.filter((result): result is EarlierManifest => "manifest" in result);
      const files = results.filter((result): result is EarlierFile => "file" in result);
      const blockers = results.filter((result) => "reason" in result);
      const refused = { drifts: [], steps: [], problems: [], notes: [], blockers };
      const earlier = declareEarlier(declared, manifests, files);
      const plan =
        blockers.length > 0
          ? refused
          : planUndo(earlier, await observeAll(earlier, nodes), manifests, recorded.history(), files);
      return { ...recorded, controlPlane: declared, resource, manifests, files, plan };
    });
  } finally {
    folder.remove();
  }
}

/** Applies the rollback: observes the nodes again, restores one file at a time and waits for each pod to run. */
export async function applyRollback(
  { controlPlane: declared, manifests, files, history }: Rollback,
  notify: Notify,
  isCancelled: () => boolean,
  onEvent: (event: ConvergeEvent) => void,
): Promise<ConvergeResult> {
  const controlPlane = declareEarlier(declared, manifests, files);
  return withNodes(openNodes, controlPlane, logTo(notify), ({ nodes, clock }) =>
    converge({
      skipsApiChecks: files.length === 0,
      ...{ controlPlane, nodes, clock, isCancelled, onEvent },
      planner: (earlier, observations) => planUndo(earlier, observations, manifests, history(), files),
    }),
  );
}

function logTo(notify: Notify) {
  return { log: async (_severity: string, ...notes: readonly string[]) => notes.forEach(notify) };
}
