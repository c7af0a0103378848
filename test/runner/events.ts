// Test files run in several processes. They report to the runner by appending lines to the file in QUORATE_TEST_EVENTS.

import { appendFileSync, existsSync, readFileSync } from "node:fs";
import { relative, resolve } from "node:path";
import type { TestResult } from "./results";

export type TestEvent =
  | { readonly kind: "test"; readonly test: TestResult }
  /** The reason for skipping the tests whose full title starts with `title`. */
  | { readonly kind: "skip"; readonly file: string; readonly title: string; readonly reason: string }
  /** The number of cases of a matrix that the seed did not select. */
  | { readonly kind: "unselected"; readonly matrix: string; readonly cases: number }
  /** The time that a file took, with its hooks. */
  | { readonly kind: "duration"; readonly file: string; readonly seconds: number }
  | { readonly kind: "end" };

const eventFile = process.env.QUORATE_TEST_EVENTS;

/** Returns false if mocha was started without the runner. */
export function report(event: TestEvent): boolean {
  if (eventFile !== undefined) appendFileSync(eventFile, `${JSON.stringify(event)}\n`);
  return eventFile !== undefined;
}

export function readEvents(file: string): readonly TestEvent[] {
  const lines = existsSync(file) ? readFileSync(file, "utf8").split("\n").slice(0, -1) : [];
  return lines.map((line) => JSON.parse(line));
}

/** Returns a test file's path relative to test/. */
export const nameOf = (file: string | undefined): string => (file ? relative(resolve(__dirname, ".."), file) : "");
