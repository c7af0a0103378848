// Lists the errors with which a program rejects one of its settings. `up` reverts a setting without consent only for one of these, or for
// a cause that returns a `Blame` itself. Any other error blames nothing, even if it quotes a setting: a failing disk quotes paths too.

export interface Blame {
  /** The component that has the setting. Default: the one that fails. */
  readonly of?: string;
  /** Flags or keys, of which one is wrong. A section stands for its keys. If several of them have changed, none is blamed. */
  readonly settings?: readonly string[];
  /** The rejected value, or the rejected item of a list. Without `settings`, it blames the setting that has it. */
  readonly value?: string | undefined;
  /** A file whose content is rejected. It blames that file's change, if there is only one. */
  readonly file?: string;
  /** A file that the program may not read. It blames that file's owner and mode. */
  readonly denied?: string;
  /** Set if the node lacks what the setting needs, such as a file or an image. It may have been there for months. */
  readonly isOfNode?: true;
}

type Rejection = readonly [error: RegExp, blame: (...groups: string[]) => Blame | readonly Blame[]];

/** Blames one of these settings. The pattern's first group, if it has one, is the rejected value. */
function oneOf(...settings: readonly string[]): (value?: string) => Blame {
  return (value) => ({ settings, value });
}

function onNode(...settings: readonly string[]): () => Blame {
  return () => ({ settings, isOfNode: true });
}

const missing = (value: string): Blame => ({ value, isOfNode: true });

/** Blames one of the names in a sentence of a program's validation, such as "--a and --b are mutually exclusive". Quoted words are values. */
const namedIn = (sentence: string): Blame => ({
  settings: sentence.replace(/"[^"]*"/g, "").match(/(?<![\w/])-{0,2}[a-zA-Z][\w.-]*\w/g) ?? [],
});

