// Finds etcd's tools, the CA of its server certificate, and the client certificates that it would accept.

import { posix } from "node:path";
import { usualKeyPaths } from "../../certificates/key-paths";
import { commonNameOf, factsOf, pemOfBlocks, readCertificates } from "../../certificates/pem";
import { checkValidity, isTrusted } from "../../certificates/rules";
import { knownFields } from "../../core/known-fields";
import { decodeText, recordsOf, valuesOf } from "../../core/probe-output";
import { effectiveSettingsOf } from "../effective-settings";
import type { ClientFiles, EtcdInstallation, InstalledFiles } from "../installation";
import { etcdRunnerKinds } from "../runners";

/** Discovery may try each of them, and every attempt is one more observation. */
const clientsMax = 4;

/** Returns the variables of templates/etcd/probe/installed-files.hbs. */
export function installedFilesVariables(installation: EtcdInstallation, node: string) {
  const { program, runner, user = "" } = installation;
  const { serverTls = {}, peerTls = {} } = effectiveSettingsOf(installation) ?? {};
  const pathsOf = (all: readonly object[]): string[] => [...new Set(all.flatMap((files) => Object.values(files)))];
  const { defaults, isPod } = etcdRunnerKinds[runner.kind];
  const usual = { certificate: defaults.certificate(node), key: defaults.key(node) };
  return {
    hasTools: !isPod,
    toolDirectories: [program ?? [], defaults.command].flat().map(posix.dirname),
    user,
    paths: pathsOf([serverTls, peerTls, usual, installation.etcdctlClient ?? {}, installation.apiServerClient ?? {}]),
    directories: [...new Set(pathsOf([serverTls]).map(posix.dirname))].filter((path) => path !== "/"),
  };
}

export function parseInstalledFiles(stdout: string, installation: EtcdInstallation, node: string): InstalledFiles {
  const records = recordsOf(Buffer.from(stdout, "latin1").toString("utf8"));
  const textOf = (key: string) => decodeText(valuesOf(records, key)[0]?.[0] ?? "") || undefined;
  // A tool that others can modify is never run. It is still named, so that the operator learns what to fix.
  const toolOf = (name: string) => textOf(name) ?? textOf(`script-${name}`) ?? textOf(`unsafe-${name}`);
  const pems = new Map(
    valuesOf(records, "certificate").map(([blocks = "", ...path]) => [path.join(" "), pemOfBlocks(blocks)]),
  );
  const keys = new Set(valuesOf(records, "key").map((path) => path.join(" ")));
  const chainOf = (path = "") => readCertificates(pems.get(path) ?? "");
  const { serverTls = {}, peerTls = {} } = effectiveSettingsOf(installation) ?? {};
  const { etcdctlClient, apiServerClient, user } = installation;
  const server = chainOf(serverTls.certificate);
  const serverCa = [serverTls.ca, etcdctlClient?.ca, apiServerClient?.ca, peerTls.ca, ...pems.keys()].find(
    (path) => (path === serverTls.ca || chainOf(path)[0]?.ca) && isTrusted(server, chainOf(path)),
  );

  const { defaults } = etcdRunnerKinds[installation.runner.kind];
  const others = [...pems.keys()]
    .filter((path) => path !== serverTls.certificate && path !== peerTls.certificate && !chainOf(path)[0]?.ca)
    .map((certificate) => ({ certificate, key: usualKeyPaths(certificate).find((path) => keys.has(path)) }));
  const forClients = others.filter(({ certificate }) => /admin|client|etcdctl|root/.test(posix.basename(certificate)));
  const usual = { certificate: defaults.certificate(node), key: defaults.key(node) };
  const nowSeconds = Number(valuesOf(records, "now")[0]?.[0]);
  const usable = [etcdctlClient, usual, apiServerClient, ...forClients, peerTls, serverTls, ...others].flatMap(
    (files) => {
      const { certificate = "", key = "" } = files ?? {};
      const chain = chainOf(certificate);
      const [leaf] = chain;
      if (leaf === undefined || !keys.has(key)) return [];
      const facts = factsOf(leaf);
      // Without a CA, etcd does not ask for a certificate.
      const isAccepted = isTrusted(chain, chainOf(serverTls.ca)) && facts.usages.join() !== "serverAuth";
      if (serverTls.ca !== undefined && !isAccepted) return [];
      const client = { certificate, key, ...(isTrusted(chain, chainOf(serverCa)) && { ca: serverCa }) };
      return { client, name: commonNameOf(leaf), isValid: checkValidity(facts, nowSeconds) === undefined };
    },
  );
  return {
    ...knownFields({
      etcdctl: toolOf("etcdctl"),
      etcdutl: toolOf("etcdutl"),
      account: textOf("account") ?? (user?.includes(":") ? user : undefined),
      serverCa,
      serverNames: server[0] && [...factsOf(server[0]).names],
    }),
    clients: rankClients(usable),
  };
}

/** Keeps one certificate per common name, which is etcd's user name. If etcd denies the first one, the user root is tried next. */
function rankClients(
  usable: readonly { client: ClientFiles; name: string | undefined; isValid: boolean }[],
): ClientFiles[] {
  const valid = usable.some(({ isValid }) => isValid) ? usable.filter(({ isValid }) => isValid) : usable;
  const ranked = [...valid.slice(0, 1), ...valid.filter(({ name }) => name === "root"), ...valid];
  return ranked
    .filter(({ name }, index) => ranked.findIndex((other) => other.name === name) === index)
    .slice(0, clientsMax)
    .map(({ client }) => client);
}
