// The step that makes systemd read its unit files again. It restarts nothing.

import { disturbsNothing } from "../../core/disturbance";
import { quoteWord } from "../../core/quote";
import { noOutputExpected, stopOnError } from "../../core/step-kind";
import { loadUnits } from "../world/disk";
import type { NodeStepBase, NodeStepKind } from "./step-kind";

interface ReloadUnitsStep extends NodeStepBase {
  readonly kind: "reloadUnits";
  /** The service whose unit or drop-ins have changed. */
  readonly unit: string;
}

export const reloadUnits: NodeStepKind<ReloadUnitsStep, "reloadUnits"> = {
  kind: "reloadUnits",
  effects: ["reloadUnits"],
  needs: ["files", "services"],
  subject: (step) => step.unit,
  disturbs: disturbsNothing,
  describe: (step) => `reload the unit files of ${step.unit}`,
  variables: () => ({}),
  guide: ({ unit }) => ({
    title: `Reload the unit files of ${unit}`,
    expected: noOutputExpected,
    verification: { command: `systemctl show -p NeedDaemonReload ${quoteWord(unit)}`, shows: "NeedDaemonReload=no" },
    stop: stopOnError,
  }),
  act: (world, step) => ({ world: loadUnits(world, step.node) }),
};
