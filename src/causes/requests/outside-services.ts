// Lists the services outside the control plane that the API server can be configured to depend on.

interface OutsideService {
  readonly name: string;
  /** The API server's error when it cannot use the service. */
  readonly error: RegExp;
  readonly effect: string;
  /** The flags that can configure the service. */
  readonly flags: readonly string[];
}

/** Sources: apiserver plugin/pkg/authenticator/token/{oidc,webhook}, plugin/pkg/authorizer/webhook, pkg/endpoints/filters/audit.go. */
export const outsideServices: readonly OutsideService[] = [
  {
    name: "OIDC provider",
    error: /oidc authenticator: initializing plugin|oidc: authenticator not initialized/,
    effect: "its users cannot log in",
    flags: ["oidc-issuer-url", "authentication-config"],
  },
  {
    name: "authentication webhook",
    error: /Failed to make webhook authenticator request/,
    effect: "its users cannot log in",
    flags: ["authentication-token-webhook-config-file"],
  },
  {
    name: "authorization webhook",
    error: /Failed to make webhook authorizer request/,
    effect: "the requests that depend on it fail",
    flags: ["authorization-webhook-config-file", "authorization-config"],
  },
  {
    name: "audit backend",
    error: /failed to store audit event/,
    effect: "requests fail in the mode blocking-strict",
    flags: ["audit-webhook-config-file", "audit-log-path"],
  },
];

export const outsideServiceErrors = new RegExp(outsideServices.map(({ error }) => error.source).join("|"));
