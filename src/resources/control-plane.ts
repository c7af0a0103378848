// The resource class that programs use to declare a control plane. Pods, services and files that all nodes share are declared once.

import * as pulumi from "@pulumi/pulumi";
import { mapValues } from "../core/json";
import * as generated from "./generated";
import { mapInput, type UnionInput, type WithInputKind } from "./inputs";
import type { Pod } from "./pod";

/** The per-node values that the template of a Pod or a file receives. */
export interface NodeValues {
  /** The node's name in the declaration. */
  readonly name: string;
  /** The values that the program declares for this node, such as its address or zone. */
  readonly values: Readonly<Record<string, string>>;
}

/** A Pod that is the same on every node, or a function that builds the Pod from each node's values. */
export type PodTemplate = Pod | ((node: NodeValues) => Pod);

/** A PodTemplate whose function may also return a promise or an Output. The function receives resolved values. */
export type PodTemplateArgs = Pod | ((node: NodeValues) => pulumi.Input<Pod>);

/** A file that is the same on every node, or a function that builds its entry from each node's resolved values. */
export type FileTemplateArgs =
  | generated.NodeFileArgs
  | WithInputKind<generated.NodeFileArgs>
  | ((node: NodeValues) => UnionInput<generated.NodeFileArgs>);

/** Returns the Pod that a template makes for a node. */
export function podFor(template: PodTemplate, node: NodeValues): Pod {
  return typeof template === "function" ? template(node) : template;
}

/** One node of a control plane. */
export interface ControlPlaneNodeArgs
  extends Omit<generated.ControlPlaneNodeArgs, "staticPods" | "services" | "files"> {
  /** Values for the common Pods and files. A Pod or file whose template reads a secret value is secret. Default: none. */
  readonly values?: pulumi.Input<Readonly<Record<string, pulumi.Input<string>>>>;
  /** Pods that run only on this node, by name. A Pod with the same name as a common Pod replaces it. */
  readonly staticPods?: pulumi.Input<Readonly<Record<string, pulumi.Input<PodTemplateArgs>>>>;
  /** Services that run only on this node, by name, in addition to the common services. */
  readonly services?: pulumi.Input<Readonly<Record<string, pulumi.Input<generated.ServiceArgs>>>>;
  /** Files of this node only, by path. A file with the same path as a common file replaces it. */
  readonly files?: pulumi.Input<Readonly<Record<string, pulumi.Input<FileTemplateArgs>>>>;
}

/** The intended state of a control plane. */
export interface ControlPlaneArgs extends Omit<generated.ControlPlaneArgs, "nodes"> {
  /** The nodes, keyed by the node name that each kubelet uses. */
  readonly nodes: pulumi.Input<Readonly<Record<string, pulumi.Input<ControlPlaneNodeArgs>>>>;
  /** Pods that run on every node, by name. */
  readonly staticPods?: pulumi.Input<Readonly<Record<string, pulumi.Input<PodTemplateArgs>>>>;
  /** Services that run on every node, by name. */
  readonly services?: pulumi.Input<Readonly<Record<string, pulumi.Input<generated.ServiceArgs>>>>;
  /** The other files that every node needs, by path. */
  readonly files?: pulumi.Input<Readonly<Record<string, pulumi.Input<FileTemplateArgs>>>>;
}

/**
 * A control plane: its nodes, static pods, services and files. `preview` shows what is broken on the live nodes, and `up` repairs it one
 * step at a time.
 */
export class ControlPlane extends generated.ControlPlane {
  constructor(name: string, args: ControlPlaneArgs, options?: pulumi.CustomResourceOptions) {
    const { nodes, staticPods, services, files, ...controlPlane } = args;
    const expanded = mapEntries<ControlPlaneNodeArgs>(nodes, (own, node) =>
      expandNode(node, own, staticPods, services, files),
    );
    // The engine sees the common pods, services and files only under each node.
    const ignoreChanges = options?.ignoreChanges?.map((path) =>
      path.replace(/^(staticPods|services|files)\b/, "nodes.*.$1"),
    );
    const inputs = { ...controlPlane, nodes: expanded as generated.ControlPlaneArgs["nodes"] };
    super(name, inputs, ignoreChanges === undefined ? options : { ...options, ignoreChanges });
    controlPlanes.push(this);
  }
}

