import { expect } from "chai";
import { lastError } from "../../../src/core/last-error";
import { credentialsIn } from "../../../src/core/password";
import { mayHoldCredential } from "../../../src/nodes/files/credentials";
import { diffFile } from "../../../src/nodes/files/formats";

describe("credentials in configuration files", () => {
  it("are recognized in the forms that programs use", () => {
    const texts = [
      'password = "x"',
      "# password: 123456",
      'auth = "dXNlcjpwdw=="',
      '{"auths": {"r": {"auth": "dTpw"}}}',
      'identitytoken = "x"',
      'authorization = ["Custom abc"]',
      'Environment="HTTPS_PROXY=http://kim:x@proxy:3128"',
      'Environment="HTTPS_PROXY=kim:x@proxy"',
      "server: https://audit.example.com/in/x7Kp2mQ9rT4v",
      "server: https://audit.example.com/in?code=a",
      "  auth_pass /#x",
      "AWS_ACCESS_KEY_ID=AKIAEXAMPLE",
      "LICENSE_KEY=abc",
      "ETCDCTL_USER=root:x",
      "client-key-data: LS0t",
      "token:\n  abc",
      "- name: REGISTRY_PASSWORD\n  value: x",
      "ExecStartPre=/bin/login --password x",
      "ExecStartPre=/bin/curl -u kim:x",
      "  auth_pass 42",
      "  stats auth admin:x",
      "-----BEGIN EC PRIVATE KEY-----",
      "x-site: q7Lm2Zr8Tb4Wc9Yd1Kf6Hn",
    ];
    expect(texts.filter((text) => !mayHoldCredential("/etc/a.conf", text))).to.deep.equal([]);
    expect(mayHoldCredential("/etc/kubernetes/known_tokens.csv", "a,kim,1")).to.equal(true);
  });

  it("are not seen in the usual settings of kubeadm, kubespray and containerd", () => {
    const texts = [
      "authorization:\n  mode: Webhook",
      "tlsPrivateKeyFile: /var/lib/kubelet/pki/kubelet.key",
      "imagePullCredentialsVerificationPolicy: NeverVerify",
      "configMapAndSecretChangeDetectionStrategy: Watch",
      "featureGates:\n  KubeletServiceAccountTokenForCredentialProviders: true",
      'resources: ["secrets", "tokenreviews", "serviceaccounts/token"]',
      "ETCD_INITIAL_CLUSTER_TOKEN=k8s_etcd\nETCD_CLIENT_CERT_AUTH=true\nETCDCTL_KEY=/etc/ssl/etcd/admin-key.pem",
      "tls_key_file = ''\ntcp_tls_key = \"\"\nkey_model = 'node'\n[registry.auths]",
      `sandbox = "pause@sha256:${"ab12".repeat(16)}"`,
      "- TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256",
      'users: ["oidc:kim@example.com", "system:kube-proxy"]',
      "Documentation=https://kubernetes.io/docs/reference/config-api/kubelet-config.v1beta1/",
      "proxy_pass kube_apiserver;",
    ];
    expect(texts.filter((text) => mayHoldCredential("/etc/a.conf", text))).to.deep.equal([]);
  });

  it("stay out of a difference, also in a key or only in the live file", () => {
    const live = 'a = 1\n[host."https://kim:hunter2@registry"]\npassword = "hunter2"\n';
    const shown = JSON.stringify(diffFile("/etc/hosts.toml", live, "a = 1\n[host]\n"));
    expect(shown).to.contain("@registry").and.not.to.contain("hunter2");
  });

  it("are listed without the other values, for masking in logs", () => {
    expect(credentialsIn('root = "/var/lib/containerd"\npassword = "correct-horse"\n')).to.deep.equal([
      "correct-horse",
    ]);
    expect(credentialsIn("server: https://example.com/in/x7Kp2mQ9rT4v")).to.deep.equal([
      "//example.com/in/x7Kp2mQ9rT4v",
    ]);
  });

  it("stay out of a program's last error, which keeps its ordinary words", () => {
    expect(lastError(["Error: Object 'Kind' is missing in 'keys:\\n- secret: abc'"])).to.equal(
      "Error: Object 'Kind' is missing in '...'",
    );
    expect(lastError(['Error: near password = \\"hunter2000\\" of //kim:x@proxy'])).not.to.match(/hunter|:x@/);
    const plain = "Error: failed to get token: Unauthorized";
    expect(lastError([plain])).to.equal(plain);
  });
});
