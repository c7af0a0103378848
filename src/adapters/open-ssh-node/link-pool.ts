// Shares the link to a node among its users. A refresh and the update after it use different declarations if the declaration has
// changed, and should still log in only once.

import { type JsonValue, sortKeys } from "../../core/json";
import type { NodeLink } from "../node-link";
import { type PrivateDirectory, privateDirectory } from "../private-directory";
import { type LinkOptions, SessionLink } from "../session/session-link";
import { SshConnection } from "./connection";
import type { SshAccess } from "./ssh-options";

export class SshLinkPool {
  private readonly shared = new Map<string, { readonly link: SessionLink; users: number }>();
  /** Holds the control sockets. It exists while any link is open or closing. */
  private directory: PrivateDirectory | undefined;
  private openCount = 0;
  private nextIndex = 0;

  /** Returns the link for these settings. It is closed when its last user has called `close`, which each user must do once. */
  take(node: string, access: SshAccess, options: LinkOptions): NodeLink {
    const key = JSON.stringify([node, sortKeys(access as JsonValue), options]);
    const entry = this.shared.get(key) ?? { link: this.open(node, access, options), users: 0 };
    this.shared.set(key, entry);
    entry.users += 1;
    const { link } = entry;
    return {
      run: link.run,
      runSections: (request) => link.runSections(request),
      openChannel: (script, secondsMax) => link.openChannel(script, secondsMax),
      close: async () => {
        entry.users -= 1;
        if (entry.users > 0) return;
        this.shared.delete(key);
        await this.close(link);
      },
    };
  }

  private open(node: string, access: SshAccess, options: LinkOptions): SessionLink {
    this.directory ??= privateDirectory();
    this.openCount += 1;
    return new SessionLink(node, new SshConnection(node, access, this.directory.path, this.nextIndex++), options);
  }

  private async close(link: SessionLink): Promise<void> {
    await link.close();
    this.openCount -= 1;
    if (this.openCount > 0) return;
    this.directory?.remove();
    this.directory = undefined;
  }
}
