// Traces a program's deciding error to one of its settings: by a flag or a value that the error quotes, or by the error's subject.

import { quoteWord } from "../../core/quote";
import type { Cause } from "../cause";
import { errorText } from "../log-search";
import type { NodeFacts, ServerFacts } from "../node-facts";
import { decidingErrorsOf } from "./deciding-errors";

type Subjects = readonly (readonly [error: RegExp, settings: string])[];

/** Sources: apiserver pkg/server/options, client-go tools/leaderelection, kubernetes cmd/kube-apiserver and pkg/controller/nodeipam. */
const serverSubjects: Subjects = [
  [/service (cluster )?IP (range|family)|serviceCIDR/i, "--service-cluster-ip-range"],
  [/node ?port range/i, "--service-node-port-range"],
  [/mask size|subnet mask|CIDR (size|mask)/i, "--cluster-cidr and --node-cidr-mask-size"],
  [/ClusterCIDRs|cluster CIDR/i, "--cluster-cidr"],
  [/cloud provider/i, "--cloud-provider"],
  [/known controllers/, "--controllers"],
  [/leaseDuration|renewDeadline|retryPeriod|resource lock|lock type/i, "the --leader-elect-* flags"],
  [/suitable network address|default routes/, "--advertise-address (without it, the node needs a default route)"],
  [/cipher suite|tls version|min version/i, "the flags for TLS versions and cipher suites"],
  [/emulat(ion|ed) version/i, "--emulated-version"],
  [/storage backend|storage media type/i, "--storage-backend and --storage-media-type"],
  [/runtime-config|group version \S+ that has not been registered/, "--runtime-config"],
  [/CompactionRetention/, "--auto-compaction-retention"],
  [/peerURLs/, "--initial-cluster"],
  [/no configuration has been provided/, "--kubeconfig (or the kubeconfig in its configuration file)"],
];

/** Sources: kubernetes cmd/kubelet/app/server.go and auth.go, pkg/kubelet/cm, pkg/kubelet/eviction, pkg/credentialprovider/plugin. */
const kubeletSubjects: Subjects = [
  [/grace period must/i, "evictionSoft and evictionSoftGracePeriod"],
  [/eviction (signal|threshold)|eviction percentage/i, "evictionHard and evictionSoft"],
  [/reserved-cpus|reservedSystemCPUs|static policy requires/i, "reservedSystemCPUs, systemReserved and kubeReserved"],
  [
    /cannot reserve|has a reservation of|resource quantity|parse quantity|reserved memory|memory reservation/i,
    "systemReserved, kubeReserved and reservedMemory",
  ],
  [
    /cgroup is not configured properly|Failed to enforce \w+ Reserved Cgroup/i,
    "systemReservedCgroup, kubeReservedCgroup and enforceNodeAllocatable",
  ],
  [/cgroup-root|system container cannot be root/i, "cgroupRoot and systemCgroups"],
  [/topology manager|unknown policy/i, "cpuManagerPolicy, memoryManagerPolicy and topologyManagerPolicy"],
  [/credential provider|plugin binary/i, "--image-credential-provider-config and --image-credential-provider-bin-dir"],
  [/authorization mode|webhook (authentication|authorization)/, "authentication and authorization"],
  [/cipher suite|tls version/i, "tlsCipherSuites and tlsMinVersion"],
  [/initialize logging/, "logging"],
  [/sysctl.*(not known to be namespaced|not allowlisted)|invalid sysctl/i, "allowedUnsafeSysctls"],
  [/Image\w*GC|(High|Low)ThresholdPercent/, "imageGCHighThresholdPercent and imageGCLowThresholdPercent"],
  [/container log (max|manager)|MaxFiles/i, "containerLogMaxSize and containerLogMaxFiles"],
  [/cannot assign requested address/, "address and healthzBindAddress"],
  [/cloud provider/i, "--cloud-provider"],
];

