import * as fs from "node:fs";
import { tmpdir } from "node:os";
import * as path from "node:path";
import { expect } from "chai";
import { Command } from "commander";
import { parse } from "yaml";
import { register } from "../../src/cli/readdress";
import { expectWording } from "../wording";
import { expectLines } from "./expect-lines";
import { TestContext } from "./test-context";

const stack = `config:
  quorate:topology: kubeadm
  quorate:nodes:
    cp-0: { access: { kind: ssh, host: 10.0.0.1 }, values: { address: 10.0.0.1 } }
    cp-1: # the one in the cellar
      access: { kind: ssh, host: 10.0.0.10, user: root }
      values: { address: 10.0.0.10 }
  quorate:etcd:
    runner: { kind: static-pod }
    members:
      cp-0: { name: cp-0, peerUrl: https://10.0.0.1:2380, clientUrl: https://10.0.0.1:2379 }
      cp-1: { name: cp-1, peerUrl: https://10.0.0.10:2380, clientUrl: https://10.0.0.10:2379 }
`;

describe("quorate readdress", () => {
  let cwd: string;
  let file: string;

  beforeEach(() => {
    cwd = fs.mkdtempSync(path.join(tmpdir(), "quorate-readdress-"));
    fs.mkdirSync(path.join(cwd, "stacks"));
    fs.writeFileSync(path.join(cwd, "Pulumi.yaml"), "name: site\nruntime: nodejs\nstackConfigDir: stacks\n");
    file = path.join(cwd, "stacks/Pulumi.prod.yaml");
    fs.writeFileSync(file, stack);
  });
  afterEach(() => fs.rmSync(cwd, { recursive: true }));

  const readdress = async (...words: readonly string[]) => {
    const context = Object.assign(new TestContext(), { cwd });
    const program = new Command("quorate");
    register(program, context);
    await program.parseAsync(["readdress", "--stack", "prod", ...words], { from: "user" });
    return context;
  };

  it("replaces the node's address everywhere, and records the member's former peer URL", async () => {
    const { out, err, code } = await readdress("cp-1=10.0.0.21");
    expect([err, code]).to.deep.equal(["", 0]);
    expectLines(out, /at 10\.0\.0\.10\b/);
    const text = fs.readFileSync(file, "utf8");
    expect(text).to.contain("# the one in the cellar");
    const { config } = parse(text);
    expect(config["quorate:nodes"]["cp-1"]).to.deep.equal({
      access: { kind: "ssh", host: "10.0.0.21", user: "root" },
      values: { address: "10.0.0.21" },
    });
    expect(config["quorate:etcd"].members["cp-1"]).to.deep.equal({
      name: "cp-1",
      peerUrl: "https://10.0.0.21:2380",
      clientUrl: "https://10.0.0.21:2379",
      formerPeerUrl: "https://10.0.0.10:2380",
    });
    expect(config["quorate:nodes"]["cp-0"]).to.deep.equal(parse(stack).config["quorate:nodes"]["cp-0"]);
  });

  it("replaces the address of the same family on a dual-stack node, in any spelling", async () => {
    const urls = 'otherPeerUrls: ["https://[FD00:0::A]:2380"], clientUrl: "https://[fd00::a]:2379"';
    fs.writeFileSync(file, stack.replace("clientUrl: https://10.0.0.10:2379", urls));
    expect(await readdress("cp-1=fd00::21")).to.include({ err: "", code: 0 });
    expect(parse(fs.readFileSync(file, "utf8")).config["quorate:etcd"].members["cp-1"]).to.deep.equal({
      name: "cp-1",
      peerUrl: "https://10.0.0.10:2380",
      otherPeerUrls: ["https://[fd00::21]:2380"],
      clientUrl: "https://[fd00::21]:2379",
    });
  });

  it("has nothing to do a second time", async () => {
    await readdress("cp-1=10.0.0.21");
    const text = fs.readFileSync(file, "utf8");
    expectWording((await readdress("cp-1=10.0.0.21")).out);
    expect(fs.readFileSync(file, "utf8")).to.equal(text);
  });

  it("changes nothing for an undeclared node, an invalid address, or another node's address", async () => {
    for (const [word, value] of [
      ["cp-9=10.0.0.21", "cp-9"],
      ["cp-1=new-host", "new-host"],
      ["cp-1=fd00::1", "fd00::1"],
      ["cp-1=10.0.0.1", /10\.0\.0\.1 .*cp-0/],
    ] as const) {
      const { err, code } = await readdress(word);
      expectLines(err, value);
      expect(code).to.equal(1);
    }
    expect(fs.readFileSync(file, "utf8")).to.equal(stack);
  });
});
