// Detects a kubelet whose node name differs from the name in its client certificate, usually after the host name changed.

import { quotePattern, quoteWord } from "../../core/quote";
import { valueIn } from "../../nodes/observation";
import type { Cause } from "../cause";
import { firstMatch } from "../log-search";

export const hostnameChanged: Cause = {
  code: "hostname-changed",
  blocksStart: { shownBy: "passing-state", blocksPods: true },
  explanation: {
    meaning:
      "The API server rejects the kubelet's requests, because the kubelet uses another node name than the one in its certificate.",
    cause:
      "The host name was changed, often by cloud-init or DHCP at boot, or `--hostname-override` was changed or lost.",
    act: "Give the kubelet its old name back: restore the host name, or pass `--hostname-override`. Then restart the kubelet.",
    avoid: "Do not delete the old Node. To rename a node, remove it from the cluster and join it again.",
  },
  find: (node) => {
    const host = valueIn(node.seen.host);
    if (host === undefined) return [];
    const flags = node.clues.kubelet?.unitFlags ?? [];
    const override = flags.findLast((flag) => flag.startsWith("--hostname-override="))?.split("=")[1];
    const used = (override || host.hostName).toLowerCase();
    const certified = host.kubeletNodeName;
    if (used === certified) return [];
    // The kubelet reads its name only when it starts, and a cloud provider can set another. So require proof that the name is in use.
    const refusal = new RegExp(`"${quotePattern(used)}\\\\*" is forbidden: .{0,30}?${quotePattern(certified)}\\\\*"`);
    const logged = firstMatch(node.recentErrors("kubelet"), refusal);
    const runsUnderNewName = valueIn(node.seen.containers)?.containers.some(
      ({ pod, state }) =>
        state === "running" && node.pods.some(({ name, isWell }) => !isWell && pod === `${name}-${used}`),
    );
    if (logged === undefined && runsUnderNewName !== true) return [];
    return [
      {
        about: "kubelet",
        cause: `the kubelet runs as node ${used}, but its certificate is for ${certified}: ${override ? "--hostname-override" : "the host name"} has changed`,
        blames: [{ settings: ["--hostname-override"] }],
        evidence: logged?.line,
        nextStep: override
          ? `set --hostname-override to ${certified} in the kubelet's flags, then run \`systemctl daemon-reload && systemctl restart kubelet\``
          : `run \`hostnamectl set-hostname ${quoteWord(certified)} || hostname ${quoteWord(certified)}\` and \`systemctl restart kubelet\`; to keep the new host name, add --hostname-override=${certified} to /var/lib/kubelet/kubeadm-flags.env instead`,
      },
    ];
  },
};
