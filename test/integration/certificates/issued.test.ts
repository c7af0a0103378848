// Declared certificates and kubeconfigs on a single node, from the probe to the repair, with real openssl.

import { X509Certificate } from "node:crypto";
import { lstatSync } from "node:fs";
import { expect } from "chai";
import { updateFiles } from "../../../src/control-plane/capture/files";
import { planCertificates } from "../../../src/control-plane/plan/certificates";
import { renderStep } from "../../../src/control-plane/text/step-command";
import { renewCertificates } from "../../../src/nodes/steps/renew-certificates";
import { observeNode } from "../../../src/simulator";
import { encryptionPath, pki, usePkiNode } from "../../certificates/pki-node";
import { kubeadmWorld } from "../../simulator/worlds";
import { expectWording } from "../../wording";

const damage = {
  "a removed pair": "rm $P/apiserver.*",
  "an empty certificate": ": > $P/apiserver.crt",
  "a damaged key": "echo rubbish > $P/apiserver.key",
  "a key that was moved aside": "mv $P/apiserver.key $P/old.key",
  "another key": "key $P/apiserver.key",
  "another CA's certificate": "leaf $P/apiserver other /CN=kube-apiserver $server",
  "a lost name": "leaf $P/apiserver $P/ca /CN=kube-apiserver subjectAltName=IP:10.96.0.1",
  "a wrong usage": "leaf $P/apiserver $P/ca /CN=kube-apiserver extendedKeyUsage=clientAuth",
  "a directory in place of a kubeconfig": "rm $K/scheduler.conf; mkdir $K/scheduler.conf",
  "an empty kubeconfig": ": > $K/scheduler.conf",
  "a wrong port": "sed -i s/6443/6444/ $K/scheduler.conf",
  "a wrong context": "sed -i 's/^current-context.*/current-context: none/' $K/scheduler.conf",
  "a syntax error": "sed -i 's/^kind/ kind/' $K/scheduler.conf",
  "a truncated key in a kubeconfig": "truncate -s -90 $K/scheduler.conf",
  "a wrong CA in a kubeconfig":
    'sed -i "s#authority-data: .*#authority-data: $(base64 -w 0 other.crt)#" $K/scheduler.conf',
  "another user's kubeconfig": "embedded scheduler /CN=guest",
  "a removed kubelet.conf": "rm $K/kubelet.conf",
  "a wrong path in kubelet.conf": "sed -i '/client-key/s/current/curent/' $K/kubelet.conf",
  "an empty client certificate of the kubelet": ": > $L/kubelet-client-current.pem",
  "an empty serving certificate of the kubelet": ": > $L/kubelet.crt",
  "a kubelet without any credentials": "rm -r $L $K/kubelet.conf",
};

