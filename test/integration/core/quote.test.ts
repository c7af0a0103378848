import { expect } from "chai";
import { parse } from "yaml";
import { printable } from "../../../src/core/printable";
import {
  quoteComment,
  quoteEnvironment,
  quoteHeredoc,
  quoteSourced,
  quoteWord,
  quoteYaml,
} from "../../../src/core/quote";
import { expectHolds } from "../../property/parameters";
import { echoed, quotesAnyDocument, quotesAnyWord } from "../../property/text-properties";

const shells = ["dash", "bash"];

describe("quoteWord", () => {
  for (const value of [
    "",
    "a b",
    "it's",
    "$(touch /tmp/x)",
    "`id`",
    "a\nb",
    "-n",
    "*",
    "~",
    "a=b",
    "\\",
    "\t",
    "é€",
    "\u0007'\u001b1",
    "\u202eb\r\n",
  ]) {
    it(`round-trips ${JSON.stringify(value)} through the shell as one word`, () => {
      for (const shell of shells) expect(echoed(shell, `printf '[%s]' ${quoteWord(value)}`)).to.equal(`[${value}]`);
    });
  }

  it("round-trips any string through the shell as one word", async () => {
    await expectHolds(quotesAnyWord, { numRuns: 60 });
  });

  it("leaves a plain path as it is, so that a person can read it", () => {
    expect(quoteWord("/etc/kubernetes/manifests/kube-scheduler.yaml")).to.equal(
      "/etc/kubernetes/manifests/kube-scheduler.yaml",
    );
  });

  it("escapes invisible characters, so that the terminal shows what the shell runs", () => {
    const word = quoteWord("a\u0007\u001b[2J\u202eb\n");
    expect(word).to.equal(`'a'"$(printf '\\7\\33')"'[2J'"$(printf '\\342\\200\\256')"'b\n'`);
    for (const unseen of ["\t", "\u00ad", "\u200b", "\u2028", "\ufeff", "\u{e0041}"])
      expect(quoteWord(`a${unseen}b`)).to.match(/^'a'"\$\(printf '[\\0-7]+'\)"'b'$/);
    expect(printable(word)).to.equal(word);
    expect(printable("a\u2028\u{e0041}")).to.equal("a\\u2028\\udb40\\udc41");
  });

  it("refuses a NUL", () => {
    expect(() => quoteWord("a\0b")).to.throw("NUL");
  });
});

describe("quoteHeredoc", () => {
  for (const value of ["a: $(id)\n", "", "no newline", "END_OF_FILE\nEND_OF_FILE_2\n", "\\\n`x`\n$HOME\n"]) {
    it(`round-trips ${JSON.stringify(value)} through the shell as lines`, () => {
      const want = value === "" || value.endsWith("\n") ? value : `${value}\n`;
      for (const shell of shells) expect(echoed(shell, `cat ${quoteHeredoc(value)}\n`)).to.equal(want);
    });
  }

  it("round-trips any string through the shell as lines", async () => {
    await expectHolds(quotesAnyDocument, { numRuns: 60 });
  });
});

describe("quoteComment", () => {
  it("joins text with newlines and other control characters into one line", () => {
    expect(quoteComment("a\nrm -rf /\r\u0085b\u2028c\u001b[2J")).to.equal("a rm -rf / b c [2J");
  });
});

describe("quoting for configuration files", () => {
  const hostile = ["$(id)", "`id`", '"; id; "', "\\", "a'b", "$HOME", "a b", "#", "a=https://[fd00::1]:2380,b=c"];

  for (const value of hostile) {
    it(`round-trips ${JSON.stringify(value)} through a sourced file`, () => {
      for (const shell of shells)
        expect(echoed(shell, `${quoteSourced("peers", value)}\nprintf %s "$peers"`)).to.equal(value);
    });

    it(`round-trips ${JSON.stringify(value)} through YAML`, () => {
      expect(parse(quoteYaml("initial-cluster", value))).to.deep.equal({ "initial-cluster": value });
    });
  }

  it("allows in an environment file only values that systemd, docker and a shell parse identically", () => {
    expect(quoteEnvironment("A", "a=https://[fd00::1]:2380,b=c")).to.equal("A=a=https://[fd00::1]:2380,b=c");
    for (const value of [...hostile.slice(0, -1), "a\nLD_PRELOAD=/x"])
      expect(() => quoteEnvironment("A", value)).to.throw("environment file");
  });

  it("refuses a second line", () => {
    expect(() => quoteSourced("peers", "a\nid")).to.throw("control character");
  });
});
