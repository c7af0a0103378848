// The base of all resource classes. As in any Pulumi SDK, each input and output is a property, and the class has `get` and `isInstance`.

import * as pulumi from "@pulumi/pulumi";

export type Constructor<Args, Made> = new (name: string, args: Args, options?: pulumi.CustomResourceOptions) => Made;

export interface ResourceClass<Args, Outputs> extends Constructor<Args, pulumi.CustomResource & Outputs> {
  /**
   * Reads the live state of a resource that another stack manages, without changing it. `id` and `args` are the resource's name and
   * arguments in that stack. The arguments are needed to locate it. The embedded engine does not support `get`; use the pulumi CLI.
   */
  get<OwnArgs, Made>(
    this: Constructor<OwnArgs, Made>,
    name: string,
    id: pulumi.Input<pulumi.ID>,
    args: OwnArgs,
    options?: pulumi.CustomResourceOptions,
  ): Made;
  /** Checks whether a value is an instance of this resource, even if another copy of this package created it. */
  isInstance<Made>(this: Constructor<never, Made>, value: unknown): value is Made;
}

/**
 * Creates the class for a resource that the plugin serves. `names` must list the resource's outputs, because the Pulumi SDK only creates
 * properties for names that are passed to the constructor.
 */
export function resourceClass<Args extends object, Outputs>(
  type: string,
  names: readonly (keyof Outputs & string)[],
): ResourceClass<Args, Outputs> {
  const token = `quorate:index:${type}`;
  const unset = Object.fromEntries(names.map((name) => [name, undefined]));
  class Declared extends pulumi.CustomResource {
    constructor(name: string, args: Args, options?: pulumi.CustomResourceOptions) {
      // Pulumi passes this option to neither a refresh nor a create, so a resource that needs it there has it as an input too.
      const ignoreChanges = options?.ignoreChanges ?? [];
      const copied = "ignoreChanges" in unset && ignoreChanges.length > 0 ? { ignoreChanges } : {};
      super(token, name, { ...unset, ...copied, ...args }, options);
    }

    static get(name: string, id: pulumi.Input<pulumi.ID>, args: Args, options?: pulumi.CustomResourceOptions) {
      return new this(name, args, { ...options, id });
    }

    static override isInstance(value: unknown): value is pulumi.CustomResource {
      return pulumi.Resource.isInstance(value) && (value as { readonly __pulumiType?: string }).__pulumiType === token;
    }
  }
  return Declared as unknown as ResourceClass<Args, Outputs>;
}
