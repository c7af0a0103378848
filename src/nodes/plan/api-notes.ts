// Reports what the API checks could not check, and what they found outside the control plane. Neither withholds the all-clear.

import { type Finding, note } from "../../core/finding";
import { quoteWord } from "../../core/quote";
import type { ApiResponse } from "../api/checks";
import { isPolicyDecision } from "../api/failures";
import { type ObservedNode, valueIn } from "../observation";

/** Returns the notes about a node's API checks. */
export function noteApi(observed: ObservedNode): readonly Finding[] {
  const { node, api, clues } = observed;
  const checks = valueIn(api);
  if (checks === undefined) return [];
  const nextStep =
    "check the cluster by hand: `kubectl get --raw '/readyz?verbose'`, `kubectl get nodes` and `kubectl get secrets -A`";
  const notChecked = (cause: string) => [note("api-not-checked", node, cause, { nextStep })];
  if ("skipped" in checks) return notChecked(`did not check that API requests work: ${checks.skipped}`);
  const { responses } = checks;
  if (!responses.some(({ kubeconfig }) => kubeconfig.endsWith("admin.conf")))
    return notChecked("did not check Secrets and writes: the node has no usable admin.conf");
  // These states are often intended, so only a diagnosis reports them.
  if (clues === undefined) return [];
  const isAdminAccepted = responses.some(({ check, status }) => check === "secrets" && status === 200);
  return responses.flatMap((response) => [
    ...(isAdminAccepted ? noteOutdatedCopy(node, response) : []),
    ...noteRefusedPod(node, response),
    ...noteUnavailableApis(node, response),
    ...noteTaints(observed, response),
  ]);
}

function noteOutdatedCopy(
  node: string,
  { check, status, outcome, kubeconfig, message }: ApiResponse,
): readonly Finding[] {
  if (check !== "kubeconfig-copy" || (status !== 401 && outcome !== "tls-failed")) return [];
  const cause = `kubectl fails with ${kubeconfig}, which has outdated credentials or an outdated CA; /etc/kubernetes/admin.conf works`;
  const nextStep = `if that user is an administrator, run \`cp --backup=numbered /etc/kubernetes/admin.conf ${quoteWord(kubeconfig)}\`, and give the file back to its owner`;
  return [note("kubeconfig-outdated", node, cause, { path: kubeconfig, evidence: message, nextStep })];
}

function noteRefusedPod(node: string, response: ApiResponse): readonly Finding[] {
  const { check, message = "" } = response;
  if (check !== "admission" || !isPolicyDecision(response)) return [];
  const reason = message.replace(/^pods "[^"]*" is forbidden: /, "").slice(0, 300);
  const nextStep = reason.includes("service account")
    ? "check that kube-controller-manager runs its serviceaccount controller (--controllers), and read its log"
    : "if your own pods get this error and should not, change or remove the policy, quota or webhook that it names";
  return [
    note("pod-creation-refused", node, `a plain Pod cannot be created in the namespace default: ${reason}`, {
      nextStep,
    }),
  ];
}

function noteUnavailableApis(node: string, { unavailable = [] }: ApiResponse): readonly Finding[] {
  return unavailable.map(({ name, service, reason }) =>
    note(
      "api-service-unavailable",
      node,
      `the APIService ${name} is not available (${reason}), so its requests and API discovery fail, and deleted namespaces stay in Terminating`,
      {
        variant: name,
        nextStep: `start the pods behind the Service ${service}; if they were uninstalled, run \`kubectl delete apiservice ${quoteWord(name)}\``,
      },
    ),
  );
}

function noteTaints({ node, host }: ObservedNode, { taints = [] }: ApiResponse): readonly Finding[] {
  const name = valueIn(host)?.kubeletNodeName ?? node;
  return taints.map((taint) =>
    taint.endsWith("/unschedulable")
      ? note("node-cordoned", node, `the Node ${name} is cordoned, so it gets no new pods`, {
          nextStep: `unless it is under maintenance, run \`kubectl uncordon ${quoteWord(name)}\``,
        })
      : note(
          "node-uninitialized",
          node,
          `the Node ${name} gets no new pods until a cloud controller manager initializes it`,
          {
            nextStep: `start the cloud controller manager; if there is none, remove --cloud-provider=external from the kubelet, and run \`kubectl taint node ${quoteWord(name)} ${quoteWord(`${taint}-`)}\``,
          },
        ),
  );
}
