// Builds the context of each call for a resource: its log, its secrets and its run record.

import { rememberSecrets } from "../adapters/known-secrets";
import { systemClock } from "../adapters/system-clock";
import { withWordedHint } from "../core/errors";
import { stringsAt } from "../core/json";
import { isHandWritten } from "../runs/hand-written";
import { openRecorder, type RequestedRun } from "../runs/record/recorder";
import { LiveSecrets } from "../runs/state/live-secrets";
import { hasSecretAt, maskSecrets, type PlainProperties } from "../runs/state/property-value";
import type { EngineLog } from "./engine-log";
import type { ResourceContext } from "./resource";

export interface ResourceCall {
  readonly urn: string;
  /** Empty for a new resource. */
  readonly id: string;
  readonly phase: Parameters<typeof openRecorder>[1]["phase"];
  readonly inputs: PlainProperties;
  /** The outputs in the state. */
  readonly recorded?: PlainProperties | undefined;
  readonly run: RequestedRun | undefined;
  /** The resource's `ignoreChanges` option. The engine passes it only to an update. */
  readonly ignoreChanges?: readonly string[];
}

export class ResourceContexts {
  /** URN -> type and ID of each resource that was read. */
  private readonly reads = new Map<string, string>();
  /** URN -> the outputs with which the resource was read. Check does not get them. */
  private readonly outputs = new Map<string, PlainProperties | undefined>();
  readonly liveSecrets = new LiveSecrets();
  private readonly checked = new Set<string>();
  /** The stack's `quorate:` config keys, without that prefix. Undefined until the engine has configured the provider. */
  configKeys: readonly string[] | undefined;

  constructor(
    private readonly engineLog: EngineLog,
    private readonly isCancelled: () => boolean,
  ) {}

  open(call: ResourceCall): ResourceContext {
    const { urn, phase, recorded, run, ignoreChanges } = call;
    const { configKeys, liveSecrets } = this;
    if (phase === "read") this.outputs.set(urn, recorded);
    const known = knownOf(call);
    rememberSecrets(known.flatMap(({ secretTexts }) => secretTexts));
    const mask = (text: string): string => liveSecrets.mask(known.reduce(maskSecrets, text));
    const type = tokenOf(urn).replace("quorate:index:", "");
    const accept = [...(stringsAt(call.inputs.value, "accept") ?? []), ...(run?.order.accept ?? [])];
    const resource = {
      urn: this.firstUrnOf(call),
      type,
      name: nameOf(urn),
      phase,
      ...(accept.length > 0 && { accept }),
    };
    const requested = run?.order.restore?.controlPlane === nameOf(urn) ? run.order.restore : undefined;
    return {
      recorded: recorded?.value ?? {},
      log: async (severity, ...messages) => {
        for (const message of messages) await this.engineLog.log(urn, severity, mask(message));
      },
      status: (message) => this.engineLog.log(urn, "info", mask(message), true),
      isSecret: (path) => known.some((properties) => hasSecretAt(properties, path)),
      liveSecrets,
      isCancelled: this.isCancelled,
      audience: {
        nodeOptions: requested?.nodeOptions,
        isHandWritten:
          configKeys !== undefined && isHandWritten((key) => configKeys.includes(key), ".", `${type} ${nameOf(urn)}`),
        isPulumi: configKeys !== undefined && (run === undefined || run.order.isHistoryOnly === true),
        command: requested === undefined ? "up" : "restore",
        accept: run?.order.accept,
        location: run?.order.location,
      },
      ignoreChanges,
      probeTimeoutSeconds: run?.order.probeTimeoutSeconds,
      repairsOnly: run?.order.repairsOnly,
      // A refresh must not act on a consent, for example by recording a new cluster. Its refusal is what brings the update about.
      accept: phase === "read" ? undefined : run?.order.accept,
      restore: requested?.restore,
      restoreFiles: requested?.files,
      recordAccepted: (accepted) => void (run && openRecorder(run, { ...resource, accepted }, systemClock(), mask)),
      openRecord: (clock) => run && openRecorder(run, resource, clock, mask),
    };
  }

  /** Returns the context in which Check finds the steps of an update. It is not a read of the resource. */
  openForCheck(urn: string, inputs: PlainProperties): ResourceContext {
    const call = { urn, id: "", phase: "preview", inputs, recorded: this.outputs.get(urn), run: undefined } as const;
    return { ...this.open(call), isInterim: true };
  }

  /** Checks whether an engine is running the resource without having read it through this process. */
  isUnread(urn: string): boolean {
    return this.configKeys !== undefined && !this.reads.has(urn);
  }

  noteChecked(urn: string): void {
    this.checked.add(urn);
  }

  /** Checks whether an engine sends inputs that have not passed Check. It does so only for a resource that it skips. */
  isUnchecked(urn: string): boolean {
    return this.configKeys !== undefined && !this.checked.has(urn);
  }

  /** A resource with an alias is read under its old URN and updated under its new one. Both calls belong in one run record. */
  private firstUrnOf({ urn, id, phase }: ResourceCall): string {
    const key = `${tokenOf(urn)} ${id}`;
    if (phase === "read") this.reads.set(urn, key);
    if (this.reads.has(urn)) return urn;
    const [first, second] = [...this.reads].filter(([, read]) => read === key);
    return first === undefined || second !== undefined ? urn : first[0];
  }
}

/** Words the hint of a failed call for the resource's reader. */
export function withHintFor<Result>({ audience }: ResourceContext, call: Promise<Result>): Promise<Result> {
  return call.catch((error: unknown) => Promise.reject(withWordedHint(error, audience)));
}

/** Includes the secrets from the previous `up`, because they may still be on the node. */
function knownOf({ inputs, recorded }: ResourceCall): readonly PlainProperties[] {
  return recorded === undefined ? [inputs] : [inputs, recorded];
}

/** Returns the resource's own type, such as quorate:index:ControlPlane. */
export function tokenOf(urn: string): string {
  return urn.split("::")[2]?.split("$").at(-1) ?? "";
}

export function nameOf(urn: string): string {
  return urn.split("::").slice(3).join("::");
}
