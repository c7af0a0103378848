// Lists the causes that make API requests fail while the processes run.

import type { Cause } from "../cause";
import { kubeconfigElsewhere } from "../certificates/kubeconfig-elsewhere";
import { nameUnknown } from "../host/name-unknown";
import { portDropped } from "../host/port-dropped";
import { admissionDenied, conversionWebhookUnavailable, requestsThrottled, webhookUnavailable } from "./admission";
import { credentialsNotLoaded, credentialsRejected, kubeconfigCaWrong, permissionDenied } from "./credentials";
import { endpointCertificate, endpointUnreachable } from "./endpoint";
import { kubeletUnreachable } from "./kubelet-api";
import { nodeDeleted, nodeUnderPressure, nodeUnready } from "./node-object";
import { outsideServiceUnavailable } from "./outside-service";
import { proxyInTheWay } from "./proxy";
import { encryptionKeyMissing, etcdRequestsFail, kmsUnavailable, objectUnreadable } from "./storage";
import { requestFails } from "./unrecognised";

/** In the order of a request's path. */
export const requestCauses: readonly Cause[] = [
  kubeconfigElsewhere,
  nameUnknown,
  portDropped,
  proxyInTheWay,
  endpointUnreachable,
  endpointCertificate,
  kubeconfigCaWrong,
  credentialsNotLoaded,
  outsideServiceUnavailable,
  credentialsRejected,
  requestsThrottled,
  permissionDenied,
  webhookUnavailable,
  admissionDenied,
  conversionWebhookUnavailable,
  kmsUnavailable,
  encryptionKeyMissing,
  objectUnreadable,
  etcdRequestsFail,
  nodeDeleted,
  nodeUnready,
  nodeUnderPressure,
  kubeletUnreachable,
  requestFails,
];

/** The causes that can be the effect of another fault. Each is dropped if its component, or one that it needs, has an earlier finding. */
export const possibleEffects: readonly Cause[] = [
  endpointUnreachable,
  endpointCertificate,
  credentialsRejected,
  permissionDenied,
  etcdRequestsFail,
  nodeDeleted,
  nodeUnready,
  nodeUnderPressure,
  kubeletUnreachable,
  requestFails,
];
