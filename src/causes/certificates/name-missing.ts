// Detects a server certificate that does not include the host that clients connect to.

import { describeFault } from "../../certificates/fault-text";
import { factsOf } from "../../certificates/pem";
import { checkNames } from "../../certificates/rules";
import { hostOfUrl } from "../../core/url";
import { adminKubeconfigs } from "../../nodes/api/client";
import { setServerCommand } from "../../nodes/api/workers";
import { type Cause, certificateBlock } from "../cause";
import type { NodeFacts } from "../node-facts";
import { certificateUses } from "./uses";

export const certificateNameMissing: Cause = {
  code: "certificate-name-missing",
  blocksStart: certificateBlock,
  explanation: {
    meaning:
      'Clients reject a server\'s certificate, because it does not include the name or address that they connect to ("x509: certificate is valid for ..., not ...").',
    cause: "The node's address changed, or a load balancer or DNS name was later added in front of the API servers.",
    act: "Add the name or address to `certSANs` in kubeadm's ClusterConfiguration. Move the certificate and its key aside, then regenerate them with `kubeadm init phase certs apiserver --config FILE`.",
  },
  find: (node) =>
    certificateUses(node).flatMap(({ about, path, certificate, hosts }) => {
      const { names } = factsOf(certificate);
      const fault = checkNames(names, hosts);
      if (fault === undefined) return [];
      return [
        {
          about,
          path,
          cause: `${path} ${describeFault(fault)}, which clients use to reach ${about}`,
          evidence: certificate.subjectAltName,
          nextStep: (about === "kube-apiserver" ? followAdminStep(node, names) : undefined) ?? addHostStep,
        },
      ];
    }),
};

const addHostStep =
  "add the host to certSANs, move the certificate and its key aside, then regenerate them with `kubeadm init phase certs`";

/** If the certificate is valid for the server in admin.conf, the other kubeconfigs are more likely to be wrong than the certificate. */
function followAdminStep({ kubeconfigs }: NodeFacts, names: readonly string[]): string | undefined {
  const isValid = ({ server }: { server: string }) => checkNames(names, [hostOfUrl(server) ?? []].flat()) === undefined;
  const admin = kubeconfigs.find(({ path }) => path === adminKubeconfigs[0]);
  if (admin === undefined || !admin.server.startsWith("https://") || !URL.canParse(admin.server) || !isValid(admin))
    return undefined;
  const paths = kubeconfigs.filter((kubeconfig) => !isValid(kubeconfig)).map(({ path }) => path);
  const command = setServerCommand(new URL(admin.server).origin, paths);
  return `to use the server of admin.conf, run \`${command}\`; only if that host must stay, ${addHostStep}`;
}
