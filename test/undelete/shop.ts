// Creates and inspects the namespace that the real tests of undelete delete and bring back.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { waitUntil } from "../real/lab/wait-until";

/** Runs kubectl in a shell, and throws if it fails. */
export type Kubectl = (command: string, input?: string) => Promise<string>;

export const password = "correct-horse-battery";
const fixture = (name: string): string => readFileSync(join(__dirname, name), "utf8");

export async function createShop(kubectl: Kubectl, name: string): Promise<void> {
  await kubectl("apply -f -", fixture("widgets.yaml"));
  await waitUntil("widgets are served", () => kubectl("get widgets.example.com"));
  await kubectl("apply --server-side --field-manager=helm -f -", fixture("shop.yaml").replaceAll("NAME", name));
  const uid = await kubectl(`-n ${name} get widget blue -o jsonpath={.metadata.uid}`);
  const ownerReferences = [{ apiVersion: "example.com/v1", kind: "Widget", name: "blue", uid, controller: true }];
  const metadata = { name: "generated", namespace: name, ownerReferences };
  await kubectl(
    "create -f -",
    JSON.stringify({ apiVersion: "v1", kind: "Secret", metadata, data: { key: "b25jZQ==" } }),
  );
  await waitForClaim(kubectl, name);
}

async function waitForClaim(kubectl: Kubectl, name: string): Promise<void> {
  const phase = () => kubectl(`-n ${name} get pvc data -o jsonpath={.status.phase}`);
  await waitUntil("the claim is bound", async () => (await phase()) === "Bound");
}

/** Returns what must be the same after an undelete, as text, so that long integers keep their digits. */
export function describeShop(kubectl: Kubectl, name: string): Promise<string> {
  const objects = `ns/${name} crd/widgets.example.com secret/db secret/generated pvc/data svc/web deploy/web widget/blue`;
  const fields = "{.kind} {.metadata.name} {.metadata.labels} {.metadata.finalizers} {.spec} {.data}";
  return kubectl(`-n ${name} get ${objects} -o jsonpath='{range .items[*]}${fields}{"\\n"}{end}'`);
}

/** Expects the objects of `before`, with the claim bound, the owner repaired, and the fields managed as they were. */
export async function expectShop(kubectl: Kubectl, name: string, before: string): Promise<void> {
  await waitForClaim(kubectl, name);
  expect(before).to.contain("9007199254740993").and.to.contain(Buffer.from(password).toString("base64"));
  expect(await describeShop(kubectl, name)).to.equal(before);
  const field = (object: string, path: string) => kubectl(`-n ${name} get ${object} -o jsonpath='{${path}}'`);
  expect(await field("secret/generated", ".metadata.ownerReferences[*].uid")).to.equal(
    await field("widget/blue", ".metadata.uid"),
  );
  expect(await field(`pv/${name}-data`, ".spec.claimRef.uid")).to.equal(await field("pvc/data", ".metadata.uid"));
  expect(await kubectl(`-n ${name} get secret,svc,deploy,pvc,widget -o json`)).not.to.contain("former-uid");
  const changed = fixture("shop.yaml").replaceAll("NAME", name).replace("app:1", "app:2").replace(password, "new");
  await kubectl("apply --server-side --field-manager=helm --dry-run=server -f -", changed);
}
