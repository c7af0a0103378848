// Checks a new machine that replaces a control-plane node. Quorate installs no software. It reports missing prerequisites before it
// copies any key to the machine and before it removes the node's old etcd member.

import type { NamedPeer } from "../../../certificates/plan/missing";
import { advice, quorate } from "../../../core/advice";
import { type Finding, note } from "../../../core/finding";
import { quoteWord } from "../../../core/quote";
import { parseVersion } from "../../../core/version";
import type { NodeDeclaration } from "../../../nodes/declaration";
import { observedUnit, withoutUnitSuffix } from "../../../nodes/files/readers";
import { versionedImage } from "../../../nodes/image";
import { kubeletSkew } from "../../../nodes/machine";
import { type NodeObservation, type ObservedNode, observedNode, valueIn } from "../../../nodes/observation";
import { manifestOf } from "../../../nodes/plan/drift";
import { containersIn } from "../../../nodes/pod";
import { aboutNode, type Blocker } from "../../control-plane-plan";
import { type ControlPlaneDeclaration, canBeSetUp } from "../../declaration";
import { identityOf } from "../certificates/names";
import type { History } from "../history";

export interface NewMachine {
  /** The machine is not changed while there are any blockers. */
  readonly blockers: readonly Blocker[];
  readonly notes: readonly Finding[];
}

interface MissingPrerequisite {
  readonly what: string;
  readonly nextStep: string;
}

/** Checks the prerequisites of a control-plane node that has none of its manifests. Returns undefined for any other node. */
export function checkNewMachine(
  controlPlane: ControlPlaneDeclaration,
  name: string,
  observations: readonly NodeObservation[],
): NewMachine | undefined {
  const [declared, node] = [controlPlane.nodes[name], observedNode(observations, name)];
  if (declared === undefined || node?.manifests.kind !== "seen" || !canBeSetUp(controlPlane, name)) return undefined;
  if (Object.keys(declared.staticPods).some((pod) => manifestOf(node, pod) !== undefined)) return undefined;
  const [unseen] = [node.equipment, node.services, node.certificates].filter((section) => section?.kind === "unknown");
  if (unseen !== undefined)
    return {
      blockers: [unknownBlocker(name, `could not read the installed software: ${unseen.reason}`)],
      notes: [],
    };
  const images = missingImages(declared, node);
  const missing = [
    ...missingPrograms(declared, node),
    ...skewedKubelet(declared, node),
    ...images
      .filter(({ isPulled }) => !isPulled)
      .map(({ image }) => ({
        what: `image ${image} is missing and its imagePullPolicy is Never`,
        nextStep: importImages,
      })),
  ];
  const pulled = images.filter(({ isPulled }) => isPulled).map(({ image }) => image);
  const text = `the kubelet must pull ${pulled.join(", ")}`;
  return {
    blockers: missing.map((prerequisite) => notPreparedBlocker(name, prerequisite)),
    notes: [
      ...(pulled.length === 0
        ? []
        : [note("images-to-pull", name, text, { nextStep: `if the node cannot reach a registry, ${importImages}` })]),
      ...uncheckedNotes(node),
    ],
  };
}

/** Returns the model for the certificates of a machine that a restore sets up with the files of another node. */
export function modelInBackup(
  controlPlane: ControlPlaneDeclaration,
  name: string,
  observations: readonly NodeObservation[],
  { backupFiles }: Pick<History, "backupFiles">,
): NamedPeer | undefined {
  const lender = backupFiles?.nodes.find(({ node }) => node === name)?.lender;
  if (lender === undefined) return undefined;
  const identity = identityOf(controlPlane, name, observations);
  const own = valueIn(observedNode(observations, name)?.certificates)?.certificates ?? [];
  // etcd's certificates are issued first, in a step of their own.
  const isNew = own.every(({ path }) => path.includes("/etcd/")) || checkNewMachine(controlPlane, name, observations);
  return identity && isNew ? { node: lender.node, certificates: lender.certificates, identity } : undefined;
}

/**
 * Returns a note for each check that could not run. These are not blockers: a stopped runtime cannot list images, and a blocker would
 * hold back the step that starts the runtime.
 */
function uncheckedNotes({ node, equipment }: ObservedNode): readonly Finding[] {
  const seen = valueIn(equipment);
  if (seen === undefined) return [];
  return [
    ...(seen.kubeletVersion === undefined
      ? [
          note("kubelet-version-unknown", node, "could not read the kubelet version", {
            nextStep: "kubelet --version",
          }),
        ]
      : []),
    ...(seen.images === undefined
      ? [note("images-unknown", node, "could not list the images", { nextStep: "crictl images" })]
      : []),
  ];
}

