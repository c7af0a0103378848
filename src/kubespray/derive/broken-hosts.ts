// Determines which hosts are broken. Uses the operator's options or the observed state, and compares the two if both are available.

import { editDistance } from "../../core/edit-distance";
import { note } from "../../core/finding";
import type { Site } from "../inventory";
import { EffectiveVariables } from "../read/effective-variables";
import type { EtcdFacts, HostFacts, HostReplacement, RecoveryRequest, Violation } from "../recovery";

/** A component of a host (etcd or the control plane) that can fail independently. */
interface Component {
  /** The option that lists the hosts on which this component is broken. */
  readonly option: string;
  readonly healthyMessage: string;
  readonly brokenMessage: string;
  readonly isObserved: (facts: HostFacts) => boolean;
  readonly isBroken: (facts: HostFacts) => boolean;
}

const etcdComponent: Component = {
  option: "--broken-etcd",
  healthyMessage: "its etcd member is a healthy voter",
  brokenMessage: "its etcd member is not a healthy voter",
  isObserved: (facts) => facts.isReachable,
  isBroken: (facts) => !facts.isHealthyVoter,
};
const controlPlaneComponent: Component = {
  option: "--broken-control-plane",
  healthyMessage: "its static pods and kubelet are healthy",
  brokenMessage: "its static pods or kubelet are unhealthy",
  isObserved: (facts) => facts.isControlPlaneBroken !== undefined,
  isBroken: (facts) => facts.isControlPlaneBroken === true,
};

/** Returns the broken hosts of the etcd and control-plane groups, in inventory order. */
export function findBroken(
  site: Site,
  request: RecoveryRequest,
  facts: EtcdFacts | undefined,
  etcdHosts: readonly string[],
  controlPlaneHosts: readonly string[],
) {
  const replaced = request.replacements.map((replacement) => replacement.oldHost);
  const components = [
    { component: etcdComponent, group: etcdHosts, names: request.brokenEtcd },
    { component: controlPlaneComponent, group: controlPlaneHosts, names: request.brokenControlPlane },
  ].map(({ component, group, names }) => {
    const hostsWhere = (test: (entry: HostFacts) => boolean): readonly string[] =>
      (facts?.hosts ?? []).filter(test).map((entry) => entry.host);
    const observed = hostsWhere(component.isObserved);
    const observedBroken = hostsWhere(component.isBroken);
    // An earlier run of this recovery may have repaired hosts that are still listed as broken. That is not a contradiction.
    const isRetry = (request.attempt ?? 0) !== 0;
    const repaired = isRetry ? hostsWhere((entry) => component.isObserved(entry) && !component.isBroken(entry)) : [];
    const declared =
      names && group.filter((host) => (names.includes(host) || replaced.includes(host)) && !repaired.includes(host));
    return {
      broken: declared ?? group.filter((host) => observedBroken.includes(host) || replaced.includes(host)),
      unknown: [...new Set(names)]
        .filter((name) => !group.includes(name))
        .map((name) => unknownHost(site, name, component.option, group, facts)),
      contradictions:
        declared === undefined ? [] : findContradictions(component, group, declared, observed, observedBroken),
      unreachable: hostsWhere((entry) => !entry.isReachable && !component.isObserved(entry))
        .filter((host) => group.includes(host) && ![...(declared ?? []), ...replaced].includes(host))
        .map((host) => unreachableHost(host, component)),
    };
  });
  const violations = [
    ...replacementViolations(site, request.replacements, [...etcdHosts, ...controlPlaneHosts]),
    ...components.flatMap(({ unknown }) => unknown),
    ...components.flatMap(({ contradictions }) => contradictions),
    ...components.flatMap(({ unreachable }) => unreachable),
  ];
  const [etcd = [], controlPlane = []] = components.map(({ broken }) => broken);
  // With a quorum, the others remove such a member. Without one, it could keep the old cluster running next to the restored one.
  // guard: recovery-beside-live-host
  if (facts !== undefined && facts.verdict !== "healthy" && facts.verdict !== "minority-lost")
    violations.push(...facts.hosts.filter(({ host, isAlive }) => isAlive && etcd.includes(host)).map(liveHost));
  if (etcd.length === 0 && controlPlane.length === 0 && violations.length === 0) violations.push(nothingBroken(facts));
  const unobserved = facts === undefined ? [] : etcdHosts.filter((host) => !facts.hosts.some((f) => f.host === host));
  const notes = unobserved.map((host) =>
    note("host-not-observed", host, `${host} was not observed, so it counts as broken only if the options list it.`),
  );
  return { etcd, controlPlane, violations, notes };
}

