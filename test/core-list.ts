// The core: the tests beyond the fast and integration tiers that CI runs on every commit. Add the main case of each new feature.

export interface CoreEntry {
  readonly name: string;
  /** Relative to test/. */
  readonly file: string;
  /** Selects tests by their full title, among all cases of the file's matrices. Default: every test. */
  readonly only?: RegExp;
  /** The later entries start without waiting for this one. None of them may open a kubeadm lab. */
  readonly runsBeside?: true;
}

export const core: readonly CoreEntry[] = [
  { name: "incident: a PKS master lost a job directory", file: "real/lab/pks-lost-job-directory.test.ts" },
  {
    name: "incident: a PKS master lost etcd's data",
    file: "real/lab/pks-lost-etcd-data.test.ts",
    only: /master-1 wiped while running \(etcd 3\.4\)/,
  },
  { name: "incident: broken static pods", file: "real/lab/broken-static-pods.test.ts", only: /all three at once/ },
  {
    name: "incident: kubespray lost three of five members",
    file: "real/ansible/kubespray/three-of-five-members-lost.test.ts",
    only: /restores from the other survivor/,
  },
  { name: "incident: a zone outage (simulated)", file: "long/simulator/drill/zone-outage.test.ts" },
  { name: "Pulumi CLI: the incidents, simulated", file: "real/clis/incidents.test.ts" },
  { name: "Pulumi CLI: broken static pods and a lost job directory", file: "real/lab/pulumi-incidents.test.ts" },
  {
    name: "a lost quorum",
    file: "real/lab/lost-quorum.test.ts",
    only: /two machines return with the old one \(etcd 3\.5\)/,
  },
  { name: "a backup and a restore", file: "real/lab/restore.test.ts", only: /etcd 3\.5 .* restores wiped nodes/ },
  {
    name: "a restore of another cluster's snapshot",
    file: "real/lab/restore-consent.test.ts",
    only: /keeps a survivor/,
  },
  { name: "a node's declared files", file: "real/lab/node-files.test.ts", only: /six of them would be fatal/ },
  { name: "etcd's data was moved", file: "real/lab/moved-data.test.ts", only: /starts on the moved data/ },
  { name: "a production cluster with a workload", file: "real/lab/lifelike-small.test.ts" },
  { name: "the example programs", file: "long/stacks/examples.test.ts", runsBeside: true },
  { name: "an unusual etcd layout", file: "real/lab/layouts.test.ts", only: /^the hard layout/ },
  { name: "the broken planners", file: "long/simulator/rehearsal/broken-planners.test.ts", runsBeside: true },
  { name: "the kubespray guards", file: "real/ansible/kubespray/guards.test.ts" },
  { name: "the installed package", file: "real/host/install.test.ts", only: /from the tarball, into a project/ },
  { name: "shellcheck of the templates", file: "real/host/shellcheck.test.ts" },
  { name: "shellcheck of a recovery", file: "real/host/recover-shellcheck.test.ts" },
];
