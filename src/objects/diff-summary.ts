// Groups the changes of a diff by kind and namespace, with volumes and nodes first.

import type { ObjectChange } from "./diff";
import { keyText, typeName } from "./identify";

export interface ChangeGroup {
  readonly kind: string;
  readonly namespace: string;
  /** True for volumes and nodes. They stand for something outside etcd, which a restore does not change. */
  readonly isInfrastructure: boolean;
  /** The names of the objects, by change. */
  readonly names: Readonly<Record<ObjectChange["change"], readonly string[]>>;
}

const infrastructure = ["PersistentVolume", "PersistentVolumeClaim", "VolumeAttachment", "Node"];
const firstKinds = [...infrastructure, "Namespace", "CustomResourceDefinition"];

export function groupChanges(changes: readonly ObjectChange[]): readonly ChangeGroup[] {
  const groups = new Map<string, ChangeGroup & { names: Record<ObjectChange["change"], string[]> }>();
  for (const { change, key, object } of changes) {
    const kind = object === undefined ? "(etcd key)" : typeName(object);
    const namespace = object?.namespace ?? "";
    const id = `${kind}/${namespace}`;
    const group = groups.get(id) ?? {
      kind,
      namespace,
      isInfrastructure: infrastructure.includes(kind),
      names: { removed: [], added: [], recreated: [], changed: [] },
    };
    group.names[change].push(object?.name ?? keyText(key));
    groups.set(id, group);
  }
  const rank = ({ kind }: ChangeGroup): number => (firstKinds.includes(kind) ? firstKinds.indexOf(kind) : Infinity);
  const compare = <T>(a: T, b: T): number => Number(a > b) - Number(a < b);
  return [...groups.values()].sort(
    (a, b) => compare(rank(a), rank(b)) || compare(a.namespace, b.namespace) || compare(a.kind, b.kind),
  );
}
