// Makes the API server's rejection of an object safe to print, and finds the command that removes its cause.

import { objectAt, objectsAt, stringsAt, textAt } from "../../core/json";
import { oneLine } from "../../core/printable";
import { readFields } from "../../core/protobuf";
import { quoteWord } from "../../core/quote";
import { isCore } from "../plan/selection";
import type { UndeleteStep } from "../plan/undelete-plan";
import type { Document } from "./document";
import type { Send } from "./send";

const messageCharactersMax = 700;

/** A webhook's message can quote the Secret that it rejects, so the Secret's values are masked. */
export function printableMessage(message: string, step: UndeleteStep): string {
  const document = step.kind !== "reserveVolume" && isCore(step.object, "Secret") ? step.document : undefined;
  // Go prints a byte slice as a list of numbers.
  const masked = document
    ? quotationsOf(document).reduce(
        (text, quotation) => text.replaceAll(quotation, "[secret]"),
        message.replace(/\[\d+( \d+)+\]/g, "[secret]"),
      )
    : message;
  return oneLine(masked).slice(0, messageCharactersMax);
}

/** Returns the forms in which a message can contain a value or a line of it, longest first. */
function quotationsOf({ format, json }: Document): readonly string[] {
  const values =
    format === "json"
      ? Object.values(objectAt(json, "data")).map((value) => Buffer.from(String(value), "base64"))
      : (stringsAt(json, "data") ?? []).map((entry) => readFields(Buffer.from(entry, "base64"))?.get(2));
  return values
    .filter((value) => Buffer.isBuffer(value))
    .flatMap((value) => {
      const text = value.toString("utf8");
      const lines = text.split("\n").filter((line) => line.trim().length >= 8);
      return [value.toString("base64"), JSON.stringify(text).slice(1, -1), text, text.trim(), ...lines];
    })
    .filter((quotation) => quotation !== "")
    .sort((a, b) => b.length - a.length);
}

/** Returns the next step for a rejection by a webhook, a quota or a LimitRange. */
export async function fixFor(message: string, { object }: UndeleteStep, send: Send): Promise<string | undefined> {
  const webhook = /failed calling webhook "([^"]+)"/.exec(message)?.[1];
  if (webhook !== undefined) return webhookFix(webhook, send);
  const edit = (...what: readonly string[]): string =>
    `kubectl -n ${quoteWord(object.namespace)} edit ${what.map(quoteWord).join(" ")}`;
  const quota = /(?:exceeded|failed) quota: ([-a-z0-9.]+)/.exec(message)?.[1];
  if (quota !== undefined) return `relax the quota with \`${edit("resourcequota", quota)}\`, and run undelete again`;
  if (/(maximum|minimum) \S+ usage per |limit to request ratio per /.test(message))
    return `relax the limit with \`${edit("limitrange")}\`, run undelete again, and set the limit back`;
  return undefined;
}

/** Undelete never turns off an admission check by itself. */
async function webhookFix(name: string, send: Send): Promise<string | undefined> {
  const places: (readonly [object: string, index: number])[] = [];
  for (const type of ["mutatingwebhookconfiguration", "validatingwebhookconfiguration"]) {
    const { body } = await send({ method: "GET", path: `/apis/admissionregistration.k8s.io/v1/${type}s` });
    for (const configuration of objectsAt(body, "items"))
      for (const [index, webhook] of objectsAt(configuration, "webhooks").entries())
        if (webhook.name === name && webhook.failurePolicy !== "Ignore")
          places.push([`${type}/${textAt(configuration, "metadata", "name")}`, index]);
  }
  if (places.length === 0) return undefined;
  const commands = (value: string): string =>
    places
      .map(([object, index]) => {
        const patch = JSON.stringify([{ op: "replace", path: `/webhooks/${index}/failurePolicy`, value }]);
        return `kubectl patch ${quoteWord(object)} --type json -p ${quoteWord(patch)}`;
      })
      .join(" && ");
  return `let requests pass while the webhook is down with \`${commands("Ignore")}\`, run undelete again, and when the webhook runs, enforce it again with \`${commands("Fail")}\``;
}
