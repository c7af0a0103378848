// Tests the parsers of the preflight section, and the shell function that lists encryption keys.

import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { stringify } from "yaml";
import { renderTemplate } from "../../../../src/core/template";
import { parsePreflight } from "../../../../src/nodes/probe/diagnostics/preflight";

const [first, second] = ["a", "b"].map((letter) => Buffer.from(letter.repeat(32)).toString("base64"));
const configuration = {
  kind: "EncryptionConfiguration",
  resources: [
    {
      resources: ["secrets"],
      providers: [
        {
          aescbc: {
            keys: [
              { name: "new", secret: first },
              { secret: second, name: "old" },
            ],
          },
        },
        { kms: { apiVersion: "v2", name: "vault", endpoint: "unix:///run/kms.sock" } },
        { identity: {} },
      ],
    },
  ],
};

function listKeys(text: string, digestSalt = "salt"): string {
  const directory = mkdtempSync(join(tmpdir(), "quorate-keys-"));
  try {
    writeFileSync(join(directory, "file"), text);
    const input = `${renderTemplate("nodes/parts/encryption-keys", {})}\nlist_encryption_keys file ${digestSalt}`;
    return `encryption 5\n${execFileSync("dash", ["-s"], { input, cwd: directory, encoding: "utf8" })}`;
  } finally {
    rmSync(directory, { recursive: true });
  }
}
const keysIn = (text: string, salt?: string) => parsePreflight(listKeys(text, salt)).encryption?.keys;

describe("the encryption keys in the preflight section", () => {
  const yaml = stringify(configuration);

  it("are listed in order, and only the first one encrypts", () => {
    expect(keysIn(yaml)?.map(({ provider, name, isUsedForWrites }) => [provider, name, isUsedForWrites])).to.deep.equal(
      [
        ["aescbc", "new", true],
        ["aescbc", "old", false],
        ["kms", "vault", false],
        ["identity", "", false],
      ],
    );
  });

  it("are the same in every layout", () => {
    const commented = yaml.replaceAll("\n", " # name: x\r\n");
    for (const text of [
      JSON.stringify(configuration),
      stringify(configuration, { collectionStyle: "flow" }),
      commented,
    ])
      expect(keysIn(text), text).to.deep.equal(keysIn(yaml));
  });

  it("are printed only as digests that depend on the key and the salt", () => {
    expect(listKeys(yaml)).not.to.contain(first).and.not.to.contain(second);
    const digests = ["one", "two"].flatMap((salt) =>
      keysIn(yaml, salt)
        ?.slice(0, 2)
        .map(({ digest }) => digest),
    );
    expect(new Set(digests).size).to.equal(4);
  });

  it("are unknown if a key is a block scalar or an alias, or if the file is empty", () => {
    for (const text of [
      yaml.replace(`${first}`, `|\n                ${first}`),
      yaml.replace(`${first}`, "*key"),
      "",
    ]) {
      expect(keysIn(text), text).to.equal(undefined);
      expect(listKeys(text)).not.to.contain(first);
    }
  });
});

describe("parsePreflight", () => {
  const api = (name: string, body: object) => `api ${name} ${Buffer.from(JSON.stringify(body)).toString("base64")}\n`;
  const webhooks = [
    {
      name: "service",
      clientConfig: { service: { namespace: "a", name: "b" } },
      objectSelector: { matchLabels: { x: "y" } },
    },
    { name: "url", failurePolicy: "Fail", clientConfig: { url: "https://d.c.svc:443/check" } },
    { name: "outside", failurePolicy: "Fail", clientConfig: { url: "https://policy.example" } },
    { name: "optional", failurePolicy: "Ignore", clientConfig: { service: { namespace: "a", name: "b" } } },
  ];
  const answers = [
    api("validatingwebhookconfigurations", { items: [{ metadata: { name: "policy" }, webhooks }] }),
    api("mutatingwebhookconfigurations", { items: [] }),
    api("kube-system", { metadata: { labels: { team: "platform" } } }),
    api("kube-node-lease", {}),
  ];

  it("keeps the mandatory webhooks that run in the cluster", () => {
    const { admission } = parsePreflight(answers.join(""));
    expect(admission?.webhooks.map(({ service }) => service)).to.deep.equal(["a/b", "c/d"]);
    expect(admission?.webhooks[0]?.objectSelector).to.deep.equal([{ key: "x", operator: "In", values: ["y"] }]);
    expect(admission?.namespaceLabels["kube-system"]).to.deep.equal({ team: "platform" });
  });

  it("reports no list of webhooks if an answer is missing", () => {
    expect(parsePreflight(answers.slice(1).join(""))).not.to.have.property("admission");
  });

  it("orders resources by size, and reads the metrics of old and new API servers", () => {
    const { resources } = parsePreflight(
      [
        'metric apiserver_storage_objects{resource="leases.coordination.k8s.io"} 900',
        'metric apiserver_resource_objects{group="coordination.k8s.io",resource="leases"} 900',
        'metric apiserver_resource_objects{group="",resource="secrets"} 40',
        'metric apiserver_resource_size_estimate_bytes{group="",resource="secrets"} 4e+07',
        'metric apiserver_storage_objects{resource="pods"} -1',
        "",
      ].join("\n"),
    );
    expect(resources).to.deep.equal([
      { name: "secrets", objects: 40, bytes: 40_000_000 },
      { name: "leases.coordination.k8s.io", objects: 900 },
    ]);
  });

  it("lets a kubelet flag override the config file", () => {
    const output =
      "has-kubelet\nsettings-read\nsetting failSwapOn false\nsetting --fail-swap-on\nsetting --fail-cgroupv1 false\n";
    expect(parsePreflight(output).kubelet?.settings).to.deep.equal({ failSwapOn: true, failCgroupV1: false });
  });
});
