// The documented commands of the Pulumi CLI. On a terminal it redraws its output, so test/real/clis compares the pages' output elsewhere.

import { misspeltScheduler } from "../simulator/worlds";
import type { SimulatedSite } from "./simulated-site";
import type { TypedRow } from "./typed-row";

type Row = TypedRow<SimulatedSite>;

const answers = [{ to: /perform this update\?[\s\S]*details/, press: "yes\r" }];
const up = (shows: RegExp): Row => ({ types: "pulumi up", answers, shows, hasOtherDetails: true });
const breakScheduler = (site: SimulatedSite) => site.inject(misspeltScheduler("cp-0"));
const showsDrift = { types: "pulumi preview", shows: /"kube-schedulerrrr" => "kube-scheduler"/, hasOtherDetails: true };
const repaired = /cp-0: write \/etc\/kubernetes\/manifests\/kube-scheduler.yaml[\s\S]*1 updated/;

export const pulumiPages: Readonly<Record<string, readonly Row[]>> = {
  "README.md": [
    { ...showsDrift, before: (site) => site.terminal.type("quorate up --yes").then(() => breakScheduler(site)) },
    up(repaired),
  ],
  "docs/how-to/pulumi-cli.md": [
    { types: "pulumi stack init prod", before: ({ terminal }) => terminal.type("quorate stack rm prod --yes") },
    { types: "pulumi preview", shows: /2 to create/ },
    up(/2 created/),
    { ...showsDrift, before: breakScheduler },
    up(repaired),
    { types: "pulumi cancel", answers: [{ to: /typing `prod`/, press: "prod\n" }], shows: /has been canceled/ },
    { ...up(repaired), before: breakScheduler },
  ],
};
