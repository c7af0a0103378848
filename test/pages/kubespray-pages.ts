// The commands of the kubespray page that need hosts which kubespray has set up. test/real/ansible/upstream runs them.

import type { Terminal } from "./terminal";
import type { TypedRow } from "./typed-row";

export interface KubesprayReader {
  readonly terminal: Terminal;
  /** The reader's own inventory and checkout, by the page's examples. */
  readonly paths: Readonly<Record<string, string>>;
}

const row = (types: string, shows: RegExp): TypedRow<KubesprayReader> => ({
  types,
  shows,
  fills: ({ paths }) => paths,
  hasOtherDetails: true,
});
const observe = "quorate inventory -i inventory/prod/hosts.ini --observe";
const script = "KUBESPRAY_DIR=~/kubespray recovery/recover.sh";

export const kubesprayPage = "docs/how-to/kubespray-recovery.md";

export const kubesprayRows = {
  observe: row(`${observe} --kubespray-dir ~/kubespray -o`, /To run both: .*recovery\/recover.sh/),
  preflight: row(`${script} --preflight`, /PLAY/),
  recover: row(script, /The recovery finished/),
  backup: row(`${observe} --kubespray-dir ~/kubespray \\`, /To run both: .*recovery\/recover.sh/),
  earlier: row(`${observe} --earlier`, /To run both: .*recovery-2\/recover.sh/),
};
