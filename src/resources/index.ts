// The public API that programs import.
//
//   new ControlPlane("prod", {
//     nodes: { "cp-0": { access: { kind: "ssh", host: "10.0.0.10" }, values: { address: "10.0.0.10" } } },
//     staticPods: { "kube-scheduler": schedulerPod },
//     services: { containerd: {}, kubelet: {} },
//   });

export * from "./acceptance-checks";
export { BoshDeployment } from "./bosh-deployment";
export { BoshResurrection } from "./bosh-resurrection";
// These explicit exports override the generated exports of the same name.
export {
  ControlPlane,
  type ControlPlaneArgs,
  type ControlPlaneNodeArgs,
  type FileTemplateArgs,
  type NodeValues,
  type PodTemplate,
  type PodTemplateArgs,
  podFor,
} from "./control-plane";
export { ControlPlaneBackup } from "./control-plane-backup";
export * from "./generated";
export * from "./kubespray-recovery";
export type { Pod } from "./pod";
export { RecoveryInventory, type RecoveryInventoryArgs } from "./recovery-inventory";
export { secretAccess, secretDirector } from "./secret-args";
