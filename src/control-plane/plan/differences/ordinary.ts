// The table of ordinary settings, which `up` reverts without consent. It lists exact names, and the safe direction where that matters.
// Every other setting asks: a number or a harmless name says nothing about what depends on it.

import type { PropertyChange } from "../../../core/property-diff";
import { quantityOf } from "../../../nodes/plan/canonical-pod";
import { settingName, valuesOf } from "./setting";

/** Checks whether going from the live to the declared value is safe. A missing value is empty. */
type Direction = (live: string, declared: string) => boolean;

/** A name also stands for the keys below it. */
type Settings = Readonly<Record<string, Direction>>;

const either: Direction = () => true;
const putBack: Direction = (live) => live === "";
const remove: Direction = (_live, declared) => declared === "";
const turnOff: Direction = (live, declared) => declared === "false" || (live === "true" && declared === "");
const turnOn: Direction = (live, declared) => declared === "true" || (live === "false" && declared === "");
const raise: Direction = (live, declared) => live !== "" && quantityOf(declared) >= quantityOf(live);
const authorize: Direction = (live, declared) =>
  (live === "" || live.includes("AlwaysAllow")) && declared !== "" && !declared.includes("AlwaysAllow");
const closePort: Direction = (_live, declared) => declared === "0";

function each(direction: Direction, ...names: readonly string[]): Settings {
  return Object.fromEntries(names.map((name) => [name, direction]));
}

const logFlags = each(either, "--v", "-v", "--vmodule", "--log-level", "--logging-format", "--log-flush-frequency");

const pod: Settings = {
  ...each(either, "metadata.labels", "spec.priority", "spec.terminationGracePeriodSeconds"),
  // An added annotation may be an AppArmor or seccomp profile.
  "metadata.annotations": putBack,
  "metadata.annotations.kubectl.kubernetes.io/restartedAt": either,
  ...each(either, ...["livenessProbe", "readinessProbe", "startupProbe"].map((probe) => `spec.containers.${probe}`)),
  "spec.containers.resources.limits.memory": (live, declared) => remove(live, declared) || raise(live, declared),
};

const unit = each(
  either,
  ...["Unit.Description", "Unit.Documentation", "Service.RestartSec"],
  ...["Service.LogRateLimitBurst", "Service.LogRateLimitIntervalSec"],
);

const server: Settings = {
  ...each(turnOff, "--profiling", "--contention-profiling"),
  ...each(putBack, "--tls-cipher-suites", "--tls-min-version"),
};

const leaderElected: Settings = {
  ...server,
  "--leader-elect": either,
  ...each(putBack, "--authentication-kubeconfig", "--authorization-kubeconfig"),
};

/** A mistake in one of these either stops its reader, which `up` sees and takes back, or leaves the pods working. */
const harmlessOnNodes: Settings = {
  ...logFlags,
  ...unit,
  // kubespray puts this variable on the command line, so it can hold any flag.
  KUBE_LOG_LEVEL: (...values) => values.every((value) => /^--v=\d+$/.test(value)),
  ...each(either, "logging", "containerLogMaxFiles", "containerLogMaxSize", "eventBurst", "eventRecordQPS"),
  // The kubelet ends the pods above a lower limit, and exits with a negative one.
  ...each((live, declared) => raise(live, declared) || Number(declared) < 0, "maxPods", "--max-pods"),
  ...each(either, "debug", "oom_score", "log-level", "crio.runtime.log_filter", "crio.runtime.log_level"),
};

