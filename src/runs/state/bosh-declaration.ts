// The input schema of a BoshDeployment, and the conversion of its inputs to the declaration that the BOSH planner uses.

import { z } from "zod";
import type { BoshDeploymentDeclaration } from "../../bosh/bosh-plan";
import { parseInstanceName } from "../../bosh/deployment";
import { directorField } from "../../bosh/director-declaration";
import { acceptSchema } from "../../core/consent/risk";
import type { JsonObject } from "../../core/json";
import { etcdDeclarationSchema } from "../../etcd/declaration";
import type { BoshAccessInput } from "../open/bosh";

const groupName = z.string().regex(/^[A-Za-z0-9][A-Za-z0-9_.-]*$/, "must be the name of an instance group");
// Reject IP addresses: the `bosh` CLI treats an IP address as "every instance of the deployment".
const instance = z
  .string()
  .refine((name) => parseInstanceName(name) !== undefined, "must be group/uuid, as printed by `bosh instances`");

const quorumGroup = z
  .strictObject({
    etcd: etcdDeclarationSchema
      .optional()
      .describe(
        "The etcd cluster that the instances run, as in ControlPlane. Members are named by instance UUID and reached as with `bosh ssh`. Default: discovered on the instances, if they run etcd. For another quorum, such as Galera, the agents' reports count.",
      ),
  })
  .meta({ id: "QuorumGroup", description: "A group whose instances form a quorum." });

const base = z.strictObject({
  director: directorField,
  deployment: z
    .string()
    .min(1, "must be a deployment name")
    .regex(/^[^/\s]*$/, "must be a deployment name without '/' or spaces")
    .describe("The name of the deployment on the director."),
  quorumGroups: z
    .record(groupName, quorumGroup)
    .default({})
    .superRefine((groups, context) => {
      for (const [group, { etcd }] of Object.entries(groups)) {
        for (const node of Object.keys(etcd?.members ?? {})) {
          if (parseInstanceName(`${group}/${node}`) !== undefined) continue;
          const message = "must be an instance UUID, because members are reached through the director";
          context.addIssue({ code: "custom", path: [group, "etcd", "members", node], message });
        }
      }
    })
    .describe(
      "Quorum settings by instance group name. Groups that run etcd, MySQL, Consul, RabbitMQ or ZooKeeper count without an entry.",
    ),
  mustRun: z
    .array(instance)
    .default([])
    .describe("Instances, as group/uuid, that must run even if an operator stopped them."),
  accept: acceptSchema,
  massRecovery: z
    .string()
    .regex(/^[A-Za-z0-9][A-Za-z0-9 ._:-]{2,60}$/, "must name the outage: 3 to 61 letters, digits, spaces and '._:-'")
    .optional()
    .describe(
      "Requests a recovery after many VMs have failed at once. Choose any name for the outage. Instead of querying each agent, one scan finds the unresponsive ones. One VM is repaired first, and then all others together. Runs once per name.",
    ),
  monitorIntervalSeconds: z
    .number()
    .int()
    .min(1)
    .max(3600)
    .default(60)
    .describe(
      "How often the health monitor reads resurrection configs (`hm.intervals` of the director). Quorate waits one interval before the first destructive step.",
    ),
  snapshotDirectory: z
    .string()
    .regex(/^\/[^\n\r\0]*$/, "must be an absolute path on one line")
    .optional()
    .describe(
      "The directory on this machine where snapshots are stored before destructive steps. Default: ~/.local/state/quorate/snapshots/DEPLOYMENT.",
    ),
});

/** The inputs of a BoshDeployment. Users never set `troubles`: a Pulumi read (refresh) fills it with the problems that it finds. */
export const boshDeploymentSchema = base.extend({
  troubles: z
    .record(z.string(), z.unknown())
    .refine((found) => Object.keys(found).length === 0, "is read-only and must not be set")
    .default({})
    .meta({ previewOnly: true }),
});

/** The inputs, converted for the BOSH planner and its clients. */
interface DeclaredBosh {
  readonly declaration: BoshDeploymentDeclaration;
  readonly access: BoshAccessInput;
  /** The name of the outage to recover from, if any. */
  readonly outage: string | undefined;
}

/** Parses validated inputs, which may come from a refresh. `recoveredOutage` is the `massRecovery` name that was last completed. */
export function parseBosh(
  { troubles: _live, ...inputs }: JsonObject,
  recoveredOutage: string | undefined,
): DeclaredBosh {
  const { director, quorumGroups, mustRun, massRecovery: outage, snapshotDirectory, ...rest } = base.parse(inputs);
  const groups = Object.entries(quorumGroups).sort(([a], [b]) => (a < b ? -1 : 1));
  return {
    declaration: {
      ...rest,
      quorumGroups: groups.map(([group, { etcd }]) => ({ group, hasEtcd: etcd !== undefined })),
      mustRun: mustRun.flatMap((name) => parseInstanceName(name) ?? []),
      isMassRecovery: outage !== undefined && outage !== recoveredOutage,
    },
    access: {
      director,
      deployment: rest.deployment,
      etcds: Object.fromEntries(groups.flatMap(([group, { etcd }]) => (etcd === undefined ? [] : [[group, etcd]]))),
      snapshotDirectory,
    },
    outage,
  };
}
