// Marks a director's credentials as secrets, for programs that pass them on to resources or outputs of their own. Quorate's
// resources do not need it: the plugin marks their inputs.

import * as pulumi from "@pulumi/pulumi";
import type { AccessArgs, DirectorArgs } from "./generated";

/** Returns the director with its client secret and its CA certificate marked as secrets. */
export function secretDirector(director: DirectorArgs = {}): DirectorArgs {
  const { clientSecret, caCert, ...rest } = director;
  return {
    ...rest,
    ...(clientSecret === undefined ? {} : { clientSecret: pulumi.secret(clientSecret) }),
    ...(caCert === undefined ? {} : { caCert: pulumi.secret(caCert) }),
  };
}

/** Returns the access with the credentials of its director marked as secrets. An Output or a Promise is returned as it is. */
export function secretAccess(access: pulumi.Input<AccessArgs>): pulumi.Input<AccessArgs> {
  if (!isPlain(access) || access.kind !== "bosh") return access;
  const { director } = access;
  return director === undefined || !isPlain(director) ? access : { ...access, director: secretDirector(director) };
}

function isPlain<T>(input: pulumi.Input<T>): input is T {
  return !pulumi.Output.isInstance(input) && !(input instanceof Promise);
}
