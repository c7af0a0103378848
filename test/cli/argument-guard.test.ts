// No command drops an argument silently. The walk covers every command and option, so a new one is tested without a new case.

import { expect } from "chai";
import { Command, type Option, type OptionValues } from "commander";
import { guardArguments, withSubcommands } from "../../src/cli/argument-guard";
import { commandGroups } from "../../src/cli/command-groups";
import { OldSpelling } from "../../src/cli/options/old-spelling";
import { expectWording } from "../wording";
import { expectLines } from "./expect-lines";
import { TestContext } from "./test-context";

interface Parsed {
  /** Undefined: the command was refused before it ran. */
  readonly options: OptionValues | undefined;
  readonly error: string;
}

/** Builds the program with every command, or with the one called `name`. */
function programOf(context: TestContext, name?: string): Command {
  const program = new Command("quorate").exitOverride().configureOutput({ writeErr: context.stderr.write });
  for (const { commands, load } of commandGroups)
    if (name === undefined || commands.includes(name)) load()(program, context);
  guardArguments(program, context.stderr);
  return program;
}

/** Parses a command line without running the command. */
function parse(...words: readonly string[]): Parsed {
  const context = new TestContext();
  const program = programOf(context, words[0]);
  let options: OptionValues | undefined;
  for (const command of withSubcommands(program).filter(({ commands }) => commands.length === 0)) {
    command.action(() => {
      options = command.opts();
    });
  }
  try {
    program.parse(words, { from: "user" });
  } catch (error) {
    if (!String((error as { code?: unknown }).code).startsWith("commander.")) throw error;
  }
  return { options, error: context.err };
}

function pathOf(command: Command): readonly string[] {
  return command.parent === null ? [] : [...pathOf(command.parent), command.name()];
}

const samples = [
  ["first", "second"],
  ["10", "20"],
  ["a=1", "b=2"],
  ["a=b:10.0.0.1", "c=d:10.0.0.2"],
  ["v2.30.0", "v2.31.0"],
  ["last-copy-0123456789", "no-reason-0123456789"],
];

/** Returns two different values that an option accepts. */
function valuesOf(option: Option): readonly string[] {
  const isAccepted = (value: string): boolean => {
    try {
      option.parseArg?.(value, option.defaultValue);
      return true;
    } catch {
      return false;
    }
  };
  const values = option.argChoices ?? samples.find((pair) => pair.every(isAccepted));
  if (values === undefined) throw new Error(`add two sample values for ${option.flags}`);
  return values;
}