function findContradictions(
  { option, healthyMessage, brokenMessage }: Component,
  group: readonly string[],
  declared: readonly string[],
  observed: readonly string[],
  observedBroken: readonly string[],
): readonly Violation[] {
  const healthy = observed.filter((host) => !observedBroken.includes(host));
  return [
    // guard: recovery-of-healthy-host
    ...declared
      .filter((host) => healthy.includes(host))
      .map((host) => ({
        code: "declared-broken-but-healthy" as const,
        message: `'${host}' is listed as broken, but ${healthyMessage}`,
        smallestChange: `remove ${host} from ${option}`,
      })),
    ...group
      .filter((host) => observed.includes(host) && !healthy.includes(host) && !declared.includes(host))
      .map((host) => ({
        code: "observed-broken-not-declared" as const,
        message: `'${host}' is not listed as broken, but ${brokenMessage}`,
        smallestChange: `add ${host} to ${option}, or omit ${option} to use the observed state`,
      })),
  ];
}

/** An unreachable host may still be running and voting. Only the operator can confirm that it is lost. */
function unreachableHost(host: string, { option }: Component): Violation {
  return {
    code: "unreachable-not-named",
    message: `'${host}' is unreachable, but may still be running and in use`,
    smallestChange: `restore access to the host or, if it is permanently lost, pass ${option} ${host}`,
  };
}

function liveHost({ host }: HostFacts): Violation {
  return {
    code: "unreachable-not-named",
    message: `'${host}' answers although ssh fails, so it is not lost, and its etcd may still be running`,
    smallestChange: `restore ssh access to ${host}, or power it off; after a reinstall, run \`quorate trust\` for its new host key`,
  };
}

function nothingBroken(facts: EtcdFacts | undefined): Violation {
  const [message, smallestChange] =
    facts === undefined
      ? [
          "no broken hosts were specified",
          "list them with --broken-etcd and --broken-control-plane, or detect them with --observe",
        ]
      : [
          "nothing to recover: all etcd members are healthy voters, and no broken control-plane node was found",
          "keep using the current inventory",
        ];
  return { code: "nothing-broken", message, smallestChange };
}

function unknownHost(
  site: Site,
  name: string,
  option: string,
  group: readonly string[],
  facts: EtcdFacts | undefined,
): Violation {
  const position = site.inventory.hosts.find((host) => host.name === name)?.position;
  const memberHost = hostOfMember(site, name, group, facts);
  if (position === undefined && memberHost !== undefined) {
    return {
      code: "unknown-host",
      message: `${option}: '${name}' is not a host, but the name of the etcd member on host '${memberHost}'`,
      smallestChange: `use the inventory host name: ${option} ${memberHost}`,
    };
  }
  const closest = closestOf(group, name, facts);
  const shown = group.length > 10 ? `${group.slice(0, 10).join(", ")} and ${group.length - 10} more` : group.join(", ");
  return {
    code: "unknown-host",
    message:
      position === undefined
        ? `${option}: host '${name}' not found in ${site.inventory.path}`
        : `${option}: host '${name}' (${position.file}:${position.line}) is in a different group`,
    smallestChange: `use one of ${shown}${closest === undefined ? "" : `; did you mean ${closest}?`}`,
    position,
  };
}

/** Finds the host of an etcd member by its observed name, its etcd_member_name, or kubespray's default numbering. */
function hostOfMember(site: Site, name: string, group: readonly string[], facts: EtcdFacts | undefined) {
  const observed = facts?.hosts.find(({ host, member }) => group.includes(host) && member?.name === name)?.host;
  if (observed !== undefined) return observed;
  const named = site.inventory.hosts.flatMap(({ name: host, variables }) => {
    const variable = variables.find((entry) => entry.name === "etcd_member_name");
    return variable === undefined ? [] : [{ host, member: variable.value }];
  });
  const configured = named.find(({ member }) => member === name)?.host;
  if (configured !== undefined) return group.includes(configured) ? configured : undefined;
  const numbered = /^etcd([1-9]\d*)$/.exec(name)?.[1];
  return named.length > 0 || numbered === undefined ? undefined : group[Number(numbered) - 1];
}

