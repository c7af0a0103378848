import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect } from "chai";
import { isRecoveryError } from "../../src/core/errors";
import { parseFacts } from "../../src/kubespray/read/facts-file";
import { parseIniInventory } from "../../src/kubespray/read/parse-ini";
import { parseVariables, parseYamlInventory } from "../../src/kubespray/read/parse-yaml";
import { readInventory, readSite } from "../../src/kubespray/read/read-site";
import { expectError, expectWording } from "../wording";

/** Returns every problem that `read` reports. */
function problemsOf(read: () => unknown): readonly string[] {
  try {
    read();
  } catch (error) {
    if (!isRecoveryError(error)) throw error;
    return error.problems.length > 0 ? error.problems : [error.message];
  }
  return [];
}

/** Returns the `FILE:LINE` prefix of a problem. */
const locationOf = (problem: string | undefined) => problem?.split(": ")[0];
describe("parseIniInventory", () => {
  const cases: readonly (readonly [title: string, lines: readonly string[], problemLines: readonly number[]])[] = [
    ["prose", ["Dear colleagues,", "the cluster is down."], [1, 2]],
    ["the line that closes a cycle of groups", ["[a:children]", "b", "[b:children]", "c", "[c:children]", "a"], [6]],
    ["a group that contains itself", ["[a:children]", "a"], [2]],
    ["undefined groups", ["[a:children]", "b", "[c:vars]", "x=1"], [2, 3]],
    [
      "an unclosed quote, an unknown section type and a variable without a value",
      ["[a]", "h x='1", "[a:hosts]", "[a:var]", "[a:vars]", "x"],
      [2, 4, 6],
    ],
    [
      "invalid ranges",
      ["n[1:]", "n[3:1]", "n[01:100]", "n[1:2:0]", "n[1", "n[1:999999999]", "n[1:500][1:500]", "n[a:3]", "n:"],
      [1, 2, 3, 4, 5, 6, 7, 8, 9],
    ],
    ["a YAML file that is read as INI", ["---"], [1]],
    ["a host that is also a group", ["[etcd]", "etcd", "m2"], [2]],
  ];
  for (const [title, lines, problemLines] of cases) {
    it(`reports ${title}`, () => {
      const problems = problemsOf(() => parseIniInventory("f", lines.join("\n")));
      expect(problems.map(locationOf)).to.deep.equal(problemLines.map((line) => `f:${line}`));
      expectWording(problems);
    });
  }

  it("finds one bad line among 200,000", () => {
    const lines = ["[kube_node]"];
    for (let index = 1; index < 200_000; index++)
      lines.push(`worker${index} ip=10.0.0.1 ansible_host=w${index}.example.org`);
    lines[150_000] = "worker150000 ip 10.0.0.1";
    const problems = problemsOf(() => parseIniInventory("big.ini", lines.join("\n")));
    expect(problems.map(locationOf)).to.deep.equal(["big.ini:150001"]);
    expectWording(problems);
  });

  it("lists the first twenty of thousands of problems, and counts the rest", () => {
    const problems = problemsOf(() => parseIniInventory("f", "some prose here\n".repeat(5000)));
    expect(problems).to.have.length(21);
    expect(problems.at(-1)).to.contain("4980");
    expectWording(problems.at(-1));
  });
});

