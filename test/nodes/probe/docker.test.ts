// The fields are those of Docker's ContainerInspect and ImageInspect responses. They are not recordings.

import { execFileSync } from "node:child_process";
import { expect } from "chai";
import { renderTemplate } from "../../../src/core/template";
import { isAmongImageNames } from "../../../src/nodes/image";
import { seen } from "../../../src/nodes/observation";
import { diffNode, noteNode } from "../../../src/nodes/plan/drift";
import { parseContainers } from "../../../src/nodes/probe/containers";
import { createAnonymizer } from "../../../src/runs/doctor/anonymizer";
import { file, nowSeconds, observed } from "../../builders";

const created = new Date((nowSeconds - 9000) * 1000).toISOString();
const record = (key: string, value: object) => `${key} ${Buffer.from(JSON.stringify(value)).toString("base64")}\n`;
const labels = { "io.kubernetes.pod.name": "api-cp-0", "io.kubernetes.container.name": "api" };
const status = { name: "api", image: "mirror/api:v1", containerID: "docker://a", ready: true, state: { running: {} } };
const sources = {
  crictl: record("crictl-ps", {
    containers: [{ id: "a", labels, image: { image: "sha256:1" }, state: "CONTAINER_RUNNING", createdAt: created }],
  }),
  "the kubelet": record("kubelet-api", {
    kind: "PodList",
    items: [
      {
        metadata: { name: "api-cp-0" },
        spec: { containers: [{ name: "api" }] },
        status: { containerStatuses: [status] },
      },
    ],
  }),
};

// Container b is removed after it was listed.
const fakeDocker = `is_in_time() { :; }
find_runtime_client() { echo unused; }
timeout() {
  shift 4
  case $* in
    ps*namespace=kube-system) printf 'a\\nb\\n' ;;
    'container inspect a b') echo '[{"Id":"a","Created":"${created}","Path":"api","Args":["-v=1"],"Image":"sha256:1"}]'; false ;;
    'container inspect --format {{.Image}} a b') echo sha256:1; false ;;
    'image inspect sha256:1') echo '[{"Id":"sha256:1","RepoTags":["mirror/api:v1","registry/api:v1"],"RepoDigests":null}]' ;;
  esac
}`;

function findings(output: string, changes: object = {}, manifestAgeSeconds = 600) {
  const container = { name: "api", image: "registry/api:v1", command: ["api", "-v=1"], ...changes };
  const pod = { metadata: { name: "api", namespace: "kube-system" }, spec: { containers: [container] } };
  const manifest = { ...file("api.yaml", pod), modifiedAtSeconds: nowSeconds - manifestAgeSeconds };
  const node = observed("cp-0", [pod], {
    manifests: seen([manifest]),
    containers: seen(parseContainers(output, new Map())),
  });
  const declared = { staticPods: { api: pod }, services: {}, manifestOwner: manifest.owner };
  return [...diffNode(node, declared, 90), ...noteNode(node, declared)].map(({ kind }) => kind);
}

describe("a container in Docker", () => {
  let details: string;
  before(() => {
    const parts = ["record", "docker"].map((name) => renderTemplate(`nodes/parts/${name}`, {}));
    const input = [...parts, fakeDocker, "report_docker empty kube-system"].join("\n");
    details = execFileSync("sh", { input, encoding: "utf8" });
  });

  for (const [source, list] of Object.entries(sources)) {
    it(`is current without a wait if any tag matches, when ${source} lists it`, () => {
      expect(findings(list + details, {}, 1)).to.deep.equal([]);
    });

    it(`is outdated with another image or command, when ${source} lists it`, () => {
      for (const changes of [{ image: "registry/api:v2" }, { command: ["api", "-v=2"] }])
        expect(findings(list + details, changes)).to.deep.equal(["pod-outdated"]);
    });

    it(`is noted as not checked if details are missing and its manifest is newer, when ${source} lists it`, () => {
      const withoutImages = details.replace(/^docker-images .*/m, "docker-images AAAA");
      for (const partial of ["docker\n", withoutImages])
        expect(findings(list + partial)).to.deep.equal(["container-not-checked"]);
      expect(findings(list + withoutImages, {}, 9001)).to.deep.equal([]);
    });
  }

  it("has no private registry among its image names in an anonymized bundle", () => {
    const text = JSON.stringify({ imageNames: ["registry.k8s.io/api:v1", "mirror.acme.test:5000/api:v1"] }, null, 2);
    expect(createAnonymizer([], text).inText(text)).to.equal(text.replace("mirror.acme.test", "host-1.example"));
  });

  it("is compared by Docker's short image names, or by digest", () => {
    for (const [reference, name, expected] of [
      ["docker.io/library/haproxy:2", "haproxy:2", true],
      ["haproxy", "haproxy:latest", true],
      ["haproxy", "haproxy:2", false],
      ["haproxy:2@sha256:1", "haproxy@sha256:1", true],
      ["haproxy@sha256:2", "haproxy@sha256:1", false],
      ["haproxy:2", "haproxy@sha256:1", undefined],
    ] as const)
      expect(isAmongImageNames(reference, [name]), reference).to.equal(expected);
  });
});
