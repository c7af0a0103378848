// Edits the recording of containerd 1.6 in containerd-list.txt. The other responses have the fields of the CRI; they are not recordings.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { outdatedBecause } from "../../../src/nodes/container-diff";
import { hostPathOf } from "../../../src/nodes/pod";
import { parseContainers } from "../../../src/nodes/probe/containers";

const [, described = "", state] = readFileSync(join(__dirname, "containerd-list.txt"), "latin1").split("\n");
const encode = (value: unknown) =>
  Buffer.from(typeof value === "string" ? value : JSON.stringify(value)).toString("base64");
const decode = (text: string) => JSON.parse(Buffer.from(text, "base64").toString());
const [id, otherId, digest, otherDigest] = [..."abcd"].map((digit) => `sha256:${digit.repeat(64)}`);
const repoTags = ["a.test/mirror/haproxy:2.8", "docker.io/library/haproxy:2.8", "docker.io/library/haproxy:latest"];
const repoDigests = [`docker.io/library/haproxy@${digest}`];
const labels = { "io.kubernetes.pod.name": "lb-cp-0", "io.kubernetes.container.name": "lb" };

function containerd(hostPath = "/etc/haproxy", resolved = hostPath): string {
  const [, containerId, text = ""] = described.split(" ");
  const info = decode(text);
  const extension = info.Extensions["io.cri-containerd.container.metadata"];
  const metadata = decode(extension.value);
  metadata.Metadata.ImageRef = id;
  metadata.Metadata.Config.mounts[0].host_path = hostPath;
  extension.value = encode(metadata);
  info.Image = repoTags[0];
  info.Spec.mounts = [{ type: "bind", source: resolved }];
  return ["containerd", `container ${containerId} ${encode(info)}`, state].join("\n");
}

function field(number: number, value: Buffer | string): Buffer {
  const bytes = Buffer.from(value);
  const size = bytes.length < 128 ? [bytes.length] : [(bytes.length % 128) + 128, bytes.length >> 7];
  return Buffer.concat([Buffer.from([number * 8 + 2, ...size]), bytes]);
}
const image = field(
  1,
  Buffer.concat([field(1, id), ...repoTags.map((tag) => field(2, tag)), field(3, repoDigests[0])]),
);
const criImages = Buffer.concat([Buffer.from([0, 0, 0, image.length >> 8, image.length % 256]), image]);
const ctrImages = [
  "REF TYPE DIGEST SIZE PLATFORMS LABELS",
  ...[...repoTags, ...repoDigests, id].map(
    (name) => `${name}  application/vnd.oci.image.index.v1+json ${digest} 1.0 MiB linux/amd64 -`,
  ),
  `docker.io/library/haproxy:2.9 application/vnd.oci.image.index.v1+json ${otherDigest} 1.0 MiB linux/amd64 -`,
];

function crictl(imageId: string, tags: readonly string[]): string {
  const listed = { id: "a", labels, image: { image: imageId }, imageRef: imageId, state: "CONTAINER_RUNNING" };
  const images = [
    { id: imageId, repoTags: tags, repoDigests },
    { id: otherId, repoTags: ["docker.io/library/haproxy:2.9"] },
  ];
  const detail = { status: { ...listed, image: { image: tags[0] } }, info: { runtimeSpec: {} } };
  return `crictl-ps ${encode({ containers: [listed] })}\ncrictl-inspect ${encode(detail)}\ncrictl-images ${encode({ images })}`;
}

function difference(output: string, container: object, volumes: readonly object[] = []): string | undefined {
  const [observed] = parseContainers(output, new Map()).containers;
  return outdatedBecause({ spec: { volumes } }, container, observed);
}

