// Tests reading etcd's settings from systemd 252 output, for units from kubespray, from packages and written by hand.

import { expect } from "chai";
import { recordsOf } from "../../../../src/core/probe-output";
import { systemdReader } from "../../../../src/etcd/probe/runners/systemd";
import { resolveMember } from "../../../../src/etcd/settings";
import { observed } from "../../../builders";
import { expectWording } from "../../../wording";
import { declare } from "../../plan/builders";

const b64 = (text: string) => Buffer.from(text).toString("base64");
const environmentFile = "/etc/etcd.env";
const usual = "ETCD_NAME=cp-0\nETCD_DATA_DIR=/var/lib/etcd\nETCD_INITIAL_CLUSTER=cp-0=https://cp-0.lab:2380\n";

interface Unit {
  readonly command?: string;
  readonly program?: string;
  readonly loadState?: string;
  readonly environment?: string;
  readonly files?: readonly string[];
  readonly texts?: Readonly<Record<string, string>>;
}

function observe({ command = "/usr/local/bin/etcd", ...unit }: Unit) {
  const { program = command.split(" ")[0], loadState = "loaded", environment = "" } = unit;
  const { files = [environmentFile], texts = { [environmentFile]: usual } } = unit;
  const shown = [
    `ExecStart={ path=${program} ; argv[]=${command} ; ignore_errors=no ; start_time=[n/a] ; stop_time=[n/a] ; pid=0 ; code=(null) ; status=0/0 }`,
    `Environment=${environment}`,
    ...files.map((file) => `EnvironmentFiles=${file} (ignore_errors=no)`),
    `LoadState=${loadState}`,
  ].join("\n");
  const read = Object.entries(texts).map(([path, text]) => `file ${b64(path)} ${b64(text)}`);
  const stdout = [`unit 0 ${b64(shown)}`, ...read].join("\n");
  return parse(stdout);
}

/** `stdout` is the output of the definition section, or undefined if the section was lost. */
function parse(stdout: string | undefined) {
  const settings = resolveMember(declare(1), "cp-0") ?? expect.fail("no member");
  const definition = stdout === undefined ? undefined : recordsOf(stdout);
  const seen = { settings, node: observed("cp-0", []), definition, service: "", hasProcess: false };
  return systemdReader({ kind: "systemd", unit: "etcd.service", environmentFile }).readDefinition(seen);
}

const yaml = "name: cp-0\ndata-dir: /var/lib/etcd/\ninitial-cluster: 'cp-0=https://cp-0.lab:2380' # all\n";
const file = "/etc/etcd/etcd.conf.yml";