describe("parseYamlInventory", () => {
  const cases: readonly (readonly [title: string, text: string, location: RegExp])[] = [
    ["invalid YAML", "all:\n  hosts:\n   a: {\n", /^f:\d$/],
    ["a second document", "all:\n---\nall:\n", /^f:3$/],
    ["an alias without an anchor", "all:\n  hosts: *x\n", /^f:2$/],
    ["an unquoted template", "all:\n  vars: {{ x }}\n", /^f:2$/],
    ["a file that is not a map", "- a\n- b\n", /^f:1$/],
    ["the configuration of an inventory plugin", "plugin: aws_ec2\n", /^f:1$/],
    ["hosts written as a list", "all:\n  hosts:\n    - a\n", /^f:2$/],
    ["variables that are not a map", "all:\n  hosts:\n    a: 5\n", /^f:3$/],
    ["a group that contains itself", "a:\n  children:\n    a:\n", /^f:3$/],
    ["a recursive alias", "a: {vars: &x {y: *x}}\n", /^f:1$/],
  ];
  for (const [title, text, location] of cases) {
    it(`reports ${title}`, () => {
      const [problem] = problemsOf(() => parseYamlInventory("f", text));
      expect(locationOf(problem)).to.match(location);
      expectWording(problem);
    });
  }

  it("reads the variables of a range of thousands of hosts", () => {
    const { hosts } = parseYamlInventory("f", "all:\n  hosts:\n    n[1:2000]: {a: 1, b: 2}\n");
    expect(hosts).to.have.length(2000);
    expect(hosts.at(-1)?.variables.map(({ name, value }) => [name, value])).to.deep.equal([
      ["a", 1],
      ["b", 2],
    ]);
  });

  it("accepts any indentation inside brackets and quotes, and preserves the lines of a block scalar", () => {
    const text = 'a: [\n1,\n]\nb: "x\ny"\nc: |\n  [\n  ]\nd:\n  e: {\n    f: 2\n  }\n';
    expect(parseVariables("f", text)?.map(({ value, position }) => [position.line, value])).to.deep.equal([
      [1, [1]],
      [4, "x y"],
      [6, "[\n]\n"],
      [9, { e: { f: 2 } }],
    ]);
  });

  it("reads scalars as PyYAML does", () => {
    const text = "[y, yes, 010, 1e3, 1.5e+3, 0x1F, 1:30, ~, 'yes', !!str 5, 12345678901234567890, 1_000, .5, -.inf]";
    const value = parseVariables("f", `a: ${text}\n`)?.[0]?.value;
    expect(value).to.deep.equal([
      "y",
      true,
      8,
      "1e3",
      1500,
      31,
      90,
      null,
      "yes",
      "5",
      12345678901234567890n,
      1000,
      0.5,
      -Infinity,
    ]);
  });
});

