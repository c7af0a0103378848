// Opens the cluster that an undelete changes: through the nodes of a stack, or through a kubeconfig on this machine.

import { openKubectlClient } from "../../adapters/api-client/kubectl";
import { realEtcdOf } from "../../backup/create/live-snapshot";
import { findStack } from "../../engine/stack";
import { listObjects } from "../../objects/undelete/list-objects";
import { dataSources } from "../../runs/backup/source";
import { openNodes } from "../../runs/open/nodes";
import { connectApi, readCluster } from "../../runs/undelete/cluster";
import type { UndeleteRequest } from "../../runs/undelete/request";
import { openWal } from "../../runs/undelete/sources";
import type { Target, Workspace } from "../../runs/undelete/workspace";
import { findSite } from "../backup/site";
import { type CommandContext, locate, requireConsent } from "../context";
import type { UndeleteOptions } from "./options";

export async function openTarget(
  context: CommandContext,
  workspace: Workspace,
  request: UndeleteRequest,
  options: UndeleteOptions,
): Promise<Target> {
  const { kubeconfig } = request;
  const site = kubeconfig === undefined ? await findSite(context, options) : undefined;
  if (options.previewOnly !== true) requireConsent(context, options, "undelete");
  const sources = dataSources(context, options, async () => site?.controlPlane);
  const hasStore = (options.store ?? site?.controlPlane.backupPolicy ?? site?.controlPlane.backups) !== undefined;
  if (site === undefined) {
    const api = workspace.own(await openKubectlClient(kubeconfig ?? "", context.env.PATH));
    const { namespaces } = request.selection;
    const objects = await listObjects(api, namespaces, (text) => workspace.notify(`warning: ${text}`));
    const connect = async () => ({ node: "cluster", api });
    return {
      about: kubeconfig ?? "",
      objects,
      options: { keys: request.keys, namespaces },
      sources,
      hasStore,
      connect,
    };
  }
  const { controlPlane } = site;
  realEtcdOf(controlPlane);
  const stack = findStack(locate(context, options));
  const nodes = workspace.own((await openNodes(controlPlane, workspace.notify)).nodes);
  const withNodes = { ...workspace, controlPlane, nodes };
  const cluster = await readCluster(withNodes, request);
  return {
    about: `${stack.name} of ${stack.project.name}`,
    objects: cluster.objects,
    options: cluster.options,
    sources,
    hasStore,
    etcd: { file: cluster.file, openWal: () => openWal(withNodes, cluster) },
    recordIn: { stack, site },
    connect: (urgentSteps) => connectApi(withNodes, cluster, request.kubeconfigs, urgentSteps),
  };
}
