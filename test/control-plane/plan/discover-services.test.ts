import { expect } from "chai";
import { discoverServices } from "../../../src/control-plane/discover/services";
import { nowSeconds, observed, seen, service } from "../../builders";

describe("the discovered services of a node on which containerd also runs", () => {
  const cases = [
    { runtime: "docker", units: ["cri-docker"], declared: ["docker", "cri-docker"] },
    { runtime: "docker", units: ["cri-dockerd"], declared: ["docker", "cri-dockerd"] },
    { runtime: "crio", units: ["crio"], declared: ["crio"] },
    { runtime: "containerd", units: ["cri-docker", "crio"], declared: ["containerd"] },
  ] as const;
  for (const { runtime, units, declared } of cases)
    it(`are ${declared.join(" and ")} if the kubelet uses ${runtime}`, () => {
      const host = seen({ hostName: "a", kubeletNodeName: "a", timeSeconds: nowSeconds, runtime });
      const services = seen(["containerd", "kubelet", ...units].map((name) => service(name)));
      expect(Object.keys(discoverServices([observed("a", [], { host, services })]))).to.deep.equal([
        ...declared,
        "kubelet",
      ]);
    });
});
