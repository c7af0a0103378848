// Detects requests that the API server refuses after it has authorized them: request limits, webhooks and admission policies.

import { quoteWord } from "../../core/quote";
import { recentErrorSeconds } from "../../nodes/api/checks";
import { apiComponent } from "../../nodes/api/failures";
import type { Cause } from "../cause";
import { kubectl, superAdminKubectl } from "./commands";
import { rejectionAt } from "./rejections";

export const requestsThrottled: Cause = {
  code: "requests-throttled",
  explanation: {
    meaning: "The API server refuses the control plane's requests with HTTP 429 (too many requests).",
    cause:
      "A client floods the API server, a FlowSchema sends requests to a small priority level, or `--max-requests-inflight` is too low.",
    act: "Find the priority level that rejects requests. Stop the client that fills it, or fix the FlowSchema or the limit.",
  },
  isClusterWide: true,
  find: (node) =>
    rejectionAt(node, "throttling").map(({ text }) => ({
      about: apiComponent,
      cause: "the API server refuses the control plane's requests because of its request limits",
      evidence: text,
      nextStep: `find the FlowSchema and priority level with \`${superAdminKubectl} get --raw /metrics | grep ^apiserver_flowcontrol_rejected\`; fix or delete a FlowSchema that was added, stop the client that fills the level, or raise --max-requests-inflight`,
    })),
};

export const webhookUnavailable: Cause = {
  code: "webhook-unavailable",
  explanation: {
    meaning: "Writes fail, because the API server cannot call an admission webhook whose `failurePolicy` is Fail.",
    cause:
      "The webhook's pods are down or were uninstalled, or its certificate has expired. If the webhook also covers its own pods or leases, it cannot come back.",
    act: "Save the webhook's configuration, and delete it or set `failurePolicy: Ignore`. Apply it again when the webhook's pods run.",
    avoid: "While the configuration is gone, the webhook's rules are not enforced.",
  },
  isClusterWide: true,
  find: (node) =>
    rejectionAt(node, "webhook").map(({ text, response }) => {
      const name = webhookName(text);
      const nextStep = `start the webhook's server, or ${removeWebhook(name)}`;
      // The log still has the error for a while after the fix.
      if (response === undefined)
        return {
          about: apiComponent,
          cause: `some writes failed in the last ${recentErrorSeconds} seconds, because the admission webhook ${name} could not be called`,
          evidence: text,
          nextStep: `if you have just fixed the webhook, check again in a minute; otherwise ${nextStep}`,
        };
      return {
        about: apiComponent,
        cause: `writes fail, because the admission webhook ${name} cannot be called`,
        evidence: text,
        nextStep,
      };
    }),
};

export const conversionWebhookUnavailable: Cause = {
  code: "conversion-webhook-unavailable",
  explanation: {
    meaning:
      "A custom resource cannot be read or written, because the API server cannot call the webhook that converts between its versions.",
    cause: "The operator that serves the webhook is down or was uninstalled, or its certificate has expired.",
    act: "Start the operator, or fix `spec.conversion` in the CustomResourceDefinition.",
    avoid: "Do not delete the CustomResourceDefinition: that deletes all of its objects.",
  },
  isClusterWide: true,
  find: (node) =>
    rejectionAt(node, "conversion").map(({ text }) => {
      const resource = /cacher \(([\w.-]+)\)/.exec(text)?.[1];
      const kind = /conversion webhook for (\S+, Kind=\w+)/.exec(text)?.[1];
      return {
        about: apiComponent,
        cause: `${kind ?? "a custom resource"} cannot be read, because its conversion webhook cannot be called`,
        evidence: text,
        nextStep: `start the server that \`${kubectl} get crd ${resource === undefined ? "NAME" : quoteWord(resource)} -o jsonpath='{.spec.conversion.webhook.clientConfig}'\` names, or fix its address or CA there; if the versions have the same schema, you can set spec.conversion to \`{strategy: None}\``,
      };
    }),
};

export const admissionDenied: Cause = {
  code: "admission-denied",
  explanation: {
    meaning:
      "An admission webhook or policy denies the writes of a control-plane component, such as the renewal of its lease.",
    cause: "The policy matches more objects than intended.",
    act: "Exclude the namespaces kube-system and kube-node-lease and the Node objects from the policy, or save and delete it.",
  },
  isClusterWide: true,
  find: (node) =>
    rejectionAt(node, "policy").map(({ text }) => {
      const [, policy, binding] = /ValidatingAdmissionPolicy '([^']+)'(?: with binding '([^']+)')?/.exec(text) ?? [];
      const name = policy ?? webhookName(text);
      const object =
        binding === undefined ? `validatingadmissionpolicy/${name}` : `validatingadmissionpolicybinding/${binding}`;
      return {
        about: apiComponent,
        cause: `the admission ${policy === undefined ? "webhook" : "policy"} ${name} denies the control plane's own writes`,
        evidence: text,
        nextStep: `exclude leases and Nodes from it, or ${policy === undefined ? removeWebhook(name) : `save and delete it: \`${saveAndDelete(quoteWord(object))}\``}`,
      };
    }),
};

function webhookName(text: string): string {
  return /webhook \\*"([\w.-]+)/.exec(text)?.[1] ?? "(unnamed)";
}

/** The error names only the webhook, so the command looks up the configuration that contains it. */
function removeWebhook(name: string): string {
  const columns = "'custom-columns=KIND:.kind,NAME:.metadata.name,WEBHOOKS:.webhooks[*].name'";
  const list = `${kubectl} get validatingwebhookconfigurations,mutatingwebhookconfigurations -o ${columns}`;
  const select = `awk -v name=${quoteWord(`,${name},`)} 'index("," $3 ",", name) { print $1 "/" $2 }'`;
  return `save and delete its configuration, which turns off its rules: \`found=$(${list} | ${select}) && ${saveAndDelete("$found")}\``;
}

function saveAndDelete(object: string): string {
  return `${kubectl} get ${object} -o yaml >> /root/deleted-admission.yaml && ${kubectl} delete ${object}`;
}
