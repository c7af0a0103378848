// Derives one member's addresses, paths and etcd settings from a layout.

import type { Layout } from "./layout";

export type Member = ReturnType<typeof memberOf>;

export function memberOf(layout: Layout, address: string, index: number) {
  const number = index + 1;
  const name = `etcd${number}`;
  const ipv4 = [address, address.replace(/\d+$/, String(100 + number))];
  const ipv6 = [`fd00:28::${number}`, `fd00:28::a:${number}`];
  const count = layout.urls === "several" ? 2 : 1;
  const addresses = {
    ipv4: ipv4.slice(0, count),
    dns: ipv4.slice(0, count),
    ipv6: ipv6.slice(0, count),
    "dual-stack": [...ipv6.slice(0, count), address],
  }[layout.network];
  const names = layout.network === "dns" ? [`${name}.lab`, `${name}.backend.lab`].slice(0, count) : undefined;
  const [clientPort, peerPort] = layout.ports === "usual" ? [2379, 2380] : [4001, 7001];
  const [loopback, wildcard] = addresses[0].includes(":") ? ["::1", "::"] : ["127.0.0.1", "0.0.0.0"];
  const listened = layout.listen === "wildcard" ? [wildcard] : addresses;
  const local = layout.listen === "with-loopback" ? [loopback] : [];
  return {
    name,
    addresses,
    names,
    alternativeNames: names?.map((each) => `DNS:${each}`) ?? [...addresses, ...local].map((each) => `IP:${each}`),
    peerUrls: urlsOf(names ?? addresses, peerPort),
    clientUrls: urlsOf(names ?? addresses, clientPort),
    listenPeerUrls: urlsOf(listened, peerPort),
    listenClientUrls: urlsOf([...listened, ...local], clientPort),
    tools: { "usr-local": "/usr/local/bin", opt: "/opt/bin", link: "/opt/etcd" }[layout.tools],
    data: { elsewhere: "/data/etcd", "per-member": `/data/${name}.etcd` }[layout.data] ?? "/var/lib/etcd",
    wal: layout.wal === "with-data" ? undefined : "/wal/etcd",
    tls: tlsOf(layout, `node${number}`),
  };
}

function urlsOf(hosts: readonly string[], port: number): readonly string[] {
  return hosts.map((host) => `https://${host.includes(":") ? `[${host}]` : host}:${port}`);
}

/** Only kubespray gives the operator a client certificate. */
function tlsOf({ certificates }: Layout, node: string) {
  const directory = { kubespray: "/etc/ssl/etcd/ssl", pki: "/etc/etcd/pki", "two-cas": "/srv/tls" }[certificates];
  const [certificate, key] = certificates === "two-cas" ? [".crt", ".key"] : [".pem", "-key.pem"];
  const pair = (name: string) => ({
    certificate: `${directory}/${name}${certificate}`,
    key: `${directory}/${name}${key}`,
  });
  const cas = { directory, ca: pair("ca"), peerCa: pair(certificates === "two-cas" ? "peer-ca" : "ca") };
  if (certificates !== "kubespray") return { ...cas, server: pair("server"), peer: pair("peer") };
  return { ...cas, server: pair(`member-${node}`), peer: pair(`member-${node}`), admin: pair(`admin-${node}`) };
}

/** Returns the settings by flag name. The TLS settings are apart, because a config file nests them. */
export function settingsOf(member: Member, members: readonly Member[]) {
  const { tls } = member;
  const security = (own, ca) => ({
    "cert-file": own.certificate,
    "key-file": own.key,
    "trusted-ca-file": ca.certificate,
    "client-cert-auth": true,
  });
  return {
    general: {
      name: member.name,
      "data-dir": member.data,
      ...(member.wal && { "wal-dir": member.wal }),
      "listen-client-urls": member.listenClientUrls.join(),
      "listen-peer-urls": member.listenPeerUrls.join(),
      "advertise-client-urls": member.clientUrls.join(),
      "initial-advertise-peer-urls": member.peerUrls.join(),
      "initial-cluster": members.flatMap(({ name, peerUrls }) => peerUrls.map((url) => `${name}=${url}`)).join(),
      "initial-cluster-state": "new",
      "initial-cluster-token": "layout",
      // With the defaults, a busy test machine causes elections.
      "heartbeat-interval": 200,
      "election-timeout": 2000,
    },
    client: security(tls.server, tls.ca),
    peer: security(tls.peer, tls.peerCa),
  };
}
