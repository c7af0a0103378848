import { expect } from "chai";
import { hasPassword, withoutPasswords } from "../../src/core/password";

describe("withoutPasswords", () => {
  it("masks flags and variables with password-like names anywhere in a pod", () => {
    const container = {
      command: ["agent", "--db-password=hunter22", "--join-token=a=b", "--v=2"],
      env: [
        { name: "DB_PASSWORD", value: "hunter22" },
        { name: "PORT", value: "80" },
      ],
    };
    expect(withoutPasswords({ spec: { containers: [container] } })).to.deep.equal({
      spec: {
        containers: [
          {
            command: ["agent", "--db-password=[secret]", "--join-token=[secret]", "--v=2"],
            env: [
              { name: "DB_PASSWORD", value: "[secret]" },
              { name: "PORT", value: "80" },
            ],
          },
        ],
      },
    });
  });

  it("masks passwords in arguments, shell commands, URLs, variables and headers", () => {
    const input = {
      command: ["agent", "--db-password", "hunter22", "--db-password=12345678", "--join-token=/aB3+x9=="],
      shell: "exec agent --password=hunter22 --url https://bob:hunter22@db:5432/x",
      env: [
        { name: "PGPASS", value: "hunter22" },
        { name: "DB_PWD", value: "7351hunter" },
      ],
      log: "Authorization: Bearer hunter22hunter22",
    };
    expect(JSON.stringify(withoutPasswords(input)).match(/hunter|12345678|aB3/g)).to.equal(null);
  });

  it("keeps paths, booleans and durations, which help diagnosis and are not passwords", () => {
    const flags = [
      "--token-auth-file=/etc/tokens.csv",
      "--enable-bootstrap-token-auth=true",
      "--auth-token-ttl=300",
      "--authorization-webhook-cache-unauthorized-ttl=30s",
      "--service-account-key-file=/etc/kubernetes/pki/sa.pub",
    ];
    expect(withoutPasswords(flags)).to.deep.equal(flags);
    const mount = { name: "secrets", secret: { secretName: "a" } };
    expect(withoutPasswords(mount)).to.deep.equal(mount);
  });
});

describe("the credentials of a pod", () => {
  const asArguments = (line: string) => hasPassword({ args: line.split(" ") });
  const asVariable = (line: string) => {
    const [, name, value] = /^(.*?)=(.*)/s.exec(line);
    return hasPassword({ env: [{ name, value }] });
  };

  it("are found in variables and in arguments", () => {
    const lines = [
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
      "notify=https://example.com/services/T01/B02/x7Kp2mQ9rT4v",
      "ping=https://example.com/0f1e2d3c-4b5a-6978-8796-a5b4c3d2e1f0",
      "site=q7Lm2Zr8Tb4Wc9Yd1Kf6Hn",
    ];
    const isFound = (line: string) =>
      asVariable(line) && asArguments(`--${line}`) && asArguments(`--${line.replace("=", " ")}`);
    expect(lines.filter((line) => !isFound(line))).to.deep.equal([]);
  });

  it("are found in annotations and probes", () => {
    expect(hasPassword({ annotations: { "example.com/api-key": "abc" } })).to.equal(true);
    expect(hasPassword({ httpGet: { httpHeaders: [{ name: "Authorization", value: "abc" }] } })).to.equal(true);
    expect(hasPassword({ httpGet: { path: "/healthz?token=abc" } })).to.equal(true);
    expect(hasPassword({ annotations: { "cfg-checksum": "ab12".repeat(8) } })).to.equal(false);
  });

  it("are not seen in the usual settings of Kubernetes, etcd and kube-vip", () => {
    const lines = [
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
    expect(lines.filter((line) => asVariable(line) || asArguments(`--${line}`))).to.deep.equal([]);
  });
});
