// The UAA scopes that each kind of request needs. A missing scope is a 401 with code 600000, not a 403.
// Source: cloudfoundry/bosh director lib/bosh/director/permission_authorizer.rb.
import { RequestError } from "./request-error";

export interface Caller {
  readonly director: { readonly uuid: string };
  readonly scopes: readonly string[];
}

/** A permission on the director as a whole, or on a deployment, task or config that belongs to these teams. */
export type Permission =
  | "admin"
  | "read"
  /** Deployments, tasks, releases and stemcells. */
  | "list"
  /** Configs and events. */
  | "list-as-team-reader"
  | "update-configs"
  | { readonly level: "admin" | "read"; readonly teams: readonly string[] };

/** Returns the teams whose admin scope the caller has. */
export function adminTeams({ scopes }: Pick<Caller, "scopes">): readonly string[] {
  return scopes.map((scope) => /^bosh\.teams\.([^.]*)\.admin$/.exec(scope)?.[1]).filter((team) => team !== undefined);
}

export function isGranted(caller: Caller, permission: Permission): boolean {
  return acceptedScopes(caller, permission).some((scope) => caller.scopes.includes(scope));
}

/** @throws RequestError 401 if the caller lacks the permission. The message lists the accepted scopes. */
export function requireScope(caller: Caller, permission: Permission, lead = "Require one of the scopes"): void {
  if (isGranted(caller, permission)) return;
  throw new RequestError(401, 600000, `${lead}: ${acceptedScopes(caller, permission).join(", ")}`);
}

function acceptedScopes(caller: Caller, permission: Permission): readonly string[] {
  const global = (level: string) => [`bosh.${level}`, `bosh.${caller.director.uuid}.${level}`];
  const ofTeams = (teams: readonly string[], level: string) => teams.map((team) => `bosh.teams.${team}.${level}`);
  switch (permission) {
    case "admin":
      return global("admin");
    case "read":
      return [...global("admin"), ...global("read")];
    case "list":
      return [...global("admin"), ...global("read"), ...ofTeams(adminTeams(caller), "admin")];
    case "list-as-team-reader": {
      const teamScopes = caller.scopes.filter((scope) => /^bosh\.teams\.[^.]*\.(admin|read)$/.test(scope));
      return [...global("admin"), ...global("read"), ...teamScopes];
    }
    case "update-configs":
      return [...global("admin"), ...ofTeams(adminTeams(caller), "admin")];
    default: {
      const admins = [...global("admin"), ...ofTeams(permission.teams, "admin")];
      if (permission.level === "admin") return admins;
      return [...admins, ...ofTeams(permission.teams, "read"), ...global("read")];
    }
  }
}
