/** Resolves hosts with OpenSSH where it is installed, and with the fallback configuration reader elsewhere. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { homeFolder, userName } from '#provisioner/os/account.ts';
import { localSystem } from '#provisioner/os/local-system.ts';
import { resolveWithoutOpenSsh } from './client-config.ts';
import type { HostTarget } from './host-name.ts';
import { readIdentity } from './identities.ts';
import { OpenSshConfig } from './openssh-config.ts';
import { expandHome, type ClientEnvironment, type Route } from './route.ts';

/** The values of `--transport`. */
export const TRANSPORTS = ['auto', 'openssh', 'builtin'] as const;
export type Transport = (typeof TRANSPORTS)[number];

export class RouteResolver {
  readonly #client: ClientEnvironment;
  readonly #openSsh: OpenSshConfig;
  readonly #transport: Transport;

  constructor(
    env: NodeJS.ProcessEnv,
    transport: Transport = 'auto',
    override: ClientEnvironment['override'] = { user: null, port: null, identityFiles: [] },
  ) {
    this.#client = {
      home: homeFolder(env),
      user: userName(env),
      agentSocket: env['SSH_AUTH_SOCK'] ?? localSystem.defaultSshAgent,
      override,
    };
    this.#openSsh = new OpenSshConfig(this.#client, env);
    this.#transport = transport;
  }

  async resolve(target: HostTarget): Promise<Route> {
    await this.#checkIdentities(target);
    const resolved = await this.#openSsh.resolve(target);
    if (resolved === null) {
      if (this.#transport === 'openssh')
        throw new Fault(ERROR_CODE.sshConfigUnusable, '--transport openssh needs `ssh`, which is not on the PATH', {
          next: localSystem.installOpenSsh,
        });
      return resolveWithoutOpenSsh(target, this.#client);
    }
    const { openSsh, ...route } = resolved;
    if (this.#transport === 'auto') return resolved;
    if (this.#transport === 'openssh') return { ...route, openSsh: { ...openSsh, requiredBy: '--transport openssh' } };
    if (openSsh.requiredBy !== null)
      throw new Fault(ERROR_CODE.sshConfigUnusable, `${target.host} needs OpenSSH because of ${openSsh.requiredBy}`, {
        next: 'Leave out --transport builtin.',
      });
    return route;
  }

  /**
   * Throws if a key file from the command line or an inventory is missing or invalid. Keys in the SSH configuration are
   * not checked, because a missing key is normal there.
   */
  async #checkIdentities(target: HostTarget): Promise<void> {
    for (const file of [...(target.identityFiles ?? []), ...this.#client.override.identityFiles]) {
      if (file.includes('%')) continue;
      const identity = await readIdentity(expandHome(file, this.#client.home));
      if (identity.kind === 'missing')
        throw new Fault(ERROR_CODE.credentialFileUnusable, `the key ${file} cannot be read: there is no such file`);
      if (identity.kind === 'invalid') throw new Fault(ERROR_CODE.credentialFileUnusable, identity.why);
    }
  }
}
