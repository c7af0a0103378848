// Keeps etcd's password from the programs that Quorate starts. It stays in this process's environment, because the plugin inherits it.

export const etcdPasswordVariable = "QUORATE_ETCD_PASSWORD";

export function childEnvironment(added: Readonly<Record<string, string>> = {}): NodeJS.ProcessEnv {
  const { [etcdPasswordVariable]: _password, ...inherited } = process.env;
  return { ...inherited, ...added };
}