describe("readSite", () => {
  let folder: string;
  const write = (files: Readonly<Record<string, string>>): void => {
    for (const [name, text] of Object.entries(files)) {
      mkdirSync(dirname(join(folder, name)), { recursive: true });
      writeFileSync(join(folder, name), text);
    }
  };
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "quorate-site-"));
  });
  afterEach(() => rmSync(folder, { recursive: true }));
  const problem = (name: string): string | undefined =>
    problemsOf(() => readInventory(join(folder, name)))[0]?.replace(`${folder}/`, "");

  it("reports files that are not inventories", () => {
    write({ "run.sh": "#!/bin/sh\n", "secret.ini": "$ANSIBLE_VAULT;1.1;AES256\n", "disk.ini": "a\u0000b" });
    chmodSync(join(folder, "run.sh"), 0o755);
    mkdirSync(join(folder, "empty"));
    for (const name of ["none.ini", "run.sh", "secret.ini", "disk.ini", "empty"]) {
      expect(problem(name)).to.contain(name);
      expectWording(problem(name));
    }
  });

  it("reports a line that is not UTF-8, and a byte order mark that Ansible would read as text", () => {
    // Korean in the code page of Windows.
    const korean = Buffer.concat([
      Buffer.from("[all]\nm1 # "),
      Buffer.from([0xb1, 0xb9, 0xbe, 0xee]),
      Buffer.from("\n"),
    ]);
    writeFileSync(join(folder, "cp949.ini"), korean);
    write({ "mark.ini": "\ufeff[all]\nm1\n", "mark.yml": "\ufeffall:\n  hosts:\n    m1:\n" });
    const problems = [problem("cp949.ini"), problem("mark.ini")];
    expect(problems.map(locationOf)).to.deep.equal(["cp949.ini:2", "mark.ini:1"]);
    expectWording(problems);
    expect(readInventory(join(folder, "mark.yml")).hosts.map(({ name }) => name)).to.deep.equal(["m1"]);
  });

  it("ignores the keys that Ansible ignores, with a note", () => {
    write({ "hosts.yml": "all:\n  host:\n    a:\n  hosts:\n    b: {x: 1}\n    b: {x: 2}\n" });
    const { hosts, remarks } = readInventory(join(folder, "hosts.yml"));
    expect(hosts.map(({ name, variables }) => [name, variables[0]?.value])).to.deep.equal([["b", 2]]);
    expect(locationOf(remarks[0])).to.equal(`${folder}/hosts.yml:2`);
    expectWording(remarks);
  });

  it("detects YAML in a file without an extension", () => {
    write({ yaml: "# c\nall:\n  hosts:\n    a:\n", ini: "[all]\na\n" });
    expect(readInventory(join(folder, "yaml")).format).to.equal("yaml");
    expect(readInventory(join(folder, "ini")).format).to.equal("ini");
  });

  it("reads group_vars and host_vars like Ansible: directories first, and no hidden or backup files", () => {
    write({
      "hosts.ini": "[g]\na\n",
      "group_vars/all/1.yml": "x: 1\n",
      "group_vars/all/sub/2": "x: 2\n",
      "group_vars/all/.hidden.yml": "x: 3\n",
      "group_vars/all/old.yml~": "x: 4\n",
      "group_vars/all/readme.md": "x: 5\n",
      "group_vars/g.yml": "y: 1\n",
      "group_vars/g.json": '{"y": 2}',
      "host_vars/a": "z: 1\n",
    });
    const site = readSite(join(folder, "hosts.ini"), { paths: [], playbookFolder: undefined });
    expect(site.variablesFiles.map((file) => `${file.kind} ${file.owner} ${file.path}`)).to.deep.equal([
      "group all group_vars/all/1.yml",
      "group all group_vars/all/sub/2",
      "group g group_vars/g.yml",
      "host a host_vars/a",
    ]);
  });

  it("reports the line of an invalid variables file", () => {
    write({ "hosts.ini": "[g]\na\n", "group_vars/g.yml": "a: 1\n b: 2\n" });
    const problems = problemsOf(() => readSite(join(folder, "hosts.ini"), { paths: [], playbookFolder: undefined }));
    expect(locationOf(problems[0])).to.match(/group_vars\/g\.yml:\d$/);
    expectWording(problems[0]);
  });

  it("prefers extra variables in the playbook directory to a file of the same name in the working directory", () => {
    write({ "hosts.ini": "[g]\na\n", "tree/package.json": '{"a": 1}' });
    const extraVars = { paths: ["package.json"], playbookFolder: join(folder, "tree") };
    const [file] = readSite(join(folder, "hosts.ini"), extraVars).extraVars;
    expect(file?.variables?.map(({ name }) => name)).to.deep.equal(["a"]);
  });

  it("looks for extra variables where the playbook runs, too", () => {
    write({ "hosts.ini": "[g]\na\n", "tree/extra.yml": "a: 1\n" });
    const site = readSite(join(folder, "hosts.ini"), { paths: ["extra.yml"], playbookFolder: join(folder, "tree") });
    expect(site.extraVars.map((file) => [file.path, file.variables?.length])).to.deep.equal([["extra.yml", 1]]);
    expectError(() => readSite(join(folder, "hosts.ini"), { paths: ["no.yml"], playbookFolder: undefined }), "input");
  });
});

describe("parseFacts", () => {
  it("keeps every digit of a raft index, and reports invalid fields by path", () => {
    const facts = parseFacts(
      "f",
      '{"verdict":"healthy","hosts":[{"host":"a","isReachable":true,"isHealthyVoter":true,"raftIndex":"18446744073709551615"}]}',
    );
    expect(facts.hosts[0]?.raftIndex).to.equal(18446744073709551615n);
    const problems = problemsOf(() => parseFacts("f", '{"verdict":"fine","hosts":[{"host":"a"}]}'));
    expect(problems.map((problem) => problem.split(": ").slice(0, 2).join(": "))).to.deep.equal([
      "f: verdict",
      "f: hosts.0.isReachable",
      "f: hosts.0.isHealthyVoter",
    ]);
    expectError(() => parseFacts("f", "{"), "input");
  });
});
