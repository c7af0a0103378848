// The steps of prepare.yml, as data.

/** A step that must run before kubespray's playbook, because the playbook omits it. */
export type PreparationStep =
  /** Save a snapshot and the certificates, and copy both to the controller. */
  | { readonly kind: "preserve"; readonly host: string; readonly withSnapshot: boolean }
  /** Stop etcd and move its data directory aside. `isOptional` means that the host may be permanently lost. */
  | { readonly kind: "stopAndArchive"; readonly host: string; readonly isOptional: boolean }
  /** Remove a member through a surviving host. The preflight finds it by the host's address, or else by its name. */
  | {
      readonly kind: "removeMember";
      readonly via: string;
      readonly memberName: string;
      readonly memberId: string | undefined;
    }
  /**
   * On the first etcd host, move aside the certificates of the hosts in `of`. This is not left to the playbook, because its `rm *NAME*`
   * could match other files.
   */
  | { readonly kind: "deleteCertificates"; readonly on: string; readonly of: readonly string[] }
  /** Ensure that the first etcd host has the etcd CA and its key. If missing, copy them from another host or from the backup. */
  | {
      readonly kind: "placeEtcdCa";
      readonly on: string;
      readonly from: readonly string[];
      readonly backup: string | undefined;
    }
  /** Ensure that the first control-plane host has the cluster certificates. */
  | { readonly kind: "placeKubernetesPki"; readonly on: string; readonly backup: string | undefined }
  /** Gather the facts of the hosts that `--limit` leaves out. */
  | { readonly kind: "cacheFacts"; readonly hosts: readonly string[] }
  /** Install etcd's programs on a blank host. */
  | { readonly kind: "installEtcd"; readonly on: string }
  /** Restore the data into a new directory, before any member is stopped. */
  | { readonly kind: "stageRestore"; readonly on: string }
  /** Move kubeadm's files aside, so that kubespray runs kubeadm again. */
  | { readonly kind: "resetControlPlane"; readonly hosts: readonly string[] }
  /** Delete the Node of each of these hosts that must join again, and the Nodes of replaced hosts. */
  | { readonly kind: "deleteNodes"; readonly hosts: readonly string[] }
  /** On the surviving control-plane hosts, replace an endpoint that is a lost host's address. */
  | { readonly kind: "repointEndpoint"; readonly hosts: readonly string[]; readonly withRestart: boolean }
  /** Restore a single-member cluster from a snapshot or from the host's own data. */
  | {
      readonly kind: "restore";
      readonly on: string;
      readonly memberName: string;
      /** Snapshot path on the controller. Defaults to a new snapshot of the host's member. */
      readonly snapshot: string | undefined;
    };
