// What a node takes over from another master: the authorities, and on a new machine the files without which nothing starts there.

import type { ForeignAuthority } from "../../certificates/plan/authorities";
import type { NodeObservation } from "../../nodes/observation";
import { containersIn, hostPathOf, masterPods, wordsOf } from "../../nodes/pod";
import type { CopyAuthoritiesStep } from "../../nodes/steps/copy-authorities";
import type { ControlPlaneDeclaration } from "../declaration";
import { identityOf } from "./certificate-names";

/** How kubeadm sets a kubelet up; the last one since 1.34. */
const kubeletFiles = ["config.yaml", "kubeadm-flags.env", "instance-config.yaml"].map(
  (name) => `/var/lib/kubelet/${name}`,
);

/** Flags of the servers that name a file which a site has written, the same for all masters: the keys of its secrets, its audit policy. */
const settingFlag =
  /^--(?:[a-z-]+-)?(?:config|config-file|policy-file|token-auth-file|oidc-ca-file)=(\/[A-Za-z0-9._/+-]+)$/;

/** The step that gives a node the authorities of the others; a new machine gets their settings with them. */
export function planTakeOver(
  controlPlane: ControlPlaneDeclaration,
  node: string,
  foreign: readonly ForeignAuthority[],
  observations: readonly NodeObservation[],
): readonly CopyAuthoritiesStep[] {
  const [first] = foreign;
  const [from] = first?.others ?? [];
  if (first === undefined || from === undefined) return [];
  // A machine that was set up anew signs the tokens of service accounts with a key of its own, too.
  const ofAccounts = foreign.flatMap(({ path }) =>
    /\/(pki|ssl)\/ca\.crt$/.test(path) ? ["sa.key", "sa.pub"].map((name) => path.replace(/ca\.crt$/, name)) : [],
  );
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
      others: ofAccounts,
      added: isNew ? kubeletFiles : [],
      settings: isNew ? settingsOf(controlPlane, node) : [],
      replaced: isNew ? replaced : [],
      archiveDirectory: controlPlane.archiveDirectory,
    },
  ];
}

export function describeForeign({ isMissing, others }: ForeignAuthority): string {
  const where = others.join(" and ");
  return isMissing
    ? `is missing, and ${where} ${others.length === 1 ? "has" : "have"} it`
    : `is another authority than that of ${where}`;
}

function settingsOf({ nodes }: ControlPlaneDeclaration, name: string): readonly string[] {
  const pods = masterPods.map((pod) => nodes[name]?.staticPods[pod]).filter((pod) => pod !== undefined);
  const paths = pods.flatMap((pod) =>
    containersIn(pod)
      .flatMap(wordsOf)
      .flatMap((word) => settingFlag.exec(word)?.[1] ?? [])
      .flatMap((path) => hostPathOf(pod, path) ?? []),
  );
  return [...new Set(paths)].filter((path) => !path.split("/").includes("..")).sort();
}
