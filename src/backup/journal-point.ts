// The ways to name a past state of etcd.

export type PointRequest =
  /** The newest state in the store, including the journal. */
  | { readonly kind: "latest" }
  | { readonly kind: "backup"; readonly id: string }
  | { readonly kind: "time"; readonly atMs: number };
