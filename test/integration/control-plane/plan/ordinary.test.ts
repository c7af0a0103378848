// Changes every setting of the real programs in turn. real-settings.json has the flags in the `--help` of Kubernetes 1.33 and etcd 3.6,
// and the keys of KubeletConfiguration in 1.34.

import { expect } from "chai";
import { blamesIn } from "../../../../src/causes/blame";
import { ordinarySettings } from "../../../../src/control-plane/plan/differences/ordinary";
import { fileAt } from "../../../../src/nodes/world/disk";
import { advance, injectFault } from "../../../../src/simulator";
import { kubeadmPaths } from "../../../../src/simulator/kubeadm-files";
import { Site } from "../../../control-plane/plan/changes/site";
import { expectWording } from "../../../wording";
import realSettings from "./real-settings.json";

const node = "cp-0";
const { kubeletConfiguration } = kubeadmPaths;

const unknownErrors = [
  ...["structure needs cleaning", "bad message", "stale NFS file handle", "transport endpoint is not connected"],
  ...["cannot allocate memory", "no space left on device", "input/output error", "read-only file system"],
  ...["too many open files", "disk quota exceeded", "device or resource busy", "interrupted system call"],
  ...["operation not supported", "invalid argument", "broken pipe", "connection reset by peer", "host is down"],
  ...["required key not available", "value too large for defined data type", "unexpected EOF"],
];

describe("a setting that was changed on a node", function () {
  this.timeout(300_000);
  let site: Site;
  before(async () => {
    site = await Site.withFiles(1);
  });

  /** Returns the class of the difference, or "asks". */
  function verdictAfter(...faults): string {
    const changed = Object.assign(new Site(1), site, { world: advance(faults.reduce(injectFault, site.world), 120) });
    const { differences = [], blockers } = changed.preview();
    const [{ kind, answer } = {}] = differences;
    return kind === undefined ||
      (answer !== "apply" && blockers.length > 0) ||
      (kind !== "fault" && blockers.length > 0)
      ? "asks"
      : kind;
  }

  function withFlag(pod: string, flag: string, value: string | undefined) {
    const others = site.live(node, pod).split(" ").slice(1);
    const command = [...others.filter((word) => word.split("=")[0] !== flag), ...(value ? [`${flag}=${value}`] : [])];
    const path = ["spec", "containers", 0, "command"];
    return { kind: "manifest-set", node, fileName: `${pod}.yaml`, path, value: command };
  }

  function withKey(key: string, value: string) {
    const lines = fileAt(site.world, node, kubeletConfiguration).text.split("\n");
    const text = `${lines.filter((line) => !line.startsWith(`${key}:`)).join("\n")}${key}: ${value}\n`;
    return [
      { kind: "file-written", node, path: kubeletConfiguration, text },
      { kind: "reader-restarted", node, reader: "kubelet" },
    ];
  }

  for (const [program, names] of Object.entries(realSettings))
    it(`is reverted only if the table of ${program} lists it, or it breaks the pod`, () => {
      const reverted = names.split(" ").flatMap((name) => {
        const isDeclared = program !== "kubelet" && site.live(node, program).includes(` ${name}=`);
        return ["7", "true", "false", ...(isDeclared ? [undefined] : [])].flatMap((value) => {
          const verdict = verdictAfter(
            ...(program === "kubelet" ? withKey(name, value) : [withFlag(program, name, value)]),
          );
          return verdict === "asks" ? [] : [{ name, value: value ?? "(removed)", verdict }];
        });
      });
      const listed = [...Object.keys(ordinarySettings[program]), "--v", "--vmodule", "--log-level", "--logging-format"];
      const unlisted = reverted.filter(({ name, verdict }) => verdict !== "fault" && !listed.includes(name));
      expect(unlisted.filter(({ name }) => name !== "--log-flush-frequency")).to.deep.equal([]);
      const rows = Map.groupBy(reverted, ({ name, verdict }) => `${verdict} ${name}`);
      expectWording([...rows].map(([title, own]) => `${title}: ${own.map(({ value }) => value).join(", ")}`).sort());
    });

  it("is not blamed by an error that no cause knows, although that quotes it", () => {
    for (const name of Object.values(realSettings).flatMap((names) => names.split(" ")))
      for (const error of unknownErrors)
        for (const text of [
          `open /var/log/${name}: ${error}`,
          `"command failed" err="failed to apply ${name}=7: ${error}"`,
        ])
          expect(blamesIn(text), text).to.deep.equal([]);
  });
});
