// Keeps the connections to real nodes open between the plugin's calls, so that the refresh, the preview and the update of a resource
// share one login per node. Every call observes the nodes itself, and reuses an earlier section only if its fingerprint is unchanged.

import { SshLinkPool } from "../../adapters/open-ssh-node/link-pool";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import { type JsonValue, mapValues, sortKeys } from "../../core/json";
import type { OpenNodes } from "../../runs/open/nodes";
import { declarationKey } from "./observation-cache";

/** Limits the number of idle ssh processes in a stack with many resources. The most recently used declaration is always kept. */
const idleNodesMax = 64;
/** An unanswered confirmation prompt must not keep root shells and temporary BOSH users for hours. */
const idleMsMax = 120_000;

interface Connection {
  readonly key: string;
  /** Equal for declarations whose nodes are reached in the same way. */
  readonly accessKey: string;
  readonly pool: SshLinkPool;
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

  /**
   * Takes the idle connection for an identical declaration, or opens a new one. Closing the returned nodes makes it idle.
   * If only the declaration has changed, the new connection takes over the ssh logins of the idle one. Calls that run at the same time
   * never share a login, because a timeout in one would cut off the other.
   */
  readonly open: OpenNodes = async (controlPlane, notify) => {
    if (!this.canKeep(controlPlane)) return this.openNodes(controlPlane, notify);
    const key = declarationKey(controlPlane);
    const accessKey = JSON.stringify(sortKeys(mapValues(controlPlane.nodes, ({ access }) => access) as JsonValue));
    const same = this.take((idle) => idle.key === key);
    const former = same === undefined ? this.take((idle) => idle.accessKey === accessKey) : undefined;
    const connection = same ?? (await this.connect({ key, accessKey }, controlPlane, notify, former));
    connection.user.notify = notify;
    let released: Promise<void> | undefined;
    const close = () => {
      // Closing it earlier would end the logins before the new connection has used them.
      if (released === undefined && former !== undefined) this.closeIdle(former);
      released ??= this.release(connection);
      return released;
    };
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

  private async connect(
    keys: Pick<Connection, "key" | "accessKey">,
    controlPlane: ControlPlaneDeclaration,
    notify: (note: string) => void,
    former: Connection | undefined,
  ): Promise<Connection> {
    const user = { notify };
    const pool = former?.pool ?? new SshLinkPool();
    try {
      const opened = await this.openNodes(controlPlane, (note) => user.notify(note), pool);
      return { ...keys, pool, nodeCount: Object.keys(controlPlane.nodes).length, opened, user };
    } catch (error) {
      if (former !== undefined) this.closeIdle(former);
      throw error;
    }
  }

  private take(matches: (idle: Connection) => boolean): Connection | undefined {
    const connection = [...this.idle.keys()].find(matches);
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
