// Renders the API checks as one probe section, and parses its output.

import { finishedSection, hasTimedOut, type ProbeSections, successfulSection } from "../../core/probe-output";
import { scaleLimit } from "../../core/probe-timeout";
import { renderTemplate } from "../../core/template";
import type { ApiCheckRequest } from "../../nodes/api/checks";
import { observedNodeSchema, unknown } from "../../nodes/observation";
import { parseApiChecks } from "../../nodes/probe/api";
import type { CheckedApi } from "../sections";
import { readPart } from "./probe";
import type { SectionScript } from "./session-script";

const name = "api";

/** In seconds. A write outlasts the default timeout of a webhook, 10 s, so that its error can name the webhook. */
const timeouts = { connect: 5, read: 8, write: 13, section: 30 } as const;

export function apiSection(request: ApiCheckRequest, timeoutSeconds: number): SectionScript {
  const text = renderTemplate(`nodes/probe/${name}`, {
    withWorkers: false,
    ...request,
    connectSeconds: scaleLimit(timeouts.connect, timeoutSeconds),
    readSeconds: scaleLimit(timeouts.read, timeoutSeconds),
    writeSeconds: scaleLimit(timeouts.write, timeoutSeconds),
  });
  return { name, deadlineSeconds: scaleLimit(timeouts.section, timeoutSeconds), text };
}

/** Returns undefined if the node has nothing to check. */
export function parseApiSection(sections: ProbeSections): CheckedApi | undefined {
  const section = successfulSection(sections, name);
  const api =
    section.kind === "lost"
      ? unknown(`probe section ${name}: ${section.reason}`)
      : readPart(name, observedNodeSchema.shape.api, () => parseApiChecks(section.stdout));
  return api && { api, isTimedOut: hasTimedOut(finishedSection(sections, name)) };
}
