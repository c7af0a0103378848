import { execFileSync, spawnSync } from "node:child_process";
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { hostname, tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { type ControlPlaneDeclaration, controlPlaneSchema } from "../../../../src/control-plane/declaration";
import { parseProbe } from "../../../../src/control-plane/probe/probe";
import { renderProbe } from "../../../../src/control-plane/probe/script";
import { bytesOfName } from "../../../../src/core/file-name";
import { etcdDataDirectories } from "../../../../src/etcd/probe/script";
import type { ObservedNode } from "../../../../src/nodes/observation";
import { controlPlane, etcdPod, pod } from "../../../builders";
import { ours } from "../../../etcd/plan/ca-samples";
import { skip } from "../../../skip";
import { expectWording } from "../../../wording";

const boundary = "b".repeat(32);

describe("renderProbe", function () {
  this.timeout(30_000);
  let root: string;
  let manifests: string;
  let shims: string;
  let declared: ControlPlaneDeclaration;

  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), "quorate probe's $(x) "));
    manifests = join(root, "kubernetes", "manifests");
    shims = join(root, "bin");
    for (const directory of [manifests, shims]) mkdirSync(directory, { recursive: true });
    const etcd = JSON.parse(JSON.stringify(etcdPod()).replaceAll("/var/lib/etcd", join(root, "etcd")));
    declared = controlPlaneSchema.parse({
      nodes: {
        "cp-0": {
          access: { kind: "local" },
          staticPods: { etcd, "kube-scheduler": pod("kube-scheduler") },
          services: { kubelet: {}, etcd: { manager: "monit" } },
        },
      },
      manifestDirectory: manifests,
      archiveDirectory: join(root, "archive"),
    });
    shim(
      "systemctl",
      'echo "LoadState=loaded"; echo "ActiveState=active"; echo "SubState=running"; echo UnitFileState=enabled',
    );
    shim("monit", "printf \"The Monit daemon 5.2.5 uptime: 1m\\n\\nProcess 'etcd'  running\\n\"");
  });

  afterEach(() => rmSync(root, { recursive: true, force: true }));

  function shim(name: string, script: string): void {
    writeFileSync(join(shims, name), `#!/bin/sh\n${script}\n`);
    chmodSync(join(shims, name), 0o755);
  }

  /** Runs the probe. With `withClues` it also collects diagnostics, which takes longer. */
  function run(
    edit: (script: string) => string = (script) => script,
    shell = "sh",
    withDiagnostics = false,
  ): ObservedNode {
    const input = edit(renderProbe(declared, "cp-0", boundary, withDiagnostics));
    const env = { ...process.env, PATH: `${shims}:${process.env.PATH}` };
    return parseProbe(declared, "cp-0", boundary, spawnSync(shell, ["-s"], { input, env }).stdout);
  }

  const kinds = (seen: ObservedNode) => [seen.host.kind, seen.manifests.kind, seen.services.kind, seen.residue.kind];

  it("reads a paused manifest only while it is missing from the manifest directory", () => {
    const scheduler = pod("kube-scheduler");
    const paused = join(root, "archive", "paused");
    mkdirSync(paused, { recursive: true });
    writeFileSync(join(paused, "kube-scheduler.yaml"), JSON.stringify(scheduler));
    const pausedAtSeconds = Math.floor(statSync(join(paused, "kube-scheduler.yaml")).ctimeMs / 1000);
    expect(run().pausedManifests).to.deep.equal({
      kind: "seen",
      value: [{ fileName: "kube-scheduler.yaml", pausedAtSeconds, content: { kind: "pod", pod: scheduler } }],
    });
    writeFileSync(join(manifests, "kube-scheduler.yaml"), JSON.stringify(scheduler));
    expect(run()).not.to.have.property("pausedManifests");
  });

  for (const [title, state, dependents, want] of [
    ["a disabled unit", "disabled", "echo WantedBy=", "disabled"],
    ["a unit that an enabled unit requires", "disabled", "echo RequiredBy=enabled.service", undefined],
    ["a unit that only a disabled unit wants", "disabled", "echo WantedBy=disabled.service", "disabled"],
    ["a unit in a dependency cycle", "disabled", "echo WantedBy=kubelet", "disabled"],
    ["a unit that is enabled until the next boot", "enabled-runtime", "echo WantedBy=multi-user.target", "disabled"],
    ["a unit whose dependents cannot be read", "disabled", "exit 1", "unknown"],
  ] as const) {
    it(`reports atBoot ${want} for ${title}`, () => {
      shim(
        "systemctl",
        `case "$*" in
          *WantedBy*kubelet) ${dependents} ;;
          *WantedBy*enabled.service) echo WantedBy=other.target multi-user.target ;;
          *WantedBy*) echo WantedBy= ;;
          *) printf '%s\\n' LoadState=loaded ActiveState=active SubState=running UnitFileState=${state} ;;
        esac`,
      );
      const { services } = run();
      if (services.kind !== "seen") throw new Error(services.reason);
      expect(services.value.find(({ name }) => name === "kubelet")?.atBoot).to.equal(want);
    });
  }

  for (const shell of ["dash", "bash"]) {
    it(`observes the node under ${shell}, including hostile file names`, () => {
      const names = ["it's\na.yaml", `@${boundary} end manifests 0 0`, "-rf", " x ", "$(id).yaml", "é.yaml"];
      for (const name of names) writeFileSync(join(manifests, name), "a: b\n");
      writeFileSync(join(manifests, ".hidden"), "");
      const seen = run(undefined, shell);
      expect(kinds(seen)).to.deep.equal(["seen", "seen", "seen", "seen"]);
      if (seen.manifests.kind !== "seen" || seen.services.kind !== "seen") throw new Error("not seen");
      expect(seen.manifests.value.map(({ fileName }) => fileName)).to.deep.equal([...names].sort());
      expect(seen.services.value.map(({ name, state }) => [name, state])).to.deep.equal([
        ["etcd", "running"],
        ["kubelet", "running"],
      ]);
    });
  }

  it("collects diagnostics under dash and under busybox, whose tools have fewer options", () => {
    const shells = ["dash"];
    if (spawnSync("busybox", ["true"]).status === 0) shells.push("busybox");
    else process.stdout.write("skipped for busybox: not found in PATH\n");
    for (const shell of shells) {
      // The sections run with the node's own `sh` and tools.
      if (shell === "busybox")
        for (const name of [
          "sh",
          "awk",
          "sed",
          "grep",
          "cut",
          "tail",
          "head",
          "sort",
          "tr",
          "base64",
          "df",
          "stat",
          "find",
          "timeout",
        ])
          shim(name, `exec busybox ${name} "$@"`);
      const seen = run(undefined, shell === "busybox" ? join(shims, "sh") : shell, true);
      expect(kinds(seen), shell).to.deep.equal(["seen", "seen", "seen", "seen"]);
      const unseen = Object.entries(seen.clues ?? {}).filter(([, part]) => part.kind !== "seen");
      expect(unseen, shell).to.deep.equal([]);
      expect(seen.clues, shell).to.have.all.keys(
        "units",
        "servers",
        "files",
        "certificates",
        "kubelet",
        "network",
        "room",
        "cluster",
      );
    }
  });

  it("distinguishes two file names that differ only in invalid UTF-8 bytes", () => {
    const names = [0xe9, 0xe8].map((byte) => Buffer.from([0x61, byte, 0x2e, 0x79]));
    for (const name of names) writeFileSync(Buffer.concat([Buffer.from(`${manifests}/`), name]), "a: b\n");
    const seen = run();
    if (seen.manifests.kind !== "seen") throw new Error("not seen");
    const bytes = seen.manifests.value.map(({ fileName }) => bytesOfName(fileName).toString("latin1"));
    expect(bytes.sort()).to.deep.equal(names.map((name) => name.toString("latin1")).sort());
  });

  it("loses only the section that hangs, after its timeout", () => {
    shim("hostname", 'sleep 20; touch "$0.finished"');
    const seen = run((script) => script.replace("start_section host 10 ", "start_section host 1 "));
    expect(existsSync(join(shims, "hostname.finished")), "the probe waited for the command").to.equal(false);
    expect(kinds(seen)).to.deep.equal(["unknown", "seen", "seen", "seen"]);
    expectWording(seen.host.kind === "unknown" ? seen.host.reason : undefined);
  });

  it("reports a service as unknown if its manager is missing, and observes everything else", () => {
    shim("systemctl", "exit 127");
    const seen = run();
    expect(kinds(seen)).to.deep.equal(["seen", "seen", "seen", "seen"]);
    expect(seen.services).to.have.nested.property("value[1].state", "unknown");
  });

  it("ignores the warnings that an unconfigured crictl prints", () => {
    shim(
      "crictl",
      `echo 'level=warning msg="using default endpoints"' >&2; [ "$1 $2 $3" != "ps -a -o" ] || echo '{"containers": []}'`,
    );
    expect(run().containers).to.have.nested.property("value.source", "crictl");
  });

  it("inspects containers one by one when a container disappears after crictl listed it", () => {
    const labels = { "io.kubernetes.pod.name": "p", "io.kubernetes.container.name": "c" };
    const list = JSON.stringify({ containers: [{ id: "a1", state: "CONTAINER_EXITED", labels }] });
    shim(
      "crictl",
      `case "$*" in
"ps -a -o json") echo '${list}' ;;
"ps -a -q"*) echo a1; echo gone ;;
"inspect -o json a1") echo '{"status": {"id": "a1", "state": "CONTAINER_EXITED", "exitCode": 7}}' ;;
*) exit 1 ;; esac`,
    );
    expect(run().containers).to.have.nested.property("value.containers[0].exitCode", 7);
  });

  it("takes the containers to inspect from crictl's list, and only those of the declared namespaces", () => {
    const container = (id: string, namespace: string) => ({
      id,
      state: "CONTAINER_EXITED",
      labels: {
        "io.kubernetes.pod.name": id,
        "io.kubernetes.container.name": "c",
        "io.kubernetes.pod.namespace": namespace,
      },
    });
    const list = JSON.stringify({ containers: [container("a1", "kube-system"), container("b2", "shop")] }, null, 2);
    shim(
      "crictl",
      `case "$*" in
"ps -a -o json") echo '${list}' ;;
"inspect -o json a1") echo '{"status": {"id": "a1", "state": "CONTAINER_EXITED", "exitCode": 7}}' ;;
*) exit 1 ;; esac`,
    );
    expect(run().containers).to.have.nested.property("value.containers[0].exitCode", 7);
  });

  it("reports a command that times out, and gets its output with a longer probe timeout", () => {
    shim("systemctl", 'sleep 3.5; echo "LoadState=loaded"; echo "ActiveState=active"');
    declared = { ...declared, probeTimeoutSeconds: 5 };
    expect(run().timedOut).to.include("services");
    declared = { ...declared, probeTimeoutSeconds: 40 };
    const longer = run();
    expect(longer.services).to.have.nested.property("value[1].state", "running");
    expect(longer.timedOut).to.equal(undefined);
  });

  it("reports containers as unknown, not as stopped, when crictl is too slow", () => {
    shim("crictl", `case "$*" in "ps -a -o json") echo '{"containers": []}' ;; *) exec sleep 60 ;; esac`);
    declared = { ...declared, probeTimeoutSeconds: 5 };
    const seen = run();
    expect(seen.containers.kind).to.equal("unknown");
    expect(seen.timedOut).to.include("containers");
  });

  it("reports sections as unknown, not as empty, when base64 is missing", () => {
    writeFileSync(join(manifests, "a.yaml"), "a: b\n");
    mkdirSync(join(root, "kubernetes", "WRONG"));
    shim("base64", "exit 127");
    const seen = run();
    expect(kinds(seen)).to.deep.equal(["seen", "unknown", "unknown", "unknown"]);
    // The host section has only plain values, which need no base64.
    expect(seen.host).to.have.nested.property("value.hostName", hostname());
  });

  it("prints nothing when the script is truncated in transit", () => {
    const script = renderProbe(declared, "cp-0", boundary);
    for (let length = 0; length < script.length - 1; length += 997) {
      expect(spawnSync("sh", ["-s"], { input: script.slice(0, length), encoding: "utf8" }).stdout).to.equal("");
    }
  });

  it("leaves no file behind when the lock is free", function () {
    if (spawnSync("unshare", ["--mount", "true"]).status !== 0)
      skip(this, "a mount namespace can only be made by root");
    writeFileSync(join(root, "probe.sh"), renderProbe(declared, "cp-0", boundary));
    const command =
      'mount -t tmpfs none /run && mkdir -m 0700 /run/quorate && : > /run/quorate/node.lock && sh "$0" > /dev/null; ls -AR /run';
    const result = execFileSync("unshare", ["--mount", "sh", "-c", command, join(root, "probe.sh")], {
      encoding: "utf8",
    });
    expect(result).to.equal("/run:\nquorate\n\n/run/quorate:\nnode.lock\n");
  });

  it("reports that the manifest directory is not a directory", () => {
    rmSync(manifests, { recursive: true });
    writeFileSync(manifests, "");
    const section = run().manifests;
    expectWording(section.kind === "unknown" ? section.reason.replace(root, "<root>") : undefined);
  });

  it("reports no manifests when the directory is missing", () => {
    rmSync(manifests, { recursive: true });
    expect(run().manifests).to.deep.equal({ kind: "seen", value: [] });
  });

  it("does not block on a pipe in the manifest directory, and skips directories", () => {
    execFileSync("mkfifo", [join(manifests, "pipe")]);
    mkdirSync(join(manifests, "old"));
    symlinkSync("/nowhere", join(manifests, "dangling"));
    mkdirSync(join(manifests, "kube-scheduler.yaml"));
    const seen = run();
    if (seen.manifests.kind !== "seen") throw new Error("not seen");
    expect(seen.manifests.value.map(({ fileName, content }) => [fileName, content.kind])).to.deep.equal([
      ["kube-scheduler.yaml", "unread"],
    ]);
  });

  describe("the etcd data directory", () => {
    const file = (path: string, text = "x") => {
      mkdirSync(join(root, "etcd", path, ".."), { recursive: true });
      writeFileSync(join(root, "etcd", path), text);
    };
    for (const { name, make, want } of [
      { name: "missing if it does not exist", make: () => undefined, want: "missing" },
      { name: "empty if it has no entries", make: () => mkdirSync(join(root, "etcd")), want: "empty" },
      {
        name: "empty if it has only an empty member directory",
        make: () => mkdirSync(join(root, "etcd/member"), { recursive: true }),
        want: "empty",
      },
      {
        name: "empty on a new file system",
        make: () => mkdirSync(join(root, "etcd/lost+found"), { recursive: true }),
        want: "empty",
      },
      {
        name: "present with a wal and a db",
        make: () => {
          file("member/wal/0000000000000000-0000000000000000.wal");
          file("member/snap/db");
        },
        want: "present",
      },
      { name: "unknown with only a wal", make: () => file("member/wal/0-0.wal"), want: "unknown" },
      { name: "unknown with only a db", make: () => file("member/snap/db"), want: "unknown" },
      { name: "unknown if it is a file", make: () => writeFileSync(join(root, "etcd"), ""), want: "unknown" },
      {
        name: "unknown if it is a dangling link",
        make: () => symlinkSync("/nowhere", join(root, "etcd")),
        want: "unknown",
      },
    ]) {
      it(`is ${name}`, () => {
        make();
        const seen = run();
        expect(seen.etcdData).to.deep.include({ kind: "seen" });
        expect(seen.etcdData).to.have.nested.property("value.state", want);
        expect(seen.etcdData).to.have.nested.property("value.directory", join(root, "etcd"));
      });
    }
  });

  it("reports the expiry of the certificates in etcd's manifest, and skips missing files", () => {
    // The path of `root` has characters that the probe does not accept in a manifest's flags.
    const pki = mkdtempSync(join(tmpdir(), "quorate-pki-"));
    const path = join(pki, "peer.crt");
    writeFileSync(path, ours.member);
    const flags = ["--data-dir=/nowhere", `--cert-file=${pki}/server.crt`, `--peer-cert-file=${path}`];
    writeFileSync(join(manifests, "etcd.yaml"), flags.map((flag) => `    - ${flag}\n`).join(""));
    const { etcdData } = run();
    rmSync(pki, { recursive: true });
    const certificates = [{ path, notAfterSeconds: Date.UTC(2036, 11, 14, 17, 11, 15) / 1000 }];
    expect(etcdData).to.have.deep.nested.property("value.certificates", certificates);
  });

  it("reports unreferenced empty directories and staged files", () => {
    for (const name of ["WRONG PKI", "mentioned", "full", "full/inner"]) mkdirSync(join(root, "kubernetes", name));
    writeFileSync(join(manifests, "a.yaml"), `path: ${join(root, "kubernetes", "mentioned")}\n`);
    writeFileSync(join(root, "kubernetes", ".quorate-staged.a.yaml"), "");
    const seen = run();
    expect(seen.residue).to.deep.equal({
      kind: "seen",
      value: [
        { kind: "staged-file", path: join(root, "kubernetes", ".quorate-staged.a.yaml") },
        { kind: "empty-directory", path: join(root, "kubernetes", "WRONG PKI") },
      ],
    });
    expect(readdirSync(join(root, "kubernetes"))).to.include("WRONG PKI");
  });
});

describe("etcdDataDirectories", () => {
  it("follows a declared Pod's hostPath volume from the container to the host", () => {
    const etcd = JSON.parse(JSON.stringify(etcdPod()));
    etcd.spec.containers[0].volumeMounts = [{ name: "data", mountPath: "/var/lib" }];
    etcd.spec.volumes = [{ name: "data", hostPath: { path: "/mnt/fast/" } }];
    expect(etcdDataDirectories(controlPlane(["cp-0"], [etcd]), "cp-0")).to.deep.equal(["/mnt/fast/etcd"]);
  });

  it("is empty for a node without etcd", () => {
    expect(etcdDataDirectories(controlPlane(["cp-0"], [pod("kube-scheduler")]), "cp-0")).to.deep.equal([]);
  });
});
