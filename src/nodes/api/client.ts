// The interface for requests to the Kubernetes API server.

export interface ApiRequest {
  readonly method: "GET" | "POST" | "PUT" | "PATCH";
  /** The path and query, with each part URL-encoded. */
  readonly path: string;
  readonly body?: { readonly contentType: string; readonly bytes: Buffer };
}

export type ApiAnswer =
  /** `body` is JSON, unless a proxy has answered. It may contain a Secret. */
  | { readonly kind: "answered"; readonly status: number; readonly body: string }
  /** No complete response arrived. The request may still have taken effect. */
  | { readonly kind: "failed"; readonly message: string };

export interface ApiClient {
  /** Connects on first use, and again after a failure. Requests are sent one at a time. Never throws for a faulty node or server. */
  request(request: ApiRequest): Promise<ApiAnswer>;
  /** Safe to call twice. */
  close(): Promise<void>;
}

/** The kubeconfigs of a kubeadm node that have full access, in order of preference. */
export const adminKubeconfigs: readonly string[] = ["/etc/kubernetes/admin.conf", "/etc/kubernetes/super-admin.conf"];
