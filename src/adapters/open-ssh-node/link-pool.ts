// Shares the link to a node among its users. A refresh and the update after it use different declarations if the declaration has
// changed, and should still log in and read each section only once.

import { type JsonValue, sortKeys } from "../../core/json";
import type { NodeLink } from "../node-link";
import type { KeptSection } from "../node-shell";
import { type PrivateDirectory, privateDirectory } from "../private-directory";
import { type LinkOptions, SessionLink } from "../session/session-link";
import { SshConnection } from "./connection";
import type { SshAccess } from "./ssh-options";

interface SharedLink {
  readonly link: SessionLink;
  readonly connection: SshConnection;
  readonly keptSections: Map<string, KeptSection>;
  users: number;
}

export class SshLinkPool {
  private readonly shared = new Map<string, SharedLink>();
  /** Holds the control sockets. It exists while any link is open or closing. */
  private directory: PrivateDirectory | undefined;
  private openCount = 0;
  private nextIndex = 0;

  /** Returns the link for these settings. It is closed when its last user has called `close`, which each user must do once. */
  take(node: string, access: SshAccess, options: LinkOptions): NodeLink {
    const key = JSON.stringify([node, sortKeys(access as JsonValue), options]);
    const entry = this.shared.get(key) ?? this.open(node, access, options);
    this.shared.set(key, entry);
    entry.users += 1;
    const { link, keptSections } = entry;
    return {
      keptSections,
      run: link.run,
      lock: () => link.lock(),
      unlock: () => link.unlock(),
      runSections: (request) => link.runSections(request),
      openChannel: (...args) => link.openChannel(...args),
      close: async () => {
        entry.users -= 1;
        if (entry.users > 0) return;
        this.shared.delete(key);
        await this.close(entry);
      },
    };
  }

  private open(node: string, access: SshAccess, options: LinkOptions): SharedLink {
    this.directory ??= privateDirectory();
    this.openCount += 1;
    const connection = new SshConnection(node, access, this.directory.path, this.nextIndex++);
    return { link: new SessionLink(node, connection, options), connection, keptSections: new Map(), users: 0 };
  }

  private async close({ link, connection }: SharedLink): Promise<void> {
    await link.close();
    connection.close();
    this.openCount -= 1;
    if (this.openCount > 0) return;
    this.directory?.remove();
    this.directory = undefined;
  }
}
