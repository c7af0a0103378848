// Passes the etcd login to the scripts that run etcdctl (templates/etcd/parts/tools.hbs), on standard input and never as an argument.

import { quoteWord } from "../../core/quote";
import type { EtcdDeclaration } from "../../etcd/declaration";
import { etcdLoginOf } from "../../etcd/login";
import { resolveMember } from "../../etcd/settings";
import type { LogCheck, NodeShell } from "../node-shell";
import type { RunScript } from "../script-run";

export type ScriptLink = NodeShell & { readonly run: RunScript };

/** `check` decides for the scripts that get the password. */
export function withEtcdctlLogin(
  etcd: EtcdDeclaration | undefined,
  node: string,
  link: ScriptLink,
  check: LogCheck,
): ScriptLink {
  const login = etcdLoginOf(etcd, process.env);
  const command = (etcd && resolveMember(etcd, node))?.client.command ?? [];
  // etcdctl exits if both a flag and the environment name a user.
  if (login === undefined || command.some((word) => /^--user(=|$)/.test(word))) return link;
  const environment = { QUORATE_ETCD_USER: login.user, QUORATE_ETCD_PASSWORD: login.password };
  const readsLogin = (script: string) => script.includes("$QUORATE_ETCD_PASSWORD");
  // Not exported, so that a service that the step starts does not inherit them.
  const assignments = Object.entries(environment).map(([name, value]) => `${name}=${quoteWord(value)}\n`);
  return {
    openChannel: (...args) => link.openChannel(...args),
    run: (script, secondsMax, streams, own) =>
      readsLogin(script)
        ? link.run(`${assignments.join("")}${script}`, secondsMax, streams, check)
        : link.run(script, secondsMax, streams, own),
    runSections: (request) =>
      link.runSections({
        ...request,
        sections: request.sections.map((section) =>
          readsLogin(section.text) ? { ...section, secretEnvironment: environment } : section,
        ),
      }),
  };
}
