// Works out which files and settings a restore uses.

import { overrideProbeTimeout } from "../../control-plane/declaration";
import { planOnce } from "../../control-plane/plan/planner";
import { withRestore } from "../../control-plane/plan/restore/request";
import { withAcceptedIds } from "../../core/consent/ids";
import type { EtcdRestore } from "../../etcd/declaration";
import type { NodeObservation } from "../../nodes/observation";
import { compareFiles, type FileComparison } from "../../runs/restore/files";
import type { SnapshotData } from "../../runs/restore/source";
import { findSite } from "../backup/site";
import type { ObservedCommandSession } from "./session";
import { adoptSettings, chooseSettings, differenceLines, maskedDifferences } from "./settings";

interface Progress {
  readonly restore: EtcdRestore;
  readonly isUnderWay: boolean;
  readonly isResumed: boolean;
}

/** Compares the backup with the nodes, and settles whose settings are restored. The returned session has that declaration. */
export async function settleFiles(
  session: ObservedCommandSession,
  source: SnapshotData,
  observations: readonly NodeObservation[],
  { restore, isUnderWay, isResumed }: Progress,
) {
  const { context, options, site, print } = session;
  const files = await compareFiles(session, source, observations, isUnderWay);
  const settings = maskedDifferences(session, files.settings);
  const settled = ({ declared, ...rest }: FileComparison): FileComparison => ({
    ...rest,
    declared: declared && { ...declared, settings: "declared" },
  });
  if (settings.length === 0) return { session, files: isResumed ? settled(files) : files, settings };
  print(...differenceLines(session, files.settings));
  // The choice came before the first change. The restore may since have moved the manifests that showed which settings are newer.
  if (isResumed) print("The interrupted restore continues with the declaration.");
  const history = { ...site.history(), backupFiles: { nodes: files.nodes } };
  const { blockers } = planOnce({
    controlPlane: withRestore(withAcceptedIds(site.controlPlane, options.accept), restore),
    observations,
    history,
    request: "data",
  });
  // The project is not changed for a restore that will not run.
  const isNeedless = blockers.some(({ reason }) => reason === "restore-not-needed");
  const mayChoose = !isNeedless || options.settings === "declared";
  const choice = isResumed ? "declared" : mayChoose ? await chooseSettings(session) : undefined;
  if (choice === undefined) return { session, files, settings };
  if (choice === "backup") await adoptSettings(session, files.settings);
  if (choice === "declared" || options.previewOnly === true) return { session, files: settled(files), settings };
  const found = await findSite(context, options, "restore");
  const updated = {
    ...session,
    site: { ...found, controlPlane: overrideProbeTimeout(found.controlPlane, options.probeTimeout) },
  };
  return { session: updated, files: await compareFiles(updated, source, observations, false), settings };
}
