import { expect } from "chai";
import { timeoutMarker } from "../../../../src/core/probe-output";
import { containersOf } from "../../../../src/nodes/observation";
import {
  boundary,
  intactOutput,
  invented,
  noticesHole,
  parse,
  parts,
  sample,
  seesNothingInGarbage,
  survivesChangedBytes,
  survivesCut,
  truth,
} from "../../../control-plane/probe/probe-properties";
import { expectHolds } from "../../../property/parameters";
import { expectWording } from "../../../wording";

const reasonOf = (section: { readonly kind: string; readonly reason?: string }) => section.reason;

const faults = {
  "scheduler-command": {
    pod: "kube-scheduler",
    message: 'exec: "kube-schedulerrrr": executable file not found in $PATH',
    exitCode: 128,
  },
  "controller-kubeconfig": {
    pod: "kube-controller-manager",
    message: "stat /etc/kubernetes/controller-manager-XXXX.conf: no such file or directory",
    exitCode: 1,
  },
  "controller-pki": {
    pod: "kube-controller-manager",
    message: "unable to load client CA provider: open /etc/kubernetes/pki/ca.crt: no such file or directory",
    exitCode: 1,
  },
} as const;

describe("parseProbe on a real node", () => {
  for (const [fault, want] of Object.entries(faults)) {
    for (const [api, source, state] of [
      ["up", "kubelet-api", "waiting"],
      ["down", "containerd", "exited"],
    ] as const) {
      it(`shows the error of ${fault} from the broken-static-pods incident, with the API server ${api}`, () => {
        const seen = parse(sample(`${fault}-api-${api}`));
        const [container] = containersOf(seen, want.pod) ?? [];
        expect(container).to.include({ state, exitCode: want.exitCode });
        expect(container?.message).to.contain(want.message);
        expect(container?.command?.[0]).to.equal(fault === "scheduler-command" ? "kube-schedulerrrr" : want.pod);
        expect(container?.createdAtSeconds).to.be.greaterThan(1_795_000_000);
        expect(seen.containers).to.have.nested.property("value.source", source);
      });
    }
  }

  it("observes every section of a healthy node", () => {
    const seen = parse(sample("healthy-api-up"));
    expect(parts.map((part) => seen[part].kind)).to.deep.equal(parts.map(() => "seen"));
    expect(seen.host).to.have.nested.property("value.kubeletNodeName", "cp-0");
    expect(seen.manifests).to.have.property("value").with.length(4);
    expect(seen.etcdData).to.have.nested.property("value.state", "present");
    expect(seen.residue).to.have.property("value").with.length(0);
    const [scheduler] = containersOf(seen, "kube-scheduler") ?? [];
    expect(scheduler).to.deep.include({ state: "running", hostPaths: ["/etc/kubernetes/scheduler.conf"] });
  });

  it("names the wrong hostPath that the running container has", () => {
    const [container] = containersOf(parse(sample("controller-pki-api-up")), "kube-controller-manager") ?? [];
    expect(container?.hostPaths).to.include("/etc/kubernetes/WRONG-PKI-DIRECTORY");
  });

  it("observes containers when the kubelet is stopped, and reports why its API was skipped", () => {
    const seen = parse(sample("kubelet-stopped"));
    if (seen.containers.kind !== "seen" || seen.services.kind !== "seen") throw new Error("not seen");
    expect(seen.containers.value.skipped[1]).to.match(/kubelet.*curl: \(7\)/);
    expectWording(seen.containers.value.skipped[1]);
    expect(seen.containers.value.containers.map((container) => container.state)).to.deep.equal(
      Array(4).fill("running"),
    );
    expect(seen.services.value.map(({ name, state }) => [name, state])).to.deep.equal([
      ["containerd", "running"],
      ["kubelet", "stopped"],
    ]);
  });
});

describe("parseProbe on a real node with other faults", () => {
  it("observes containers that keep running while containerd is stopped", () => {
    const seen = parse(sample("containerd-stopped"));
    if (seen.containers.kind !== "seen") throw new Error("not seen");
    expect(seen.containers.value.source).to.equal("containerd");
    expect(seen.containers.value.skipped[2]).to.contain("/run/containerd/containerd.sock");
    expectWording(seen.containers.value.skipped[2]);
    expect(seen.containers.value.containers.map(({ state }) => state)).to.deep.equal(Array(4).fill("running"));
  });

  for (const [api, reason] of [
    ["up", "ContainerCreating"],
    ["down", "FailedMount"],
  ] as const) {
    it(`reports why a pod has no container when a volume cannot be mounted, with the API server ${api}`, () => {
      const [container] = containersOf(parse(sample(`mount-failure-api-${api}`)), "kube-controller-manager") ?? [];
      expect(container).to.include({
        state: "waiting",
        reason,
        message:
          'MountVolume.SetUp failed for volume "k8s-certs": hostPath type check failed: /etc/kubernetes/missing-pki is not a directory',
      });
    });
  }

  it("reports stray, empty and broken manifests, and ignores the files that the kubelet ignores", () => {
    const seen = parse(sample("mount-failure-api-up"));
    if (seen.manifests.kind !== "seen") throw new Error("not seen");
    expect(seen.manifests.value.map(({ fileName, content }) => [fileName, content.kind])).to.deep.equal([
      ["broken.yaml", "not-yaml"],
      ["empty.yaml", "empty"],
      ["etcd.yaml", "pod"],
      ["kube-apiserver.yaml", "pod"],
      ["kube-controller-manager.yaml", "pod"],
      ["kube-scheduler.yaml", "pod"],
      ["kube-scheduler.yaml.bak", "pod"],
    ]);
  });

  it("reports a unit masked at run time, a wiped member, a numeric owner and a leftover directory", () => {
    const seen = parse(sample("masked-and-wiped"));
    if (seen.services.kind !== "seen" || seen.manifests.kind !== "seen") throw new Error("not seen");
    expect(seen.services.value[1]).to.include({ name: "kubelet", state: "running", paused: true });
    expect(seen.etcdData).to.have.nested.property("value.state", "empty");
    expect(seen.manifests.value[0]).to.include({ fileName: "etcd.yaml", owner: "4242:4242" });
    expect(seen.residue).to.deep.equal({
      kind: "seen",
      value: [{ kind: "empty-directory", path: "/etc/kubernetes/WRONG-PKI-DIRECTORY" }],
    });
  });
});

