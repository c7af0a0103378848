// Finds the entries of the cloud configs that attach a VM to a load balancer of the IaaS.

import { isJsonList, isJsonObject, type JsonObject, objectsAt, textAt, valueAt } from "../core/json";
import { type Section, seen } from "../nodes/observation";
import { parseDirectorYaml } from "./director-yaml";

/** The names of the VM types and VM extensions that have a load balancer. */
export interface LoadBalancers {
  readonly vmTypes: readonly string[];
  readonly vmExtensions: readonly string[];
}

/** Paths in `cloud_properties`, by CPI. Source: cloudfoundry/docs-bosh content/*-cpi.md. */
const attachments = {
  aws: ["elbs", "lb_target_groups"],
  google: ["target_pool", "backend_service"],
  azure: ["load_balancer", "application_gateway"],
  openstack: ["loadbalancer_pools"],
  vsphere: ["nsx.lbs", "nsxt.lb.server_pools"],
  alicloud: ["slbs", "slb_server_group", "nlb_server_group_ids"],
};

export function findLoadBalancers(cloudConfigs: readonly string[]): Section<LoadBalancers> {
  const configs: JsonObject[] = [];
  for (const text of cloudConfigs) {
    const parsed = parseDirectorYaml(text);
    if (parsed.kind === "unknown") return parsed;
    configs.push(parsed.value);
  }
  const namesIn = (key: string) => {
    const entries = configs.flatMap((config) => objectsAt(config, key));
    // The configs of two teams can use the same name. It then counts only if both have a load balancer.
    const without = new Set(entries.filter((entry) => !hasLoadBalancer(entry)).map(({ name }) => name));
    return entries.flatMap((entry) => textAt(entry, "name") ?? []).filter((name) => !without.has(name));
  };
  return seen({ vmTypes: namesIn("vm_types"), vmExtensions: namesIn("vm_extensions") });
}

function hasLoadBalancer(entry: JsonObject): boolean {
  const paths = Object.values(attachments).flat();
  return paths.some((path) => {
    const value = valueAt(entry, "cloud_properties", ...path.split("."));
    return isJsonList(value) || isJsonObject(value) ? Object.keys(value).length > 0 : textAt(value) !== undefined;
  });
}
