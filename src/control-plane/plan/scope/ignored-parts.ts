// Decides which nodes, pods, services, files and etcd members the declaration's `ignoreChanges` covers. A path to one field of a Pod covers
// none: the engine puts the live value of that field into the declaration instead.

import { mapValues } from "../../../core/json";
import { isCoveredBy, type PathPart, parsePath } from "../../../core/property-path";
import { etcdRunnerKinds } from "../../../etcd/runners";
import { writersOf } from "../../../etcd/settings";
import { isEtcdStep } from "../../../etcd/steps";
import { leaderElectedPods } from "../../../nodes/api/checks";
import { componentOfService } from "../../../nodes/declaration";
import { isFileDrift } from "../../../nodes/files/drift";
import { entryFor } from "../../../nodes/plan/file-drift";
import type { Blocker, Drift } from "../../control-plane-plan";
import type { ControlPlaneDeclaration } from "../../declaration";
import { changesMember, isTakeBack, type Step } from "../../step";

export class IgnoredParts {
  private readonly paths: readonly string[];

  constructor(private readonly controlPlane: ControlPlaneDeclaration) {
    this.paths = controlPlane.ignoreChanges ?? [];
  }

  get isEmpty(): boolean {
    return this.paths.length === 0;
  }

  /** A node counts as a whole if a path covers all of its fields, as `nodes["cp-2"]` and `nodes["cp-2"].*` do. */
  hasNode(node: string): boolean {
    return this.has("nodes", node, "*");
  }

  /** `about` is the name of a pod, or the component of a service. */
  hasComponent(node: string, about = ""): boolean {
    const services = Object.keys(this.controlPlane.nodes[node]?.services ?? {});
    const service = services.find((name) => componentOfService(name) === about);
    return service === undefined ? this.hasPod(node, about) : this.hasService(node, service);
  }

  /** Checks whether a component that a restore stops or restarts is ignored. */
  hasKubernetes(node: string): boolean {
    const { etcd } = this.controlPlane;
    const writers = (etcd === undefined ? [] : writersOf(etcd)).map((writer) =>
      writer.kind === "service" ? componentOfService(writer.name) : writer.pod,
    );
    return [...writers, "kube-apiserver", ...leaderElectedPods, "kubelet"].some((name) =>
      this.hasComponent(node, name),
    );
  }

  /** Checks whether the pod or any of its fields is ignored. Its declaration may then hold live values. */
  overlapsPod(node: string, pod: string): boolean {
    const own = ["nodes", node, "staticPods", pod];
    return this.paths.some((path) => isCoveredBy([path], [...own, ...parsePath(path).slice(own.length)]));
  }

  /** A member is also left alone if the pod or the declared service that runs it is. */
  hasMember(node: string): boolean {
    if (this.hasNode(node) || this.has("etcd", "members", node, "state")) return true;
    const runner = this.controlPlane.etcd?.runner;
    if (runner === undefined) return false;
    if (runner.kind === "static-pod") return this.hasPod(node, runner.pod);
    const { isMember } = etcdRunnerKinds[runner.kind];
    const services = Object.keys(this.controlPlane.nodes[node]?.services ?? {});
    return services.some((service) => isMember(runner, service) && this.hasService(node, service));
  }

  /** A file is left alone if its entry or its content is covered. A stray file belongs to the entry with its pattern. */
  hasFile(node: string, path: string): boolean {
    const [entry = path] = entryFor(this.controlPlane.nodes[node]?.files ?? {}, path) ?? [];
    const fields = ["content", "absent", "entries", "fingerprint"];
    return [path, entry].some((key) => fields.some((field) => this.has("nodes", node, "files", key, field)));
  }

  /** Returns the declaration without the ignored owners and modes of files, which are then neither compared nor set. */
  withoutFileAttributes(): ControlPlaneDeclaration {
    if (this.isEmpty) return this.controlPlane;
    const nodes = mapValues(this.controlPlane.nodes, (declared, node) => {
      if (declared.files === undefined) return declared;
      const files = mapValues(declared.files, (file, path) => {
        const isIgnored = (key: string) =>
          ["owner", "mode", "label"].includes(key) && this.has("nodes", node, "files", path, key);
        return Object.fromEntries(Object.entries(file).filter(([key]) => !isIgnored(key))) as typeof file;
      });
      return { ...declared, files };
    });
    return { ...this.controlPlane, nodes };
  }

