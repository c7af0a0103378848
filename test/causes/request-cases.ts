// The minimal evidence for each API request cause.

import type { ApiResults } from "../../src/nodes/api/checks";
import { nowSeconds } from "../builders";
import { type ApiChanges, api, failed, leaseOfAge, logLine, webhookError } from "../nodes/api-builders";
import type { CauseCases } from "./builders";

const shown = (changes: ApiChanges, errors: ApiResults["errors"] = [], mentions?: RegExp) => ({
  change: { api: api(changes, errors) },
  mentions,
});

export const requestCases: CauseCases = {
  "endpoint-unreachable": shown(
    {
      endpoint: {
        outcome: "not-connected",
        message: "Failed to connect to 10.0.0.100 port 6443 after 3071 ms: Couldn't connect to server",
      },
    },
    [],
    /10\.0\.0\.100:6443/,
  ),
  "endpoint-certificate": shown({
    endpoint: { outcome: "tls-failed", message: "SSL certificate problem: self-signed certificate" },
  }),
  "credentials-not-loaded": shown(
    { "kube-scheduler-lease": { kubeconfigChangedAtSeconds: nowSeconds - 20 } },
    [logLine("kube-scheduler", "error retrieving resource lock kube-system/kube-scheduler: Unauthorized")],
    /scheduler\.conf/,
  ),
  "kubeconfig-ca-wrong": shown(
    {
      "kube-scheduler-lease": {
        outcome: "tls-failed",
        message: "SSL certificate problem: unable to get local issuer certificate",
      },
    },
    [],
    /scheduler\.conf/,
  ),
  "proxy-in-the-way": shown(
    { "kube-scheduler-lease": leaseOfAge(300) },
    [20, 2].map((age) =>
      logLine(
        "kube-scheduler",
        'Get "https://10.0.0.10:6443/apis": proxyconnect tcp: dial tcp 127.0.0.1:3128: connect: connection refused',
        age,
      ),
    ),
  ),
  "credentials-rejected": shown({ "kube-scheduler-lease": failed(401, "Unauthorized") }, [], /kube-scheduler/),
  "requests-throttled": shown({ "kubelet-lease": failed(429, "Too many requests, please try again later.") }),
  "permission-denied": shown({
    "kube-scheduler-lease": failed(
      403,
      'leases.coordination.k8s.io "kube-scheduler" is forbidden: User "system:kube-scheduler" cannot get resource "leases" in API group "coordination.k8s.io" in the namespace "kube-system"',
    ),
  }),
  "webhook-unavailable": shown({ admission: failed(500, webhookError) }, [], /validate\.policy\.test/),
  "admission-denied": shown(
    { "kube-scheduler-lease": leaseOfAge(300) },
    [20, 2].map((age) =>
      logLine(
        "kube-scheduler",
        "Failed to update lock: leases.coordination.k8s.io \"kube-scheduler\" is forbidden: ValidatingAdmissionPolicy 'owner-label' with binding 'everywhere' denied request: failed expression",
        age,
      ),
    ),
    /owner-label/,
  ),
  "kms-unavailable": shown({ readyz: failed(500, "[-]kms-providers failed: reason withheld; readyz check failed") }),
  "encryption-key-missing": shown(
    {
      secrets: failed(
        500,
        'Internal error occurred: unable to transform key "/registry/secrets/default/payroll": identity transformer tried to read encrypted data',
      ),
    },
    [],
    /--encryption-provider-config/,
  ),
  "object-unreadable": shown(
    {},
    [25, 2].map((age) =>
      logLine(
        "kube-apiserver",
        "cacher (configmaps): unexpected ListAndWatch error: failed to list *core.ConfigMap: StorageError: corrupt object, Code: 7, Key: /registry/configmaps/default/broken, ResourceVersion: 0, AdditionalErrorMsg: object not decodable",
        age,
      ),
    ),
    /\/registry\/configmaps\/default\/broken/,
  ),
  "etcd-requests-fail": shown({ readyz: failed(500, "[-]etcd failed: reason withheld; readyz check failed") }),
  "node-deleted": shown({ node: failed(404, 'nodes "cp-0" not found') }),
  "node-unready": shown({
    node: {
      ready: { status: "False", message: "PLEG is not healthy: pleg was last seen active 3m5s ago; threshold is 3m0s" },
    },
  }),
  "node-under-pressure": shown({ node: { pressures: ["DiskPressure"] } }, [], /DiskPressure/),
  "kubelet-unreachable": shown(
    { "kubelet-api": failed(503, "error trying to reach service: remote error: tls: internal error") },
    [],
    /no serving certificate/,
  ),
  "outside-service-unavailable": shown(
    {},
    [25, 2].map((age) =>
      logLine(
        "kube-apiserver",
        'oidc authenticator: initializing plugin: Get "https://sso.test/": connection refused',
        age,
      ),
    ),
    /OIDC provider/,
  ),
  "conversion-webhook-unavailable": shown(
    {},
    [25, 2].map((age) =>
      logLine(
        "kube-apiserver",
        "cacher (gadgets.example.test): unexpected ListAndWatch error: conversion webhook for example.test/v1, Kind=Gadget failed: connection refused",
        age,
      ),
    ),
    /Kind=Gadget/,
  ),
  "request-fails": shown({ secrets: failed(500, "an error of a future version") }, [], /an error of a future version/),
};
