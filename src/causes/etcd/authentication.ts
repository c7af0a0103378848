// Detects that etcd's authentication is enabled, and denies the requests of Quorate or the API server.

import { commonNameOf, readCertificates } from "../../certificates/pem";
import { quoteWord } from "../../core/quote";
import { adviseOnDenial, denialMessage, denialOf } from "../../etcd/login";
import type { Cause } from "../cause";
import type { NodeFacts } from "../node-facts";
import { etcdctlLineAsRoot } from "./etcdctl";
import { isBoshJob, memberOf } from "./member";

/** The probe does not read a BOSH job's etcdctl certificate, so the pasted command does. */
const boshClientName = `"$(openssl x509 -noout -subject -nameopt multiline -in /var/vcap/jobs/etcd/config/etcdctl.crt | sed -n 's/^ *commonName *= //p')"`;

export const etcdAuthenticationOn: Cause = {
  code: "etcd-authentication-on",
  explanation: {
    meaning:
      "etcd's authentication is enabled, and etcd denies the requests of Quorate or the API server. Quorate needs a user with the root role. The API server logs in only with its certificate.",
    cause:
      "`etcdctl auth enable` was run, and the password is missing or wrong, or the user lacks the root role. Without a password, the user is the client certificate's common name.",
    act: "For Quorate, export `QUORATE_ETCD_USER` and `QUORATE_ETCD_PASSWORD`. Or, as etcd's root user, add a user for the common name of each client certificate, and grant it the root role. If authentication was enabled by mistake, run `etcdctl auth disable` instead.",
    avoid: "Do not replace a member or restore a snapshot: the members are healthy.",
  },
  find: (node) => {
    const member = memberOf(node);
    const own = member && denialOf(member);
    const ofApiServer = denialMessage.exec((node.server("kube-apiserver")?.errors ?? []).join("\n"))?.[0];
    const evidence = ofApiServer ?? own;
    if (evidence === undefined) return [];
    const client = ofApiServer === undefined ? "Quorate" : "the API server";
    const cause = `etcd has authentication enabled, and denies ${client}'s requests`;
    const grant = grantAdvice(node);
    return [
      { about: "etcd", cause, evidence, nextStep: ofApiServer === undefined ? adviseOnDenial(evidence, grant) : grant },
    ];
  },
};

function grantAdvice(node: NodeFacts): string {
  const names = [...clientNames(node).map(quoteWord), ...(isBoshJob(node) ? [boshClientName] : [])];
  if (names.length === 0)
    return "as etcd's root user, add a user for the common name of each client certificate, and grant it the root role";
  const grants = names.flatMap((name) => [`user add ${name} --no-password`, `user grant-role ${name} root`]);
  const line = etcdctlLineAsRoot(node, grants);
  return `on ${node.node}, set PASSWORD to the password of etcd's root user, then add the certificates as users: \`${line}\``;
}

/** Returns the common names of the certificates that Quorate and the API server present to etcd. */
function clientNames(node: NodeFacts): readonly string[] {
  const apiServer = node.server("kube-apiserver");
  const apiServerPath = apiServer?.onHost(apiServer.flag("etcd-certfile") ?? "");
  const files = [
    ...(memberOf(node)?.certificates ?? []).filter(
      ({ role, path }) => role === "client" || path === node.etcdClient?.certificate,
    ),
    ...(node.clues.certificates?.certificates ?? []).filter(({ path }) => path === apiServerPath),
  ];
  const certificates = files.flatMap(({ pem = "" }) => readCertificates(pem).slice(0, 1));
  return [...new Set(certificates.flatMap((certificate) => commonNameOf(certificate) ?? []))];
}
