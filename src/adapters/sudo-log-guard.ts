// Keeps secrets out of sudo's I/O log. Every script and stream of a node passes through here, and counts as secret unless its caller
// says otherwise. The node itself withholds the sections of a probe that show a credential.

import type { ControlPlaneDeclaration } from "../control-plane/declaration";
import { withheldMarker } from "../control-plane/probe/session-script";
import { declaredSecretsOf, movesSecret } from "../control-plane/secret-steps";
import type { Step } from "../control-plane/step";
import { etcdLoginOf } from "../etcd/login";
import type { NodeObservation } from "../nodes/observation";
import { excludeFromSudoLog, type LoggedLogin, nameSudoLogRisk, type SudoLog } from "../nodes/sudo-log";
import { type ScriptLink, withEtcdctlLogin } from "./etcd-client/etcdctl-login";
import { knownSecrets } from "./known-secrets";
import type { NodeShell, SectionsRequest } from "./node-shell";
import { currentOperator } from "./operator";
import type { RunScript } from "./script-run";

export class SudoLogGuard {
  /** For transfers of secrets. */
  readonly secret: Pick<ScriptLink, "run" | "openChannel">;
  /** For observations. Its channels carry etcd's status, and its password if there is one. */
  readonly probes: NodeShell;
  private latest: Omit<SudoLog, "secrets" | "withheld"> | undefined;
  private readonly withheld = new Set<string>();
  private readonly hasEtcdPassword: boolean;
  private readonly link: ScriptLink;

  constructor(
    private readonly controlPlane: ControlPlaneDeclaration,
    private readonly node: string,
    connection: ScriptLink,
  ) {
    const { etcd } = controlPlane;
    const link = withEtcdctlLogin(etcd, node, connection, this.refuse);
    this.link = link;
    this.hasEtcdPassword = etcd?.members[node] !== undefined && etcdLoginOf(etcd, process.env) !== undefined;
    this.secret = {
      run: (script, secondsMax, streams) => link.run(script, secondsMax, streams, this.refuse),
      openChannel: (script, secondsMax) => link.openChannel(script, secondsMax, this.refuse),
    };
    this.probes = {
      ...(link.keptSections && { keptSections: link.keptSections }),
      runSections: (request) => this.runSections(request),
      openChannel: this.hasEtcdPassword ? this.secret.openChannel : (...args) => link.openChannel(...args),
    };
  }

  /** Returns the function that runs the script of this step. */
  runnerOf(step: Step): RunScript {
    return (script, secondsMax, streams) =>
      this.link.run(script, secondsMax, streams, async (login) =>
        movesSecret(step, this.secrets()) ? this.refuse(login) : undefined,
      );
  }

  /** Adds what the latest probe has shown of sudo's log. */
  describe(observation: NodeObservation): NodeObservation {
    const { latest } = this;
    if (latest === undefined || observation.kind !== "observed") return observation;
    const sections = [...this.withheld].sort().map((name) => `probe section ${name}`);
    const withheld = latest.isAccepted ? [] : [...sections, ...(this.hasEtcdPassword ? ["etcd's password"] : [])];
    return { ...observation, sudoLog: { ...latest, secrets: [...this.secrets()], withheld } };
  }

  private readonly refuse = async (login: LoggedLogin): Promise<string | undefined> => {
    const { id } = nameSudoLogRisk(this.node, login);
    const isAccepted = this.controlPlane.accept?.includes(id) === true || (await currentOperator().accepts(id));
    // guard: transfer-secret-in-sudo-log
    if (!isAccepted)
      return `sudo on ${this.node} records input or output, and its log would get a secret; ${excludeFromSudoLog(login)}, or accept the risk ${id}`;
    return undefined;
  };

  private async runSections(request: SectionsRequest): ReturnType<NodeShell["runSections"]> {
    let latest: SudoLogGuard["latest"];
    const answer = await this.link.runSections({
      ...request,
      withhold: async (login) => {
        latest = { ...login, isAccepted: (await this.refuse(login)) === undefined };
        return latest.isAccepted ? undefined : this.secrets();
      },
    });
    if ("kind" in answer) return answer;
    this.latest = latest;
    const sections = new Map(answer.sections);
    for (const [name, section] of answer.sections) {
      this.withheld.delete(name);
      if (section.kind === "lost" || !section.stderr.startsWith(withheldMarker)) continue;
      this.withheld.add(name);
      sections.set(name, { kind: "lost", reason: "it may show a credential, and sudo would record it" });
    }
    return { ...answer, sections };
  }

  private secrets(): readonly string[] {
    const declared = this.controlPlane.nodes[this.node];
    return declared === undefined ? [] : declaredSecretsOf(declared, (text) => knownSecrets().has(text));
  }
}