describe("a container's image", () => {
  const sources = {
    "containerd's API": `${containerd()}\ncri-images ${criImages.toString("base64")}`,
    ctr: `${containerd()}\nctr-images ${encode(ctrImages.join("\n"))}`,
    crictl: crictl(id, repoTags),
  };
  const same = [
    "haproxy:2.8",
    "haproxy",
    "library/haproxy:2.8",
    "docker.io/haproxy:2.8",
    "index.docker.io/library/haproxy:2.8",
  ];
  const pinned = [`haproxy@${digest}`, `haproxy:2.7@${digest}`, "a.test/mirror/haproxy:2.8"];
  for (const [source, output] of Object.entries(sources)) {
    it(`is current under each of its names, and outdated under any other, when ${source} reports it`, () => {
      for (const image of [...same, ...pinned]) expect(difference(output, { image }), image).to.equal(undefined);
      for (const image of ["haproxy:2.9", "haproxy:3", `haproxy:2.8@${otherDigest}`, "b.test/haproxy:2.8"])
        expect(difference(output, { image }), image).to.contain("is still running image");
    });
  }

  it("is current under a short name that CRI-O found in another registry", () => {
    const output = crictl(id.slice(7), ["quay.io/haproxy:2.8"]);
    expect(difference(output, { image: "haproxy:2.8" })).to.equal(undefined);
    expect(difference(output, { image: "haproxy:2.9" })).to.contain("is still running image");
  });

  it("is current after its tag has moved to another image", () => {
    const moved = ctrImages.filter((line) => !line.startsWith(repoTags[0]));
    const output = `${containerd()}\nctr-images ${encode(moved.join("\n"))}`;
    expect(difference(output, { image: repoTags[0] })).to.equal(undefined);
  });

  it("is the one in the kubelet's own copy of a static pod", () => {
    const status = { containerStatuses: [{ name: "lb", image: repoTags[0], containerID: "cri-o://a" }] };
    const pod = {
      metadata: { uid: "e".repeat(32) },
      spec: { containers: [{ name: "lb", image: "haproxy:2.8" }] },
      status,
    };
    const output = `kubelet-api ${encode({ kind: "PodList", items: [pod] })}`;
    expect(difference(output, { image: "haproxy:2.8" })).to.equal(undefined);
    expect(difference(output, { image: "haproxy:2.9" })).to.contain("is still running image haproxy:2.8");
  });
});

describe("a container's mounts", () => {
  const mounting = (output: string, path: string, mount: object = {}) =>
    difference(output, { volumeMounts: [{ name: "v", ...mount }] }, [{ name: "v", hostPath: { path } }]);

  it("are current if the host path is a link, as /etc/ssl/certs is on RHEL", () => {
    const output = containerd("/etc/ssl/certs", "/etc/pki/tls/certs");
    expect(mounting(output, "/etc/ssl/certs")).to.equal(undefined);
    expect(mounting(output, "/etc/ssl/other")).to.contain("without /etc/ssl/other mounted");
  });

  it("are current with extra slashes, or below the runtime's own directories", () => {
    for (const path of [
      "/etc/haproxy/",
      "/etc//haproxy/.",
      "/run/containerd/containerd.sock",
      "/var/lib/kubelet/pods/",
    ])
      expect(mounting(containerd(path), path), path).to.equal(undefined);
  });

  it("are current with a subPath, which the kubelet mounts from its own directory", () => {
    const output = containerd("/var/lib/kubelet/pods/a/volume-subpaths/v/lb/0");
    for (const mount of [{ subPath: "lb.cfg" }, { subPathExpr: "$(NAME)" }])
      expect(mounting(output, "/etc/haproxy", mount)).to.equal(undefined);
  });

  it("lead to the host's file through a subPath", () => {
    const containers = [{ volumeMounts: [{ name: "v", mountPath: "/lb.cfg", subPath: "haproxy.cfg" }] }];
    const pod = { spec: { containers, volumes: [{ name: "v", hostPath: { path: "/etc/haproxy/" } }] } };
    expect(hostPathOf(pod, "/lb.cfg")).to.equal("/etc/haproxy/haproxy.cfg");
  });
});

describe("a container's command", () => {
  it("is not compared if the kubelet or the image completes it", () => {
    for (const command of [[], ["sh", "-c", "echo $$"]])
      expect(difference(containerd(), { command })).to.equal(undefined);
    expect(difference(containerd(), { command: ["sh"] })).to.contain("older manifest");
  });
});
