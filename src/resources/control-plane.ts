// The resource that programs declare a control plane with: what all nodes have is said once.

import type * as pulumi from "@pulumi/pulumi";
import * as generated from "./generated";
import type { Pod } from "./pod";

/** What a node is to a Pod that is written once for all of them. */
export interface NodeValues {
  /** The node's name in the declaration. */
  readonly name: string;
  /** What the program declares for this node: its address, its zone, ... */
  readonly values: Readonly<Record<string, string>>;
}

/** A Pod that is the same on every node, or one made for each node from its values. */
export type PodTemplate = Pod | ((node: NodeValues) => Pod);

/** Returns the Pod that a template makes for a node. */
export function podFor(template: PodTemplate, node: NodeValues): Pod {
  return typeof template === "function" ? template(node) : template;
}

/** One node of a control plane. */
export interface ControlPlaneNodeArgs extends Omit<generated.ControlPlaneNodeArgs, "staticPods" | "services"> {
  /** Values for the common Pods. Default: none. */
  readonly values?: Readonly<Record<string, string>>;
  /** Pods of this node alone, by name; one of the same name as a common Pod takes its place. */
  readonly staticPods?: Readonly<Record<string, PodTemplate>>;
  /** Services of this node alone, by name, beside the common ones. */
  readonly services?: Readonly<Record<string, pulumi.Input<generated.ServiceArgs>>>;
}

/** The intended state of a control plane. */
export interface ControlPlaneArgs extends Omit<generated.ControlPlaneArgs, "nodes"> {
  /** Node name -> the node. Names are the kubelets' node names. */
  readonly nodes: Readonly<Record<string, ControlPlaneNodeArgs>>;
  /** Pods that run on every node, by name. */
  readonly staticPods?: Readonly<Record<string, PodTemplate>>;
  /** Services that run on every node, by name. */
  readonly services?: Readonly<Record<string, pulumi.Input<generated.ServiceArgs>>>;
}

/**
 * A control plane: its nodes, static pods and services. Preview shows what broke on the live nodes; up restores it, one
 * step at a time.
 */
export class ControlPlane extends generated.ControlPlane {
  constructor(name: string, args: ControlPlaneArgs, options?: pulumi.CustomResourceOptions) {
    const { nodes, staticPods, services, ...controlPlane } = args;
    const expanded = mapEntries(nodes, (own, node) => expandNode(node, own, staticPods, services));
    super(name, { ...controlPlane, nodes: expanded as generated.ControlPlaneArgs["nodes"] }, options);
  }
}

function expandNode(
  name: string,
  own: ControlPlaneNodeArgs,
  commonPods: ControlPlaneArgs["staticPods"],
  commonServices: ControlPlaneArgs["services"],
): unknown {
  if (!isRecord(own)) return own;
  const { values = {}, staticPods, services, ...rest } = own;
  return {
    ...rest,
    staticPods: mapEntries(both(commonPods, staticPods), (template) => podFor(template, { name, values })),
    services: both(commonServices, services),
  };
}

/**
 * Both records in one. Nobody may have checked the program's types: a value that is not a record is returned as it is, so that the
 * provider refuses it. Spreading it would make an empty record, as if nothing were declared.
 */
function both<T>(common: Readonly<Record<string, T>> = {}, own: Readonly<Record<string, T>> = {}) {
  const wrong = [common, own].find((one) => !isRecord(one));
  return wrong ?? { ...common, ...own };
}

function mapEntries<T, U>(record: Readonly<Record<string, T>>, change: (value: T, key: string) => U) {
  if (!isRecord(record)) return record;
  return Object.fromEntries(Object.entries(record).map(([key, value]) => [key, change(value, key)]));
}

function isRecord(value: unknown): boolean {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}
