// Detects an API server that cannot use its identity provider, its authorization webhook or its audit backend.

import type { Cause } from "../cause";
import { outsideServices } from "./outside-services";
import { rejectionAt } from "./rejections";

export const outsideServiceUnavailable: Cause = {
  code: "outside-service-unavailable",
  explanation: {
    meaning:
      "Requests fail, because the API server cannot use its OIDC provider, a webhook for authentication or authorization, or its audit backend.",
    cause: "The service is down, its address or CA is wrong, or it runs in the cluster that depends on it.",
    act: "Start the service, or correct its address or CA. `/etc/kubernetes/super-admin.conf` needs no identity provider and no authorizer.",
    avoid: "Do not remove an authorizer or the audit backend before you know what it protects.",
  },
  find: (node) =>
    rejectionAt(node, "outside").flatMap(({ text }) => {
      const service = outsideServices.find(({ error }) => error.test(text));
      const server = node.server("kube-apiserver");
      if (service === undefined || server === undefined) return [];
      const set = service.flags.filter((flag) => server.flag(flag) !== undefined);
      const settings = set.map((flag) => `--${flag}=${server.flag(flag)}`).join(" or ") || "its setting";
      return [
        {
          about: server.name,
          cause: `kube-apiserver cannot use its ${service.name}, so ${service.effect}`,
          evidence: text,
          nextStep: `make the ${service.name} work again, or correct or remove ${settings} in ${server.fileName}`,
        },
      ];
    }),
};
