// Installs a member as its layout says: the unit with its settings, and the script that prepares the host.

import { stringify } from "yaml";
import type { Layout } from "./layout";
import { type Member, settingsOf } from "./member";

/** The tests' own etcd programs and client certificate. No setting of etcd points here. */
export const labTools = "/opt/lab-tools";

export const unitOf = ({ start }: Layout): string => (start === "drop-in" ? "etcd-member.service" : "etcd.service");

/** Returns the unit and the files that it reads, by path. */
export function unitFiles(layout: Layout, member: Member, members: readonly Member[]): Record<string, string> {
  const { general, client, peer } = settingsOf(member, members);
  const { tools, tls, name, data, wal } = member;
  const flags = [
    ...Object.entries({ ...general, ...client }),
    ...Object.entries(peer).map(([flag, value]) => [`peer-${flag}`, value]),
  ];
  const variables = (quote: string) =>
    flags.map(([flag, value]) => `ETCD_${flag.toUpperCase().replaceAll("-", "_")}=${quote}${value}${quote}\n`).join("");
  const operator = tls.admin
    ? `ETCDCTL_CACERT=${tls.ca.certificate}\nETCDCTL_CERT=${tls.admin.certificate}\nETCDCTL_KEY=${tls.admin.key}\n`
    : "";
  const path = `/etc/systemd/system/${unitOf(layout)}`;
  const unit = (...lines: readonly string[]) =>
    `[Unit]\nDescription=etcd\n\n[Service]\nUser=${layout.user}\n${lines.join("\n")}\nRestart=always\nRestartSec=10s\n\n[Install]\nWantedBy=multi-user.target\n`;
  switch (layout.start) {
    case "environment":
      return {
        [path]: unit("Type=notify", "EnvironmentFile=/etc/etcd.env", `ExecStart=${tools}/etcd`),
        "/etc/etcd.env": variables("") + operator,
      };
    case "drop-in":
      return {
        [path]: unit("Type=notify", "Environment=ETCD_DATA_DIR=/var/lib/etcd/default", `ExecStart=${tools}/etcd $MORE`),
        [`${path}.d/site.conf`]: "[Service]\nEnvironmentFile=-/etc/etcd/etcd.conf\n",
        "/etc/etcd/etcd.conf": variables('"'),
      };
    case "config-file":
      return {
        [path]: unit("Type=notify", `ExecStart=${tools}/etcd --data-dir /ignored --config-file /etc/etcd/etcd.yml`),
        "/etc/etcd/etcd.yml": stringify(
          { ...general, "client-transport-security": client, "peer-transport-security": peer },
          { lineWidth: 0 },
        ),
      };
    case "flags": {
      const words = flags.map(([flag, value]) => (value === true ? `--${flag}` : `--${flag} ${value}`));
      return { [path]: unit("Type=notify", [`ExecStart=${tools}/etcd`, ...words].join(" \\\n  ")) };
    }
    case "docker": {
      const volumes = [tls.directory, data, ...(wal ? ["/wal"] : [])].map((each) => `-v ${each}:${each}`).join(" ");
      return {
        [path]: unit(
          "EnvironmentFile=-/etc/etcd.env",
          `ExecStartPre=-/usr/bin/docker rm -f ${name}`,
          `ExecStart=${tools}/etcd`,
          `ExecStop=/usr/bin/docker stop ${name}`,
          // With cgroup v1, a lab's systemd can miss that the unit's last process has ended.
          "TimeoutStopSec=15",
        ),
        "/etc/etcd.env": variables("") + operator,
        [`${labTools}/wrapper`]: `#!/bin/bash\n/usr/bin/docker run --env-file=/etc/etcd.env --net=host \\\n  ${volumes} \\\n  --name=${name} registry.local/etcd:lab /etcd "$@"\n`,
      };
    }
  }
}

/** Returns the script that creates the member's addresses, disks and directories, installs etcd and starts it. */
export function setUpScript(layout: Layout, member: Member, members: readonly Member[]): string {
  const { tools, data, wal, tls } = member;
  const mount = (path: string) =>
    `mkdir -p ${path}; echo 'disk ${path} tmpfs mode=755 0 0' >>/etc/fstab; mount ${path}; mkdir -m 700 ${path}/lost+found`;
  const link = (path: string, target: string) => `mkdir -p ${target}; ln -s ${target} ${path}`;
  const owned = [data, ...(wal ? ["/wal"] : [])].map((path) => `${path}/`).join(" ");
  return [
    ...member.addresses.map((each) => `ip addr replace ${each}${each.includes(":") ? "/64 nodad" : "/24"} dev eth0`),
    ...members.flatMap(({ names = [], addresses }) =>
      names.map((name, at) => `echo ${addresses[at]} ${name} >>/etc/hosts`),
    ),
    // The hosts inherit Debian's etcd packages from this machine.
    "rm -f /usr/bin/etcd /usr/bin/etcdctl /usr/lib/systemd/system/etcd.service",
    layout.tools === "link" && link(tools, `/opt/etcd-v${layout.etcd}`),
    `mkdir -p ${tools}; cp ${labTools}/bin/* ${tools}/`,
    layout.start === "docker" &&
      `tar -C ${labTools}/bin -c etcd | docker import - registry.local/etcd:lab; install ${labTools}/wrapper ${tools}/etcd`,
    layout.data === "mount" && mount(data),
    layout.data === "link" && `${mount("/mnt/disk")}; ${link(data, "/mnt/disk/etcd")}`,
    layout.wal === "other-disk" && mount("/wal"),
    layout.wal === "link" && link("/wal", "/mnt/fast/wal"),
    `mkdir -p ${owned}; chmod 700 ${owned}; chown ${layout.user}: ${owned} ${tls.server.key} ${tls.peer.key}`,
    `systemctl daemon-reload; systemctl enable --now --no-block ${unitOf(layout)}`,
  ]
    .filter((line) => line !== false)
    .join("\n");
}
