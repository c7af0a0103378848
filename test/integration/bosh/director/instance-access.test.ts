import { spawnSync } from "node:child_process";
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { generate } from "selfsigned";
import type { RunScript, ScriptRun } from "../../../../src/adapters/script-run";
import { observeMonitThrough, openInstances, shellAccess } from "../../../../src/bosh/director/instance-access";
import { ShellRecords } from "../../../../src/bosh/director/shell-records";
import { probeThrough } from "../../../../src/bosh/director/vm-probe";
import { accessDirectly } from "../../../../src/bosh/simulated/direct-access";
import { pksDeploymentName as deployment } from "../../../../src/bosh/simulated/scenarios";
import { isRecoveryError } from "../../../../src/core/errors";
import { practiceDirector } from "../../../bosh/simulated/practice-director";
import { expectWording } from "../../../wording";

const master = { group: "master", id: "9b8ad6e0-a438-4033-9767-46c586fb4771" };

// monit's output after a lost job directory, plus a process whose job has a different name.
const summary = [
  "/var/vcap/monit/job/0006_fluentd.monitrc:3: Warning: the executable does not exist '/var/vcap/jobs/fluentd/bin/ctl'",
  "The Monit daemon 5.2.5 uptime: 22m",
  "",
  "Process 'etcd'                      running",
  "Process 'fluentd'                   not monitored - restart pending",
  "Process 'galera-init'               Execution failed",
  "System 'system_localhost'           running",
].join("\n");

