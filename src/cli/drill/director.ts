// `quorate drill NAME --serve-director PORT`: serves the scenario's simulated BOSH director to the real bosh CLI, until ^C.

import { randomBytes } from "node:crypto";
import { once } from "node:events";
import * as fs from "node:fs";
import * as path from "node:path";
import { privateDirectory } from "../../adapters/private-directory";
import { systemClock } from "../../adapters/system-clock";
import { servePracticeDirector } from "../../bosh/simulated/practice";
import { quoteWord } from "../../core/quote";

/** Serves a drill's director and prints the settings for the bosh CLI. @throws RecoveryError "input" if the drill has no director. */
export async function serveDrillDirector(
  name: string,
  port: number,
  speed: number,
  seed: string | undefined,
): Promise<void> {
  const secret = randomBytes(12).toString("hex");
  const practice = await servePracticeDirector({
    scenario: name,
    port,
    authentication: { kind: "basic", client: "operator", secret },
    wall: systemClock(),
    speed,
    seed: seed ?? name,
  });
  const folder = privateDirectory();
  const file = path.join(folder.path, "ca.pem");
  fs.writeFileSync(file, practice.caCertificate);
  // Listen for signals before printing, because a caller may send one as soon as it sees the output.
  const ended = Promise.race([once(process, "SIGINT"), once(process, "SIGTERM")]);
  process.stdout.write(
    [
      `${practice.name}: ${practice.description}`,
      `to try: ${practice.toTry}`,
      "bosh ssh is not available on these instances",
      `export BOSH_ENVIRONMENT=https://127.0.0.1:${practice.served.port}`,
      `export BOSH_CA_CERT=${quoteWord(file)}`,
      "export BOSH_CLIENT=operator",
      `export BOSH_CLIENT_SECRET=${quoteWord(secret)}`,
      `export BOSH_DEPLOYMENT=${quoteWord(practice.director.world.deployments[0]?.name ?? "")}`,
      "serving; press ^C to stop",
      "",
    ].join("\n"),
  );
  try {
    await ended;
  } finally {
    await practice.served.close();
    folder.remove();
  }
}
