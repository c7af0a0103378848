import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { type Crypter, openCrypter } from "../../src/engine/passphrase";
import { readProject } from "../../src/engine/project";
import { StackConfig } from "../../src/engine/stack-config";
import { expectError } from "../wording";

const salt = "v1:SBn8034WIEg=:v1:I32Lp5IHjag4k3VN:Bc4chwaB1JKCl0XUH47LnwR/yQgMjg==";

describe("StackConfig", () => {
  let root: string;
  let crypter: Crypter;
  const read = (text?: string) => {
    if (text !== undefined) writeFileSync(join(root, "Pulumi.prod.yaml"), text);
    return StackConfig.read(readProject(root), "prod");
  };
  before(async function () {
    this.timeout(20_000);
    crypter = await openCrypter("correct-horse", salt);
  });
  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), "quorate-config-"));
    writeFileSync(join(root, "Pulumi.yaml"), "name: demo\nruntime: nodejs\n");
  });
  afterEach(() => rmSync(root, { recursive: true }));

  it("reads a file from the Pulumi CLI, and decrypts and lists its secrets", () => {
    const config = read(`encryptionsalt: ${salt}
config:
  demo:dir: /srv/demo/nodes
  demo:count: 3
  demo:nodes:
    - name: cp-0
      password:
        secure: v1:8bPQdtDpwP6aqwHq:97r00Hk6Eo4CWjjAeAKwUKI8HCxGqw==
  demo:token:
    secure: v1:8bPQdtDpwP6aqwHq:97r00Hk6Eo4CWjjAeAKwUKI8HCxGqw==
`);
    expect(config.findSalt()).to.equal(salt);
    expect(config.decrypt(crypter)).to.deep.equal({
      values: {
        "demo:count": "3",
        "demo:dir": "/srv/demo/nodes",
        "demo:nodes": '[{"name":"cp-0","password":"s3cr3t"}]',
        "demo:token": "s3cr3t",
      },
      secretKeys: ["demo:nodes", "demo:token"],
    });
  });

  it("keeps comments, order and quoting when a value is set", () => {
    const config = read(`# the plant in Linz
config:
  # jump host
  demo:jump: "ops@10.0.0.1" # do not change
  demo:count: 3
`);
    config.set("count", "4", undefined);
    config.set("new", "x", undefined);
    config.write();
    expect(readFileSync(join(root, "Pulumi.prod.yaml"), "utf8")).to.equal(`# the plant in Linz
config:
  # jump host
  demo:jump: "ops@10.0.0.1" # do not change
  demo:count: 4
  demo:new: x
`);
  });

  it("encrypts a secret, creates the file if it is missing, and reads the value back", () => {
    const config = read();
    config.setSalt(salt);
    config.set("token", "hunter2", crypter);
    config.write();
    const text = readFileSync(join(root, "Pulumi.prod.yaml"), "utf8");
    expect(text).to.include("secure: v1:").and.not.include("hunter2");
    expect(read().find("token", crypter)).to.deep.equal({ value: "hunter2", secret: true });
    expect(read().find("demo:token", crypter)?.value).to.equal("hunter2");
    expect(read().find("other", crypter)).to.equal(undefined);
  });

  for (const value of ["a: b", "$(reboot)", "line\nline", "'\"`", "# no comment", "true", "007", "null", "", "- x"]) {
    it(`round-trips the hostile value ${JSON.stringify(value)}`, () => {
      const config = read("config: {}\n");
      config.set("odd", value, undefined);
      config.write();
      expect(read().decrypt(undefined).values["demo:odd"]).to.equal(value);
    });
  }

  describe("with a nested path", () => {
    const file = () => readFileSync(join(root, "Pulumi.prod.yaml"), "utf8");
    const text = `config:
  demo:nodes:
    # the old one
    cp-0: { host: 10.0.0.10 }
  demo:names: [a, b]
  demo:text: '{"a":{"b":1}}'
  demo:token: { secure: x }
`;

    it("sets and removes one entry, and preserves the comments of the others", () => {
      const config = read(text);
      config.set("nodes", "10.0.0.11", undefined, ["cp-1", "access", "host"]);
      config.set("demo:names", "c", undefined, [2]);
      expect(config.remove("names", [0])).to.equal(true);
      config.write();
      expect(file()).to.include(
        "# the old one\n    cp-0: { host: 10.0.0.10 }\n    cp-1:\n      access:\n        host: 10.0.0.11",
      );
      expect(read().find("names", undefined)?.value).to.equal('["b","c"]');
      expect(read().find("nodes", undefined, ["cp-1", "access"])?.value).to.equal('{"host":"10.0.0.11"}');
    });

    it("creates missing maps and lists, and the file itself", () => {
      const config = read();
      config.set("a", "true", undefined, ["b", 0, "c"]);
      config.set("list", "7", undefined, [0]);
      config.write();
      expect(read().decrypt(undefined).values).to.deep.equal({ "demo:a": '{"b":[{"c":true}]}', "demo:list": "[7]" });
    });

    it("treats a JSON string as structured data", () => {
      const config = read(text);
      expect(config.find("text", undefined, ["a", "b"])).to.deep.equal({ value: "1", secret: false });
      config.set("text", "2", undefined, ["a", "c"]);
      config.write();
      expect(read().find("text", undefined)?.value).to.equal('{"a":{"b":1,"c":2}}');
    });

    it("encrypts one entry, and recognizes it as a secret", () => {
      const config = read(`encryptionsalt: ${salt}\n${text}`);
      config.set("nodes", "hunter2", crypter, ["cp-0", "password"]);
      expect(["host", "password"].map((name) => config.isSecret("nodes", ["cp-0", name]))).to.deep.equal([false, true]);
      expect(config.find("nodes", crypter, ["cp-0", "password"])).to.deep.equal({ value: "hunter2", secret: true });
    });

    const refusals: readonly (readonly [string, string, readonly (string | number)[]])[] = [
      ["an index beyond the end of a list", "names", [3]],
      ["a key in a list", "names", ["first"]],
      ["an index in a map", "nodes", [0]],
      ["a key in a scalar", "names", [0, "x"]],
      ["a key in a secret", "token", ["x"]],
      ["a map that would be read as a secret", "new", ["secure"]],
    ];
    for (const [what, key, path] of refusals) {
      it(`refuses to set ${what}`, () => {
        expectError(() => read(text).set(key, "x", undefined, path), "input");
      });
    }

    it("removes nothing at a missing path", () => {
      const config = read(text);
      for (const [key, path] of [
        ["nodes", ["cp-9", "host"]],
        ["names", [9]],
        ["other", []],
      ] as const)
        expect(config.remove(key, path)).to.equal(false);
    });
  });

  it("rejects secrets without a salt, a config that is not a map, and invalid YAML", () => {
    expectError(() => read("config:\n  demo:x:\n    secure: v1:a:b\n").decrypt(undefined), "input");
    expectError(() => read("config: [1]\n").decrypt(undefined), "input");
    expectError(() => read("config: {\n"), "input");
  });

  it("refuses other secrets providers and environments by name", () => {
    expectError(() => read("secretsprovider: awskms://x\n").requireSupported(), "unsupported");
    expectError(() => read("environment: [prod]\n").requireSupported(), "unsupported");
    expect(() => read("secretsprovider: passphrase\n").requireSupported()).to.not.throw();
  });
});
