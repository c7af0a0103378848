// Names the finalizers that keep a deletion from finishing.

import { stringsAt } from "../../core/json";
import { quoteWord } from "../../core/quote";
import type { ObjectIdentity } from "../identify";
import { isTerminating } from "../undelete/document";
import { documentIn, idOf, type ObjectIndex } from "../undelete/object-index";
import { definitionIdOf } from "./definitions";
import { isCore, objectText, selectorText } from "./selection";

const namedMax = 5;
/** Kubernetes removes these by itself, when the pods or the dependents are gone. */
const builtIn = /^(foregroundDeletion|orphan|customresourcecleanup\..*|([a-z.]+\.)?kubernetes\.io\/.*)$/;

/** Describes the finalizers of an object and of its contents. Both texts are empty, or continue a sentence. */
export function blockingFinalizers(deleted: ObjectIdentity, live: ObjectIndex) {
  const isPart = (object: ObjectIdentity): boolean =>
    [idOf(object), definitionIdOf(object)].includes(idOf(deleted)) ||
    (isCore(deleted, "Namespace") && object.namespace === deleted.name);
  const held = [...live]
    .filter(([, { identity }]) => isPart(identity))
    .flatMap(([id, { identity: object }]) => {
      const document = documentIn(live, id);
      const names = document && isTerminating(document) ? stringsAt(document.json, "metadata", "finalizers") : [];
      return (names ?? []).map((name, index) => ({ object, name, index }));
    })
    .sort((a, b) => Number(builtIn.test(a.name)) - Number(builtIn.test(b.name)));
  const [first] = held;
  if (first === undefined) return { evidence: "", fix: "" };
  const named = held.slice(0, namedMax).map(({ object, name }) => `${name} of ${objectText(object)}`);
  const more = held.length > namedMax ? `, and ${held.length - namedMax} more` : "";
  const evidence = `; it waits for the finalizer ${named.join(", ")}${more}`;
  if (builtIn.test(first.name)) return { evidence, fix: "" };
  const path = `/metadata/finalizers/${first.index}`;
  const patch = JSON.stringify([
    { op: "test", path, value: first.name },
    { op: "remove", path },
  ]);
  const scope = first.object.namespace === "" ? [] : ["-n", first.object.namespace];
  const command = ["kubectl", ...scope, "patch", selectorText(first.object), "--type", "json", "-p", patch];
  const fix = `; if the controller of ${first.name} is gone, skip its clean-up with: ${command.map(quoteWord).join(" ")}`;
  return { evidence, fix };
}
