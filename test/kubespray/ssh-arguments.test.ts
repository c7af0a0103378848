import { expect } from "chai";
import { readSshArguments } from "../../src/kubespray/read/ssh-arguments";

describe("readSshArguments", () => {
  const cases: readonly {
    readonly name: string;
    readonly text: string;
    readonly options: object;
    readonly ignored: readonly string[];
  }[] = [
    { name: "nothing", text: "", options: {}, ignored: [] },
    {
      name: "a config file and a jump host, with and without a space after the flag",
      text: "-F ssh_config -Jops@bastion",
      options: { configFile: "/site/ssh_config", jumpHost: "ops@bastion" },
      ignored: [],
    },
    {
      name: "settings in both of their forms, quoted",
      text: `-o ProxyJump=bastion -o "IdentityFile /keys/a b" -oPort=2222 -o 'User=ops'`,
      options: { jumpHost: "bastion", identityFile: "/keys/a b", port: "2222", user: "ops" },
      ignored: [],
    },
    {
      name: "options that quorate sets on every connection",
      text: "-o ControlMaster=auto -o ControlPersist=30m -o ConnectTimeout=100",
      options: {},
      ignored: [],
    },
    {
      name: "a ProxyCommand that only forwards as a jump host",
      text: `-o ProxyCommand='ssh -q -W %h:%p -p 2222 ops@bastion -i keys/id'`,
      options: { jumpHost: "ops@bastion:2222", jumpIdentityFile: "/site/keys/id" },
      ignored: [],
    },
    {
      name: "unsupported options and lists them as ignored",
      text: `-o StrictHostKeyChecking=off -o ProxyCommand="ssh bastion nc %h %p" -A -L 1:h:2`,
      options: {},
      ignored: ["-o StrictHostKeyChecking=off", "-o ProxyCommand=ssh bastion nc %h %p", "-A", "-L 1:h:2"],
    },
  ];
  for (const { name, text, options, ignored } of cases) {
    it(`reads ${name}`, () => {
      expect(readSshArguments(text, "/site")).to.deep.equal({ options, ignored });
    });
  }

  it("does not change absolute paths or paths under the home directory", () => {
    expect(readSshArguments("-F ~/.ssh/lab -i /keys/id", "/site").options).to.deep.equal({
      configFile: "~/.ssh/lab",
      identityFile: "/keys/id",
    });
  });
});