/** Sources: spf13/pflag, Go's flag and encoding/json, apimachinery pkg/util/validation/field, component-base featuregate and cli/flag. */
const ofAnyProgram: readonly Rejection[] = [
  [/(?:unknown flag|flag provided but not defined|flag needs an argument): (-[\w.-]+)/, (flag) => oneOf(flag)()],
  [/(?:unknown shorthand flag: '.' in|bad flag syntax:) ([^\s"]+)/, (value) => ({ value })],
  [/(?:take any arguments, got \["|unknown command "?)([^\s"]+)/, (value) => ({ value })],
  [/'([^\s']+)' is not a valid flag/, (value) => ({ value })],
  [/invalid argument ".*?" for "(?:-\w, )?(--[\w.-]+)" flag(?!: \w+ (?:set )?feature gate)/, (flag) => oneOf(flag)()],
  [/invalid (?:boolean )?value ".*?" for (?:flag )?([\w.-]+)/, (flag) => oneOf(flag)()],
  [/(?:unrecognized feature gate:|cannot set feature gate) (\w+)/, oneOf("--feature-gates")],
  [/cannot unmarshal .{1,80}? into Go struct field \w*\.([\w.]+) of type/, (key) => oneOf(key)()],
  [/(?:unknown|duplicate) field "([\w.[\]]+)"/, (key) => oneOf(key)()],
  [/([\w.[\]-]+): (?:Invalid|Unsupported|Duplicate|Required) value(?:: "([^"]+)")?/, (key, value) => oneOf(key)(value)],
  [/no kind "\w*" is registered for version/, oneOf("apiVersion", "kind")],
  [/invalid CIDR address: ([\w.:/]+)/, (value) => ({ value })],
  [/[Cc]ipher suite (\w+) not supported/, oneOf("--tls-cipher-suites")],
  [/unknown tls version/, oneOf("--tls-min-version")],
  [/unknown cloud provider|built-in cloud providers are disabled/, oneOf("--cloud-provider")],
  // "--secure-port 70000 must be between 0 and 65535", "oidc-issuer-url and oidc-client-id must be specified together"
  [
    /(?<=^|[:,["] ?)((?:(?!(?:must|should|can)\b)[\w.*`[\]()-]+ ){1,6}(?:(?:must|should|can ?)(?:not | not | )(?:be|have|use)|(?:is|are) (?:a required|required|mutually exclusive|not a valid))\b[^:"]*)/,
    namedIn,
  ],
];

/** Sources: kubernetes cmd/kube-*, pkg/kubeapiserver/options and pkg/controller/nodeipam, client-go, etcd server/embed. */
const ofServers: readonly Rejection[] = [
  [/(\w+-admission-plugins) plugin "(\w+)" is unknown/, (flag, value) => oneOf(flag)(value)],
  [/init admission plugin "(\w+)"/, oneOf("--enable-admission-plugins", "--admission-control-config-file")],
  [/authorization-mode "(\w+)" is not a valid mode/, oneOf("--authorization-mode")],
  [/"-?([\w-]+)" is not in the list of known controllers/, oneOf("--controllers")],
  [/group version (\S+) that has not been registered/, oneOf("--runtime-config")],
  [/unknown api groups /, oneOf("--runtime-config")],
  [/no configuration has been provided/, oneOf("--kubeconfig", "clientConnection")],
  [/specified --service-cluster-ip-range is too large/, oneOf("--service-cluster-ip-range")],
  [
    /is out (?:of )?the range of cluster cidr|mask size of cluster CIDR must be less|the node CIDR size is too big/i,
    oneOf("--cluster-cidr", "--node-cidr-mask-size", "--node-cidr-mask-size-ipv4", "--node-cidr-mask-size-ipv6"),
  ],
  [/unexpected TLS cipher suite/, oneOf("--cipher-suites")],
  [/expected IP in URL for binding \((\S+)\)/, (value) => ({ value })],
];

/** Sources: kubernetes cmd/kubelet/app, pkg/kubelet/{apis/config/validation,cm,eviction}, containerd internal/cri/config. */
const ofServices: readonly Rejection[] = [
  [
    /(?:invalid configuration|invalid plugin config): (?:([^:"]+)$|([^:"]*?(?:\(--|`)[^:]+))/,
    (a, b) => namedIn(a ?? b),
  ],
  [/grace period must be specified for the soft eviction/, oneOf("evictionSoft", "evictionSoftGracePeriod")],
  [/unsupported eviction signal ([\w.]+)/, oneOf("evictionHard", "evictionSoft")],
  [/invalid Node Allocatable configuration/, oneOf("kubeReserved", "systemReserved", "evictionHard")],
  [
    /static policy requires systemreserved\.cpu|reserved CPU resources for static policy/,
    oneOf("cpuManagerPolicy", "kubeReserved", "systemReserved"),
  ],
  [/differs from state checkpoint policy/, oneOf("cpuManagerPolicy", "memoryManagerPolicy")],
  [/unknown policy: "([\w-]+)"/, (value) => ({ value })],
  [/labels specified with --node-labels: \[([^\s\]]+)/, oneOf("--node-labels")],
  [/invalid disabled plugin URI "([\w.]+)"/, oneOf("disabled_plugins")],
  [/no runtime for "([\w-]+)" is configured/, (value) => ({ value })],
  [/(?:unsupported config version|config version `?\d+`? is not|to be less than or equal to)/, oneOf("version")],
  [/failed to load kubelet (?:config|dropin) file,? (?:path: )?(\/[\w./-]+).*failed to decode/i, (file) => ({ file })],
];

/** Sources: runc, containerd, kubernetes pkg/kubelet and pkg/volume/hostpath, Go's os and net. */
const ofNode: readonly Rejection[] = [
  // With the declared command, the image is the wrong one.
  [
    /exec: "([^"]+)": (?:executable file not found|stat \S+ no such file)/,
    (value) => [{ value }, oneOf("image", "command")()],
  ],
  [/(?:open|l?stat|read|fork\/exec) (\/[\w./+@-]+): (?:no such file or|is a|not a) directory/, missing],
  [/hostPath type check failed: (\/[\w./+@-]+)/, missing],
  [/(\/[\w./+@-]+)"?: permission denied/i, (denied) => [{ denied }, onNode("runAsUser")(), onNode("runAsGroup")()]],
  [/ErrImagePull|ImagePullBackOff|ErrImageNeverPull|InvalidImageName/, onNode("image", "imagePullPolicy")],
  [/failed to get sandbox image "([^"]+)"/, missing],
  [/listen tcp \[?([\da-f.:]+?)\]?:\d+: bind: cannot assign requested address/, missing],
  // A static pod is critical, so the kubelet first tries to preempt others.
  [/(?:OutOf|to reclaim resources: \[\(res: )(cpu|memory)/, (resource) => onNode(`requests.${resource}`)()],
  [/Failed to enforce \w+ Reserved Cgroup Limits on "([^"]+)"/, missing],
  [/configured to not run on a host using cgroup v1/, onNode("failCgroupV1")],
  [/running with swap on is not supported/, onNode("failSwapOn")],
];

const rejections = [...ofAnyProgram, ...ofServers, ...ofServices, ...ofNode];

/** Returns what a program's own error blames. */
export function blamesIn(error: string): readonly Blame[] {
  // klog and logrus escape the quotes of a nested error.
  const text = error.replace(/\\+"/g, '"');
  return rejections.flatMap(([pattern, blame]) => {
    const match = pattern.exec(text);
    return match === null ? [] : blame(...match.slice(1));
  });
}
