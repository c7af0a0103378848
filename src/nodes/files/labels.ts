// Compares a file's SELinux type with its entry's `label`.
//
//   `label`    the type must be
//   a type     that type
//   default    the policy's
//   not set    the policy's while SELinux is enforcing, unless a site may have set the live one on purpose

import type { ObservedFile } from "./observation";

export const policyLabel = "default";

/** Container runtimes set these, and `restorecon` leaves them alone too. Source: container-selinux, customizable_types. */
const customizable = /^(container_(ro_)?file|svirt_sandbox_file)_t$/;

/** The types that a site sets to make a program work, and the types of file systems without labels. */
const deliberate =
  /^(container_|svirt_|kube|etcd_|haproxy_|keepalived_)|^(bin|cert|etc|lib|usr|var_lib|nfs|cifs|fusefs)_t$|_(exec|unit_file)_t$/;

/** Returns the `label` to capture. */
export function labelOf({ label }: ObservedFile): string | undefined {
  return label?.type !== undefined && label.type === label.policy ? policyLabel : label?.type;
}

/** Returns the type that the file must get. Undefined if its type is right or unknown. */
export function findWantedType({ label }: ObservedFile, declared: string | undefined): string | undefined {
  const { type, policy, isEnforced } = label ?? {};
  if (type === undefined || type === declared) return undefined;
  if (declared !== undefined && declared !== policyLabel)
    // A type that a file brought along from another directory need not come back.
    return type === policy && !deliberate.test(declared) ? undefined : declared;
  const isAccepted = declared === undefined ? !isEnforced || deliberate.test(type) : customizable.test(type);
  return isAccepted || type === policy ? undefined : policy;
}

/** Checks for a type that is not the policy's, and that only an entry without `label` lets pass. */
export function isDoubtful(live: ObservedFile, declared: string | undefined): boolean {
  const isRight = findWantedType(live, policyLabel) === undefined;
  return declared === undefined && live.label?.isEnforced === true && !isRight && !findWantedType(live, declared);
}

export function isLabelUnknown({ label }: ObservedFile, declared: string | undefined): boolean {
  if (label === undefined || (!label.isEnforced && declared === undefined)) return false;
  return label.type === undefined || (label.policy === undefined && (declared ?? policyLabel) === policyLabel);
}

/** Returns an entry's `label` after `capture --update`, which keeps a declared one and adopts no wrong one. */
export function updatedLabel(live: ObservedFile | undefined, declared: string | undefined): string | undefined {
  return declared ?? (live && findWantedType(live, undefined) === undefined ? labelOf(live) : undefined);
}
