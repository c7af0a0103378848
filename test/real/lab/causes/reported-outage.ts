// An outage from a public report, and the pieces of script that the lists of such outages share.

export interface ReportedOutage {
  readonly name: string;
  /** The URL of the report. */
  readonly source: string;
  /** Causes the outage. The test touches /root/outage-began first. */
  readonly make: string;
  /** What the reporter had already tried, in a few words. `make` does that too. */
  readonly wrongRepair?: string;
  /** Set if the cluster's data is gone or damaged, so that only a restore with consent to lose data can end the outage. */
  readonly losesData?: true;
  /** Whether the node is power cycled after `make`. */
  readonly isRebooted?: boolean;
  /** Succeeds once the outage has begun. */
  readonly shows: string;
  /** Succeeds once the outage is over, where the usual health checks cannot tell. */
  readonly isOver?: string;
  /** Why `up` alone does not end it. Its printed next step must then do so. */
  readonly needsNextStep?: string;
  /** Why `up` asks before it reverts the change. The printed consent must then end the outage. */
  readonly needsConsent?: string;
  /** How many printed next steps it takes. Default: 1. */
  readonly rounds?: number;
  /** Set if `up` ends the outage, but keeps a change that works and exits with 3. */
  readonly keepsChange?: true;
}

export const kubectl = "kubectl --request-timeout=5s";
export const askAnonymously = (path: string) => `curl -sk --noproxy '*' -m 5 https://127.0.0.1:6443${path}`;

export const unitLogs = (unit: string, pattern: string) =>
  `journalctl -u ${unit} -a -o cat --since "@$(stat -c %Y /root/outage-began)" | grep -qE '${pattern}'`;

export const podLogs = (pod: string, pattern: string) =>
  `find /var/log/pods/kube-system_${pod}-* -type f -newer /root/outage-began -exec tail -qn 300 {} + | grep -qE '${pattern}'`;

/** Makes a change while the kubelet and these programs are down. A new kubelet reads the manifests at once, and has no back-off. */
export const whileDown = (programs: string, change: string) => `systemctl stop kubelet
  kill_programs ${programs}
  ${change}
  systemctl start kubelet`;

/** Writes /root/expired.crt for a key, signed by the cluster's CA. */
export const expire = (key: string, subject: string) =>
  `echo extendedKeyUsage=clientAuth > /root/extensions
  openssl req -new -key ${key} -subj "${subject}" -out /root/request.csr
  expired /root/request.csr $pki/ca /root/expired.crt`;
