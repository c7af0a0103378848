import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { ansibleRequirement, ansibleViolation } from "../../src/kubespray/read/ansible-bound";
import { readKubesprayTree } from "../../src/kubespray/read/kubespray-tree";
import { expectWording } from "../wording";
import { writeFiles } from "./source-cases";
import { treeOfTag } from "./trees";

describe("ansibleViolation", () => {
  const cases: readonly (readonly [tag: string, banner: string, isSupported: boolean])[] = [
    ["v2.32.0", "ansible-playbook [core 2.19.3]", true],
    ["v2.32.0", "ansible-playbook [core 2.18.19]", false],
    ["v2.32.0", "ansible-playbook [core 2.20.0]", false],
    ["v2.31.0", "ansible-playbook [core 2.18.0]", true],
    ["v2.31.0", "ansible-playbook [core 2.18.19]", true],
    ["v2.31.0", "ansible-playbook [core 2.19.0]", false],
    ["v2.31.0", "ansible-playbook [core 2.17.14]", false],
    ["v2.17.0", "ansible-playbook 2.10.17", true],
    ["v2.17.0", "ansible-playbook [core 2.11.0]", false],
    ["v2.13.4", "ansible-playbook 2.9.27", true],
    ["v2.31.0", "not ansible at all", false],
  ];
  for (const [tag, banner, isSupported] of cases) {
    it(`${isSupported ? "accepts" : "rejects"} "${banner}" for ${tag}`, () => {
      const violation = ansibleViolation(treeOfTag(tag), "/opt/ansible-playbook", banner);
      expect(violation?.code).to.equal(isSupported ? undefined : "ansible-version");
      if (violation === undefined) return;
      expect(violation.message).to.contain(tag);
      expectWording(violation.message);
    });
  }
});

describe("ansibleRequirement", () => {
  const cases: readonly (readonly [tag: string, requirement: string])[] = [
    ["v2.32.0", "ansible-core>=2.19.0,<2.20.0"],
    ["v2.31.0", "ansible-core>=2.18.0,<2.19.0"],
    ["v2.20.0", "ansible-core>=2.11.0,<2.13.0"],
    ["v2.19.1", "ansible-core>=2.11.0,<2.13.0"],
    ["v2.17.0", "ansible-base>=2.10.0,<2.11.0"],
    ["v2.15.1", "ansible>=2.9.0,<2.10.0"],
  ];
  for (const [tag, requirement] of cases) {
    it(`is ${requirement} for ${tag}, using the package name of that release`, () => {
      expect(ansibleRequirement(treeOfTag(tag))).to.equal(requirement);
    });
  }
});

describe("the Ansible requirement of a checkout on disk", () => {
  const check = (min: string, below: string) =>
    `- vars:\n    minimal_ansible_version: ${min}  # a comment\n    maximal_ansible_version: ${below}\n`;
  const cases = [
    ["v2.31.0", "playbooks/ansible_version.yml", check("2.19.1", "2.21.0"), "ansible-core>=2.19.1,<2.21.0"],
    ["v2.21.0", "ansible_version.yml", check('"2.12"', "'2.14'"), "ansible-core>=2.12.0,<2.14.0"],
    ["v2.32.0", "meta/runtime.yml", 'requires_ansible: ">=2.25.0,<2.26.0"\n', "ansible-core>=2.25.0,<2.26.0"],
    ["v2.31.0", "meta/runtime.yml", 'requires_ansible: ">=2.18.0"\n', "ansible-core>=2.18.0,<2.19.0"],
    ["v2.32.0", "playbooks/ansible_version.yml", check("{{ a }}", "{{ b }}"), "ansible-core>=2.19.0,<2.20.0"],
  ] as const;
  for (const [tag, file, text, requirement] of cases) {
    it(`is ${requirement} for ${tag} with its ${file}`, () => {
      const folder = mkdtempSync(join(tmpdir(), "quorate-tree-"));
      try {
        writeFiles(folder, { "recover-control-plane.yml": "[]\n", [file]: text });
        expect(ansibleRequirement(readKubesprayTree(folder, "kubespray", treeOfTag(tag)))).to.equal(requirement);
      } finally {
        rmSync(folder, { recursive: true });
      }
    });
  }
});