describe("shell access to instances", () => {
  let root: string;

  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), "quorate-vcap-"));
    const write = (path: string, text: string, mode = 0o644) => {
      mkdirSync(join(root, path, ".."), { recursive: true });
      writeFileSync(join(root, path), text);
      chmodSync(join(root, path), mode);
    };
    const monitrc = (name: string, program: string) =>
      `check process ${name}\n  with pidfile /var/vcap/sys/run/x.pid\n  start program "${program} start" with timeout 60 seconds\n  stop program "${program} stop"\n  group vcap\n`;
    write(
      "bosh/bin/monit",
      `#!/bin/sh\ncase $1 in summary) cat <<'END'\n${summary}\nEND\n;; restart) echo "$2" >> ${root}/restarted;; esac\n`,
      0o755,
    );
    write("monit/job/0005_etcd.monitrc", monitrc("etcd", "/var/vcap/jobs/etcd/bin/ctl"));
    write("monit/job/0006_fluentd.monitrc", monitrc("fluentd", "/var/vcap/jobs/fluentd/bin/ctl"));
    write("monit/job/0007_mysql.monitrc", monitrc("galera-init", "/var/vcap/jobs/pxc-mysql/bin/galera-init"));
    write("jobs/etcd/bin/ctl", "#!/bin/sh\n", 0o755);
    write("jobs/pxc-mysql/bin/other", "#!/bin/sh\n", 0o755);
  });
  afterEach(() => rmSync(root, { recursive: true }));

  const runLocally: RunScript = async (script): Promise<ScriptRun> => {
    const ended = spawnSync("sh", [], {
      input: script,
      env: { PATH: `${root}/bosh/bin:${process.env.PATH ?? ""}`, QUORATE_LOCK_FOLDER: join(root, "locks") },
    });
    return {
      stdout: ended.stdout,
      stderr: ended.stderr.toString(),
      exitCode: ended.status ?? undefined,
      isTimedOut: false,
    };
  };

  it("reports monit's status and missing executables by process name, not job name", async () => {
    expect(await observeMonitThrough(runLocally, root)).to.deep.equal({
      kind: "observed",
      processes: [
        { name: "etcd", status: "running", hasJobDirectory: true, missingExecutable: undefined },
        {
          name: "fluentd",
          status: "not monitored - restart pending",
          hasJobDirectory: false,
          missingExecutable: "/var/vcap/jobs/fluentd/bin/ctl",
        },
        {
          name: "galera-init",
          status: "Execution failed",
          hasJobDirectory: true,
          missingExecutable: "/var/vcap/jobs/pxc-mysql/bin/galera-init",
        },
      ],
    });
  });

  it("reports an expired certificate of a process's job, but not one in a list of CAs", async () => {
    const config = join(root, "jobs/pxc-mysql/config");
    mkdirSync(config, { recursive: true });
    const dates = { notBeforeDate: new Date("2020-01-01"), notAfterDate: new Date("2021-01-01") };
    const { cert } = await generate([{ name: "commonName", value: "mysql" }], dates);
    const expired = async () =>
      (await observeMonitThrough(runLocally, root)).processes.map((own) => own.expiredCertificate);
    writeFileSync(join(config, "ca.crt"), `${cert}\n${cert}`);
    expect(await expired()).to.deep.equal([undefined, undefined, undefined]);
    writeFileSync(join(config, "server.pem"), cert);
    expect(await expired()).to.deep.equal([undefined, undefined, "/var/vcap/jobs/pxc-mysql/config/server.pem"]);
  });

  it("takes a refused connection as a sign of life, and a cut-off probe as no answer", async () => {
    expect([...(await probeThrough(runLocally, ["127.0.0.1", "$(reboot)"]))]).to.deep.equal([["127.0.0.1", true]]);
    const cut: RunScript = async () => ({ exitCode: 0, stdout: Buffer.from("silent 127.0.0.1\n"), stderr: "" });
    expect((await probeThrough(cut, ["127.0.0.1"])).size).to.equal(0);
  });

  it("reports monit's error when its daemon does not respond", async () => {
    writeFileSync(
      join(root, "bosh/bin/monit"),
      "#!/bin/sh\necho 'monit: error connecting to the monit daemon'\nexit 1\n",
    );
    const observation = await observeMonitThrough(runLocally, root);
    const message = observation.kind === "unreachable" ? observation.message : undefined;
    expect(message).to.contain("monit: error connecting to the monit daemon");
    expectWording(message);
  });

  function arrange(run: RunScript) {
    const directory = join(root, "records");
    const director = practiceDirector({ hostPublicKeyOf: () => "ssh-rsa AAAA root@vm" });
    const options = {
      director: accessDirectly(director),
      directorUuid: director.uuid,
      records: new ShellRecords(directory),
      gateway: {},
    };
    let closed = 0;
    const access = openInstances(options, () => ({
      run,
      close: async () => {
        closed += 1;
      },
    }));
    const users = () => director.deployment(deployment).instances.flatMap(({ vm }) => vm?.shellUsers ?? []);
    return { access, director, users, closed: () => closed };
  }

  it("restarts a process on the instance and leaves no user and no connection behind", async () => {
    const { access, users, closed } = arrange(runLocally);
    await access.restartProcess(deployment, master, "etcd");
    expect(readFileSync(join(root, "restarted"), "utf8")).to.equal("etcd\n");
    expect([users(), closed()]).to.deep.equal([[], 1]);
  });

  it("reports a restart that monit refuses, and still removes the user", async () => {
    writeFileSync(join(root, "bosh/bin/monit"), "#!/bin/sh\necho 'no such service' >&2\nexit 1\n");
    const { access, users } = arrange(runLocally);
    const error = await access.restartProcess(deployment, master, "etcd").catch((thrown: unknown) => thrown);
    expect(isRecoveryError(error) && error.code).to.equal("command-failed");
    expect(users()).to.deep.equal([]);
  });

  it("reports why an instance cannot be observed, without throwing", async () => {
    const { access, director } = arrange(runLocally);
    const { vm } = director.instance(deployment, master.group, master.id);
    if (vm !== undefined) vm.isAgentAlive = false;
    const observation = await access.observeMonit(deployment, master);
    expect(observation.kind === "unreachable" && observation.message).to.match(/^cannot open a shell on master\/9b8a/);
  });

  it("pins the host key and passes the user, key and jump host to OpenSSH", () => {
    const target = {
      host: "10.0.0.5",
      user: "bosh_0123456789abcde",
      identityFile: join(root, "key"),
      hostKey: "ssh-rsa AAAA",
      gateway: undefined,
    };
    expect(shellAccess(target)).to.deep.equal({
      kind: "ssh",
      host: "10.0.0.5",
      user: target.user,
      identityFile: target.identityFile,
      hostKey: "ssh-rsa AAAA",
    });
    const gateway = { host: "jump", user: "vcap", identityFile: undefined };
    expect(shellAccess({ ...target, gateway }).jumpHost).to.equal("vcap@jump");
    const withKey = shellAccess({ ...target, gateway: { ...gateway, identityFile: "/keys/gw" } });
    // If OpenSSH is installed, check that it parses the file. The tier with a real sshd covers the connection.
    const parsed = spawnSync("ssh", ["-G", "-F", withKey.configFile ?? "", "jump"]);
    if (parsed.error === undefined) expect(parsed.stdout.toString()).to.match(/^identityfile \/keys\/gw$/m);
    expect(readFileSync(withKey.configFile ?? "", "utf8")).to.contain("Include ~/.ssh/config");
  });
});