describe("the arguments of every command", () => {
  const commands = withSubcommands(programOf(new TestContext())).filter((command) => command.commands.length === 0);

  for (const command of commands) {
    const path = pathOf(command);
    const operands = command.registeredArguments.map((argument) => argument.argChoices?.[0] ?? "first");

    it(`${path.join(" ")}: a repeated option adds up or is refused, and a surplus argument is refused`, () => {
      const base = (tested?: Option) => {
        const needed = command.options.filter((option) => option.mandatory && option !== tested);
        return [...path, ...operands, ...needed.flatMap((option) => [option.long ?? "", "first"])];
      };
      for (const option of command.options) {
        const flag = option.long ?? "";
        const [first, second] = option.required || option.optional ? valuesOf(option) : [];
        const given = first === undefined ? [flag] : [flag, first];
        const once = parse(...base(option), ...given);
        expect(once.options, `${flag}: ${once.error}`).to.not.equal(undefined);
        expect(parse(...base(option), ...given, ...given), flag).to.deep.equal(once);
        if (second === undefined) continue;
        const both = parse(...base(option), ...given, option.short ?? flag, second);
        if (both.options === undefined) {
          expect(both.error).to.contain(`option '${option.flags}' is specified more than once`);
          continue;
        }
        expect(Object.values(both.options[option.attributeName()]), flag).to.have.length(2);
        expect(both.options[option.attributeName()], flag).to.not.be.a("string");
      }
      if (command.registeredArguments.at(-1)?.variadic === true) return;
      const surplus = parse(...base(), "surplus");
      expect(surplus.options).to.equal(undefined);
      expect(surplus.error).to.contain("too many arguments");
    });
  }

  it("treats an old spelling as the current one, and refuses different values for the two", () => {
    const pairs = commands.flatMap((command) =>
      command.options.filter((option) => option instanceof OldSpelling).map((old) => ({ command, old })),
    );
    expect(pairs).to.not.deep.equal([]);
    for (const { command, old } of pairs) {
      const needed = command.options.filter(({ mandatory }) => mandatory).flatMap(({ long }) => [long ?? "", "first"]);
      const base = [...pathOf(command), ...command.registeredArguments.map(() => "first"), ...needed];
      const given = (flag = "", value = "first") => (old.required ? [flag, value] : [flag]);
      const current = parse(...base, ...given(old.current));
      expect(current.options, current.error).to.not.equal(undefined);
      expect(parse(...base, ...given(old.long)), old.long).to.deep.equal(current);
      expect(parse(...base, ...given(old.long), ...given(old.current)), old.long).to.deep.equal(current);
      if (!old.required) continue;
      for (const [first, second] of [
        [old.long, old.current],
        [old.current, old.long],
      ]) {
        const { options, error } = parse(...base, ...given(first), ...given(second, "second"));
        expect(options).to.equal(undefined);
        expect(error).to.contain("more than once").and.to.contain(first).and.to.contain(second);
      }
    }
  });

  it("adds up wherever the help says that an option can be repeated", () => {
    for (const command of commands) {
      for (const option of command.options.filter(({ description }) => /repeat it|repeatable/.test(description))) {
        const [first = "", second = ""] = valuesOf(option);
        const flag = option.long ?? "";
        expect(parse(...pathOf(command), flag, first, flag, second).error, flag).to.not.contain("more than once");
      }
    }
  });

  it("joins repeated lists of hosts", () => {
    const { options } = parse("inventory", "-i", "x", "--broken-etcd", "a,b", "--broken-etcd", "c,a");
    expect(options?.brokenEtcd).to.deep.equal(["a", "b", "c"]);
  });

  it("keeps a source that is named again after another, because it overrides that one", () => {
    expect(parse("doctor", "-i", "a", "-i", "b", "-i", "a").options?.inventory).to.deep.equal(["a", "b", "a"]);
  });

  it("refuses two values for one parameter of a drill", () => {
    const { options, error } = parse("drill", "x", "--set", "a=1", "--set", "a=2");
    expect(options).to.equal(undefined);
    expectLines(error, "a=2");
  });

  it("compares an optional value with its absence", () => {
    expect(parse("up", "--refresh", "--refresh=true").error).to.equal("");
    const { options, error } = parse("up", "--refresh", "--refresh=false");
    expect(options).to.equal(undefined);
    expectLines(error, "--refresh");
  });

  it("does not print the values, which may be secret", () => {
    expect(parse("watch", "--webhook", "token1", "--webhook", "token2").error).to.match(/^error(?!.*token)/s);
  });

  for (const words of ["stack init", "stack select", "stack rm", "cancel"]) {
    it(`${words}: refuses a stack as the argument and another by --stack`, () => {
      const { options, error } = parse(...words.split(" "), "prod", "--stack", "test");
      expect(options).to.equal(undefined);
      expectLines(error, /'prod'.*--stack 'test'/);
    });
  }

  const unused = [
    ["inventory -i x --save-facts f", "--save-facts", "--observe"],
    ["doctor --masters m", "--masters", "--deployment d"],
    ["doctor --ssh-config f", "--ssh-config", "-n a=b"],
    ["drill --report f", "--report", "x"],
    ["drill x --speed 2", "--speed", "--serve-director 0"],
    ["rehearse --save d", "--save", "--runs 1"],
    ["rehearse x --seed s", "--seed", "--cases 1"],
  ] as const;
  for (const [line, flag, missing] of unused) {
    it(`warns that ${flag} has no effect in "${line}"`, () => {
      const { error } = parse(...line.split(" "));
      expect(error).to.match(new RegExp(`^warning: ${flag} .*\n$`));
      expectWording(error);
      expect(parse(...`${line} ${missing}`.split(" ")).error).to.equal("");
    });
  }
});
