// Measures the time until a kubeadm node serves again after six common outages. The baseline is a script that already knows the fix.

import { ok } from "node:assert/strict";
import { setTimeout as delay } from "node:timers/promises";
import { AdoptedCluster } from "../../test/real/lab/adopted-cluster";
import { singles } from "../../test/real/lab/causes/faults";
import { runScript } from "../../test/real/lab/causes/run-script";
import { type LabHost, openKubeadmLab } from "../../test/real/lab/lab";
import { median, numberText } from "../figure";
import { alternate, type Bench, secondsOf } from "../measure";
import { hostOf, timeScript, useLab } from "../real-nodes";

const manifests = "/etc/kubernetes/manifests";
const expire = singles.find(({ name }) => name === "an expired certificate of the API server")?.make;

/** The kubelet takes 10 to 15 s to replace a pod. A fix within that time would be spared its own 10 to 15 s. */
const hasCrashed = `has_crashed() { crictl inspect $(crictl ps -aq --name $1 --state exited) | grep -q -e $2; }`;

/** Each script runs with the tools of test/real/lab/causes. A fix runs in a plain shell. */
const outages = [
  {
    name: "a typo in the scheduler's manifest",
    make: `sed -i 's/- kube-scheduler$/- kube-schedulerrrr/' $manifests/kube-scheduler.yaml
      wait_for 60 has_crashed kube-scheduler kube-schedulerrrr`,
    fix: `sed -i s/kube-schedulerrrr/kube-scheduler/ ${manifests}/kube-scheduler.yaml`,
  },
  {
    name: "an obsolete flag of the API server",
    make: "add_flag kube-apiserver --insecure-port=0; wait_for 90 has_crashed kube-apiserver insecure-port",
    fix: `sed -i /--insecure-port/d ${manifests}/kube-apiserver.yaml`,
  },
  {
    name: "a lost manifest of the API server",
    make: "mv $manifests/kube-apiserver.yaml /root/; kill_programs kube-apiserver",
    fix: `mv /root/kube-apiserver.yaml ${manifests}/`,
  },
  { name: "a stopped kubelet, with all pods down", make: "stop_control_plane", fix: "systemctl start kubelet" },
  {
    name: "an invalid configuration of the kubelet, with all pods down",
    make: "stop_control_plane; echo '- broken [' >> $kubelet_config; systemctl start kubelet",
    fix: "sed -i /^-.broken/d /var/lib/kubelet/config.yaml && systemctl restart kubelet",
  },
  {
    name: "an expired certificate of the API server",
    make: `cp $pki/apiserver.crt /root/; ${expire}`,
    fix: "cp /root/apiserver.crt /etc/kubernetes/pki/ && kubeadm certs renew apiserver && pkill -KILL -x kube-apiserver; systemctl restart kubelet",
  },
];

/** Twenty differences that no outage needs, and whose revert `up` holds. */
const differ = `for file in $(ls $pki/*.crt $pki/etcd/*.crt $pki/*.key $pki/etcd/*.key $pki/sa.pub | grep -v /apiserver.[ck] | head -n 20); do
  chmod 400 $file
done`;

/** The cluster serves if its API server is ready, and its scheduler answers. */
const serves = `curl -sf --max-time 2 --cacert $pki/ca.crt "https://$(hostname):6443/readyz" --resolve "$(hostname):6443:127.0.0.1" &&
  curl -skf --max-time 2 https://127.0.0.1:10259/healthz`;

/** The outage is this old when the repair begins. */
const noticedAfterMs = 5000;

export async function outagesOfNode(bench: Bench): Promise<void> {
  const lab = useLab(bench, await openKubeadmLab({ nodes: 1, release: "1.33" }));
  if (lab === undefined) return;
  const host = hostOf(lab, 0);
  const cluster = await AdoptedCluster.of(lab);
  bench.defer(() => cluster.remove());
  const up = async (...exitCodes: readonly number[]) => {
    const { exitCode, output } = await cluster.run("up", "--yes", "--skip-preview");
    ok(exitCode !== null && exitCodes.includes(exitCode), output);
  };
  const time = async (make: string, repair: () => Promise<unknown>) => {
    // The kubelet must forget the back-off of the last outage.
    await host.run("systemctl restart kubelet");
    await cluster.expectWorking();
    await runScript(host, `${hasCrashed}\n${make}`);
    await delay(noticedAfterMs);
    const [serving, exit] = await Promise.all([secondsOf(() => waitForService(host)), secondsOf(repair)]);
    return { serving, exit };
  };
  const plain = [];
  for (const { name, make, fix } of outages) {
    const { ours, theirs } = await alternate(bench.runs, {
      ours: () => time(make, () => up(0)),
      theirs: () => time(make, () => timeScript(bench, lab, `on cp-0 "${fix}"`)),
    });
    const [serving, exit] = [median(ours.map((run) => run.serving)), median(ours.map((run) => run.exit))];
    plain.push({ name, serving, exit, script: median(theirs.map((run) => run.serving)) });
  }
  await runScript(host, differ);
  const differing: number[] = [];
  for (const { make } of outages) {
    const { ours } = await alternate(bench.runs, { ours: () => time(make, () => up(3)) });
    differing.push(median(ours.map((run) => run.serving)));
  }
  const ours = plain.map(({ serving }) => serving);
  bench.figures.push(
    {
      name: "end an outage of a kubeadm node, median of six",
      unit: "s",
      ours,
      against: { name: "script that knows the fix", theirs: plain.map(({ script }) => script) },
      atMost: 1.3,
    },
    {
      name: "end the same outages beside twenty differences",
      unit: "s",
      ours: differing,
      against: { name: "without the differences", theirs: ours },
      atMost: 1.1,
    },
  );
  const rows = plain.map(({ name, script, serving, exit }, index) => [
    name,
    ...[script, serving, differing[index] ?? Number.NaN, exit].map(numberText),
  ]);
  const header = ["outage", "script", "quorate", "beside twenty differences", "until `up` exits"];
  bench.tables.push({ title: "Seconds until the cluster serves again", rows: [header, ...rows] });
}

function waitForService(host: LabHost): Promise<string> {
  const script = `pki=/etc/kubernetes/pki; until ${serves}; do sleep 0.25; done`;
  return host.run(script, { timeoutMs: 600_000 });
}
