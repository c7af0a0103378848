// Go's conversion errors name a function and a value, but not always a setting.

import { expect } from "chai";
import { settingInvalid } from "../../src/causes/pods/setting-invalid";

const conversion = 'strconv.ParseBool: parsing "treu": invalid syntax';

function causesOf(ownErrors: readonly string[], args: readonly string[] = ["etcd", "--name=cp-0"]) {
  const servers = [{ name: "etcd", fileName: "etcd.yaml", args, ownErrors }];
  return settingInvalid.find({ servers }).map(({ cause }) => cause);
}

describe("a conversion error in a server's log", () => {
  it("is not an invalid setting if no setting is known", () => {
    expect(causesOf([conversion])).to.deep.equal([]);
  });

  it("does not hide a later line that names the setting", () => {
    expect(causesOf([conversion, "unrecognized feature gate: X"])).to.deep.equal([
      "etcd has an invalid setting: unrecognized feature gate: X",
    ]);
  });

  it("is traced to the flag with that value, or to the variable in the line", () => {
    expect(causesOf([conversion], ["etcd", "--gates=A=true,B=treu"])).to.deep.equal([
      `etcd has an invalid setting: --gates: ${conversion}`,
    ]);
    expect(causesOf([`ETCD_DEBUG: ${conversion}`])).to.deep.equal([
      `etcd has an invalid setting: ETCD_DEBUG: ${conversion}`,
    ]);
  });
});