/** Component -> its ordinary settings, besides the log flags and the fields of its Pod or unit. */
export const ordinarySettings: Readonly<Record<string, Settings>> = {
  "kube-apiserver": {
    ...server,
    "--anonymous-auth": turnOff,
    "--allow-privileged": (_live, declared) => declared === "false",
    "--service-account-lookup": turnOn,
    "--authorization-mode": authorize,
    "--disable-admission-plugins": remove,
    // In an audit policy. A higher level would log the values of Secrets.
    "rules.level": (live, declared) => live === "None" && declared === "Metadata",
    ...each(putBack, "--enable-admission-plugins", "--encryption-provider-config", "--kubelet-certificate-authority"),
    ...each(putBack, "--audit-policy-file", "--audit-log-path", "--audit-webhook-config-file"),
    ...each(putBack, "--audit-log-maxage", "--audit-log-maxbackup", "--audit-log-maxsize"),
  },
  "kube-controller-manager": {
    ...leaderElected,
    "--use-service-account-credentials": (_live, declared) => declared === "true",
  },
  "kube-scheduler": leaderElected,
  etcd: {
    ...each((_live, declared) => declared === "true", "--client-cert-auth", "--peer-client-cert-auth"),
    ...each(putBack, "--cipher-suites", "--tls-min-version"),
  },
  kubelet: {
    ...harmlessOnNodes,
    ...each(turnOff, "enableProfilingHandler", "authentication.anonymous.enabled"),
    "--anonymous-auth": (_live, declared) => declared === "false",
    "authentication.webhook.enabled": turnOn,
    "authorization.mode": (live, declared) => live === "AlwaysAllow" && declared !== live,
    "--authorization-mode": authorize,
    ...each((_live, declared) => declared === "true", "protectKernelDefaults", "--protect-kernel-defaults"),
    ...each(closePort, "readOnlyPort", "--read-only-port"),
    ...each(putBack, "tlsCipherSuites", "tlsMinVersion"),
  },
  runtime: harmlessOnNodes,
};

const limits = ["spec.containers.resources"];
const clientFlags = ["--kube-api-qps", "--kube-api-burst"];
const leaseFlags = ["lease-duration", "renew-deadline", "retry-period"].map((name) => `--leader-elect-${name}`);

/** These touch neither access nor data, but may have been tuned for a reason. They are ordinary if a peer works with the declared value. */
const tuningSettings: Readonly<Record<string, readonly string[]>> = {
  "kube-apiserver": [
    ...limits,
    ...["--request-timeout", "--min-request-timeout", "--max-requests-inflight", "--max-mutating-requests-inflight"],
    ...["--goaway-chance", "--shutdown-delay-duration", "--kubelet-timeout", "--kubelet-preferred-address-types"],
  ],
  "kube-controller-manager": [...limits, ...clientFlags, ...leaseFlags],
  "kube-scheduler": [...limits, ...clientFlags, ...leaseFlags, "parallelism"],
  etcd: [...limits, "--heartbeat-interval", "--election-timeout", "--snapshot-count", "--metrics"],
  kubelet: ["kubeAPIQPS", "kubeAPIBurst", "serializeImagePulls", "syncFrequency", "nodeStatusUpdateFrequency"],
};

/** The API server does not start with both, so a flag is not put back beside the file that has replaced it. */
const replacedBy: Readonly<Record<string, string>> = {
  "--authorization-mode": "--authorization-config",
  "--anonymous-auth": "--authentication-config",
};

function covers(name: string, change: PropertyChange): boolean {
  return `${settingName(change)}.`.startsWith(`${name}.`);
}

function isListed(settings: Settings, change: PropertyChange): boolean {
  return Object.entries(settings).some(([name, isSafe]) => covers(name, change) && isSafe(...valuesOf(change)));
}

/** `others` are the changes of the same manifest that stay. */
export function isOrdinary(component: string, change: PropertyChange, others: readonly PropertyChange[] = []): boolean {
  const replacement = replacedBy[settingName(change)];
  if (replacement !== undefined && others.some(({ flag, observed }) => flag === replacement && observed)) return false;
  return isListed({ ...logFlags, ...pod, ...unit, ...ordinarySettings[component] }, change);
}

export function isTuning(component: string, change: PropertyChange): boolean {
  return tuningSettings[component]?.some((name) => covers(name, change)) === true;
}

/** Checks whether an edit of the kubelet's or the runtime's settings needs no test by the owner. */
export function isHarmlessEdit(change: PropertyChange): boolean {
  return isListed({ ...harmlessOnNodes, enableProfilingHandler: either }, change);
}