function notPreparedBlocker(node: string, { what, nextStep }: MissingPrerequisite): Blocker {
  return {
    reason: "machine-not-prepared",
    where: node,
    message: `node ${node} is not ready to be a control-plane node: ${what}`,
    nextStep: advice`${nextStep}, then run ${quorate("preview")} again`,
  };
}

function unknownBlocker(node: string, what: string): Blocker {
  const nextStep = advice`fix the error above, then run ${quorate("preview")} again`;
  return { reason: "observation-unknown", where: node, ...aboutNode(node, what), nextStep };
}

const importImages =
  "copy each image from another control-plane node: run `ctr -n k8s.io images export FILE IMAGE` on that node and `ctr -n k8s.io images import FILE` on this node";

function missingPrograms({ files = {} }: NodeDeclaration, node: ObservedNode): readonly MissingPrerequisite[] {
  const { services, certificates } = node;
  const seen = valueIn(certificates);
  const written = Object.entries(files).filter(([, file]) => file.kind === "configuration" && file.absent !== true);
  const getsUnit = (name: string) => written.some(([path]) => path.endsWith(`/${withoutUnitSuffix(name)}.service`));
  const isInstalled = (name: string) => observedUnit(node, withoutUnitSuffix(name))?.version !== undefined;
  const names = [
    ...(valueIn(services) ?? [])
      .filter(({ name, state }) => state === "missing" && !(getsUnit(name) && isInstalled(name)))
      .map(({ name }) => name),
    ...(seen?.canSign === false && seen.certificates.length === 0 ? ["openssl"] : []),
  ];
  return names.map((name) => ({
    what: `${name} is not installed`,
    nextStep: `install ${name} as on the other control-plane nodes`,
  }));
}

function skewedKubelet({ staticPods }: NodeDeclaration, { equipment }: ObservedNode): readonly MissingPrerequisite[] {
  const own = valueIn(equipment)?.kubeletVersion;
  const [server] = containersIn(staticPods["kube-apiserver"] ?? {});
  const [kubelet, image] = [parseVersion(own ?? ""), versionedImage(server?.image)];
  const skew = kubelet && image && kubeletSkew(kubelet, image.version);
  if (image === undefined || skew === undefined) return [];
  const wanted = `v${image.version.join(".")}`;
  const what = `kubelet ${own} is too ${skew} for API server ${wanted}`;
  return [{ what, nextStep: `install kubelet ${wanted}` }];
}

/** Checks the hostname. A kubelet may register only the Node named in its certificate, and a mismatch may mean the wrong machine. */
export function nameBlockers(
  { node, host }: ObservedNode,
  observations: readonly NodeObservation[],
): readonly Blocker[] {
  if (host.kind === "unknown") return [unknownBlocker(node, `could not read the hostname: ${host.reason}`)];
  const own = host.value.kubeletNodeName;
  if (own === node) return [];
  // Check on the other nodes whether this stack uses hostnames as node names.
  const peers = observations.filter((other) => other.node !== node);
  const names = peers.map((peer) =>
    peer.kind === "observed" ? valueIn(peer.host)?.hostName.toLowerCase() : undefined,
  );
  if (!peers.some((peer, index) => peer.node === names[index])) {
    if (peers.length === 0 || names.some((name) => name !== undefined)) return [];
    return [
      unknownBlocker(
        node,
        `the machine is named ${JSON.stringify(own)}, and no other node's hostname could be read for comparison`,
      ),
    ];
  }
  return [
    notPreparedBlocker(node, {
      what: `the machine is named ${JSON.stringify(own)}`,
      nextStep: `make sure that this is the right machine, and run \`hostnamectl set-hostname ${quoteWord(node)}\` on it`,
    }),
  ];
}

function missingImages({ staticPods }: NodeDeclaration, { equipment }: ObservedNode) {
  const present = valueIn(equipment)?.images;
  if (present === undefined) return [];
  return Object.values(staticPods)
    .flatMap(containersIn)
    .map((container) => ({ image: String(container.image), isPulled: container.imagePullPolicy !== "Never" }))
    .filter(({ image }) => !present.some((name) => isNameOf(image, name)));
}

/**
 * Checks whether `name`, from the runtime's image list, refers to the declared `image`. For example, haproxy matches
 * docker.io/library/haproxy:latest. An image that is pinned to a digest matches by that digest.
 */
function isNameOf(image: string, name: string): boolean {
  const digest = /@.*$/.exec(image)?.[0];
  return [digest ?? `/${image}`, `/${image}:latest`].some((end) => `/${name}`.endsWith(end));
}
