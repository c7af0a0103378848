// Settings as NAME=VALUE, for the rules that recognize credentials.

/** Recognized by their name or their form. */
export const credentialLines: readonly string[] = [
  "HTTPS_PROXY=http://kim:x@proxy:3128",
  "https_proxy=kim:x@proxy",
  "ALL_PROXY=socks5://kim:a/b@proxy",
  "upstream=CORP\\kim:x@proxy.example:8080",
  "VAULT_TOKEN=hvs.abc",
  "VAULT_SECRET_ID=abc",
  "KMS_AUTH=abc",
  "bgp_peerpass=123456",
  "peerPass=/a/b",
  "bgp_peers=10.0.0.1:65000::false,10.0.0.2:65000:x:false",
  "hook=https://abc@example.com/",
  "audit-url=https://example.com/in?access_token=1234",
];

/** Recognized only because they look random. */
export const randomLines: readonly string[] = [
  "notify=https://example.com/services/T01/B02/x7Kp2mQ9rT4v",
  "ping=https://example.com/0f1e2d3c-4b5a-6978-8796-a5b4c3d2e1f0",
  "site=q7Lm2Zr8Tb4Wc9Yd1Kf6Hn",
];

export const publicLines: readonly string[] = [
  "token-auth-file=/tokens.csv",
  "tls-private-key-file=/etc/kubernetes/pki/apiserver.key",
  "kubelet-client-key=/etc/kubernetes/pki/client.key",
  "enable-bootstrap-token-auth=True",
  "use-service-account-credentials=true",
  "service-account-max-token-expiration=24h0m0s",
  "concurrent-serviceaccount-token-syncs=5",
  "authentication-token-webhook-version=v1",
  "authentication-token-webhook-cache-ttl=2m0s",
  "authorization-mode=Node,RBAC",
  "controllers=*,bootstrapsigner,tokencleaner",
  "feature-gates=ServiceAccountTokenJTI=true,KubeletServiceAccountTokenForCredentialProviders=true",
  "tls-cipher-suites=TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256",
  "oidc-issuer-url=https://login.example.com/0f1e2d3c-4b5a-6978-8796-a5b4c3d2e1f0/v2.0",
  "oidc-client-id=q7Lm2Zr8Tb4Wc9Yd1Kf6Hn",
  "service-account-issuer=https://kubernetes.default.svc.cluster.local",
  "service-account-jwks-uri=https://api.example.com/openid/v1/jwks",
  "initial-cluster=cp-0=https://10.0.0.1:2380,cp-1=https://[fd00::2]:2380",
  "initial-cluster-token=etcd-cluster",
  "auth-token=simple",
  "HTTPS_PROXY=http://proxy.example:3128",
  "NO_PROXY=localhost,10.0.0.0/8,.svc",
  "bgp_peers=10.0.0.1:65000::false,10.0.0.2:65000::false\n",
  "bgp_peerpass=",
  "token=$(TOKEN)",
];
