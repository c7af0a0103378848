// Parses a probe's output into a NodeObservation. The output has one section per topic, such as manifests or services. A section that
// is truncated, timed out or unreadable becomes unknown, with a reason, and does not affect the others.

import type { z } from "zod";
import { describeWithCredentials } from "../../certificates/probe/credentials";
import { knownFields } from "../../core/known-fields";
import { ParseCache } from "../../core/parse-cache";
import {
  finishedSection,
  hasTimedOut,
  type ProbeSections,
  requireComplete,
  splitSections,
  successfulSection,
} from "../../core/probe-output";
import { installationSection, installedFilesSection } from "../../etcd/installation";
import { parseEtcdData } from "../../etcd/probe/data";
import { parseEtcdMember } from "../../etcd/probe/member";
import { etcdSectionName } from "../../etcd/probe-sections";
import { manifestFileName } from "../../nodes/declaration";
import { type DiagnosticName, diagnosticNames, diagnosticSectionName } from "../../nodes/diagnostics";
import {
  nodeObservationVersion,
  type ObservedNode,
  observedNodeSchema,
  seen,
  unknown,
  valueIn,
} from "../../nodes/observation";
import { containersIn } from "../../nodes/pod";
import { type DeclaredContainers, parseContainers } from "../../nodes/probe/containers";
import { withStaleMounts } from "../../nodes/probe/containers/stale-mounts";
import { diagnosticParsers } from "../../nodes/probe/diagnostics";
import { parseCertificates } from "../../nodes/probe/diagnostics/certificates";
import { parseFiles } from "../../nodes/probe/files";
import { parseHost } from "../../nodes/probe/host";
import { parseNodeLeftovers, parseRecordedRestore } from "../../nodes/probe/leftovers";
import { parseInstalledSoftware, parseRegistration } from "../../nodes/probe/machine";
import { parseManifests, parsePausedManifests } from "../../nodes/probe/manifests";
import { parseServices } from "../../nodes/probe/services";
import { type ControlPlaneDeclaration, canBeSetUp, observesCertificates } from "../declaration";
import { filesRequestOf } from "./files";
import { readInstallation, withEtcdServer } from "./installation";

const cluesShape = observedNodeSchema.shape.clues.unwrap().shape;

/** A section is unknown as a whole if one of its commands times out. These are the exceptions. */
const partialSections = [
  // They report what they could not read, or ask another source.
  "containers",
  "services",
  // They only add evidence for a fault that another section shows.
  etcdSectionName("log"),
  ...(["network", "room", "cluster", "metrics"] as const).map(diagnosticSectionName),
];

/** Parses the output of a declared node's probe. `boundary` must be the value that the script ran with. */
export function parseProbe(
  controlPlane: ControlPlaneDeclaration,
  node: string,
  boundary: string,
  output: Uint8Array,
): ObservedNode {
  return parseSections(controlPlane, node, splitSections(Buffer.from(output).toString("latin1"), boundary));
}

