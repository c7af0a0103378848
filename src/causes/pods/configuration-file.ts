// Detects an invalid configuration file that a server's flag names, such as an audit policy or a kubeconfig.

import { type Advice, advice } from "../../core/advice";
import type { Cause } from "../cause";
import { restoreAdvice } from "../certificates/damaged";
import { errorText, firstMatch } from "../log-search";
import type { ServerFacts } from "../node-facts";

/**
 * The errors that do not always include the file's path, by flag. Sources: apiserver pkg/server/options, kubernetes
 * pkg/kubeapiserver/options and cmd/kube-scheduler/app/options, client-go tools/clientcmd.
 */
const errorsByFlag: Readonly<Record<string, RegExp>> = {
  "audit-policy-file": /loading audit policy file/,
  "audit-webhook-config-file": /initializing audit webhook/,
  "admission-control-config-file":
    /failed to read plugin config|(?:couldn't|could not) init(?:ialize)? admission plugin/,
  "authentication-config": /(?:load|invalid) authentication config/,
  "authorization-config": /AuthorizationConfiguration|authorization config/,
  "encryption-provider-config": /error while parsing file|encryption provider configuration|EncryptionConfiguration/,
  "egress-selector-config-file": /egress selector config/,
  "tracing-config-file": /tracing config/,
  "token-auth-file": /token file|record on line \d+/,
  config:
    /KubeSchedulerConfiguration|decoding error|yaml: |json: cannot|profiles\[\d+\]|initializing profiles|is missing in '|percentageOfNodesToScore/,
  kubeconfig: /invalid configuration: (?!.*no such file)|no configuration has been provided|context was not found/,
};

const parseErrors =
  /yaml: |json: |decod(?:e|ing)|unmarshal|pars(?:e|ing)|no kind |error loading config file|illegal base64/i;
/** These errors are about the file's absence or about a service that it names, and not about its content. */
const otherErrors = /no such file or directory|permission denied|is a directory|connection refused|deadline exceeded/;

/** Returns the flag and the error of a server that rejects the content of a file. */
export function findInvalidFile(server: ServerFacts) {
  const errors = server.ownErrors.filter((text) => !otherErrors.test(text));
  const files = server.args.flatMap((word) => {
    const [, flag, path] = /^--([\w-]+)=(\/[\w./+-]+)$/.exec(word) ?? [];
    return flag === undefined || path === undefined || /\.(crt|key|pub|pem)$/.test(path) ? [] : [{ flag, path }];
  });
  for (const { flag, path } of files) {
    const naming = errors.filter((text) => text.includes(path) && !text.includes(`${path}/`));
    const found = firstMatch(naming, parseErrors);
    if (found !== undefined && flag !== "data-dir") return { flag, path, line: found.line };
  }
  for (const { flag, path } of files) {
    const pattern = Object.hasOwn(errorsByFlag, flag) ? errorsByFlag[flag] : undefined;
    const found = pattern && firstMatch(errors, pattern);
    if (found !== undefined) return { flag, path, line: found.line };
  }
  return undefined;
}

export const configurationFileInvalid: Cause = {
  code: "configuration-file-invalid",
  blocksStart: { shownBy: "log" },
  explanation: {
    meaning: "A program exits immediately, because a configuration file that one of its flags names is invalid.",
    cause:
      "The file has a YAML error or a wrong value, is empty, or uses an `apiVersion` that this version has removed.",
    act: "Correct the file, or restore its last working version. The kubelet restarts the program within five minutes.",
    avoid:
      "Do not remove `--encryption-provider-config` or replace its keys: the stored Secrets would become unreadable.",
  },
  find: (node) =>
    node.servers.flatMap((server) => {
      const found = findInvalidFile(server);
      if (found === undefined) return [];
      const { flag, line } = found;
      const path = server.onHost(found.path) ?? found.path;
      // The parser may quote the file, and these files contain keys or tokens.
      const isSecret = /encryption|kubeconfig|token|webhook/.test(flag);
      const error = isSecret ? withoutContent(errorText(line)) : errorText(line);
      let repair: Advice = `correct that error in ${path}, or restore the file's last working version`;
      if (flag.endsWith("kubeconfig")) repair = restoreAdvice(path);
      if (flag.startsWith("encryption")) repair += "; keep its existing keys, because the stored Secrets need them";
      return [
        {
          about: server.name,
          path,
          cause: `${server.name} cannot load ${path} (--${flag}): ${error}`,
          blames: [{ file: path }, { value: found.path, isOfNode: true }],
          evidence: isSecret ? undefined : line,
          nextStep: advice`${repair}; ${server.name} is then restarted automatically`,
        },
      ];
    }),
};

function withoutContent(error: string): string {
  return error.replace(/ is missing in '.*/s, " is missing").replace(/Invalid value: .*: /s, "Invalid value: ");
}
