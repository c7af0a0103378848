// Chooses the etcd member that the journal follows. It asks all members at once, so that a dead node does not delay a failover.

import type { NodeAccess } from "../../control-plane/node-access";
import { adviceText } from "../../core/advice";
import { majorityOf } from "../../core/majority";
import { oneLine } from "../../core/printable";
import type { EtcdConnection } from "../../etcd/connection";
import { adviseOnDenial, denialMessage } from "../../etcd/login";
import type { SegmentHeader } from "../journal-format";

export interface FollowedMember {
  readonly node: string;
  readonly connection: EtcdConnection;
  readonly clusterId: string;
  /** Includes every write that was committed before the member was chosen. */
  readonly revision: number;
}

const readTimeoutMs = 5000;
/** How long to wait for slow nodes. Their attempts go on, and count in a later round. */
const roundMs = 3000;

export class MemberChooser {
  private readonly attempts = new Map<string, Promise<FollowedMember | string>>();

  constructor(
    private readonly nodes: Pick<NodeAccess, "openEtcd">,
    private readonly members: readonly string[],
  ) {}

  /**
   * Returns the first member that has a quorum and can continue the journal, or else one reason for each node. Another history is
   * followed only if a majority of the declared members has it. A wiped member can form a cluster of its own, even with the same ID.
   */
  async choose(
    end: Pick<SegmentHeader, "chain" | "revision"> | undefined,
    avoided?: string,
  ): Promise<FollowedMember | readonly string[]> {
    const waiting = new Map(
      this.members.map((node) => [node, this.attempt(node).then((result) => ({ node, result }))] as const),
    );
    const serving: FollowedMember[] = [];
    const problems: string[] = [];
    const continues = ({ clusterId, revision }: FollowedMember): boolean =>
      clusterId === end?.chain.clusterId && revision >= end.revision;
    const isEligible = (member: FollowedMember): boolean => {
      const peers = serving.filter((other) => other.clusterId === member.clusterId);
      const isNewest = peers.every(({ revision }) => revision <= member.revision);
      return continues(member) || (isNewest && peers.length >= majorityOf(this.members.length));
    };
    const preferred = () =>
      serving.find((member) => member.node !== avoided && (end === undefined ? isEligible(member) : continues(member)));
    let timer: NodeJS.Timeout | undefined;
    const timeout = new Promise<undefined>((resolve) => {
      timer = setTimeout(() => resolve(undefined), roundMs);
    });
    while (waiting.size > 0 && preferred() === undefined) {
      const answer = await Promise.race([...waiting.values(), timeout]).catch((error: unknown) => {
        clearTimeout(timer);
        throw error;
      });
      if (answer === undefined) break;
      waiting.delete(answer.node);
      this.attempts.delete(answer.node);
      if (typeof answer.result === "string") problems.push(`${answer.node}: ${oneLine(answer.result)}`);
      else serving.push(answer.result);
    }
    clearTimeout(timer);
    const chosen = preferred() ?? serving.find(isEligible);
    for (const other of serving) if (other !== chosen) void other.connection.close();
    if (chosen !== undefined) {
      this.discard();
      return chosen;
    }
    const reasons = [
      ...problems,
      ...serving.map(
        ({ node, clusterId: id }) => `${node}: fewer than a majority of the members serve its cluster ${id}`,
      ),
      ...[...waiting.keys()].map((node) => `${node}: no response yet`),
    ].sort();
    const denial = reasons.find((reason) => denialMessage.test(reason));
    return denial === undefined ? reasons : [...reasons, adviceText(adviseOnDenial(denial))];
  }

  /** Closes the connections that are still being opened. */
  discard(): void {
    const close = (result: FollowedMember | string) =>
      typeof result === "string" ? undefined : result.connection.close();
    for (const attempt of this.attempts.values()) attempt.then(close, () => undefined);
    this.attempts.clear();
  }

  private attempt(node: string): Promise<FollowedMember | string> {
    const attempt = this.attempts.get(node) ?? this.connect(node);
    this.attempts.set(node, attempt);
    return attempt;
  }

  private async connect(node: string): Promise<FollowedMember | string> {
    const connection = await this.nodes.openEtcd?.(node);
    if (connection === undefined || "kind" in connection) return connection?.message ?? "the node has no real etcd";
    const [status, revision] = await Promise.all([connection.status(), connection.committedRevision(readTimeoutMs)]);
    if (status.kind === "seen" && revision.kind === "seen")
      return { node, connection, clusterId: status.value.clusterId, revision: revision.value };
    await connection.close();
    return [status, revision].find((answer) => answer.kind === "failed")?.message ?? "";
  }
}
