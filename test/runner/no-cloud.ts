// Loaded by mocha. Keeps every test, and each process that inherits its environment, away from the developer's AWS account and from the
// metadata services. A process with an environment of its own is safe too: Quorate contacts no such service unless it is told to.

import { devNull } from "node:os";

/** Nothing listens there. */
const closedPort = "http://127.0.0.1:1";

for (const name of Object.keys(process.env)) if (name.startsWith("AWS_")) delete process.env[name];
Object.assign(process.env, {
  AWS_EC2_METADATA_DISABLED: "true",
  AWS_EC2_METADATA_SERVICE_ENDPOINT: closedPort,
  AWS_ENDPOINT_URL_STS: closedPort,
  AWS_CONFIG_FILE: devNull,
  AWS_SHARED_CREDENTIALS_FILE: devNull,
});
