import { expect } from "chai";
import { renderMetrics } from "../../src/watch/metrics";
import { checkResultOf } from "./check-results";

const measured = { stack: "prod", checkedAtSeconds: 1_800_000_000, backupAtSeconds: 1_799_990_000 };
const valuesIn = (text: string) =>
  Object.fromEntries(
    text
      .split("\n")
      .filter((line) => line !== "" && !line.startsWith("#"))
      .map((line) => [line.slice(0, line.lastIndexOf(" ")), Number(line.slice(line.lastIndexOf(" ") + 1))]),
  );

describe("renderMetrics", () => {
  it("exports a check result with Prometheus names and units", () => {
    const nodes = [
      { name: "cp-0", health: "down" },
      { name: "cp-1", health: "up", certificatesEndSeconds: 1_810_000_000 },
      { name: "cp-2", health: "up" },
    ] as const;
    const result = checkResultOf({
      ...{ exitCode: 4, nodes, clusters: [{ name: "etcd", health: "partial" }] },
      findings: [{ severity: "fault", where: "cp-0", cause: "away" }],
      blockers: [{ reason: "node-unreachable", where: "cp-0" }],
    });
    expect(valuesIn(renderMetrics(result, measured))).to.deep.equal({
      'quorate_up_to_date{stack="prod"}': 0,
      'quorate_declaration_outdated{stack="prod"}': 0,
      'quorate_exit_code{stack="prod"}': 4,
      'quorate_nodes{stack="prod",health="up"}': 2,
      'quorate_nodes{stack="prod",health="partial"}': 0,
      'quorate_nodes{stack="prod",health="down"}': 1,
      'quorate_nodes{stack="prod",health="unknown"}': 0,
      'quorate_cluster_health{stack="prod",cluster="etcd",health="up"}': 0,
      'quorate_cluster_health{stack="prod",cluster="etcd",health="partial"}': 1,
      'quorate_cluster_health{stack="prod",cluster="etcd",health="down"}': 0,
      'quorate_cluster_health{stack="prod",cluster="etcd",health="unknown"}': 0,
      'quorate_findings{stack="prod",severity="fault"}': 1,
      'quorate_findings{stack="prod",severity="note"}': 0,
      'quorate_blockers{stack="prod"}': 1,
      'quorate_certificates_end_timestamp_seconds{stack="prod",node="cp-1"}': 1_810_000_000,
      'quorate_look_duration_seconds{stack="prod"}': 3,
      'quorate_last_look_timestamp_seconds{stack="prod"}': 1_800_000_000,
      'quorate_newest_backup_timestamp_seconds{stack="prod"}': 1_799_990_000,
    });
  });

  it("declares each metric once, with its type, and omits metrics without a value", () => {
    const text = renderMetrics(checkResultOf({ clusters: [] }), { ...measured, backupAtSeconds: undefined });
    expect(text).not.to.match(/cluster_health|backup/);
    const types = [...text.matchAll(/^# TYPE (\S+) gauge$/gm)].map(([, name]) => name);
    const names = [...text.matchAll(/^([a-z_]+)\{/gm)].map(([, name]) => name);
    expect([...new Set(names)]).to.deep.equal(types);
    expect(text.endsWith("\n")).to.equal(true);
  });

  it("escapes label values", () => {
    const text = renderMetrics(checkResultOf(), { ...measured, stack: 'a"b\\c\nd' });
    expect(text).to.contain('quorate_up_to_date{stack="a\\"b\\\\c\\nd"} 1\n');
  });
});