/** Parses the sections of a declared node's probe. A `cache` must be used for only one declaration and node. */
export function parseSections(
  controlPlane: ControlPlaneDeclaration,
  node: string,
  printed: ProbeSections,
  cache = new ParseCache(),
  withFileSearch = false,
): ObservedNode {
  const sections = requireComplete(printed, partialSections);
  const declared = controlPlane.nodes[node];
  const pods = declared?.staticPods ?? {};
  const { shape } = observedNodeSchema;
  const section = <T>(name: string, schema: z.ZodType<T>, parse: (stdout: string) => unknown) => {
    const cut = successfulSection(sections, name);
    if (cut.kind === "lost") return unknown(`probe section ${name}: ${cut.reason}`);
    // The key is the schema, because the certificates section is parsed in two ways.
    return cache.get(schema, cut.stdout, () => readPart(name, schema, () => parse(cut.stdout)));
  };
  const files = new Set(Object.keys(pods).map(manifestFileName));
  const names: DeclaredContainers = new Map(
    Object.entries(pods).map(([pod, text]) => [pod, containersIn(text).map(({ name }) => String(name))]),
  );
  const host = section("host", shape.host, parseHost);
  const etcdData = section(etcdSectionName("data"), shape.etcdData, parseEtcdData);
  const residue = section("residue", shape.residue, (stdout) => parseNodeLeftovers(stdout, JSON.stringify(pods)));
  const leftovers = successfulSection(sections, "residue");
  const restore =
    leftovers.kind === "lost" || residue.kind !== "seen" ? undefined : parseRecordedRestore(leftovers.stdout);
  const certificates =
    withFileSearch || observesCertificates(controlPlane, node)
      ? section(diagnosticSectionName("certificates"), shape.certificates, (stdout) =>
          describeWithCredentials(parseCertificates(stdout), stdout),
        )
      : undefined;
  const manifests = section("manifests", shape.manifests, (stdout) => parseManifests(stdout, files));
  const pausedManifests =
    manifests.kind === "seen" ? section("manifests", shape.pausedManifests, parsePausedManifests) : undefined;
  const containers = section("containers", shape.containers, (stdout) => parseContainers(stdout, names));
  const printedContainers = successfulSection(sections, "containers");
  const request = filesRequestOf(controlPlane, node);
  const nodeFiles = request && section("files", shape.files, (stdout) => parseFiles(stdout, request));
  const withoutEtcd: ObservedNode = {
    schemaVersion: nodeObservationVersion,
    kind: "observed",
    node,
    host,
    manifests,
    containers:
      printedContainers.kind === "lost"
        ? containers
        : withStaleMounts({ containers, manifests }, printedContainers.stdout),
    services: section("services", shape.services, (stdout) => parseServices(stdout, declared?.services ?? {})),
    ...knownFields({ etcdData, certificates, files: nodeFiles, restore, pausedManifests }),
    ...(canBeSetUp(controlPlane, node) &&
      knownFields({
        equipment: section("equipment", shape.equipment, parseInstalledSoftware),
        registration: section("registration", shape.registration, parseRegistration),
      })),
    // If the node lock is held, a step is running and may still be writing a staged (temporary) file. So staged files are not leftovers.
    residue:
      host.kind === "seen" && host.value.lock !== undefined && residue.kind === "seen"
        ? seen(residue.value.filter(({ kind }) => kind !== "staged-file"))
        : residue,
  };
  const isCollected = (name: DiagnosticName) => sections.has(diagnosticSectionName(name)) || !isOnRequest(name);
  const parts = diagnosticNames.filter(isCollected).map((name) => {
    const parse = (stdout: string) => diagnosticParsers[name](stdout);
    return [name, section<unknown>(diagnosticSectionName(name), cluesShape[name], parse)] as const;
  });
  const clues = sections.has(diagnosticSectionName("units"))
    ? (Object.fromEntries(parts) as ObservedNode["clues"])
    : undefined;
  const etcd = readPart("etcd", shape.etcd, () => parseEtcdMember(controlPlane, withoutEtcd, sections, cache));
  const etcdInstallation = readPart(installationSection, shape.etcdInstallation, () =>
    readInstallation(controlPlane, withoutEtcd, sections),
  );
  const observed = {
    ...withoutEtcd,
    ...knownFields({ etcd, etcdInstallation, clues: withEtcdServer(clues, valueIn(etcdInstallation)) }),
  };
  const timedOut = unknownSections(observed).filter((name) => hasTimedOut(finishedSection(sections, name)));
  return timedOut.length === 0 ? observed : { ...observed, timedOut };
}

/** Returns the names of the unknown sections. The etcd observation keeps its own list. */
function unknownSections(node: ObservedNode): string[] {
  const { host, manifests, containers, residue, equipment, clues } = node;
  const sections = {
    host,
    manifests,
    containers,
    residue,
    equipment,
    files: node.files,
    [installationSection]: node.etcdInstallation,
    [installedFilesSection]: node.etcdInstallation,
    [etcdSectionName("data")]: node.etcdData,
    ...Object.fromEntries(diagnosticNames.map((name) => [diagnosticSectionName(name), clues?.[name]])),
    [diagnosticSectionName("certificates")]: node.certificates ?? clues?.certificates,
  };
  const names = Object.entries(sections)
    .filter(([, section]) => section?.kind === "unknown")
    .map(([name]) => name);
  const areServicesKnown = valueIn(node.services)?.every(({ state }) => state !== "unknown") === true;
  return areServicesKnown ? names : [...names, "services"];
}

// Validates each section's parsed value against the schema, so that an invalid value makes only that section unknown.
// A parser with nothing to report returns undefined, which is valid if the section is optional.
export function readPart<T>(name: string, schema: z.ZodType<T>, parse: () => unknown) {
  try {
    const value = parse();
    const read = schema.safeParse(value === undefined ? undefined : seen(value));
    if (read.success) return read.data;
    const [issue] = read.error.issues;
    throw new Error(`${issue?.path.slice(1).join(".")}: ${issue?.message}`);
  } catch (error) {
    return unknown(`probe section ${name}: ${error instanceof Error ? error.message : String(error)}`);
  }
}

/** Checks for a kind of diagnostics that is collected only on request. */
function isOnRequest(name: DiagnosticName): boolean {
  return cluesShape[name].def.type === "optional";
}
