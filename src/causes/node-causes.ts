// Lists the causes that keep a process on a node from running: host, runtime, kubelet, certificates and manifests.

import type { Cause } from "./cause";
import { authorityOther } from "./certificates/authority-other";
import { certificateDamaged } from "./certificates/damaged";
import { certificateExpired } from "./certificates/expired";
import { certificateFlagWrong } from "./certificates/flag-wrong";
import { keyOther } from "./certificates/key-other";
import { certificateNameMissing } from "./certificates/name-missing";
import { serviceAccountKeyMismatch } from "./certificates/service-account-key";
import { pathUnusable } from "./errors/path-unusable";
import { settingRejected } from "./errors/setting-rejected";
import { oncePerPath } from "./fold-alike";
import { cgroupV1 } from "./host/cgroup-v1";
import { clockOff } from "./host/clock-off";
import { diskFull } from "./host/disk-full";
import { kernelLimit } from "./host/kernel-limit";
import { kernelSetting } from "./host/kernel-setting";
import { loopbackDown } from "./host/loopback-down";
import { readOnlyFileSystem } from "./host/read-only";
import { kubeletConfigurationBroken } from "./kubelet/configuration-broken";
import { cpuManagerState } from "./kubelet/cpu-manager-state";
import { kubeletCredentialsMissing } from "./kubelet/credentials-missing";
import { kubeletDropInMissing } from "./kubelet/drop-in-missing";
import { kubeletFlagUnknown } from "./kubelet/flag-unknown";
import { hostnameChanged } from "./kubelet/hostname-changed";
import { resolvConfMissing } from "./kubelet/resolv-conf-missing";
import { runtimeElsewhere } from "./kubelet/runtime-elsewhere";
import { staticPodPath } from "./kubelet/static-pod-path";
import { swapOn } from "./kubelet/swap-on";
import { unitDisabled } from "./kubelet/unit-disabled";
import { unitFails } from "./kubelet/unit-fails";
import { unitMasked } from "./kubelet/unit-masked";
import { unitProgramMissing } from "./kubelet/unit-program-missing";
import { unitSetupFails } from "./kubelet/unit-setup-fails";
import { kubeletVersionSkew } from "./kubelet/version-skew";
import { addressMissing } from "./pods/address-missing";
import { apiDisabled } from "./pods/api-disabled";
import { configurationFileInvalid } from "./pods/configuration-file";
import { controllersDisabled } from "./pods/controllers-disabled";
import { etcdClientSettings } from "./pods/etcd-client-settings";
import { etcdElsewhere } from "./pods/etcd-elsewhere";
import { executableMissing } from "./pods/executable-missing";
import { fileMissing } from "./pods/file-missing";
import { flagUnknown } from "./pods/flag-unknown";
import { imageMissing } from "./pods/image-missing";
import { manifestMissing } from "./pods/manifest-missing";
import { manifestRefused } from "./pods/manifest-refused";
import { manifestTwice } from "./pods/manifest-twice";
import { outOfMemory } from "./pods/out-of-memory";
import { podCidrMismatch } from "./pods/pod-cidr";
import { podFails } from "./pods/pod-fails";
import { portTaken } from "./pods/port-taken";
import { probeElsewhere } from "./pods/probe-elsewhere";
import { probeUnauthorized } from "./pods/probe-unauthorized";
import { podRefused } from "./pods/refused";
import { settingInvalid } from "./pods/setting-invalid";
import { unlikeKubeadm } from "./pods/unlike-kubeadm";
import { unlikePeers } from "./pods/unlike-peers";
import { cgroupDriver } from "./runtime/cgroup-driver";
import { runtimeConfigurationBroken } from "./runtime/configuration-broken";
import { criDisabled } from "./runtime/cri-disabled";
import { runtimeDataDamaged } from "./runtime/data-damaged";
import { runtimeProgramMissing } from "./runtime/program-missing";
import { sandboxFails } from "./runtime/sandbox-fails";
import { sandboxImageMissing } from "./runtime/sandbox-image-missing";

/** Ordered from most to least specific. */
export const nodeCauses: readonly Cause[] = [
  diskFull,
  readOnlyFileSystem,
  clockOff,
  kernelLimit,
  kernelSetting,
  loopbackDown,
  unitProgramMissing,
  unitSetupFails,
  runtimeDataDamaged,
  runtimeConfigurationBroken,
  criDisabled,
  runtimeProgramMissing,
  sandboxImageMissing,
  resolvConfMissing,
  cgroupDriver,
  kubeletDropInMissing,
  cgroupV1,
  kubeletConfigurationBroken,
  kubeletFlagUnknown,
  cpuManagerState,
  swapOn,
  kubeletCredentialsMissing,
  runtimeElsewhere,
  staticPodPath,
  unitMasked,
  unitDisabled,
  hostnameChanged,
  kubeletVersionSkew,
  manifestMissing,
  manifestTwice,
  certificateExpired,
  certificateFlagWrong,
  authorityOther,
  keyOther,
  oncePerPath(certificateDamaged),
  certificateNameMissing,
  serviceAccountKeyMismatch,
  executableMissing,
  flagUnknown,
  imageMissing,
  portTaken,
  addressMissing,
  etcdElsewhere,
  etcdClientSettings,
  configurationFileInvalid,
  oncePerPath(fileMissing),
  podCidrMismatch,
  settingInvalid,
  manifestRefused,
  podRefused,
  outOfMemory,
  probeElsewhere,
  probeUnauthorized,
  apiDisabled,
  controllersDisabled,
];

/** The causes that rest on one error line or on a comparison. They are dropped if the same component has a more specific cause. */
export const vagueCauses: readonly Cause[] = [
  pathUnusable,
  settingRejected,
  sandboxFails,
  unlikePeers,
  unlikeKubeadm,
  unitFails,
  podFails,
];
