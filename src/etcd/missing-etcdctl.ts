// Recognizes a member that can be observed but not repaired, because etcdctl cannot run on its node.

import type { EtcdDeclaration } from "./declaration";
import type { EtcdObservation } from "./observation";
import { podNameOf } from "./runners";
import { isQueriedDirectly } from "./settings";

export const installEtcdctlAdvice =
  "install a working etcdctl of the server's version on the node (see client.command), or start the container runtime if etcdctl is in etcd's container";

export function lacksEtcdctl(declaration: EtcdDeclaration, node: string, etcd: EtcdObservation | undefined): boolean {
  // If the member was queried with etcdctl, a fault of etcdctl is already part of its state.
  if (etcd === undefined || etcd.tools.etcdctl !== undefined || !isQueriedDirectly(declaration, node)) return false;
  // A static pod brings its own etcdctl when it starts.
  return podNameOf(declaration.runner) === undefined || etcd.service.hasProcess;
}
