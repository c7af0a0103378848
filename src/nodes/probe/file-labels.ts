// Parses the output of templates/nodes/parts/file-labels.hbs.

import { knownFields } from "../../core/known-fields";
import { decodeText, type ProbeRecord, valuesOf } from "../../core/probe-output";
import type { ObservedFile } from "../files/observation";

/** Returns the labels by path, which are none if SELinux is off. `lines` is the output of `stat`, without the key. */
export function parseLabels(
  records: readonly ProbeRecord[],
  lines: readonly string[],
): ReadonlyMap<string, ObservedFile["label"]> {
  const isEnforced = valuesOf(records, "selinux")[0]?.[0] === "enforcing";
  const listed = decodeText(valuesOf(records, "policy")[0]?.[0] ?? "").split("\n");
  // The lists differ in length if a file was removed meanwhile.
  const policies = listed.length === lines.length ? listed : [];
  return new Map(
    lines.map((line, index) => {
      const [, context = "", path = ""] = /^(\S*) (.*)$/s.exec(line) ?? [];
      const type = typeOf(context);
      const policy = policies[index] === "<<none>>" ? type : typeOf(policies[index] ?? "");
      return [path, { ...knownFields({ type, policy }), isEnforced }];
    }),
  );
}

/** A context is user:role:type:level. */
function typeOf(context: string): string | undefined {
  return /^\w+:\w+:([\w.]+)/.exec(context)?.[1];
}
