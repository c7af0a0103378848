import { readFileSync, writeFileSync } from "node:fs";
import { expect } from "chai";
import type { NodeAccess } from "../../../../src/control-plane/node-access";
import { unreachable, useOperator } from "./operator";
import { RealSshd } from "./real-sshd";

describe("host keys against a real sshd", function () {
  this.timeout(60_000);
  const operator = useOperator();

  describe("a host key", () => {
    afterEach(() => operator.sshd.trustHostKey());

    it("is refused when unknown, with the offered fingerprint and the command that accepts it", async () => {
      writeFileSync(operator.sshd.knownHosts, "");
      const seen = unreachable(await operator.open().observe("cp-0"));
      expect(seen.level).to.equal("host-key");
      expect(seen.message)
        .to.contain(operator.sshd.fingerprint)
        .and.contain("is not a known host")
        .and.match(trusting("127.0.0.1"));
      expect(readFileSync(operator.sshd.knownHosts, "utf8")).to.equal("");
    });

    it("is refused when it has changed, with the new and the known fingerprint", async () => {
      const old = operator.sshd.fingerprint;
      await operator.sshd.newHostKey();
      const known = readFileSync(operator.sshd.knownHosts, "utf8");
      const seen = unreachable(await operator.open().observe("cp-0"));
      expect(seen.level).to.equal("host-key");
      expect(operator.sshd.fingerprint).not.to.equal(old);
      expect(seen.message).to.contain(
        `offers the host key ED25519 ${operator.sshd.fingerprint}, but its known key is ED25519 ${old}`,
      );
      expect(seen.message).to.match(trusting("127.0.0.1"));
      expect(readFileSync(operator.sshd.knownHosts, "utf8")).to.equal(known);
    });

    it("is accepted when declared, even if known_hosts has another key", async () => {
      await operator.sshd.newHostKey();
      expect((await operator.open({ hostKey: operator.sshd.hostKey }).observe("cp-0")).kind).to.equal("observed");
    });

    it("is refused when it differs from the declared key, even if known_hosts has it", async () => {
      const other = operator.sshd.hostKey;
      const declaredFingerprint = operator.sshd.fingerprint;
      await operator.sshd.newHostKey();
      operator.sshd.trustHostKey();
      const seen = unreachable(await operator.open({ hostKey: other }).observe("cp-0"));
      expect(seen.level).to.equal("host-key");
      expect(seen.message)
        .to.contain(operator.sshd.fingerprint)
        .and.contain(declaredFingerprint)
        .and.contain("update hostKey");
    });

    it("is checked although the operator's configuration says not to", async () => {
      writeFileSync(operator.sshd.knownHosts, "");
      operator.sshd.configure(["Host *", "  StrictHostKeyChecking no"]);
      expect(unreachable(await operator.open().observe("cp-0")).level).to.equal("host-key");
      expect(readFileSync(operator.sshd.knownHosts, "utf8")).to.equal("");
    });
  });

  describe("a jump host", () => {
    let inner: RealSshd;

    before(async () => {
      inner = new RealSshd();
      await inner.start();
    });

    after(async () => {
      await inner.close();
    });

    function throughJump(): NodeAccess {
      operator.sshd.configure([
        "Host jump",
        "  HostName 127.0.0.1",
        `  Port ${operator.sshd.port}`,
        "Host inner",
        "  HostName 127.0.0.1",
        `  Port ${inner.port}`,
        `  IdentityFile ${inner.root}/user`,
      ]);
      return operator.open({ host: "inner", port: undefined, jumpHost: "jump" });
    }

    afterEach(() => operator.sshd.trustHostKey());

    it("forwards the connection to the node behind it", async () => {
      writeFileSync(operator.sshd.knownHosts, `[127.0.0.1]:${inner.port} ${inner.hostKey}\n`, { flag: "a" });
      const [before, beforeInner] = [operator.sshd.logins, inner.logins];
      expect((await throughJump().observe("cp-0")).kind).to.equal("observed");
      expect([operator.sshd.logins - before, inner.logins - beforeInner]).to.deep.equal([1, 1]);
    });

    it("does not hide that the key of the node behind it is unknown", async () => {
      const seen = unreachable(await throughJump().observe("cp-0"));
      expect(seen.level).to.equal("host-key");
      expect(seen.message).to.contain(inner.fingerprint).and.match(trusting("inner"));
    });

    it("is refused without a prompt when its own key is unknown", async () => {
      writeFileSync(operator.sshd.knownHosts, `[127.0.0.1]:${inner.port} ${inner.hostKey}\n`);
      const seen = unreachable(await throughJump().observe("cp-0"));
      expect(seen.level, seen.message).to.equal("host-key");
      expect(seen.message)
        .to.contain("jump host jump is not a known host")
        .and.contain(operator.sshd.fingerprint)
        .and.match(trusting("jump"));
    });
  });
});

/** Matches the command that accepts the host's key, with the options of the refused connection. */
function trusting(host: string): RegExp {
  return new RegExp(`run \`quorate trust ((-[Jp]|--ssh-config) \\S+ )*${host.replaceAll(".", "\\.")}\``);
}
