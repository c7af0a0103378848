// Names of resources: urn:pulumi:<stack>::<project>::<type, after its parents' types>::<name>.

import { invariantError } from "../core/errors";

/** Type of the resource that stands for the whole stack. */
export const stackType = "pulumi:pulumi:Stack";

export function stackUrn(stack: string, project: string): string {
  return renderUrn(stack, project, "", stackType, `${project}-${stack}`);
}

const providerPrefix = "pulumi:providers:";

export function parseUrn(urn: string) {
  const [, , qualifiedType, ...name] = urn.split("::");
  if (!urn.startsWith("urn:pulumi:") || qualifiedType === undefined || name.length === 0) {
    throw invariantError(`not a resource name: ${urn}`);
  }
  return {
    /** Types of the parents and of the resource itself, joined by `$`. */
    qualifiedType,
    type: qualifiedType.slice(qualifiedType.lastIndexOf("$") + 1),
    name: name.join("::"),
  };
}

/** Makes the URN of a resource; the stack resource's type does not become part of its children's. */
export function renderUrn(stack: string, project: string, parentUrn: string, type: string, name: string): string {
  const parentType = parentUrn === "" ? stackType : parseUrn(parentUrn).qualifiedType;
  const qualified = parentType === stackType ? type : `${parentType}$${type}`;
  return `urn:pulumi:${stack}::${project}::${qualified}::${name}`;
}

/** Is it the type of a provider, such as pulumi:providers:quorate? */
export function isProviderType(type: string): boolean {
  return type.startsWith(providerPrefix);
}

/** Is it what others hang on, a component or a provider? It has nothing live of its own, and takes part in every run. */
export function isSpine({ custom, type }: { readonly custom: boolean; readonly type: string }): boolean {
  return !custom || isProviderType(type);
}

/** The package that a provider type or a resource type belongs to. */
export function packageOf(type: string): string {
  return isProviderType(type) ? type.slice(providerPrefix.length) : (type.split(":")[0] ?? type);
}

export function providerTypeOf(packageName: string): string {
  return `${providerPrefix}${packageName}`;
}

/** A provider as resources refer to it: its URN and its id. */
export interface ProviderReference {
  readonly urn: string;
  readonly id: string;
}

export function parseReference(reference: string): ProviderReference {
  const at = reference.lastIndexOf("::");
  if (at < 0) throw invariantError(`not a provider reference: ${reference}`);
  return { urn: reference.slice(0, at), id: reference.slice(at + 2) };
}

export function renderReference(reference: ProviderReference): string {
  return `${reference.urn}::${reference.id}`;
}

/** Is it a provider that the engine made by itself? Those are not shown and not counted. */
export function isDefaultProvider(urn: string): boolean {
  const { type, name } = parseUrn(urn);
  return type.startsWith("pulumi:providers:") && /^default(_|$)/.test(name);
}

/** Does an operator mean this resource, by its URN or its name? */
export function isNamed(urn: string, target: string): boolean {
  return urn === target || parseUrn(urn).name === target;
}
