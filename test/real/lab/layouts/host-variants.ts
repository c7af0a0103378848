// Changes a running lab host so that it resembles other distributions and hardened sites. Login settings apply to the account ops.

import { join } from "node:path";
import { type Built, buildCrate, installOpenssl, unpackDebian } from "../binaries";
import type { LabHost } from "../host";
import { installPrograms, type LabSkipped } from "../requirements";
import { outputOf } from "../run-process";

interface HostVariant {
  /** A directory on the host -> the files to copy into it. */
  readonly files?: Readonly<Record<string, () => Promise<Built | LabSkipped>>>;
  /** Runs as root. */
  readonly script: string;
  /** A command that succeeds as ops only if the variant is in effect. */
  readonly check: string;
}

export const sudoPassword = "it's a $udo \\ password";

const setSshd = (line: string) => `sed -i '1i ${line}' /etc/ssh/sshd_config; systemctl restart ssh`;
const loginShell = (name: string, ...packages: readonly string[]): HostVariant => ({
  files: { "/usr": () => unpackDebian(name, ...packages) },
  script: `sed -i '/^ops:/s#/bin/bash#/usr/bin/${name}#' /etc/passwd`,
  check: `printenv SHELL | grep ${name}`,
});
const openssl = (version: string): HostVariant => ({
  files: { "/opt/openssl": () => installOpenssl(version) },
  // The build looks for its configuration where it was installed, which may be below /root.
  script: `ln -sf /opt/openssl/bin/openssl /usr/bin/openssl; chmod 711 /root
    directory=$(openssl version -d | cut -d '"' -f 2); mkdir -p "$directory"; cp /opt/openssl/ssl/openssl.cnf "$directory"`,
  check: `openssl version | grep -F 'OpenSSL ${version}'`,
});

const hostVariants = {
  uutils: {
    files: { "/opt/uutils": () => buildCrate("coreutils", "0.8.0", "--features", "unix") },
    script: `for name in $(/opt/uutils/bin/coreutils --list | grep -vxE 'kill|more|hostname|uptime|coreutils'); do
        /opt/uutils/bin/coreutils ln -f /opt/uutils/bin/coreutils "/usr/bin/$name"
      done`,
    check: "timeout --version | grep uutils",
  },
  "sudo-rs": {
    files: {
      "/opt/sudo-rs": async () =>
        (await installPrograms([["/usr/include/security/pam_appl.h", "libpam0g-dev"]])) ??
        buildCrate("sudo-rs", "0.2.15", "--bin", "sudo"),
    },
    script: "install -m 4755 /opt/sudo-rs/bin/sudo /usr/bin/sudo",
    check: "sh -c 'sudo --version 2>&1' | grep sudo-rs",
  },
  rhel: {
    files: { "/usr": () => unpackDebian("gawk", "libsigsegv2", "libmpfr6") },
    script: `ln -sf bash /usr/bin/sh; ln -sf gawk /usr/bin/awk
      sed -i 's#secure_path=.*#secure_path=/sbin:/bin:/usr/sbin:/usr/bin#' /etc/sudoers`,
    check: "awk --version | grep GNU",
  },
  "openssl-1.0.2": openssl("1.0.2"),
  "openssl-3.5": openssl("3.5"),
  hardened: {
    script: `mount -o remount,noexec /tmp; mount -o remount,noexec /dev/shm
      printf 'Defaults use_pty\\nDefaults umask=0077\\n' >>/etc/sudoers
      echo 'umask 077' >>/home/ops/.bashrc
      ${setSshd("MaxSessions 2")}`,
    check: "grep ' /tmp .*noexec' /proc/mounts",
  },
  korean: {
    files: { "/opt/korean": () => unpackDebian("locales", "libc-l10n", "coreutils") },
    script: `cp -a /opt/korean/share/locale/ko /usr/share/locale/
      I18NPATH=/opt/korean/share/i18n localedef --no-archive -i ko_KR -f UTF-8 ko_KR.UTF-8
      ${setSshd("SetEnv LANG=ko_KR.UTF-8 LC_ALL=ko_KR.UTF-8")}`,
    check: "locale day | grep 요일",
  },
  "sudo-password": {
    script: `sed -i 's/NOPASSWD: //' /etc/sudoers.d/ops; chpasswd <<'END'\nops:${sudoPassword}\nEND`,
    check: "sh -c 'sudo -n timeout 1 true && exit 1; exit 0'",
  },
  tcsh: loginShell("tcsh"),
  fish: loginShell("fish", "fish-common", "libpcre2-32-0"),
  "printing-profile": {
    script: `cd /home/ops; mkdir -p .config/fish
      for file in .bashrc .tcshrc .config/fish/config.fish; do echo 'echo Authorized use only; printf Welcome' >>$file; done
      chown -R ops: .`,
    check: "$SHELL -i -c true | grep Welcome",
  },
  docker: {
    files: { "/usr": () => unpackDebian("docker.io") },
    script: `groupadd -f docker; mkdir -p /etc/docker
      echo '{"storage-driver": "vfs", "bridge": "none", "iptables": false}' >/etc/docker/daemon.json
      systemctl daemon-reload; systemctl enable --now containerd docker`,
    check: "pgrep -x dockerd",
  },
} satisfies Record<string, HostVariant>;

export type HostVariantName = keyof typeof hostVariants;

/** Applies the variants to the hosts, or returns the reason to skip. The first use of uutils builds it, which takes minutes. */
export async function applyVariants(
  hosts: readonly LabHost[],
  names: readonly HostVariantName[],
): Promise<LabSkipped | undefined> {
  for (const name of names) {
    const { files = {}, script, check }: HostVariant = hostVariants[name];
    for (const [target, build] of Object.entries(files)) {
      const built = await build();
      if (built.kind === "skipped") return built;
      for (const host of hosts)
        await outputOf("cp", ["-aT", "--remove-destination", built.directory, join(host.liveDirectory, target)]);
    }
    await Promise.all(hosts.map((host) => host.run("bash -eu", { input: script })));
    await hosts[0]?.run(check, { user: "ops" });
  }
  return undefined;
}
