import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { quoteMarkdown } from "../../src/core/markdown";
import { quoteWord } from "../../src/core/quote";
import { renderInventoryTemplate } from "../../src/kubespray/text/inventory";
import { quoteIniWord, quoteYaml } from "../../src/kubespray/text/inventory-quoting";

const folder = join(__dirname, "../../templates/kubespray");

describe("templates/kubespray", () => {
  for (const name of readdirSync(folder, { recursive: true, encoding: "utf8" }).filter((file) =>
    file.endsWith(".hbs"),
  )) {
    it(`${name} prints every value through the quoting helper`, () => {
      const text = readFileSync(join(folder, name), "utf8");
      const printed = [...text.matchAll(/\{\{(?!\{)(?![#/]|else\b)([^}]*)\}\}/g)].map(
        (match) => match[1]?.trim() ?? "",
      );
      if (!name.startsWith("parts/")) expect(printed).to.not.be.empty;
      for (const expression of printed)
        expect(expression).to.match(/^(?:q "[a-z-]+" (?:\.\.\/|@)?[\w.]+|j "[^"]+"|> [a-z-]+(?: \w+(?:="\w+")?)?)$/);
    });
  }

  it("fail on an undefined value instead of printing an empty string", () => {
    for (const values of [{}, { variables: [{ name: "a" }] }])
      expect(() => renderInventoryTemplate("recovery-vars.yml.hbs", values)).to.throw(
        /recovery-vars\.yml\.hbs.*undefined value/,
      );
  });
});

describe("the quoting helper", () => {
  it("keeps words that need no quotes and quotes the others", () => {
    expect(["a-b.c:1", "a b", "it's", "#x", "", "{{ x }}", "$HOME"].map(quoteIniWord)).to.deep.equal([
      "a-b.c:1",
      "'a b'",
      `'it'"'"'s'`,
      "'#x'",
      "''",
      "'{{ x }}'",
      "'$HOME'",
    ]);
    expect(["/a/b", "a b", "it's", "$(reboot)"].map(quoteWord)).to.deep.equal([
      "/a/b",
      "'a b'",
      `'it'\\''s'`,
      "'$(reboot)'",
    ]);
    expect(["cp-1", "yes", "1.0", "a: b", "{{ x }}"].map(quoteYaml)).to.deep.equal([
      "cp-1",
      '"yes"',
      '"1.0"',
      '"a: b"',
      '"{{ x }}"',
    ]);
    expect(quoteMarkdown("a|b <c>\n*d* `rm *x*`")).to.equal("a\\|b \\<c\\> \\*d\\* `rm *x*`");
  });
});
