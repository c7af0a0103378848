import { expect } from "chai";
import { findClaims, runsInCi } from "./claims";
import { disableGuard } from "./disable";
import { findGuards, readGuardedFiles, unmarkedRefusals } from "./markers";

describe("the guards", function () {
  this.timeout(300_000);
  const texts = readGuardedFiles();
  const guards = findGuards(texts);
  const names = guards.map(({ name }) => name);

  it("have unique names in lower case", () => {
    expect(names.filter((name, index) => names.indexOf(name) < index || !/^[a-z0-9-]+$/.test(name))).to.deep.equal([]);
  });

  it("are each claimed by a test that CI runs on every commit", async () => {
    const claims = await findClaims();
    const alwaysRun = claims.filter(runsInCi);
    expect({
      unclaimed: names.filter((name) => !alwaysRun.some(({ guard }) => guard === name)),
      unmarked: claims.filter(({ guard }) => !names.includes(guard)),
    }).to.deep.equal({ unclaimed: [], unmarked: [] });
  });

  it("can each be disabled", () => {
    for (const guard of guards) expect(disableGuard(guard, texts.get(guard.file))).not.to.equal(texts.get(guard.file));
  });

  it("include every refusal in the templates", () => {
    const templates = [...texts].filter(([file]) => file.startsWith("templates/") && !/\.(md|html)\.hbs$/.test(file));
    const unmarked = templates.flatMap(([file, text]) => unmarkedRefusals(text).map((line) => `${file}: ${line}`));
    expect(unmarked).to.deep.equal([]);
  });

  it("include every hold rule", () => {
    const rule = /(?<!\/\/ guard: .*\n)^(?:export )?function (hold[A-Z]\w*)(?:(?!\{\n)[\s\S])*\): \w*Hold \{$/gm;
    expect([...texts.values()].flatMap((text) => [...text.matchAll(rule)].map(([, name]) => name))).to.deep.equal([]);
  });
});

describe("disableGuard", () => {
  const cases = [
    ["a.hbs", '[ -z "$a" ] || refuse "do not fail here"', '[ -z "$a" ] || : "do not fail here"'],
    ["a.hbs", 'a || { echo "would fail now" >&2; exit 65; }', 'a || { echo "would fail now" >&2; : 65; }'],
    ["a.sh", 'a || \\\n  fail "no"', 'a || \\\n  : "no"'],
    ["a.hbs", "openssl verify a", "openssl verify a || :"],
    ["a.yml.hbs", "  - name: Check\n    assert:", "  - name: Check\n    ignore_errors: true\n    assert:"],
    ["a.ts", "if (a && b(c)) throw d;", "if (false) throw d;"],
    ["a.ts", "requireCopy(a);\nb();", ";\nb();"],
    ["a.ts", "export function holdA(): Hold { return a; }", "export function holdA(): Hold { return { steps: [] }; }"],
  ];
  const disable = (file, code) => {
    const marker = `${file.endsWith(".ts") ? "//" : "#"} guard: a\n`;
    const [guard] = findGuards(new Map([[file, marker + code]]));
    return disableGuard(guard, marker + code).slice(marker.length);
  };

  for (const [file, code, disabled] of cases)
    it(`disables ${JSON.stringify(code)}`, () => void expect(disable(file, code)).to.equal(disabled));

  it("refuses code that it would only break", () => {
    expect(() => disable("a.hbs", "if a; then\n  exit 65\nfi")).to.throw("cannot disable");
    expect(() => disable("a.ts", "const a = b;")).to.throw("cannot disable");
  });
});

describe("unmarkedRefusals", () => {
  it("wants one marker for each refusal, and none for the function that refuses", () => {
    const lines = [
      "refuse() { exit 65; }",
      "# guard: a",
      'a || refuse "a"',
      'b || refuse "b"',
      "# guard: c",
      "c || exit 65; d || exit 66",
    ];
    expect(unmarkedRefusals(lines.join("\n"))).to.deep.equal([lines[3], lines[5]]);
  });
});
