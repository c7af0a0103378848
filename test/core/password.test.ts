import { expect } from "chai";
import { hasPassword, withoutPasswords } from "../../src/core/password";
import { credentialLines, publicLines, randomLines } from "./credential-samples";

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
    const isFound = (line: string) =>
      asVariable(line) && asArguments(`--${line}`) && asArguments(`--${line.replace("=", " ")}`);
    expect([...credentialLines, ...randomLines].filter((line) => !isFound(line))).to.deep.equal([]);
  });

  it("are found in annotations and probes", () => {
    expect(hasPassword({ annotations: { "example.com/api-key": "abc" } })).to.equal(true);
    expect(hasPassword({ httpGet: { httpHeaders: [{ name: "Authorization", value: "abc" }] } })).to.equal(true);
    expect(hasPassword({ httpGet: { path: "/healthz?token=abc" } })).to.equal(true);
    expect(hasPassword({ annotations: { "cfg-checksum": "ab12".repeat(8) } })).to.equal(false);
  });

  it("are not seen in the usual settings of Kubernetes, etcd and kube-vip", () => {
    expect(publicLines.filter((line) => asVariable(line) || asArguments(`--${line}`))).to.deep.equal([]);
  });
});
