// The certificate authorities that a backup holds, beside those of the nodes. A single master that made its own shows it in no other way.

import { sharesOne } from "../../certificates/observation";
import type { Finding } from "../../core/finding";
import { quoteWord } from "../../core/quote";
import { type NodeObservation, valueIn } from "../../nodes/observation";
import type { VerifiedBackup } from "./backup";

/** Path -> the fingerprints that any node shows there. */
export function authoritiesIn(observations: readonly NodeObservation[]): Record<string, string[]> {
  const all = observations.flatMap(authoritiesOf);
  const at = (path: string) => all.flatMap((one) => (one.path === path ? one.fingerprints : []));
  return Object.fromEntries(all.map(({ path }) => [path, [...new Set(at(path))].sort()]));
}

/** Notes, and no faults: an authority may have been replaced on purpose since. */
export function noteOtherAuthorities(
  { folder, record }: VerifiedBackup,
  observations: readonly NodeObservation[],
): readonly Finding[] {
  return observations.flatMap((observation): readonly Finding[] => {
    const { node } = observation;
    const paths = authoritiesOf(observation).flatMap(({ path, fingerprints }) => {
      const kept = record.authorities?.[path];
      return kept === undefined || sharesOne(kept, fingerprints) ? [] : [path];
    });
    if (paths.length === 0) return [];
    const passphrase = record.isEncrypted ? " --passphrase-file FILE" : "";
    const restore = `quorate restore-pki -n ${node}=HOST --backup ${quoteWord(folder)}${passphrase} --replace-authorities`;
    return [
      {
        severity: "note",
        where: node,
        cause: `the newest backup has other authorities than ${paths.join(", ")}`,
        nextStep: `if they were replaced on purpose, take a new backup; if not, and no plan puts them back: \`${restore}\``,
      },
    ];
  });
}

function authoritiesOf(observation: NodeObservation) {
  return (observation.kind === "observed" && valueIn(observation.certificates)?.authorities) || [];
}
