// `list-objects DATABASE LIST`: writes one line for each Kubernetes object in an etcd database, then prints the number of objects and
// the peak memory. The listing benchmark bundles this program and times it.

import { openSync } from "node:fs";
import { Appender } from "../src/etcd-data/file-bytes";
import { openSnapshot } from "../src/etcd-data/snapshot";
import { identifyObject, typeName } from "../src/objects/identify";

const [database = "", list = ""] = process.argv.slice(2);
const output = new Appender(openSync(list, "w"), 0);
const typeNames = new Map<string, string>();
let objects = 0;
for (const { key, value } of openSnapshot(database).entries()) {
  const object = identifyObject(key);
  if (object === undefined) continue;
  // Only the value has the kind of a custom resource. All objects of a resource have the same kind, so one value is enough.
  const resource = `${object.group}/${object.resource}`;
  const type = typeNames.get(resource) ?? typeName(identifyObject(key, value) ?? object);
  typeNames.set(resource, type);
  objects += 1;
  output.append(Buffer.from(`${type} ${object.namespace} ${object.name}\n`));
}
output.flush();
process.stdout.write(JSON.stringify({ objects, megabytes: process.resourceUsage().maxRSS * 0.001024 }));
