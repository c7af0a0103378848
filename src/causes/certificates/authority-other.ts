// Detects certificates that are not signed by the CA that is used to verify them.

import { describeFault } from "../../certificates/fault-text";
import { factsOf } from "../../certificates/pem";
import { predatesCa } from "../../certificates/rules";
import { advice, quorate } from "../../core/advice";
import { type Cause, type CauseFinding, certificateBlock } from "../cause";
import { depthOf } from "../dependencies";
import type { NodeFacts } from "../node-facts";
import { renewalAdvice } from "./expired";
import { findWrongFlags } from "./flag-wrong";
import { certificatesOf, certificateUses, isRejected } from "./uses";

export const authorityOther: Cause = {
  code: "authority-other",
  blocksStart: certificateBlock,
  explanation: {
    meaning:
      'A certificate is rejected because it is not signed by the trusted CA ("x509: certificate signed by unknown authority").',
    cause: "The certificates come from another cluster or an old backup, or the CA was regenerated on one node only.",
    act: "Copy the CA (`ca.crt` and `ca.key`) from another node to this node. Then renew the certificates that the wrong CA signed.",
    avoid: "Do not copy a new CA to the other nodes: all their certificates would be rejected.",
  },
  find: (node, peers) => {
    const foreignCas = findForeignCas(node, peers);
    const caFindings = foreignCas.map(({ path, others }) => ({
      about: path.includes("etcd") ? "etcd" : "kube-apiserver",
      path,
      cause: `${path} differs from the CA on ${others.join(", ")}`,
      nextStep: `copy ${path} and its key from ${others[0]}, then renew this node's certificates with that CA`,
    }));
    const reported = new Set(foreignCas.map(({ path }) => path));
    const wrongFlags = findWrongFlags(node);
    const replaced = findReplacedCa(node);
    const ofReplaced: CauseFinding[] = [];
    const certificateFindings = certificateUses(node).flatMap((use) => {
      const { about, path, certificate, authority } = use;
      if (authority === undefined || !isRejected(use) || reported.has(authority.path)) return [];
      if (wrongFlags.some(({ rejected }) => rejected.includes(use))) return [];
      const cause = `${path} ${describeFault({ kind: "wrong-issuer", caPath: authority.path })}, which is used to verify it`;
      const evidence = `issuer: ${certificate.issuer.replaceAll("\n", ", ")}`;
      if (replaced?.issuer !== certificate.issuer)
        return [{ about, path, cause, evidence, nextStep: renewalAdvice(path) }];
      const nextStep = advice`put the old CA back: see ${quorate("explain", "certificates-ca-replaced")}; only if the new CA is the right one, ${renewalAdvice(path)}`;
      ofReplaced.push({
        about,
        path,
        cause: `${cause}; the CA in ${replaced.path} seems to have been replaced`,
        evidence,
        nextStep,
      });
      return [];
    });
    return [...caFindings, ...asOneFinding(ofReplaced), ...certificateFindings];
  },
};

function asOneFinding(findings: readonly CauseFinding[]): readonly CauseFinding[] {
  const [first, ...others] = [...findings].sort((a, b) => depthOf(a.about) - depthOf(b.about));
  if (first === undefined || others.length === 0) return findings;
  const evidence = `${first.evidence}; also rejected: ${[...new Set(others.map(({ path }) => path))].join(", ")}`;
  return [{ ...first, evidence, alsoAbout: others.map(({ about }) => about) }];
}

/** Returns a CA that is newer than a certificate that it should have signed. */
function findReplacedCa(node: NodeFacts) {
  for (const { certificate, authority } of certificateUses(node).filter(isRejected)) {
    if (authority?.certificates.some((ca) => predatesCa(factsOf(certificate), factsOf(ca))))
      return { path: authority.path, issuer: certificate.issuer };
  }
  return undefined;
}

/** Returns the CAs of this node that no other node has, if two other nodes share a different CA at the same path. */
function findForeignCas(node: NodeFacts, peers: readonly NodeFacts[]) {
  return [...certificatesOf(node)].flatMap(([path, certificates]) => {
    const own = certificates.filter((certificate) => certificate.ca);
    if (own.length === 0 || !/ca[^/]*$/.test(path)) return [];
    const others = peers.flatMap((peer) => {
      const prints = certificatesOf(peer)
        .get(path)
        ?.map(({ fingerprint256 }) => fingerprint256);
      return prints === undefined ? [] : [{ node: peer.node, prints }];
    });
    const isShared = others.some((other) => own.some(({ fingerprint256 }) => other.prints.includes(fingerprint256)));
    const [first, second] = others;
    // This node's CA counts as the wrong one only if two other nodes have the same CA as each other.
    if (isShared || first === undefined || second === undefined) return [];
    if (!first.prints.some((print) => second.prints.includes(print))) return [];
    return [{ path, others: others.map((other) => other.node) }];
  });
}
