// Keeps the parsing of JSON and URLs out of the templates. The shell collects bytes, and TypeScript parses them.

import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";

const root = join(__dirname, "../../templates");

const jsonKey = String.raw`"[\w.|()[\]*-]+\\*":`;
const signs = [
  // A JSON key in the pattern of a text tool, an awk rule, a parameter expansion or a case.
  new RegExp(String.raw`(\b(grep|sed|awk)\b|~ */|^\s*/|\$\{\w+[#%]|^\s*\*).*${jsonKey}`),
  /\bjq\b|-[wo] json\b.*[^|]\| *(grep|sed|awk|cut|tr)\b/,
  // A URL that is cut at its scheme or port.
  /\$\{\w+[#%][^}]*\/\/|:\\\/\\\/|\b(sed|awk|cut)\b.*http\S*:\/\/|\$\{\w*(url|address|endpoint|server)\w*[#%]+\*?:/i,
];

/** The number of lines that each template may have, and why the node must do the work. */
const exceptions: Readonly<Record<string, readonly [lines: number, reason: string]>> = {
  "etcd/parts/logged-members.hbs": [1, "selects the members in a raft snapshot, which also holds client data"],
  "etcd/parts/snapshots.hbs": [1, "selects a whole line"],
  "etcd/probe/data.hbs": [1, "selects a whole line"],
  "etcd/probe/log.hbs": [1, "selects log lines"],
  "etcd/probe/tool.hbs": [1, "saves a container start; without a match, the tool is run"],
  "kubespray/scripts/assess-control-plane.sh": [1, "recover.sh runs without Quorate"],
  "nodes/diagnostics/metrics.hbs": [1, "selects log lines"],
  "nodes/diagnostics/network.hbs": [1, "asks the node's resolver for the names in its kubeconfigs"],
  "nodes/diagnostics/preflight.hbs": [1, "searches client data, which stays on the node"],
  "nodes/parts/containerd.hbs": [1, "checks that a process exists; the whole status is sent too"],
  "nodes/probe/api.hbs": [1, "selects log lines"],
  "nodes/probe/containers.hbs": [6, "chooses the containers and logs to collect; the whole JSON is sent too"],
};

const isParsing = (line: string) => !/^\s*#/.test(line) && signs.some((sign) => sign.test(line));

describe("the parsing of JSON and URLs in the shell", () => {
  it("is recognized", () => {
    const lines = [
      String.raw`sed -n 's/.*"revision":\([0-9]*\).*/\1/p'`,
      `  *'"leader":'[1-9]*) exit ;;`,
      "ctl member list -w json | cut -d ] -f 1",
      `host=\${1#*://}`,
      `port=\${peer_url##*:}`,
    ];
    expect(lines.filter(isParsing)).to.deep.equal(lines);
  });

  it("is in no template, apart from the listed exceptions", () => {
    const files = readdirSync(root, { recursive: true, encoding: "utf8" }).filter((file) => /\.(hbs|sh)$/.test(file));
    const unexpected = files.flatMap((file) => {
      const lines = readFileSync(join(root, file), "utf8").split("\n").filter(isParsing);
      const [allowed = 0] = exceptions[file] ?? [];
      return lines.length > allowed ? lines.map((line) => `${file}: ${line.trim()}`) : [];
    });
    expect(unexpected).to.deep.equal([]);
  });
});
