// Enables a systemd unit, so that it starts at boot. The step neither starts nor unmasks the unit.

import { onNode } from "../../core/disturbance";
import { quoteWord } from "../../core/quote";
import { noOutputExpected, stopOnError } from "../../core/step-kind";
import { setServiceEnabled } from "../world/services";
import type { ServiceStep } from "./service-step";
import type { NodeStepKind } from "./step-kind";

export const enableService: NodeStepKind<ServiceStep<"enableService">, "enableService"> = {
  kind: "enableService",
  effects: ["enableService"],
  needs: ["services"],
  subject: (step) => step.service,
  // Nothing starts now. `holdUnsafeEnables` covers the etcd member that the next boot would start.
  disturbs: (step) => onNode(step, "settings", step.service),
  describe: (step) => `enable ${step.service} at boot`,
  variables: () => ({}),
  guide: ({ service }) => ({
    title: `Enable ${service} at boot`,
    expected: noOutputExpected,
    verification: { command: `systemctl is-enabled ${quoteWord(service)}`, shows: "enabled" },
    stop: stopOnError,
  }),
  act: (world, step) => setServiceEnabled(world, step.node, step.service, true),
};
