// The plugin's entry point. Starts the provider's server and prints its address, as every Pulumi plugin does.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { installOperator, localOperator, takeSudoPassword } from "../adapters/operator";
import { operatorSocketVariable, remoteOperator } from "../adapters/operator-socket";
import { redirectVerboseLog } from "../adapters/verbose-log";
import { packageRoot, packageVersion } from "../core/package-root";
import { observeSite } from "../runs/kubespray/observe-site";
import { openBoshFrom } from "../runs/open/bosh";
import { openDirector } from "../runs/open/director";
import { openNodes } from "../runs/open/nodes";
import { runOf } from "../runs/record/recorder";
import { socketScheme } from "../wire/private-listener";
import { runTokenVariable } from "../wire/run-token";
import { boshDeploymentResource } from "./bosh/deployment";
import { foundationResource } from "./bosh/foundation";
import { Masters } from "./bosh/masters";
import { boshResurrectionResource } from "./bosh/resurrection";
import { controlPlaneResource } from "./control-plane";
import { SharedNodes } from "./control-plane/shared-nodes";
import { EngineLog } from "./engine-log";
import { exitWithEngine } from "./exit-with-engine";
import { recoveryInventoryResource } from "./kubespray/inventory";
import { nodeServiceResource } from "./node-service";
import { updateRecorder } from "./record-update";
import { removedBackupResource } from "./removed-backup";
import { serveProvider } from "./server";
import { staticPodResource } from "./static-pod";

async function main(): Promise<void> {
  const password = takeSudoPassword(process.env);
  exitWithEngine();
  // The engine passes its address as the last argument, and sends it again in its Handshake call.
  const engineAddress = process.argv.at(-1);
  // Only quorate's embedded engine has a Unix socket as its address.
  const isEmbedded = engineAddress?.startsWith(socketScheme) === true;
  const nodes = new SharedNodes(openNodes, isEmbedded);
  const masters = new Masters();
  const types = [
    masters.controlPlane(controlPlaneResource(nodes.open)),
    staticPodResource(nodes.open),
    nodeServiceResource(nodes.open),
    recoveryInventoryResource(observeSite),
    removedBackupResource,
    boshDeploymentResource(openBoshFrom(openDirector), masters),
    boshResurrectionResource(openDirector),
    foundationResource(openDirector),
  ];
  const engineLog = new EngineLog(engineAddress, process.env[runTokenVariable]);
  // The Pulumi CLI hides a provider's standard error, so send the verbose log through the engine instead. Quorate's embedded engine
  // does not need this, because it forwards standard error.
  if (!isEmbedded) redirectVerboseLog((line) => engineLog.log("", "info", line));
  const operator = localOperator({ password });
  const operatorSocket = process.env[operatorSocketVariable];
  installOperator(operatorSocket === undefined ? operator : remoteOperator(operatorSocket, operator));
  const options = {
    ...(!isEmbedded && { recordUpdate: updateRecorder(engineLog, process.cwd(), process.env) }),
    version: packageVersion(),
    readSchema: () => readFileSync(join(packageRoot, "schemas/pulumi-package.json"), "utf8"),
    types,
    engineLog,
    run: runOf(process.env),
    close: () => nodes.close(),
  };
  process.stdout.write(`${await serveProvider(options, engineAddress, process.env)}\n`);
}

void main();
