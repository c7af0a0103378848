// Keeps the connections to real nodes open between the plugin's calls, so that the refresh, the preview and the update of a resource
// share one login per node. Every call observes the nodes itself, and reuses an earlier section only if its fingerprint is unchanged.

import type { ControlPlaneDeclaration } from "../control-plane/declaration";
import { declarationKey } from "./observation-cache";
import type { OpenNodes } from "./open-nodes";

/** Limits the number of idle ssh processes in a stack with many resources. The most recently used declaration is always kept. */
const idleNodesMax = 64;
/** An unanswered confirmation prompt must not keep root shells and temporary BOSH users for hours. */
const idleMsMax = 120_000;

interface Connection {
  readonly key: string;
  readonly nodeCount: number;
  readonly opened: Awaited<ReturnType<OpenNodes>>;
  /** Notices go to the call that is using the connection. */
  readonly user: { notify: (note: string) => void };
}

export class SharedNodes {
  /** The unused connections, oldest first, with the timers that close them. */
  private readonly idle = new Map<Connection, NodeJS.Timeout>();
  private readonly closing = new Set<Promise<void>>();
  private isClosed = false;

  /**
   * `keepsBosh` is true if the engine waits for `close` before it stops the plugin. Removing a temporary BOSH user takes seconds, so
   * such connections are otherwise closed at the end of each call.
   */
  constructor(
    private readonly openNodes: OpenNodes,
    private readonly keepsBosh: boolean,
  ) {}

  /** Takes the idle connection for an identical declaration, or opens a new one. Closing the returned nodes makes it idle. */
  readonly open: OpenNodes = async (controlPlane, notify) => {
    if (!this.canKeep(controlPlane)) return this.openNodes(controlPlane, notify);
    const key = declarationKey(controlPlane);
    const connection = this.take(key) ?? (await this.connect(key, controlPlane, notify));
    connection.user.notify = notify;
    let released: Promise<void> | undefined;
    const close = () => (released ??= this.release(connection));
    return { ...connection.opened, nodes: { ...connection.opened.nodes, close } };
  };

  /** Closes the idle connections. A connection that is in use is closed at the end of its call. */
  async close(): Promise<void> {
    this.isClosed = true;
    for (const connection of this.idle.keys()) this.closeIdle(connection);
    await Promise.all(this.closing);
  }

  // Simulated nodes have no connection, and their file must be read again in each call.
  private canKeep({ nodes }: ControlPlaneDeclaration): boolean {
    return Object.values(nodes).every(({ access: { kind } }) =>
      kind === "bosh" ? this.keepsBosh : kind !== "simulated",
    );
  }

  private async connect(key: string, controlPlane: ControlPlaneDeclaration, notify: (note: string) => void) {
    const user = { notify };
    const opened = await this.openNodes(controlPlane, (note) => user.notify(note));
    return { key, nodeCount: Object.keys(controlPlane.nodes).length, opened, user };
  }

  private take(key: string): Connection | undefined {
    const connection = [...this.idle.keys()].find((candidate) => candidate.key === key);
    if (connection !== undefined) this.remove(connection);
    return connection;
  }

  private async release(connection: Connection): Promise<void> {
    if (this.isClosed) return connection.opened.nodes.close();
    let nodeCount = connection.nodeCount;
    for (const older of [...this.idle.keys()].reverse()) {
      nodeCount += older.nodeCount;
      if (nodeCount > idleNodesMax) this.closeIdle(older);
    }
    this.idle.set(connection, setTimeout(() => this.closeIdle(connection), idleMsMax).unref());
  }

  private remove(connection: Connection): void {
    clearTimeout(this.idle.get(connection));
    this.idle.delete(connection);
  }

  private closeIdle(connection: Connection): void {
    this.remove(connection);
    const closed: Promise<void> = connection.opened.nodes
      .close()
      .catch((error: unknown) => connection.user.notify(`could not close the connections to the nodes: ${error}`))
      .finally(() => this.closing.delete(closed));
    this.closing.add(closed);
  }
}