/** The control planes that the program has declared so far. */
export const controlPlanes: ControlPlane[] = [];

type InputMap<T> = pulumi.Input<Readonly<Record<string, pulumi.Input<T>>>>;

function expandNode(
  name: string,
  own: ControlPlaneNodeArgs,
  commonPods: ControlPlaneArgs["staticPods"],
  commonServices: ControlPlaneArgs["services"],
  commonFiles: ControlPlaneArgs["files"],
): unknown {
  if (!isRecord(own)) return own;
  const { values, staticPods, services, files, ...rest } = own;
  const templates = mergeRecords<PodTemplateArgs>(commonPods, staticPods);
  return {
    ...rest,
    staticPods: mapEntries<PodTemplateArgs>(templates, (template) => render(template, name, values)),
    services: mergeRecords<generated.ServiceArgs>(commonServices, services),
    ...((commonFiles !== undefined || files !== undefined) && {
      files: mapEntries(mergeRecords<FileTemplateArgs>(commonFiles, files), (template) =>
        narrowSecret(render(template, name, values)),
      ),
    }),
  };
}

/** Moves the secrecy of a file's entry to its content. Otherwise every message would mask the file's kind, mode and readers. */
function narrowSecret(entry: unknown): unknown {
  if (entry instanceof Promise) return entry.then(narrowSecret);
  if (!pulumi.Output.isInstance<generated.ConfigurationFileArgs | undefined>(entry)) return entry;
  return pulumi.unsecret(entry).apply(async (file): Promise<unknown> => {
    if (file?.content === undefined || !(await pulumi.isSecret(entry))) return entry;
    return { ...file, content: pulumi.secret(file.content) };
  });
}

/** Calls a template with resolved values. The result is unknown while a value is unknown, and secret if the template reads a secret. */
function render(
  template: PodTemplateArgs | FileTemplateArgs,
  name: string,
  declared: ControlPlaneNodeArgs["values"],
): unknown {
  if (typeof template !== "function") return template;
  return mapInput(declared, (inputs = {}) => {
    if (!isRecord(inputs) || Object.values(inputs).every((input) => typeof input === "string"))
      return template({ name, values: inputs as NodeValues["values"] });
    return pulumi.unsecret(pulumi.output(inputs)).apply((resolved) => {
      const used: unknown[] = [];
      const values = new Proxy(resolved, {
        get: (target, key) => {
          used.push(Reflect.get(inputs, key));
          return Reflect.get(target, key);
        },
      });
      const made = template({ name, values });
      // Wait for the whole value, because the template may read a value in a callback. The result inherits the secrecy of `used`.
      return pulumi.unsecret(pulumi.output<unknown>(made)).apply(() => pulumi.all(used).apply((): unknown => made));
    });
  });
}

/**
 * Merges two maps. The program may not have been type-checked, so an argument might be something other than a map. Such a value is
 * returned unchanged, so that the provider rejects it. Spreading it would produce an empty map, as if nothing were declared.
 */
function mergeRecords<T>(commonInput: InputMap<T> | undefined, ownInput: InputMap<T> | undefined): InputMap<T> {
  return mapInput(commonInput, (common = {}) =>
    mapInput(ownInput, (own = {}) => {
      const invalid = [common, own].find((value) => !isRecord(value));
      return invalid ?? { ...common, ...own };
    }),
  ) as InputMap<T>;
}

function mapEntries<T>(input: InputMap<T>, change: (value: T, key: string) => unknown): unknown {
  return mapInput(input, (record) => {
    if (!isRecord(record)) return record;
    return mapValues(record, (entry, key) => mapInput(entry, (value) => change(value, key)));
  });
}

function isRecord(value: unknown): boolean {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}
