// The answers of the fake programs. etcdctl's text was recorded from 3.4.23 and 3.5.21, which print the same format; only IDs, names and
// URLs were replaced. The answers of the other programs are not recordings.

import { quoteWord } from "../../../src/core/quote";

/** Shell commands by command line, where `*` matches any text. An etcdctl command line has the endpoint as its second word. */
export type Answers = Readonly<Record<string, string>>;

export const prints = (...lines: readonly string[]): string => `printf '%s\\n' ${lines.map(quoteWord).join(" ")}`;
export const fails = (message: string): string => `${prints(message)} >&2; exit 1`;

export const timesOut = fails("Error: context deadline exceeded");
export const noSpaceAlarm = prints("memberID:465006131776659188 alarm:NOSPACE ");

/** The cluster ID is above 2^63, and the member ID has only 15 hexadecimal digits. */
export const status = `"ClusterID" : 14841639068965178418
"MemberID" : 465006131776659188
"Revision" : 1
"RaftTerm" : 2
"Version" : "3.5.21"
"DBSize" : 20480
"Leader" : 465006131776659188
"IsLearner" : false
"RaftIndex" : 4
"RaftTerm" : 2
"RaftAppliedIndex" : 4
"Errors" : []
"Endpoint" : "https://127.0.0.1:2379"
`;

export const members = `674089cf6ed1ef4, started, etcd1, https://10.0.0.1:2380, https://10.0.0.1:2379, false
4002f75eae47d0d3, started, etcd2, https://10.0.0.2:2380, https://10.0.0.2:2379, false
579e976e26c5d8dc, started, etcd3, https://10.0.0.3:2380, https://10.0.0.3:2379, false`;
export const unstartedMember = "20cb5d8cf89afbef, unstarted, , https://10.0.0.4:2380, , true";

export const restoreHelpOf34 = prints('      --data-dir=""\t\t\t\t\t\tPath to the data directory');
export const withoutQuorum: Answers = { "etcdctl * get health": timesOut };
export const thirdMemberDown: Answers = { "etcdctl https://10.0.0.3:2379 *": timesOut };

/** Lists three leases. Their time changes with every call, except for the stale lease. */
export function leases(stale?: string): string {
  return ["kube-system/kube-controller-manager", "kube-system/kube-scheduler", "kube-node-lease/cp1"]
    .map((name) => `echo ${name} 2026-01-02T03:04:05.${name === stale ? "0" : "$$"}Z`)
    .join("; ");
}

export function freeSpace(kilobytes: number): string {
  return prints("Filesystem 1024-blocks Used Available Capacity Mounted on", `/dev/vda 9999999 1 ${kilobytes} 1% /`);
}

export const healthyAnswers: Answers = {
  "etcdctl * get health": ":",
  "etcdctl * alarm list": ":",
  "etcdctl * endpoint status -w fields": prints(status),
  "etcdctl * endpoint health --cluster": prints(
    "https://10.0.0.1:2379 is healthy: successfully committed proposal: took = 37.650786ms",
  ),
  "etcdctl * member list": prints(members),
  "etcdctl * member remove *": 'echo "Member $3 removed from cluster cdf818194e3a8c32"',
  "etcdctl * get /registry/minions/*": ":",
  "etcdctl * del *": "echo 0",
  "etcdctl * snapshot save *": 'cat "$HOME/data/member/wal/0" >"$3"; echo "Snapshot saved at $3"',
  "etcd* snapshot status *": prints("7250bff0, 0, 9, 20 kB"),
  "etcdutl snapshot restore --help": prints(
    "      --bump-revision uint                   How much to increase the latest revision after restore",
    "      --data-dir string                      Path to the output data directory",
  ),
  "etcd* snapshot restore * --data-dir *":
    'from=$3; until [ "$1" = --data-dir ]; do shift; done; mkdir -p "$2/member/wal"; cp "$from" "$2/member/wal/0"',
  "systemctl is-active *": 'if [ -e "$STATE/stopped-$2" ]; then echo inactive; exit 3; fi; echo active',
  "systemctl is-enabled etcd-events.service": "exit 1",
  "systemctl cat *": '[ -e "$HOME/units/$2" ]',
  "systemctl show --property MainPID etcd.service": 'echo "MainPID=$PPID"',
  "systemctl stop *": ': >"$STATE/stopped-$2"',
  "systemctl start --no-block etcd.service": ': >"$STATE/started"',
  "systemctl restart *": ":",
  "systemctl enable *": ":",
  "systemctl disable *": ":",
  "systemctl daemon-reload": ":",
  "kubectl * get --raw /readyz": "printf ok",
  "kubectl * get secrets --all-namespaces": ":",
  "kubectl * get configmap * --ignore-not-found -o json": ":",
  "kubectl * get leases *": leases(),
  "kubectl * get nodes --no-headers": prints("cp1   Ready,SchedulingDisabled   control-plane   1d   v1.33.1"),
  "kubectl * get node cp1 --show-labels --ignore-not-found": prints(
    "cp1 Ready control-plane 1d v1.33.1 node-role.kubernetes.io/control-plane=",
  ),
  "kubectl * get node * --show-labels --no-headers": prints(
    "cp1 Ready control-plane 1d v1.33.1 kubernetes.io/hostname=cp1",
  ),
  "pgrep -x kube-apiserver": "echo 101",
  "pgrep -x kube-controller": "echo 102",
  "pgrep -x kube-scheduler": "echo 103",
  "pkill *": ":",
  "mountpoint -q *": "exit 32",
  "df -Pk *": freeSpace(9_000_000),
  "ip -o address show": prints("2: eth0    inet 10.0.0.1/24 brd 10.0.0.255 scope global eth0"),
};
