// Parses and matches the objects that an operator names: TYPE or TYPE/NAME, as in kubectl.

import { inputError } from "../../core/errors";
import { builtInResources, type ResourceType } from "../built-in-resources";
import { type ObjectIdentity, typeName } from "../identify";

export interface Selector {
  /** As the operator typed it. */
  readonly text: string;
  /** A kind or a plural name in lower case, with or without its group. */
  readonly type: string;
  readonly name: string | undefined;
}

export interface Selection {
  /** Empty means all namespaces. */
  readonly namespaces: readonly string[];
  /** Empty means the namespaces with everything in them. */
  readonly selectors: readonly Selector[];
  readonly excluded: readonly Selector[];
  /** The Jobs and custom resources that get their former status. */
  readonly withStatus: readonly Selector[];
}

const shortNames: ReadonlyMap<string, string> = new Map(
  Object.entries({
    cj: "cronjob",
    cm: "configmap",
    crd: "customresourcedefinition",
    crds: "customresourcedefinition",
    deploy: "deployment",
    ds: "daemonset",
    hpa: "horizontalpodautoscaler",
    ing: "ingress",
    netpol: "networkpolicy",
    namespaces: "namespace",
    ns: "namespace",
    pdb: "poddisruptionbudget",
    po: "pod",
    pv: "persistentvolume",
    pvc: "persistentvolumeclaim",
    rs: "replicaset",
    sa: "serviceaccount",
    sc: "storageclass",
    sts: "statefulset",
    svc: "service",
  }),
);

/** @throws RecoveryError "input" if a name is invalid or nothing is selected. */
export function parseSelection(
  objects: readonly string[],
  namespaces: readonly string[],
  excluded: readonly string[],
  withStatus: readonly string[] = [],
): Selection {
  if (objects.length === 0 && namespaces.length === 0)
    throw inputError("no objects are selected", { hint: "pass --namespace NAME, or objects such as deployment/web" });
  const invalid = namespaces.find((name) => !/^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/.test(name));
  if (invalid !== undefined)
    throw inputError(`${JSON.stringify(invalid)} is not a valid namespace name`, {
      hint: "use lower-case letters, digits and hyphens; repeat --namespace for several namespaces",
    });
  const selectors = objects.map(parseSelector);
  const other = selectors.find(({ type }) => type === "namespace");
  // The other namespace would come back empty.
  if (other !== undefined && namespaces.length > 0)
    throw inputError(`${other.text} cannot be used with --namespace`, {
      hint: "repeat --namespace for several namespaces",
    });
  return { namespaces, selectors, excluded: excluded.map(parseSelector), withStatus: withStatus.map(parseSelector) };
}

function parseSelector(text: string): Selector {
  const [, type, name] = /^([A-Za-z][-A-Za-z0-9.]*)(?:\/([^/\p{C}]+))?$/u.exec(text) ?? [];
  if (type === undefined)
    throw inputError(`${JSON.stringify(text)} is not a type or an object`, {
      hint: "use TYPE or TYPE/NAME, such as secrets, deployment/web or widgets.example.com/blue",
    });
  return { text, type: shortNames.get(type.toLowerCase()) ?? type.toLowerCase(), name };
}

export function matchesType({ type }: Selector, { group, resource, kind }: ResourceType): boolean {
  return [kind.toLowerCase(), resource].some((own) => type === own || type === `${own}.${group}`);
}

export function matches(selector: Selector, object: ObjectIdentity): boolean {
  return (selector.name === undefined || selector.name === object.name) && matchesType(selector, object);
}

export function keepsStatus({ withStatus }: Selection, object: ObjectIdentity): boolean {
  return withStatus.some((selector) => matches(selector, object));
}

export function isBuiltInType(selector: Selector): boolean {
  return [...builtInResources.values()].some((type) => matchesType(selector, type));
}

/** Returns an object's name for output, such as "Secret shop/db". The result is not yet safe for a terminal. */
export function objectText(object: ObjectIdentity): string {
  return `${typeName(object)} ${object.namespace === "" ? "" : `${object.namespace}/`}${object.name}`;
}

/** Returns the selector that names an object. */
export function selectorText(object: ObjectIdentity): string {
  return `${typeName(object).toLowerCase()}/${object.name}`;
}

/** Checks whether an object is of one of these kinds of the core group. */
export function isCore(object: ObjectIdentity, ...kinds: readonly string[]): boolean {
  return object.group === "" && kinds.includes(object.kind);
}

export function isDefinition({ group, kind }: ObjectIdentity): boolean {
  return group === "apiextensions.k8s.io" && kind === "CustomResourceDefinition";
}
