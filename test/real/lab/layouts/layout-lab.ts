// Opens three hosts with etcd under systemd, set up as a layout says.

import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { etcdPrograms } from "../binaries";
import { Authority } from "../certificates";
import { etcdLab } from "../etcd-lab";
import type { LabHost } from "../host";
import { prepareMachine } from "../requirements";
import { runProcess } from "../run-process";
import { type HostToFurnish, openSite } from "../site";
import { applyVariants } from "./host-variants";
import { labTools, setUpScript, unitFiles } from "./installation";
import { type Layout, variantsOf } from "./layout";
import { type Member, memberOf } from "./member";

export const etcdLogin = { user: "operator", password: 'an "etcd" pass:word' };

export async function openLayoutLab(layout: Layout) {
  const unfit = await prepareMachine();
  if (unfit !== undefined) return unfit;
  const programs = await etcdPrograms(layout.etcd, `${labTools.slice(1)}/bin`);
  if (programs.kind === "skipped") return programs;
  let [ca, peerCa]: Authority[] = [];
  let members: readonly Member[] = [];
  const site = await openSite({
    hostNames: ["node1", "node2", "node3"],
    trees: [],
    programs: programs.copies,
    furnish: async (host) => {
      ca ??= await Authority.create(join(host.directory, "ca"));
      peerCa ??= layout.certificates === "two-cas" ? await Authority.create(join(host.directory, "peer-ca")) : ca;
      members = host.addresses.map((address, index) => memberOf(layout, address, index));
      const member = members[host.index];
      for (const [path, text] of Object.entries(unitFiles(layout, member, members))) write(host, path, text);
      await writeCertificates(host, member, ca, peerCa);
    },
  });
  const memberOn = (host: LabHost) => members[site.hosts.indexOf(host)];
  const client = (host: LabHost) => [
    `${labTools}/bin/etcdctl`,
    `--endpoints=${memberOn(host).clientUrls[0]}`,
    ...["cacert", "cert", "key"].map((flag) => `--${flag}=${labTools}/${flag}`),
  ];
  try {
    const missing = await applyVariants(site.hosts, variantsOf(layout));
    if (missing !== undefined) {
      await site.close();
      return missing;
    }
    const setUp = (host: LabHost) => host.run("bash -eu", { input: setUpScript(layout, memberOn(host), members) });
    await Promise.all(site.hosts.map(setUp));
    const lab = etcdLab(site, ca, (host) => client(host).join(" "));
    await lab.waitHealthy();
    if (layout.auth !== "off") await enableAuthentication(layout, site.hosts[0], client(site.hosts[0]).join(" "));
    // Skips ssh, which would cost more than the write.
    const put = async (host: LabHost, key: string) => {
      const inside = [`--net=${dirname(host.liveDirectory)}/ns/net`, `--root=${host.liveDirectory}`];
      return (await runProcess("nsenter", [...inside, ...client(host), "put", key, "x"])).exitCode === 0;
    };
    return { ...lab, kind: "layout" as const, memberOn, put };
  } catch (error) {
    await site.close();
    throw error;
  }
}

function write({ disk }: HostToFurnish, path: string, text: string, mode = 0o644): void {
  mkdirSync(dirname(join(disk, path)), { recursive: true });
  writeFileSync(join(disk, path), text, { mode });
}

async function writeCertificates(host: HostToFurnish, member: Member, ca: Authority, peerCa: Authority): Promise<void> {
  const { tls, alternativeNames } = member;
  const issue = (authority: Authority, commonName: string) => authority.issue({ commonName, alternativeNames });
  for (const [paths, issued] of [
    [tls.ca, ca.own],
    [tls.peerCa, peerCa.own],
    [tls.peer, await issue(peerCa, "etcd-peer")],
    [tls.server, await issue(ca, "etcd-server")],
    ...(tls.admin ? [[tls.admin, await issue(ca, "etcd-admin")]] : []),
    [{ certificate: `${labTools}/cert`, key: `${labTools}/key` }, await issue(ca, "root")],
  ]) {
    write(host, paths.certificate, issued.certificate);
    write(host, paths.key, issued.key, 0o600);
  }
  write(host, `${labTools}/cacert`, ca.own.certificate);
}

/** With a certificate, its common name is the user. */
async function enableAuthentication({ auth, certificates }: Layout, host: LabHost, etcdctl: string): Promise<void> {
  const commonName = certificates === "kubespray" ? "etcd-admin" : "etcd-server";
  const [user, login] =
    auth === "password"
      ? [etcdLogin.user, `--new-user-password='${etcdLogin.password}'`]
      : [commonName, "--no-password"];
  const commands = [
    "role add root",
    "user add root --no-password",
    `user add ${user} ${login}`,
    ...["root", user].map((name) => `user grant-role ${name} root`),
    "auth enable",
  ];
  await host.run(commands.map((command) => `${etcdctl} ${command}`).join(" && "));
}
