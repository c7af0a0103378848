import { expect } from "chai";
import { shortenMessage } from "../../src/core/shorten-message";

describe("shortenMessage", () => {
  it("keeps the root cause and drops the wrapping by containerd and runc", () => {
    const message =
      'container kube-scheduler is waiting (CrashLoopBackOff): failed to create containerd task: failed to create shim task: OCI runtime create failed: runc create failed: unable to start container process: exec: "kube-schedulerrrr": executable file not found in $PATH: unknown';
    expect(shortenMessage(message)).to.equal(
      'container kube-scheduler is waiting (CrashLoopBackOff): exec: "kube-schedulerrrr": executable file not found in $PATH',
    );
  });

  it("reduces a JSON log line to its message and error, even if it is truncated", () => {
    const logged =
      '{"level":"fatal","ts":"2026-01-01T00:00:00Z","caller":"etcdmain/etcd.go:204","msg":"discovery failed","error":"member c0 has \\"bad\\" peers","stack';
    for (const text of [logged, `${logged}":"x"}`])
      expect(shortenMessage(`container etcd is exited: ${text}`)).to.equal(
        'container etcd is exited: discovery failed: member c0 has "bad" peers',
      );
  });

  it("leaves out a printed Go struct", () => {
    const line =
      "error syncing item &garbagecollector.node{owners:[]v1.OwnerReference{v1.OwnerReference{}}}: forbidden";
    expect(shortenMessage(line)).to.equal("error syncing item ...: forbidden");
  });

  it("drops the klog header, and changes nothing else", () => {
    const line =
      'E0102 03:04:05.678901       1 run.go:74] "command failed" err="open /etc/x: no such file or directory"';
    expect(shortenMessage(line)).to.equal('"command failed" err="open /etc/x: no such file or directory"');
    expect(shortenMessage("inactive (dead)")).to.equal("inactive (dead)");
  });
});