describe("declared certificates and kubeconfigs", () => {
  const node = usePkiNode();
  const plan = () => planCertificates(node.declare(), "cp-0", [node.observe()]);
  const inSync = { drifts: [], steps: [], blockers: [] };

  it("are captured with their names and readers", () => {
    const files = Object.entries(node.declare().nodes["cp-0"].files);
    expectWording(files.map(([path, { fingerprint: _random, ...entry }]) => `${path} ${JSON.stringify(entry)}`));
    expect(plan()).to.deep.include(inSync);
  });

  for (const [name, script] of Object.entries(damage))
    it(`are issued again after ${name}`, () => {
      node.change(script);
      const { drifts, steps, blockers } = plan();
      expect([steps.length, blockers]).to.deep.equal([1, []]);
      const { service, programs } = steps[0].restarted;
      expectWording([...drifts.map(({ path, fault }) => `${path} ${fault}`), `restart ${[service, ...programs]}`]);
      node.run(renderStep(steps[0]));
      expect(plan()).to.deep.include(inSync);
      expect(lstatSync(node.path("/var/lib/kubelet/pki/kubelet-client-current.pem")).isSymbolicLink()).to.equal(true);
    });

  describe("keep their lifetime", () => {
    const signFor = (days: number, extensions: string) => `
      openssl x509 -in $P/ca.crt -signkey $P/ca.key -days 40000 -out extended.crt; mv extended.crt $P/ca.crt
      printf %b ${extensions} > extensions
      openssl req -new -key $P/apiserver.key -subj /CN=kube-apiserver |
        openssl x509 -req -days ${days} -set_serial 2 -CA $P/ca.crt -CAkey $P/ca.key -extfile extensions -out $P/apiserver.crt`;

    function expectLifetime(days: number, peers = []): void {
      const declared = node.declare(undefined, {}, 1 + peers.length);
      const [step] = planCertificates(declared, "cp-0", [node.observe(), ...peers]).steps;
      expect(renewCertificates.describe(step)).to.contain(`apiserver.crt for ${days} days`);
      node.run(renderStep(step));
      const { validFrom, validTo } = new X509Certificate(node.read(`${pki}/apiserver.crt`));
      expect(Math.round((Date.parse(validTo) - Date.parse(validFrom)) / 86_400_000)).to.equal(days);
    }

    it("of 100 years when a name is added", () => {
      node.change(signFor(36_500, "subjectAltName=IP:10.96.0.1"));
      expectLifetime(36_500);
    });

    it("as a peer's copy shows it, if the file is lost", () => {
      node.change(signFor(3650, "$server"));
      const peer = { ...node.observe(), node: "cp-1" };
      node.change("rm $P/apiserver.crt");
      expectLifetime(3650, [peer]);
    });

    it("as the CA's other certificates show it, if the file is lost on the only node", () => {
      node.change("rm $P/apiserver.crt");
      expectLifetime(300);
    });

    it("unless the new certificate would be due at once", () => {
      node.change(signFor(2, "subjectAltName=IP:10.96.0.1"));
      expectLifetime(300);
    });
  });

  describe("in `capture --update`", () => {
    const path = `${pki}/apiserver.crt`;
    function capture(names: string, more = {}) {
      const before = node.declare(undefined, more);
      before.nodes["cp-0"].files[path].names.push("DNS:old.example");
      node.change(`leaf $P/apiserver $P/ca /CN=kube-apiserver $(printf %s $server | sed '${names}')`);
      const { containers } = observeNode(kubeadmWorld(1), "cp-0", before);
      const observations = [{ ...node.observe(before, true), containers }];
      const { files, kept } = updateFiles(before, observations, { backups: [] }, () => undefined);
      const { drifts } = planCertificates(node.declare(files["cp-0"], more), "cp-0", [node.observe()]);
      return { names: files["cp-0"][path].names, drifts, reason: kept.find((file) => file.path === path)?.reason };
    }

    it("lose a name that no client uses, and gain a new one", () => {
      const { names, drifts, reason } = capture("s/$/,DNS:new.example/");
      expect(names).to.include("DNS:new.example").and.not.include("DNS:old.example");
      expect([drifts, reason]).to.deep.equal([[], undefined]);
    });

    for (const [use, lost, more] of [
      ["a kubeconfig", "DNS:api.example"],
      ["the node", "IP:10.0.0.11"],
      ["the Service", "IP:10.96.0.1"],
      ["the certificate settings", "DNS:old.example", { certificates: { names: ["old.example"] } }],
    ] as const)
      it(`keep a lost name of ${use}`, () => {
        const { names, reason } = capture(`s/${lost},//; s/,${lost}$//`, more);
        expect(names).to.include(lost);
        expect(reason).to.contain(lost.replace(/^\w+:/, ""));
      });
  });

  it("are in sync after a renewal with new keys, an added name and a move to that name", () => {
    node.change(`leaf $P/apiserver $P/ca /CN=kube-apiserver $server,DNS:new.example
      embedded scheduler /CN=system:kube-scheduler
      embedded kubelet /O=system:nodes/CN=system:node:cp-0
      sed -i s/api.example/new.example/ $K/kubelet.conf`);
    expect(plan()).to.deep.include(inSync);
  });

  it("may lose a group in an upgrade, but not to a mistyped one", () => {
    const path = `${pki}/apiserver.crt`;
    const { files } = node.declare().nodes["cp-0"];
    const entry = { ...files[path], subject: "/O=system:masters/CN=client", usages: ["clientAuth"] };
    const isDamaged = (group: string) => {
      node.change(`leaf $P/apiserver $P/ca ${group}/CN=client $(printf %s $server | sed s/serverAuth/clientAuth/)`);
      return planCertificates(node.declare({ ...files, [path]: entry }), "cp-0", [node.observe()]).steps.length > 0;
    };
    expect(["", "/O=kubeadm:cluster-admins", "/O=system:masters,"].map(isDamaged)).to.deep.equal([false, false, true]);
  });

  it("are in sync after the printed renewal of an expiring CA, which leaves an intermediate CA alone", () => {
    const declared = node.declare(undefined, { certificates: {} });
    const blockers = () => planCertificates(declared, "cp-0", [node.observe(declared)]).blockers;
    node.change("openssl req -x509 -days 1 -key $P/ca.key -subj /CN=kubernetes -out $P/ca.crt");
    const [, command] = /`(openssl [^`]+)`/.exec(
      blockers()
        .map(({ nextStep }) => nextStep)
        .join(),
    );
    node.run(command);
    expect(blockers()).to.deep.equal([]);
    node.change("leaf $P/ca other /CN=kubernetes basicConstraints=CA:TRUE");
    const intermediate = node.read(`${pki}/ca.crt`);
    node.run(`! (${command})`);
    expect(node.read(`${pki}/ca.crt`)).to.equal(intermediate);
  });

  it("are refused without the CA's key [guard: issue-without-ca-key]", () => {
    node.change("rm $P/apiserver.* $P/ca.key");
    const { steps, blockers } = plan();
    expect(steps).to.deep.equal([]);
    expectWording(blockers.flatMap(({ message, nextStep }) => [message, nextStep]));
  });

  it("are probed without any secret leaving the node", () => {
    node.change("printf '%s\\n' '    token: hunter2' '# hunter2' 'hunter2: \"a hunter2\"' >> $K/scheduler.conf");
    const output = node.probe();
    const secrets = [
      "hunter2",
      /secret: (\w{20})/.exec(node.read(encryptionPath))[1],
      /client-key-data: .{60}(.{20})/.exec(node.read("/etc/kubernetes/scheduler.conf"))[1],
      node.read(`${pki}/sa.key`).split("\n")[1].slice(10, 40),
    ];
    for (const secret of secrets) expect(output).not.to.contain(secret);
  });
});
