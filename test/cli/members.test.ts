// Runs `quorate retire` and `quorate add-node` on a stack config file.

import * as fs from "node:fs";
import { tmpdir } from "node:os";
import * as path from "node:path";
import { expect } from "chai";
import { Command } from "commander";
import { parse } from "yaml";
import { register } from "../../src/cli/members";
import { expectWording } from "../wording";
import { expectLines } from "./expect-lines";
import { TestContext } from "./test-context";

const stack = `config:
  quorate:topology: kubeadm
  quorate:manifests: prod/manifests
  quorate:nodes:
    # the one in the cellar
    cp-0: { access: { kind: ssh, host: 10.0.0.1, user: ops, hostKey: ssh-ed25519 AAAA }, values: { address: 10.0.0.1 } }
    cp-1: { access: { kind: ssh, host: 10.0.0.10 }, values: { address: 10.0.0.10 } }
  quorate:etcd:
    runner: { kind: static-pod }
    members:
      cp-0: { name: cp-0, peerUrl: https://10.0.0.1:2380, clientUrl: https://10.0.0.1:2379 }
      cp-1: { name: cp-1, peerUrl: https://10.0.0.10:2380, clientUrl: https://10.0.0.10:2379 }
`;
const onBosh = stack.replace(/\{ access: .*/g, "{ instance: 59e3f363 }").replace("static-pod", "monit");

describe("changing members by command", () => {
  let cwd: string;
  let file: string;

  beforeEach(() => {
    cwd = fs.mkdtempSync(path.join(tmpdir(), "quorate-members-"));
    fs.mkdirSync(path.join(cwd, "stacks/prod/manifests/cp-0"), { recursive: true });
    fs.writeFileSync(
      path.join(cwd, "Pulumi.yaml"),
      "name: site\nruntime: nodejs\nmain: stacks\nstackConfigDir: stacks\n",
    );
    fs.writeFileSync(manifest("cp-0"), "# VIP\nargs: [--id=cp-0, --bind=10.0.0.1, --peer=10.0.0.10, '{{name}}']\n");
    file = path.join(cwd, "stacks/Pulumi.prod.yaml");
    fs.writeFileSync(file, stack);
  });
  afterEach(() => fs.rmSync(cwd, { recursive: true }));

  const manifest = (node: string) => path.join(cwd, "stacks/prod/manifests", node, "kube-vip.yaml");
  const text = () => fs.readFileSync(file, "utf8");
  const config = (key: string) => parse(text()).config[`quorate:${key}`];
  const quorate = async (...words: readonly string[]) => {
    const context = Object.assign(new TestContext(), { cwd });
    const program = new Command("quorate");
    register(program, context);
    await program.parseAsync([...words, "--stack", "prod"], { from: "user" });
    return context;
  };

  it("retires a node with its access, keeps comments, and changes nothing a second time", async () => {
    const { out, err, code } = await quorate("retire", "cp-1");
    expect([err, code]).to.deep.equal(["", 0]);
    expect(out).to.contain("added quorate:etcd.retired.cp-1").and.contain("kubectl delete node cp-1");
    expect(config("nodes")).to.have.keys("cp-0");
    expect(config("etcd").members).to.have.keys("cp-0");
    expect(config("etcd").retired["cp-1"]).to.deep.equal({
      name: "cp-1",
      peerUrl: "https://10.0.0.10:2380",
      clientUrl: "https://10.0.0.10:2379",
      access: { kind: "ssh", host: "10.0.0.10" },
    });
    const written = text();
    expect(written).to.contain("# the one in the cellar");
    expectWording((await quorate("retire", "cp-1")).out);
    expect(text()).to.equal(written);
  });

  it("adds a node with several hosts only if each host of the copied member has an unused counterpart", async () => {
    const urls = 'otherPeerUrls: ["https://[fd00::1]:12380"], clientUrl: https://first.lab:12379';
    const declared = stack.replace("clientUrl: https://10.0.0.1:2379", urls);
    fs.writeFileSync(file, declared);
    fs.writeFileSync(manifest("cp-0"), "args: [10.0.0.1, 'fd00:0::1', first.lab]\n");
    for (const hosts of ["", ",fd00::3", ",FD00::01,third.lab", ",fd00::3,third.lab,fd00::4"]) {
      const { code, err } = await quorate("add-node", `cp-2=10.0.0.3${hosts}`);
      expect([code, text()]).to.deep.equal([1, declared]);
      expectWording(err);
    }
    expect(await quorate("add-node", "cp-2=10.0.0.3,third.lab,fd00::3")).to.include({ err: "", code: 0 });
    expect(config("etcd").members["cp-2"]).to.deep.equal({
      name: "cp-2",
      peerUrl: "https://10.0.0.3:2380",
      otherPeerUrls: ["https://[fd00::3]:12380"],
      clientUrl: "https://third.lab:12379",
    });
    expect(fs.readFileSync(manifest("cp-2"), "utf8")).to.equal("args: [10.0.0.3, 'fd00::3', third.lab]\n");
  });

  it("lists a node once if it is given twice", async () => {
    expect((await quorate("retire", "cp-1", "cp-1")).out).to.contain("`kubectl delete node cp-1`");
  });

  it("reports a missing stack config file, and does not create it", async () => {
    fs.rmSync(file);
    expectLines((await quorate("retire", "cp-1")).err, "Pulumi.prod.yaml", "--stack");
    expect(fs.existsSync(file)).to.equal(false);
  });

  it("drops the access of a retired node with --gone", async () => {
    await quorate("retire", "cp-1");
    await quorate("retire", "cp-1", "--gone");
    expect(config("etcd").retired["cp-1"]).to.have.keys("name", "peerUrl", "clientUrl");
  });

  it("retires an undeclared member by its peer URL", async () => {
    const { out } = await quorate("retire", "old", "--peer-url", "https://10.0.0.9:2380", "--json");
    expect(JSON.parse(out)).to.deep.equal({ changes: [{ action: "added", place: "quorate:etcd.retired.old" }] });
    expect(config("etcd").retired).to.deep.equal({ old: { name: "old", peerUrl: "https://10.0.0.9:2380" } });
  });

  it("removes a restore onto the retired node", async () => {
    fs.appendFileSync(file, "    restore: { name: night-1, source: { kind: survivor, node: cp-1 } }\n");
    expect((await quorate("retire", "cp-1")).out).to.contain("removed quorate:etcd.restore");
    expect(config("etcd")).not.to.have.property("restore");
  });

  it("adds nodes with their own values, member and manifests, and declares certificates", async () => {
    const { out, err, code } = await quorate("add-node", "cp-2=10.0.0.2", "cp-3=10.0.0.3");
    expect([err, code]).to.deep.equal(["", 0]);
    expect(out).to.contain("quorate trust 10.0.0.3");
    expect(config("nodes")["cp-2"]).to.deep.equal({
      access: { kind: "ssh", host: "10.0.0.2", user: "ops" },
      values: { address: "10.0.0.2" },
    });
    expect(config("etcd").members["cp-3"]).to.deep.equal({
      name: "cp-3",
      peerUrl: "https://10.0.0.3:2380",
      clientUrl: "https://10.0.0.3:2379",
    });
    expect(config("certificates")).to.deep.equal({});
    expect(fs.readFileSync(manifest("cp-2"), "utf8")).to.equal(
      "# VIP\nargs: [--id=cp-2, --bind=10.0.0.2, --peer=10.0.0.10, '{{name}}']\n",
    );
  });

  it("retires a BOSH instance once its VM is gone", async () => {
    fs.writeFileSync(file, onBosh);
    expect((await quorate("retire", "cp-1", "--gone")).code).to.equal(0);
    expect(config("etcd").retired["cp-1"]).to.have.keys("name", "peerUrl", "clientUrl");
  });

  const refusals: readonly (readonly [command: string, value: string, stack?: string])[] = [
    ["retire cp-11", "cp-11"],
    ["retire cp-1 cp-0", "cp-0"],
    ["retire constructor", "constructor"],
    ["retire cp-1 --peer-url https://10.0.0.9:2380", "https://10.0.0.10:2380"],
    ["retire old --peer-url https://10.0.0.1:2380", "cp-0"],
    ["retire old --peer-url 10.0.0.9", "http(s)://host:port"],
    ["retire a b --peer-url https://10.0.0.9:2380", "--peer-url"],
    ["retire cp-1", "bosh deploy", onBosh],
    ["retire cp-1", "quorate:etcd", stack.replace(/ {2}quorate:etcd[\s\S]*/, "")],
    ["add-node cp-2", "<node>=<address>"],
    ["add-node ../x=10.0.0.2", "<node>=<address>"],
    ["add-node cp-1=10.0.0.2", "cp-1"],
    ["add-node cp-2=10.0.0.2 cp-3=10.0.0.2", "cp-2"],
    ["add-node cp-2=fd00::2", "fd00::2"],
    ["add-node cp-2=10.0.0.2 --like cp-9", "cp-9"],
    ["add-node cp-2=10.0.0.2", "bosh deploy", onBosh],
  ];
  for (const [command, value, declared = stack] of refusals)
    it(`refuses ${command}, mentions ${value}, and changes nothing`, async () => {
      fs.writeFileSync(file, declared);
      const { err, code } = await quorate(...command.split(" "));
      expect(err).to.contain(value);
      expectWording(err);
      expect(code).not.to.equal(0);
      expect(text()).to.equal(declared);
      expect(fs.existsSync(manifest("cp-2"))).to.equal(false);
    });
});