/**
 * Suggests a host for a misspelled name, if there is a single best match. Never suggests a host that is known to be healthy, because
 * the recovery stops the listed hosts and archives their data.
 */
function closestOf(group: readonly string[], name: string, facts: EtcdFacts | undefined): string | undefined {
  const [best, next] = group
    .map((host) => ({ host, distance: editDistance(host, name) }))
    .sort((a, b) => a.distance - b.distance);
  if (best === undefined || best.distance > 2 || best.distance === next?.distance) return undefined;
  const isHealthy = facts?.hosts.some(
    (entry) => entry.host === best.host && entry.isHealthyVoter && entry.isControlPlaneBroken !== true,
  );
  return isHealthy === true ? undefined : best.host;
}

function replacementViolations(site: Site, replacements: readonly HostReplacement[], members: readonly string[]) {
  const violations: Violation[] = [];
  const refuse = (message: string, smallestChange: string): void => {
    violations.push({ code: "replacement-name", message, smallestChange });
  };
  const known = new Set(site.inventory.hosts.map((host) => host.name));
  const taken = new Set<string>();
  for (const { oldHost, newHost, address } of replacements) {
    if (!members.includes(oldHost)) {
      refuse(`--replace: '${oldHost}' is not an etcd or control-plane host`, "specify a host from one of these groups");
    }
    if ((known.has(newHost) && newHost !== oldHost) || taken.has(newHost)) {
      refuse(
        `--replace: cannot replace '${oldHost}' with '${newHost}': the name is already in use`,
        "choose an unused host name",
      );
    }
    if (!/^[A-Za-z0-9](?:[A-Za-z0-9._-]*[A-Za-z0-9])?$/.test(newHost)) {
      refuse(`--replace: '${newHost}' is not a valid host name`, "use letters, digits, '-' and '.'");
    }
    if (!/^[0-9A-Fa-f:.]+$/.test(address)) {
      refuse(`--replace: '${address}' is not an IP address`, `use --replace ${oldHost}=${newHost}:ADDRESS`);
    }
    const pinned = site.variablesFiles
      .filter(({ kind, owner }) => kind === "host" && owner === newHost)
      .flatMap(({ variables = [] }) => variables)
      .find(({ name, value }) => addressNames.includes(name) && value !== address);
    if (pinned !== undefined) {
      const { file, line } = pinned.position;
      refuse(
        `--replace: ${file}:${line} sets ${pinned.name} of '${newHost}', which overrides the inventory`,
        "write the new address there, and list the host as broken instead",
      );
    }
    const filesOf = (host: string) =>
      site.variablesFiles.filter(({ kind, owner }) => kind === "host" && owner === host);
    const sealed = filesOf(oldHost).find((file) => file.variables === undefined);
    if (sealed !== undefined && filesOf(newHost).length === 0)
      refuse(
        `--replace: ${sealed.path} is vault-encrypted, so '${newHost}' cannot inherit it`,
        `copy the host_vars of ${oldHost} to ${newHost}, with the new address`,
      );
    const owner = ownerOfAddress(site, replacements, oldHost, address);
    if (owner !== undefined) {
      refuse(`--replace: ${address} is the address of ${owner}`, `specify the address of the new machine ${newHost}`);
    }
    taken.add(newHost);
  }
  return violations;
}

export const addressNames = ["ansible_host", "ansible_ssh_host", "ip", "access_ip", "ip6", "access_ip6"];

export function hasAddress(variables: EffectiveVariables, host: string, address: string): boolean {
  return host === address || addressNames.some((name) => variables.text(host, name) === address);
}

/** Returns the other host that has a replacement's address. The recovery would reset that host. */
function ownerOfAddress(
  site: Site,
  replacements: readonly HostReplacement[],
  replaced: string,
  address: string,
): string | undefined {
  const variables = new EffectiveVariables(site);
  return (
    site.inventory.hosts.find(({ name }) => name !== replaced && hasAddress(variables, name, address))?.name ??
    replacements.find((other) => other.oldHost !== replaced && other.address === address)?.newHost
  );
}
