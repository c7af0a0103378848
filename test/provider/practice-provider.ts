// A provider whose resources connect to a simulated director over HTTPS, with the declared credentials.

import { type ServedDirector, serveDirector } from "../../src/bosh/simulated/https-server";
import type { SimulatedDirector } from "../../src/bosh/simulated/simulated-director";
import type { JsonObject } from "../../src/core/json";
import type { ResourceType } from "../../src/provider/resource";
import { type OpenDirector, openDirectorFrom } from "../../src/runs/open/director";
import { testAuthentication, testCertificate } from "../bosh/simulated/practice-director";
import { initFailureOf, openProviderOf } from "./provider-client";

const signature = { "4dabf18193072939515e22adb298388d": "1b47061264138c4ac30d75fd1eb44270" };
export const clientSecret = "not-a-secret";

/** Serves the director, and a provider with one resource type that connects using only the declaration. */
export async function openPractice(
  director: SimulatedDirector,
  typeOf: (open: OpenDirector) => ResourceType,
  isPulumi = false,
) {
  const certificate = await testCertificate();
  const served: ServedDirector = await serveDirector(director, {
    certificate,
    authentication: testAuthentication,
    port: 0,
  });
  const sources = { variables: {}, homeDirectory: "/nonexistent", readFile: () => undefined };
  // Each poll of a task opens a TLS connection, and a recovery takes half an hour of virtual time.
  const type = typeOf(openDirectorFrom(sources, director.clock, { pollMs: 10_000 }));
  const provider = await openProviderOf([type], undefined, isPulumi);
  const access: JsonObject = {
    environment: `https://127.0.0.1:${served.port}`,
    client: "admin",
    clientSecret: { ...signature, value: clientSecret },
    caCert: { ...signature, value: certificate.certificate },
  };
  return {
    served,
    provider,
    access,
    /** Returns the details of a call that must fail because the resource exists but is unhealthy. */
    failure: async (call: Promise<unknown>) =>
      initFailureOf(
        await call.then(
          () => undefined,
          (error: unknown) => error,
        ),
      ),
    /** Returns all log messages so far as one string. */
    text: () => provider.logged.map(({ message }) => message).join("\n"),
    stopDirector: () => served.close(),
    close: async () => {
      provider.close();
      await served.close();
    },
  };
}