  hasDrift(drift: Drift): boolean {
    const { node } = drift;
    // A change that `up` has begun is finished.
    if (isFileDrift(drift)) return drift.kind === "file-pending" ? this.hasNode(node) : this.hasFile(node, drift.path);
    if (drift.kind === "etcd-stray-member" || drift.kind === "etcd-retired-member") return this.has("etcd", "*");
    // An alarm stops writes on every member.
    if (drift.kind === "etcd-alarm") return this.has("etcd", "*");
    if (drift.kind.startsWith("etcd-")) return this.hasMember(node);
    if (drift.kind === "manifest-owner" && this.has("nodes", node, "manifestOwner")) return true;
    if ("pod" in drift) return this.leavesPod(node, drift.pod);
    if ("service" in drift) return this.hasService(node, drift.service);
    if (drift.kind === "manifest-stray") return this.hasPod(node, "*");
    if (drift.kind === "certificate") return this.hasCertificates(node) || this.hasDeclaredFile(node, drift.path);
    if (drift.kind === "api-check-failed") return this.hasComponent(node, drift.about);
    return this.hasComponent(node, "component" in drift ? drift.component : "kubelet");
  }

  /** Checks whether the step changes, restarts or waits for an ignored part. */
  hasStep(step: Step): boolean {
    const { node } = step;
    // An ignored API server would never be started again.
    if (step.kind === "etcdStopWriters" && this.hasKubernetes(node)) return true;
    // Archiving the data of a static pod may restart the kubelet.
    const emptiesPod = step.kind === "etcdArchiveData" && step.at.runner.kind === "static-pod";
    if (emptiesPod && this.hasComponent(node, "kubelet")) return true;
    if (isEtcdStep(step)) return this.has("etcd", "*") || (changesMember(step) && this.hasMember(node));
    if (this.hasNode(node)) return true;
    if (step.kind === "settleFiles" || step.kind === "reloadUnits") return false;
    if (step.kind === "writeFile" || step.kind === "archiveFile" || step.kind === "setFileAttributes") {
      const isKey = step.kind === "writeFile" && this.controlPlane.nodes[node]?.files?.[step.path]?.kind === "key";
      return (!isTakeBack(step) && this.hasFile(node, step.path)) || (isKey && this.hasCertificates(node));
    }
    if (step.kind === "setManifestOwner" && this.has("nodes", node, "manifestOwner")) return true;
    if ("pod" in step) return this.leavesPod(node, step.pod);
    if ("service" in step) return this.hasService(node, step.service);
    if (step.kind === "archiveStrayManifest") return this.leavesPod(node, step.duplicateOf ?? "*");
    if (step.kind === "waitForNode") return this.hasComponent(node, "kubelet");
    if (this.hasCertificates(node)) return true;
    if (step.kind !== "renewCertificates") return false;
    if (step.certificates.some(({ path }) => this.hasDeclaredFile(node, path))) return true;
    if (step.isOfEtcd && this.hasMember(node)) return true;
    const { restarted } = step;
    if (restarted === undefined) return false;
    return this.hasService(node, restarted.service) || restarted.programs.some((pod) => this.hasPod(node, pod));
  }

  hasBlocker({ reason, where }: Blocker): boolean {
    if (this.controlPlane.nodes[where] === undefined) return false;
    return this.hasNode(where) || (reason.startsWith("etcd-") && this.hasMember(where));
  }

  private isEtcdPod(pod: string): boolean {
    const runner = this.controlPlane.etcd?.runner;
    return runner?.kind === "static-pod" && runner.pod === pod;
  }

  /** Checks whether the pod is left alone, by its own path or as a member's pod. */
  leavesPod(node: string, pod: string): boolean {
    return this.hasPod(node, pod) || (this.isEtcdPod(pod) && this.hasMember(node));
  }

  private hasPod(node: string, pod: string): boolean {
    return this.has("nodes", node, "staticPods", pod, "*");
  }

  private hasService(node: string, service: string): boolean {
    return this.has("nodes", node, "services", service, "state");
  }

  private hasDeclaredFile(node: string, path: string): boolean {
    return this.controlPlane.nodes[node]?.files?.[path] !== undefined && this.hasFile(node, path);
  }

  private hasCertificates(node: string): boolean {
    return this.hasNode(node) || this.has("certificates", "*");
  }

  private has(...path: readonly PathPart[]): boolean {
    return isCoveredBy(this.paths, path);
  }
}