describe("the definition of a systemd member", () => {
  for (const { name, unit, configurationFile } of [
    { name: "kubespray's unit, with an environment file and no flags", unit: {} },
    {
      name: "a package's unit, with flags from the environment",
      unit: {
        program: "/bin/bash",
        command: `/bin/bash -c GOMAXPROCS=$(nproc) /usr/bin/etcd --name="\${ETCD_NAME}" --data-dir=\\"\${ETCD_DATA_DIR}\\" --initial-cluster=\${ETCD_INITIAL_CLUSTER}`,
      },
    },
    {
      name: "a script that passes the file to a container with another name",
      unit: {
        files: [],
        texts: {
          [environmentFile]: usual,
          "/usr/local/bin/etcd": `#!/bin/sh\n# --initial-cluster=old\ndocker run --name etcd-box --env-file=${environmentFile} image etcd "$@"\n`,
        },
      },
    },
    {
      name: "a configuration file as a flag",
      unit: { command: `/usr/bin/etcd --config-file ${file}`, files: [], texts: { [file]: yaml } },
      configurationFile: file,
    },
    {
      name: "a configuration file set in the environment, which overrides other variables",
      unit: { environment: `ETCD_CONFIG_FILE=${file} "ETCD_NAME=other"`, files: [], texts: { [file]: yaml } },
      configurationFile: file,
    },
  ] as readonly { name: string; unit: Unit; configurationFile?: string }[]) {
    it(`has the membership and no obstacle for ${name}`, () => {
      const definition = observe(unit);
      expect(definition).to.not.have.property("obstacle");
      expect(definition.initialCluster).to.deep.equal([{ name: "cp-0", peerUrl: "https://cp-0.lab:2380" }]);
      expect([definition.name, definition.configurationFile]).to.deep.equal(["cp-0", configurationFile]);
    });
  }

  for (const { name, unit, values } of [
    {
      name: "a flag that overrides the environment",
      unit: { command: "/usr/bin/etcd --name cp-0 -initial-cluster cp-0=https://cp-0.lab:2380" },
      values: ["--initial-cluster", environmentFile],
    },
    {
      name: "an overriding flag from a variable",
      unit: {
        command: "/usr/bin/etcd $DAEMON_ARGS",
        environment: '"DAEMON_ARGS=--initial-cluster-state=new --name=cp-0"',
      },
      values: ["--initial-cluster-state"],
    },
    {
      name: "a flag that forces a new cluster",
      unit: { command: "/usr/bin/etcd --force-new-cluster" },
      values: ["--force-new-cluster"],
    },
    {
      name: "another environment file",
      unit: { files: ["/etc/default/etcd"], texts: { "/etc/default/etcd": usual, [environmentFile]: usual } },
      values: [environmentFile, "environmentFile: /etc/default/etcd"],
    },
    {
      name: "a later environment file that overrides the membership",
      unit: {
        files: [environmentFile, "/etc/etcd.local"],
        texts: { [environmentFile]: usual, "/etc/etcd.local": "ETCD_INITIAL_CLUSTER_STATE=new\n" },
      },
      values: ["/etc/etcd.local"],
    },
    { name: "a missing environment file", unit: { texts: {} }, values: [environmentFile] },
    {
      name: "a configuration file in JSON",
      unit: { command: `/usr/bin/etcd --config-file=${file}`, texts: { [file]: '{"name": "cp-0"}' } },
      values: [file],
    },
    ...[
      ["that is indented", yaml.replace(/^(?=.)/gm, "  ")],
      ["with a setting behind an anchor", `${yaml}\n&a force-new-cluster: true\n`],
      ["that uses an alias", `${yaml}initial-cluster-token: &a one\nlog-level: *a\n`],
      [
        "with a membership in a list",
        yaml.replace(/^initial-cluster: .*/m, "initial-cluster:\n- cp-0=https://cp-0.lab:2380"),
      ],
      ["with a setting behind a byte order mark", `\ufeffforce-new-cluster: true\n${yaml}`],
    ].map(([what, text = ""]) => ({
      name: `a configuration file ${what}`,
      unit: { command: `/usr/bin/etcd --config-file=${file}`, texts: { [file]: text } },
      values: [file],
    })),
    ...[
      ["a membership over two lines", 'ETCD_INITIAL_CLUSTER="a=http://a:1,\\\nb=http://b:1"\nETCD_NAME=cp-0\n'],
      ["a backslash at the end", `${usual}# for example \\\n`],
      ["a quote that is left open", `${usual}ETCD_CORS="*\n`],
    ].map(([what, text = ""]) => ({
      name: `an environment file with ${what}`,
      unit: { texts: { [environmentFile]: text } },
      values: [environmentFile],
    })),
    {
      name: "a configuration file that cannot be read",
      unit: { command: `/usr/bin/etcd --config-file=${file}`, texts: {} },
      values: [file],
    },
    {
      name: "discovery",
      unit: { texts: { [environmentFile]: `${usual}ETCD_DISCOVERY_SRV=example.org\n` } },
      values: ["ETCD_DISCOVERY_SRV"],
    },
    {
      name: "another data directory",
      unit: { command: "/usr/bin/etcd --data-dir=/srv/etcd" },
      values: ["dataDirectory: /srv/etcd"],
    },
    { name: "another member name", unit: { command: "/usr/bin/etcd --name=etcd9" }, values: ["etcd9"] },
    { name: "a masked unit", unit: { loadState: "masked" }, values: ["etcd.service", "masked"] },
  ] as readonly { name: string; unit: Unit; values: readonly string[] }[]) {
    it(`has an obstacle for ${name}`, () => {
      const { obstacle } = observe(unit);
      for (const value of values) expect(`${obstacle?.detail}; ${obstacle?.nextStep}`).to.contain(value);
      expectWording([obstacle?.detail, obstacle?.nextStep]);
    });
  }

  it("detects force-new-cluster in a configuration file that cannot be edited", () => {
    const forced = (text: string) =>
      observe({ command: `/usr/bin/etcd --config-file=${file}`, texts: { [file]: text } }).isForcingNewCluster;
    expect(forced('{"name": "cp-0", "force-new-cluster": true}')).to.equal(true);
    expect(forced('{"name": "cp-0", "force-new-cluster": false}')).to.equal(false);
  });

  it("has an obstacle if the section timed out or systemctl failed", () => {
    for (const stdout of [undefined, "", `unit 1 ${b64("Failed to connect to bus")}`])
      expectWording(parse(stdout).obstacle?.detail);
  });
});
