// Plans copying the CAs from another control-plane node. A new machine also gets the configuration files that it needs to start.

import type { ForeignCa } from "../../../certificates/plan/ca-comparison";
import type { NodeDeclaration } from "../../../nodes/declaration";
import type { NodeObservation } from "../../../nodes/observation";
import { commandLineOf, containersIn, controlPlaneComponents, hostPathOf } from "../../../nodes/pod";
import type { CopyAuthoritiesStep } from "../../../nodes/steps/copy-authorities";
import type { ControlPlaneDeclaration } from "../../declaration";
import { isEncryption, keyStatesOf } from "../keys/states";
import { identityOf } from "./names";

/** The kubelet configuration files that kubeadm writes. instance-config.yaml was added in 1.34. */
const kubeletFiles = ["config.yaml", "kubeadm-flags.env", "instance-config.yaml"].map(
  (name) => `/var/lib/kubelet/${name}`,
);

/** Matches flags that point to a site-specific file shared by all control-plane nodes, such as the encryption config or audit policy. */
const settingFlag =
  /^--(?:[a-z-]+-)?(?:config|config-file|policy-file|token-auth-file|oidc-ca-file)=(\/[A-Za-z0-9._/+-]+)$/;

/** Returns the step that copies the CAs from a peer to this node. If this node is new, it also gets the peer's configuration files. */
export function planCaCopy(
  controlPlane: ControlPlaneDeclaration,
  node: string,
  foreign: readonly ForeignCa[],
  observations: readonly NodeObservation[],
): readonly CopyAuthoritiesStep[] {
  const [first] = foreign;
  const [from] = first?.others ?? [];
  if (first === undefined || from === undefined) return [];
  const shared = sharedFilesOf(
    controlPlane.nodes[node]?.staticPods ?? {},
    foreign.map(({ path }) => path),
  );
  const unproven = changedEncryptionPaths(controlPlane, from, observations);
  const isNew = foreign.some(({ isMissing }) => isMissing);
  const [self, other] = [node, from].map((name) => identityOf(controlPlane, name, observations));
  const replaced =
    self === undefined || other === undefined
      ? []
      : [
          { from: other.address, to: self.address },
          { from: other.name, to: self.name },
        ];
  return [
    {
      kind: "copyAuthorities",
      node,
      from,
      reason: `${first.path} ${describeForeign(first)}`,
      authorities: foreign.map(({ path, right }) => {
        return { path, keyPath: right.keyPath, fingerprint: right.fingerprints[0] ?? "" };
      }),
      others: shared.others,
      added: isNew ? shared.added : [],
      settings: isNew ? shared.settings.filter((path) => !unproven.includes(path)) : [],
      replaced: isNew ? replaced : [],
      archiveDirectory: controlPlane.archiveDirectory,
    },
  ];
}

/** The plan for key files finds the declared version of these files instead, or refuses. */
// guard: copy-changed-encryption
function changedEncryptionPaths(
  controlPlane: ControlPlaneDeclaration,
  node: string,
  observations: readonly NodeObservation[],
): readonly string[] {
  return keyStatesOf(controlPlane, node, observations)
    .filter((file) => file.state !== "intact" && isEncryption(file, controlPlane))
    .map(({ path }) => path);
}

export function describeForeign({ isMissing, others }: ForeignCa): string {
  const where = others.join(" and ");
  return isMissing
    ? `is missing, and ${where} ${others.length === 1 ? "has" : "have"} it`
    : `differs from the CA on ${where}`;
}

/** Returns the files that a new machine takes from another node, in addition to the CAs at `caPaths` and their keys. */
export function sharedFilesOf(
  staticPods: NodeDeclaration["staticPods"],
  caPaths: readonly string[],
): Pick<CopyAuthoritiesStep, "others" | "added" | "settings"> {
  // A reinstalled machine also has its own service account signing key, which must be replaced.
  const others = caPaths.flatMap((path) =>
    /\/(pki|ssl)\/ca\.crt$/.test(path) ? ["sa.key", "sa.pub"].map((name) => path.replace(/ca\.crt$/, name)) : [],
  );
  return { others, added: kubeletFiles, settings: settingsOf(staticPods) };
}

function settingsOf(staticPods: NodeDeclaration["staticPods"]): readonly string[] {
  const pods = controlPlaneComponents.map((pod) => staticPods[pod]).filter((pod) => pod !== undefined);
  const paths = pods.flatMap((pod) =>
    containersIn(pod)
      .flatMap(commandLineOf)
      .flatMap((arg) => settingFlag.exec(arg)?.[1] ?? [])
      .flatMap((path) => hostPathOf(pod, path) ?? []),
  );
  return [...new Set(paths)].filter((path) => !path.split("/").includes("..")).sort();
}
