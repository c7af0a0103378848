// Drift, steps, blockers and notes as lines for a person. The commands of a step are rendered elsewhere, from templates.

import type { JsonValue } from "../../core/json";
import type { PropertyChange } from "../../core/property-diff";
import { renderEtcdDrift } from "../../etcd/text/etcd-text";
import type { Note } from "../../nodes/drift";
import type { Drift } from "../control-plane-plan";
import { type Step, stepKind, type WaitStep } from "../step";

/** A value longer than this is cut on the screen, characters; the detailed diff shows it whole. */
const valueCharactersMax = 160;

export function renderNote(note: Note): string {
  return note.command === undefined
    ? `${note.node}: ${note.text}`
    : `${note.node}: ${note.text}; next: ${note.command}`;
}

export function renderDrift(drift: Drift): string {
  switch (drift.kind) {
    case "manifest-differs":
      return withEvidence(
        `${drift.node} ${drift.pod}: ${drift.changes.map(renderChange).join("\n    ")}`,
        drift.evidence,
      );
    case "manifest-missing":
      return withEvidence(`${drift.node} ${drift.pod}: its manifest is missing`, drift.evidence);
    case "manifest-unreadable":
      return withEvidence(`${drift.node} ${drift.pod}: ${drift.reason}`, drift.evidence);
    case "manifest-owner":
      return `${drift.node} ${drift.pod}: its manifest belongs to ${drift.observed} => ${drift.desired}`;
    case "manifest-stray":
      return `${drift.node} ${JSON.stringify(drift.fileName)} in the manifest directory: ${drift.reason}`;
    case "certificate":
      return `${drift.node} ${drift.path}: ${drift.fault}`;
    case "service-not-running":
      return `${drift.node} service ${drift.service}: ${drift.state} (${drift.detail}) => running`;
    case "pod-not-running":
      return `${drift.node} ${drift.pod}: does not run: ${drift.reason}`;
    case "node-unregistered":
      return `${drift.node}: ${drift.reason}`;
    case "pod-outdated":
      return `${drift.node} ${drift.pod}: ${drift.reason}`;
    default:
      return renderEtcdDrift(drift);
  }
}

/** One property: `path: observed => desired`. */
export function renderChange(change: PropertyChange): string {
  return `${change.path}: ${renderValue(change.observed, "(not there)")} => ${renderValue(change.desired, "(not declared)")}`;
}

export function renderStepLine(step: Step): string {
  return `${step.node}: ${stepKind(step).describe(step)} (${step.reason})`;
}

/** Describes a wait that is under way. It leaves out the step's timeout, which every new plan computes again from the node's state. */
export function renderWaitLine(step: WaitStep, waitedSeconds: number): string {
  const elapsed = waitedSeconds === 0 ? "" : `, ${waitedSeconds} s so far`;
  return `${step.node}: waiting for ${goalOf(step)}${elapsed} (${step.reason})`;
}

function goalOf(step: WaitStep): string {
  switch (step.kind) {
    case "waitForPod":
      return `pod ${step.pod}`;
    case "waitForService":
      return step.service;
    case "waitForNode":
      return "the kubelet to report to the API server";
    case "etcdWaitForMember":
      return "etcd";
  }
}

function withEvidence(text: string, evidence: string | undefined): string {
  return evidence === undefined ? text : `${text}\n    ${evidence}`;
}

function renderValue(value: JsonValue | undefined, absent: string): string {
  if (value === undefined) return absent;
  const text = JSON.stringify(value);
  return text.length > valueCharactersMax ? `${text.slice(0, valueCharactersMax)}...` : text;
}
