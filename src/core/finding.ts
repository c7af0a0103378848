// Something that is not as it should be, the same in what every command tells.

import { z } from "zod";

export const findingSchema = z.object({
  severity: z.enum(["fault", "note"]).describe("A note is worth knowing and harms nothing."),
  where: z.string().describe("A node, an instance, or what it is about as a whole, such as etcd."),
  about: z
    .string()
    .optional()
    .describe("The part of the node: host, runtime, kubelet, etcd, or a static pod by its name."),
  cause: z.string(),
  code: z
    .string()
    .optional()
    .describe("The stable code of the cause, which `quorate explain` tells about; absent: only a symptom is known."),
  explains: z.array(z.string()).readonly().optional().describe("What follows from it, a sentence each."),
  evidence: z.string().optional().describe("What the node itself says about it, whole."),
  nextStep: z.string().optional().describe("The next safe thing to do; absent where the plan does it."),
});

export type Finding = Readonly<z.infer<typeof findingSchema>>;

/** The code of a blocker or finding about nodes that were not observed because the director allows no shell. */
export const shellDeniedCode = "shell-not-permitted";

/** Something that does not run, by the part that it is: host, runtime, kubelet, etcd, or a static pod by its name. */
export interface Symptom extends Finding {
  readonly about: string;
  /** It passes by itself, as far as anybody has seen: worth telling only with a cause. */
  readonly isPassing?: boolean;
}
