// Tracks a stack's state during a run. The run starts from the base state: the resources from before the run. The current state lists
// the resources processed so far, followed by the rest of the base state. It is written after every change, so that a crash loses no
// completed work. Source: pulumi/pulumi pkg/backend/snapshot.go.

import { withNewUrns } from "./aliases";
import { type Checkpoint, checkIntegrity } from "./checkpoint";
import { withDependenciesFirst } from "./resource-order";
import type { PendingOperation, ResourceState } from "./resource-state";

export class SnapshotStore {
  private base: readonly ResourceState[];
  private news: readonly ResourceState[] = [];
  private done: ReadonlySet<ResourceState> = new Set();
  private operations: readonly PendingOperation[] = [];
  /** Old URN -> new URN. Applied only when the state is written, because running steps hold the base resources. */
  private readonly renames = new Map<string, string>();
  private isDirty = false;

  /** `persist` saves a checkpoint; undefined in a preview, which saves nothing. */
  constructor(
    private readonly before: Checkpoint,
    private readonly persist: ((checkpoint: Checkpoint) => void) | undefined,
  ) {
    this.base = before.resources;
  }

  /** Replaces the base state with refreshed resources. They are written with the next change. */
  rebase(resources: readonly ResourceState[]): void {
    this.base = resources;
    this.isDirty = true;
  }

  /** Returns the base state: the resources from before the run, as last refreshed. */
  baseResources(): readonly ResourceState[] {
    return this.base;
  }

  rename(oldUrn: string, urn: string): void {
    this.renames.set(oldUrn, urn);
    this.isDirty = true;
  }

  /** Returns the URN that a resource has in the base state. */
  baseUrnOf(urn: string): string {
    return [...this.renames].find(([, renamed]) => renamed === urn)?.[0] ?? urn;
  }

  begin(operation: PendingOperation): void {
    this.operations = [...this.operations, operation];
    this.write();
  }

  /** Records that an operation finished without changing the state. */
  abandon(operation: PendingOperation): void {
    this.operations = this.operations.filter((candidate) => candidate !== operation);
    this.write();
  }

  /** Records the end of an operation: `old` is replaced by `state`; either may be undefined. */
  finish(operation: PendingOperation, old: ResourceState | undefined, state: ResourceState | undefined): void {
    this.operations = this.operations.filter((candidate) => candidate !== operation);
    this.exchange(old, state);
    this.write();
  }

  /** Carries over an unchanged resource. Writes immediately if `isWritten` is true, and otherwise with the next change. */
  keep(old: ResourceState, state: ResourceState, isWritten: boolean): void {
    this.exchange(old, state);
    if (isWritten) this.write();
    else this.isDirty = true;
  }

  /** Replaces a resource state that was recorded earlier in this run. */
  amend(state: ResourceState, amended: ResourceState): void {
    this.news = this.news.map((candidate) => (candidate === state ? amended : candidate));
    this.write();
  }

  /** Marks a replaced resource as pending deletion. */
  markForDeletion(old: ResourceState): void {
    this.base = this.base.map((candidate) => (candidate === old ? { ...old, delete: true } : candidate));
    this.isDirty = true;
  }

  /** Writes any unsaved changes. */
  flush(): void {
    if (this.isDirty) this.write();
  }

  /** The state as it would be written now. */
  current(): Checkpoint {
    const created = new Set(this.news.map((state) => state.urn));
    const interrupted = this.before.pendingOperations.filter(
      ({ type, resource }) => type === "creating" && !created.has(resource.urn),
    );
    return {
      ...this.before,
      resources: withDependenciesFirst([...this.news, ...this.base.filter((state) => !this.done.has(state))]),
      pendingOperations: [...this.operations, ...interrupted],
    };
  }

  private exchange(old: ResourceState | undefined, state: ResourceState | undefined): void {
    if (old !== undefined) this.done = new Set([...this.done, old]);
    if (state !== undefined) this.news = [...this.news, state];
  }

  private write(): void {
    this.isDirty = false;
    if (this.persist === undefined) return;
    const current = this.current();
    const renamed = () => withDependenciesFirst(current.resources.map((state) => withNewUrns(state, this.renames)));
    const checkpoint = this.renames.size === 0 ? current : { ...current, resources: renamed() };
    checkIntegrity(checkpoint);
    this.persist(checkpoint);
  }
}
