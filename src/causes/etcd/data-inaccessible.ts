// Detects an etcd member that is not allowed to use its data directory, usually after root restored or copied the data.

import { quoteWord } from "../../core/quote";
import type { Cause } from "../cause";
import type { NodeFacts } from "../node-facts";
import { dataDirectoryOf, isBoshJob, matchExitError, settingsFileOf } from "./member";

/** Source: etcd server/etcdserver/bootstrap.go and server/etcdmain/etcd.go. */
export const dataDenied =
  /(?:cannot access (?:data|member) directory|(?:list|listing) data dir|member\/(?:wal|snap)).*permission denied/;

export const etcdDataInaccessible: Cause = {
  code: "etcd-data-inaccessible",
  explanation: {
    meaning: "An etcd member cannot start, because it is not allowed to use its data directory.",
    cause:
      "Root restored or copied the data, and etcd runs as another user. With SELinux, the files may have the wrong label.",
    act: "Give the directory and its files to the user that runs etcd.",
    avoid: "Do not replace the member: its data is intact.",
  },
  find: (node) => {
    const error = matchExitError(node, dataDenied);
    if (error === undefined) return [];
    return [
      {
        about: "etcd",
        cause: `etcd is not allowed to use its data in ${dataDirectoryOf(node)}`,
        evidence: error.line,
        nextStep: advise(node),
      },
    ];
  },
};

function advise(node: NodeFacts): string {
  const directory = dataDirectoryOf(node);
  if (node.pod("etcd") !== undefined || !directory.startsWith("/"))
    return `give ${directory} to the user that ${settingsFileOf(node)} runs etcd as; with SELinux, also restore its labels`;
  const isBosh = isBoshJob(node);
  const owner = isBosh ? "vcap:vcap" : '"$(systemctl show -p User --value etcd):"';
  const restart = isBosh ? "/var/vcap/bosh/bin/monit restart etcd" : "systemctl restart --no-block etcd";
  return `give the data to etcd's user: \`chown -R ${owner} ${quoteWord(directory)} && ${restart}\`; with SELinux, also restore its labels`;
}