/** Sources: containerd cmd/containerd/server and internal/cri. */
const containerdSubjects: Subjects = [
  [/snapshotter (not loaded|\S+ (was )?not found)|failed to find snapshotter/i, "snapshotter"],
  [/stream(ing)? server|streaming config/i, "stream_server_address and stream_server_port"],
  [/required plugin/, "required_plugins and disabled_plugins"],
  [/root and state|(root|state) must be specified/, "root and state"],
  [/\bNRI\b/, "the NRI plugin's settings"],
  [/listener for (metrics|debug|TCP)/i, "the address of the metrics, debug or TCP endpoint"],
  [/seccomp is not supported|seccomp profile/i, "the seccomp settings"],
  [/runtime options|OCI runtime for sandbox/, "the options of the default runtime"],
];

export const settingRejected: Cause = {
  code: "setting-rejected",
  blocksStart: { shownBy: "log" },
  explanation: {
    meaning: "A program stops with an error about one of its settings.",
    cause: "The value is out of range, conflicts with another setting, or does not fit this node or this version.",
    act: "Correct the setting that the finding names, or undo its last change.",
  },
  find: (node) =>
    decidingErrorsOf(node).flatMap(({ about, program, effect, error }) => {
      const text = errorText(error);
      const found = findSetting(node, program, text);
      if (found === undefined) return [];
      const restart = node.pod(program) === undefined ? `, then run \`systemctl restart ${quoteWord(program)}\`` : "";
      return [
        {
          about,
          cause: `${effect} because of an error about ${found.settings}: ${text}`,
          nextStep: `correct ${found.settings} in ${found.file}, or undo the last change to it${restart}`,
        },
      ];
    }),
};

/** Returns the settings that a program's error is about, if it has a known subject. */
export function settingsIn(program: string, text: string): string | undefined {
  const subjects = { kubelet: kubeletSubjects, containerd: containerdSubjects }[program] ?? serverSubjects;
  return subjects.find(([error]) => error.test(text))?.[1];
}

function findSetting(node: NodeFacts, program: string, text: string) {
  const within = (file: string, settings: string | undefined) =>
    settings === undefined ? undefined : { file, settings };
  const subject = settingsIn(program, text);
  const server = node.server(program);
  if (server !== undefined) return within(server.fileName, quotedFlags(server, text) ?? subject);
  if (program === "containerd") return within("/etc/containerd/config.toml or a file that it imports", subject);
  if (program !== "kubelet") return undefined;
  const file = `${node.clues.kubelet?.configPath || "the kubelet configuration"} or the kubelet's flags`;
  return within(file, subject ?? (flagsIn(text).join(" and ") || undefined));
}

function flagsIn(text: string): readonly string[] {
  return [...new Set(text.match(/(?<![\w-])--[a-z][\w-]*\w/g))];
}

/** Returns the flags that the error names, or else the flag whose value it quotes. */
function quotedFlags({ args }: ServerFacts, text: string): string | undefined {
  const words = new Set(text.split(/[^\w./-]+/));
  const quoted = new Set([...text.matchAll(/["']([^"']{3,})["']/g)].map(([, value]) => value));
  const set = args.flatMap((word) => {
    const [, name, value = ""] = /^--([\w-]+)=(.*)$/.exec(word) ?? [];
    return name === undefined ? [] : [{ name, values: value.split(",") }];
  });
  const byName = set.filter(({ name }) => name.includes("-") && words.has(name));
  const named = [...new Set([...flagsIn(text), ...byName.map(({ name }) => `--${name}`)])];
  if (named.length > 0) return named.join(" and ");
  // A URL or a path in an error is usually about what it points to.
  const byValue = set.filter(({ values }) =>
    values.some((value) => quoted.has(value) && !/^(\/|\w+:\/\/|true$|false$)/.test(value)),
  );
  return byValue.length === 1 ? `--${byValue[0]?.name}` : undefined;
}
