// Detects an unknown kubelet flag.

import { quoteWord } from "../../core/quote";
import { blamesIn } from "../blame";
import type { Cause } from "../cause";
import { matchUnitErrors } from "../log-search";

export const kubeletFlagUnknown: Cause = {
  code: "kubelet-flag-unknown",
  blocksStart: { shownBy: "log" },
  explanation: {
    meaning: "The kubelet cannot start, because it is given an unknown flag.",
    cause:
      "The flag is misspelled, or an upgrade removed it. Newer versions drop flags such as `--container-runtime` and `--pod-infra-container-image`.",
    act: "Remove the flag from `/var/lib/kubelet/kubeadm-flags.env`, `/etc/default/kubelet` or the systemd unit, then run `systemctl restart kubelet`.",
  },
  find: (node) =>
    matchUnitErrors(node, ["kubelet"], /unknown (?:shorthand )?flag:? (?:'[^']*' in )?(--?[\w-]+)/).map(
      ({ match, line }) => ({
        about: "kubelet",
        cause: `the kubelet cannot start: unknown flag ${match[1]}`,
        blames: blamesIn(line),
        evidence: line,
        nextStep: `find the flag with \`grep -rn -- ${quoteWord(match[1] ?? "")} /var/lib/kubelet/kubeadm-flags.env /etc/default /etc/sysconfig /etc/systemd/system\`, remove it, then run \`systemctl restart kubelet\``,
      }),
    ),
};
