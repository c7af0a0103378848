// Observes the live hosts of a kubespray site, using the connection settings from its inventory. Read-only.

import type { Finding } from "../../core/finding";
import { controlPlaneOfSite, type SiteAccess } from "../../kubespray/derive/observed-control-plane";
import { assessObservedSite, type ObservedSite } from "../../kubespray/derive/observed-site";
import type { Site } from "../../kubespray/inventory";
import type { KubesprayTree } from "../../kubespray/recovery";
import { observeNodes } from "../open/real-nodes";

export type ObserveSite = (
  site: Site,
  tree: KubesprayTree,
  access: SiteAccess & {
    /** The etcd cluster tokens that an earlier recovery may have used for a restore. Default: none. */
    readonly restoreTokens?: readonly string[];
  },
) => Promise<ObservedSite & { readonly notes: readonly Finding[] }>;

/**
 * Probes every etcd and control plane host once, in parallel.
 * @throws RecoveryError "input" if the inventory does not specify how to connect to a host.
 */
export const observeSite: ObserveSite = async (site, tree, access) => {
  const seen = controlPlaneOfSite(site, tree, access);
  const observations = await observeNodes(seen.controlPlane);
  return { ...assessObservedSite(seen, observations, access.restoreTokens), notes: seen.notes };
};
