// Marks credentials as secrets, for programs that pass them to their own resources or outputs. Quorate's resources
// do not need this, because the plugin marks their inputs.

import * as pulumi from "@pulumi/pulumi";
import type { AccessArgs, DirectorArgs } from "./generated";
import { mapInput, type UnionInput } from "./inputs";

/** Returns the director with its client secret and its CA certificate marked as secrets. */
export function secretDirector(director: DirectorArgs = {}): DirectorArgs {
  const { clientSecret, caCert, ...rest } = director;
  return {
    ...rest,
    ...(clientSecret === undefined ? {} : { clientSecret: pulumi.secret(clientSecret) }),
    ...(caCert === undefined ? {} : { caCert: pulumi.secret(caCert) }),
  };
}

/** Returns the access with its private key, its sudo password or its director's credentials marked as secrets. */
export function secretAccess(access: UnionInput<AccessArgs>): pulumi.Input<AccessArgs> {
  return mapInput<AccessArgs>(access as pulumi.Input<AccessArgs>, (given) => {
    const hasPassword = "sudoPassword" in given && given.sudoPassword !== undefined;
    const resolved = hasPassword
      ? ({ ...given, sudoPassword: pulumi.secret(given.sudoPassword) } as AccessArgs)
      : given;
    if ("privateKey" in resolved && resolved.privateKey !== undefined)
      return { ...resolved, privateKey: pulumi.secret(resolved.privateKey) };
    if (!("director" in resolved) || resolved.director === undefined) return resolved;
    return { ...resolved, director: mapInput<DirectorArgs>(resolved.director, secretDirector) };
  }) as pulumi.Input<AccessArgs>;
}
