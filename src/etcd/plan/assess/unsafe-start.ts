// Finds a member that would not come back from its next restart, or would drop its peers.

import { advice, quorate } from "../../../core/advice";
import { quoteWord } from "../../../core/quote";
import type { EtcdBlocker } from "../../etcd-plan";
import { variableOf } from "../../launch";
import type { EtcdObservation } from "../../observation";
import type { EtcdRunner } from "../../runners";
import { blocker } from "../plan-part";

/** The kind of the note about a member that is configured with --force-new-cluster. */
export const forcesNewClusterKind = "etcd-force-new-cluster";

/** Says where one of etcd's flags is set. */
export function describeSetting(runner: EtcdRunner, configurationFile: string | undefined, flag: string): string {
  if (runner.kind !== "systemd") return `--${flag} in etcd's manifest`;
  if (configurationFile !== undefined) return `${flag} in ${configurationFile}`;
  return `${variableOf(flag)} in ${runner.environmentFile}, or --${flag} in ${runner.unit},`;
}

// guard: restart-into-harmful-setting
export function unsafeStartBlocker(
  { node, runner }: { readonly node: string; readonly runner: EtcdRunner },
  { definition, service }: EtcdObservation,
): EtcdBlocker | undefined {
  const refuse = (why: string, fix: string): EtcdBlocker =>
    blocker(
      "etcd-node-unready",
      node,
      `etcd on ${node} must not restart: ${why}`,
      advice`${fix}, then run ${quorate("up")}`,
    );
  const setting = (flag: string): string => describeSetting(runner, definition.configurationFile, flag);
  if (definition.isForcingNewCluster)
    return refuse(
      "--force-new-cluster would remove all other members",
      `delete ${setting("force-new-cluster")} on ${node}`,
    );
  // A member that is down is reported with the cause of its failure.
  if (!service.hasProcess) return undefined;
  if (definition.rejectedSetting !== undefined) {
    const fix =
      definition.rejectedSetting === "force-new-cluster"
        ? `delete ${setting(definition.rejectedSetting)}`
        : `set ${setting(definition.rejectedSetting)} to "existing"`;
    return refuse(`it would reject the value of --${definition.rejectedSetting}`, `${fix} on ${node}`);
  }
  if (service.atBoot !== "masked" || runner.kind !== "systemd") return undefined;
  return refuse(`${runner.unit} is masked`, `run \`systemctl unmask ${quoteWord(runner.unit)}\` on ${node}`);
}