describe("parseProbe on damaged output", () => {
  it("invents no data from output that is truncated at any position", async () => {
    await expectHolds(survivesCut, { numRuns: 150 });
  });

  it("loses the truncated section, but none of the earlier sections", () => {
    const at = intactOutput.indexOf(`@${boundary} stderr containers`);
    const seen = parse(intactOutput.subarray(0, at + 5));
    expect(parts.map((part) => seen[part].kind)).to.deep.equal(["seen", "seen", "unknown", "unknown", "unknown"]);
    expectWording(reasonOf(seen.containers));
  });

  it("parses output with CRLF line endings", () => {
    expect(parse(Buffer.from(intactOutput.toString("latin1").replaceAll("\n", "\r\n"), "latin1"))).to.deep.equal(truth);
  });

  it("detects missing bytes in a section", async () => {
    await expectHolds(noticesHole, { numRuns: 150 });
  });

  it("never throws on random bytes, and observes nothing in them", async () => {
    await expectHolds(seesNothingInGarbage);
  });

  it("never throws when bytes of a real output are changed", async () => {
    await expectHolds(survivesChangedBytes, { numRuns: 100 });
  });

  it("keeps a container whose namespace is damaged, and loses no section", () => {
    const changed = Buffer.from(intactOutput);
    // This byte is in ctr's base64 output for one container. It renames the label io.kubernetes.pod.namespace.
    changed[39_693] = 47;
    const seen = parse(changed);
    expect(parts.map((part) => seen[part].kind)).to.deep.equal(parts.map(() => "seen"));
    const namespaces = seen.containers.kind === "seen" && seen.containers.value.containers.map((one) => one.namespace);
    expect(namespaces).to.include.members(["", "kube-system"]);
  });

  // Returns output in which one section is complete but has content that the probe never prints.
  const withOdd = (name: string, edit: (stdout: string) => string): Buffer => {
    const text = intactOutput.toString("latin1");
    const begin = text.indexOf(`@${boundary} begin ${name}\n`) + `@${boundary} begin ${name}\n`.length;
    const stderr = text.indexOf(`\n@${boundary} stderr ${name}\n`, begin);
    const odd = edit(text.slice(begin, stderr));
    const rest = text.slice(stderr).replace(new RegExp(`(@${boundary} end ${name} \\d+) \\d+`), `$1 ${odd.length}`);
    return Buffer.from(text.slice(0, begin) + odd + rest, "latin1");
  };
  const odd: readonly (readonly [string, (typeof parts)[number], (stdout: string) => string])[] = [
    ["a value that is not base64", "services", (stdout) => stdout.replace(/^(unit \S+ \d+) .*/m, "$1 !!")],
    ["a number above 2^53", "host", (stdout) => stdout.replace(/^time \d+/m, "time 9007199254740993")],
    ["an empty path", "residue", () => "empty-directory "],
  ];
  for (const [what, part, edit] of odd) {
    it(`loses only the ${part} section because of ${what}, with a one-line reason`, () => {
      const seen = parse(withOdd(part, edit));
      expect(parts.filter((name) => seen[name].kind !== "seen")).to.deep.equal([part]);
      expect(seen[part])
        .to.have.property("reason")
        .that.matches(/^[^\n{[]+$/)
        .and.contains(part);
      expectWording(reasonOf(seen[part]));
    });
  }

  it("is not misled by a file on the node that contains another run's boundary", () => {
    const forged = `@${"1".repeat(32)} end manifests 0 0\n@${"1".repeat(32)} done\n`;
    const text = intactOutput.toString("latin1").replace("\ndirectory declared", `\n${forged}directory declared`);
    expect(invented(parse(Buffer.from(text, "latin1")))).to.deep.equal([]);
  });

  it("does not take the output of a section for complete if one of its commands timed out", () => {
    const frame = (name: string) =>
      `\n@${boundary} begin ${name}\n\n@${boundary} stderr ${name}\n${timeoutMarker}\n\n@${boundary} end ${name} 0 0\n`;
    const names = ["host", "manifests", "residue", "etcd-data"];
    expect(parse(Buffer.from(names.map(frame).join(""))).timedOut).to.deep.equal(names);
  });

  it("reports a section that timed out, and the error of a section that failed", () => {
    const frame = (name: string, code: number, stderr: string) =>
      `\n@${boundary} begin ${name}\n\n@${boundary} stderr ${name}\n${stderr}\n@${boundary} end ${name} ${code} 0\n`;
    const seen = parse(Buffer.from(frame("host", 137, "") + frame("manifests", 77, "permission denied\n")));
    expect(reasonOf(seen.manifests)).to.contain("permission denied");
    expectWording([reasonOf(seen.host), reasonOf(seen.manifests)]);
  });
});
