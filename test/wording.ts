// Keeps the wording of messages in golden files, so that tests assert only codes and data. Each test file has one golden file in
// test/golden. QUORATE_TEST_GOLDEN=update rewrites it; review the diff.

import * as fs from "node:fs";
import { tmpdir } from "node:os";
import * as path from "node:path";
import { expect } from "chai";
import type { Context, RootHookObject, Runnable, Suite } from "mocha";
import type { Advice } from "../src/core/advice";
import { riskTable } from "../src/core/consent/table";

const repository = path.resolve(__dirname, "..");
const heading = "=== ";
/** An ID covers the day and the cluster's keys. */
const riskId = new RegExp(`\\b(${Object.keys(riskTable).join("|")})-[0-9a-f]{10}\\b`, "g");

// Commands print their own name as the user has typed it. Without this, `npx mocha` and `npm test` would get different output.
delete process.env.npm_command;

let current: { readonly test: Runnable; readonly texts: string[] } | undefined;

/**
 * Compares text with the golden file of the running test; a list is compared as lines. Temporary directories, the repository's path,
 * loopback ports and risk IDs are masked. Mask anything else that varies before the call.
 */
export function expectWording(text: Advice | undefined | readonly (Advice | undefined)[]): void {
  if (current === undefined) throw new Error("expectWording works only inside a test");
  const lines = Array.isArray(text) ? text : [text];
  expect(lines, "the wording").to.not.be.empty.and.to.not.include(undefined);
  const { test, texts } = current;
  const actual = mask(lines.join("\n"));
  texts.push(actual);
  const file = goldenFileOf(test);
  const entries = readEntries(file);
  const key = `${titleOf(test)} #${texts.length}`;
  if (process.env.QUORATE_TEST_GOLDEN === "update") writeEntries(file, entries.set(key, actual), test);
  const hint = `${path.relative(repository, file)} (QUORATE_TEST_GOLDEN=update rewrites it)`;
  expect(actual, hint).to.equal(entries.get(key));
}

/** Asserts that the action fails with this error code, and compares the message, problems and hint with the golden file. */
export function expectError(action: () => unknown, code: string): void {
  try {
    action();
  } catch (error) {
    expectErrorWording(error, code);
    return;
  }
  expect.fail(`expected an error with the code ${code}`);
}

/** Like `expectError`, for a promise. */
export async function expectRejection(promise: Promise<unknown>, code: string): Promise<void> {
  await promise.then(
    () => expect.fail(`expected an error with the code ${code}`),
    (error: unknown) => expectErrorWording(error, code),
  );
}

/** Like `expectError`, for an error that was already caught. */
export function expectErrorWording(error: unknown, code: string): void {
  expect(error, String(error)).to.have.property("code", code);
  const { message, problems = [], hint } = error as { message: string; problems?: readonly string[]; hint?: string };
  expectWording([message, ...problems.map((one) => `* ${one}`), ...(hint === undefined ? [] : [`next: ${hint}`])]);
}

/** Leaves out the guards that the test claims, which are no part of its wording. */
const titleOf = (test: Runnable): string =>
  test
    .fullTitle()
    .replaceAll("\n", " ")
    .replace(/ \[guard: [^\]]+\]/g, "");

function mask(text: string): string {
  const temporary = [fs.realpathSync(tmpdir()), tmpdir()].map((one) => one.replace(/\W/g, "\\$&")).join("|");
  return text
    .replaceAll(repository, "<repository>")
    .replace(new RegExp(`(?:${temporary})/[\\w.-]+-\\w{6}\\b`, "g"), "<tmp>")
    .replace(/\b(127\.0\.0\.1|localhost)(:| port )[3-6]\d{4}\b/g, "$1$2<port>")
    .replace(riskId, "$1-<id>")
    .replace(/[ \t]+$/gm, "")
    .replace(/^(?==== )/gm, " ")
    .trimEnd();
}

function goldenFileOf(test: Runnable): string {
  const name = path.relative(__dirname, test.file ?? "").replace(/\.test\.ts$/, ".txt");
  return path.join(__dirname, "golden", name);
}

function readEntries(file: string): Map<string, string> {
  const text = fs.existsSync(file) ? fs.readFileSync(file, "utf8") : "";
  const sections = text.split(new RegExp(`^${heading}`, "m")).slice(1);
  return new Map(
    sections.map((section) => {
      const [key = "", ...lines] = section.split("\n");
      return [key, lines.join("\n").trimEnd()];
    }),
  );
}

/** Drops the entries of tests that no longer exist. Only a run with every case of every matrix knows which those are. */
function writeEntries(file: string, entries: ReadonlyMap<string, string>, test: Runnable): void {
  const titles = process.env.QUORATE_TEST_ALL === "1" ? titlesBeside(test) : undefined;
  const kept = [...entries].filter(([key]) => titles?.has(key.replace(/ #\d+$/, "")) ?? true);
  const sections = kept.sort(([a], [b]) => (a < b ? -1 : 1)).map(([key, text]) => `${heading}${key}\n${text}\n`);
  fs.mkdirSync(path.dirname(file), { recursive: true });
  fs.writeFileSync(file, sections.join("\n"));
}

function titlesBeside(test: Runnable): ReadonlySet<string> {
  let root = test.parent as Suite;
  while (root.parent !== undefined) root = root.parent;
  const titles = new Set<string>();
  root.eachTest((other) => titles.add(titleOf(other)));
  return titles;
}

export const mochaHooks: RootHookObject = {
  beforeEach(this: Context) {
    current = this.currentTest === undefined ? undefined : { test: this.currentTest, texts: [] };
  },
  afterEach() {
    current = undefined;
  },
};
