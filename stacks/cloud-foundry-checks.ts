// Optional checks that a Cloud Foundry installation has recovered. They come from a real zone outage test. They check that no BOSH tasks
// are running, a second `bosh cloud-check` finds no problems, the web UIs respond, `cf login` and `cf push` work, and an app is running.

import { z } from "zod";
import { quoteWord } from "../src/core/quote";
import type { checksConfig } from "./bosh-config";

const url = z.string().regex(/^https?:\/\/[^\s'"]+$/, "must be a URL");
const name = z.string().regex(/^[A-Za-z0-9][A-Za-z0-9._-]*$/, "must contain only letters, digits, '.', '_' and '-'");

/** Selects the standard checks to run. */
export const standardChecks = z
  .strictObject({
    boshTasks: z.boolean().optional().describe("Check that the director has no running tasks."),
    cloudCheck: z.boolean().optional().describe("Check that a second cloud check finds no problems."),
    appsManager: url.optional().describe("An Apps Manager URL that must respond."),
    healthwatch: url.optional().describe("A Healthwatch URL that must respond."),
    opsManager: url.optional().describe("An Ops Manager URL that must respond."),
    service: url.optional().describe("A URL of your own service that must respond."),
    cfLogin: z
      .strictObject({ api: url.describe("The API endpoint.") })
      .optional()
      .describe("Check that `cf auth` succeeds with the credentials in CF_USERNAME and CF_PASSWORD."),
    cfPush: z
      .strictObject({
        app: name.describe("The app's name."),
        path: z.string().min(1, "must be a directory").describe("The app's directory on this machine."),
      })
      .optional()
      .describe("Check that `cf push` succeeds for this app."),
    containers: z
      .strictObject({ app: name.describe("The app's name.") })
      .optional()
      .describe("Check that all instances of this app are running."),
  })
  .describe("Standard checks to run after a repair. Only the listed checks run.");

/** Returns the configured checks, cheapest first. Each is retried for up to five minutes. */
export function cloudFoundryChecks(
  asked: z.infer<typeof standardChecks>,
  deployment: string,
): Readonly<z.infer<typeof checksConfig.acceptance>> {
  const timeoutSeconds = 300;
  const page = (check: string, address: string | undefined) =>
    address === undefined
      ? []
      : [{ name: check, command: `curl -fsS -o /dev/null --max-time 20 ${quote(address)}`, timeoutSeconds }];
  return [
    ...(asked.boshTasks === true
      ? [{ name: "bosh-tasks", command: "bosh tasks --json", expect: ['"Rows": (\\[\\]|null)'], timeoutSeconds }]
      : []),
    // The command exits with code 1 if any problems remain.
    ...(asked.cloudCheck === true
      ? [{ name: "cloud-check", command: `bosh -d ${quote(deployment)} cloud-check --report`, timeoutSeconds }]
      : []),
    ...page("service", asked.service),
    ...page("apps-manager", asked.appsManager),
    ...page("healthwatch", asked.healthwatch),
    ...page("ops-manager", asked.opsManager),
    ...(asked.cfLogin === undefined
      ? []
      : [{ name: "cf-login", command: `cf api ${quote(asked.cfLogin.api)} && cf auth`, timeoutSeconds }]),
    ...(asked.cfPush === undefined
      ? []
      : [
          {
            name: "cf-push",
            command: `cf push ${quoteWord(asked.cfPush.app)} -p ${quote(asked.cfPush.path)}`,
            timeoutSeconds,
          },
        ]),
    ...(asked.containers === undefined
      ? []
      : [
          {
            name: "containers",
            command: `cf app ${quoteWord(asked.containers.app)}`,
            expect: ["^instances: +([0-9]+)/\\1$"],
            timeoutSeconds,
          },
        ]),
  ];
}

function quote(text: string): string {
  return `'${text.replaceAll("'", "'\\''")}'`;
}
