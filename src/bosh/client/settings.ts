// Which director is talked to, and as whom.

/** Where a refresh token lies between runs. */
export interface TokenStore {
  /** Another process may have changed it since. */
  read(): string | undefined;
  /** Keeps a new one, and everything else as it is. */
  write(token: string): void;
}

export type DirectorCredentials =
  | { readonly kind: "client"; readonly client: string; readonly secret: string }
  | { readonly kind: "refresh-token"; readonly refreshToken: string }
  | { readonly kind: "anonymous" };

export interface DirectorSettings {
  readonly host: string;
  readonly port: number;
  /** PEM; undefined means the system's roots. */
  readonly caCertificate: string | undefined;
  readonly credentials: DirectorCredentials;
  /** Where a refresh token came from, and a new one goes. */
  readonly tokenStore?: TokenStore;
  /** BOSH_ALL_PROXY, HTTPS_PROXY and NO_PROXY; absent if no proxy is set. */
  readonly proxyVariables?: Readonly<Record<string, string | undefined>>;
}
