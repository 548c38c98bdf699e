/** Resolves a host with `ssh -G`, and decides whether the built-in client can honour the result. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { accountHome } from '#provisioner/os/account.ts';
import { localSystem } from '#provisioner/os/local-system.ts';
import { sessionHere } from './here.ts';
import { readKnownHosts } from './host-keys.ts';
import type { HostTarget } from './host-name.ts';
import { readIdentity } from './identities.ts';
import { expandHome, type ClientEnvironment, type OpenSshCall, type Route } from './route.ts';

type Settings = OpenSshCall['settings'];

/** Keywords that the built-in client honours, or that do not affect provisioning. Any other non-default setting selects OpenSSH. */
const builtinKeywords = new Set(
  `host hostname user port identityfile userknownhostsfile hostkeyalias hashknownhosts stricthostkeychecking updatehostkeys visualhostkey
  sendenv setenv forwardagent forwardx11 forwardx11trusted localforward remoteforward dynamicforward requesttty remotecommand loglevel
  serveraliveinterval serveralivecountmax tcpkeepalive compression controlmaster controlpath controlpersist batchmode gssapiauthentication`.split(
    /\s+/,
  ),
);

export class OpenSshConfig {
  readonly #client: ClientEnvironment;
  readonly #env: NodeJS.ProcessEnv;
  #defaults: Promise<Settings> | undefined;
  #agentKeys: Promise<string> | undefined;

  constructor(client: ClientEnvironment, env: NodeJS.ProcessEnv) {
    this.#client = client;
    this.#env = env;
  }

  /** Resolves the target with `ssh -G`. Returns null if `ssh` is not installed. */
  async resolve(target: HostTarget): Promise<(Route & { readonly openSsh: OpenSshCall }) | null> {
    const { home, agentSocket } = this.#client;
    const words = this.#arguments(target);
    const here = sessionHere(this.#env);
    const result = await here.run({ argv: ['ssh', '-G', '-T', ...words, '--', target.host] });
    if (result.exitCode === 127) return null;
    const settings = parseSettings(result.stdout);
    const one = (keyword: string): string | undefined => settings.get(keyword)?.[0];
    const address = one('hostname');
    const user = one('user');
    if (result.exitCode !== 0 || address === undefined || user === undefined)
      throw new Fault(
        ERROR_CODE.sshConfigUnusable,
        `\`ssh -G ${target.host}\` failed: ${result.stderr.trim().replaceAll(/\s+/g, ' ').slice(0, 400)}`,
      );
    this.#defaults ??= here
      .run({ argv: ['ssh', '-G', '-T', '-F', 'none', 'localhost'] })
      .then(({ stdout }) => parseSettings(stdout));
    const defaults = await this.#defaults;
    const changed = [...settings.keys()].filter(
      (keyword) => settings.get(keyword)?.join() !== defaults.get(keyword)?.join(),
    );
    const identityFiles = (settings.get('identityfile') ?? []).map((file) => expandHome(file, home));
    let userFiles = splitPaths(one('userknownhostsfile')).map((file) => expandHome(file, home));
    // OpenSSH ignores $HOME; provision honours it.
    if (home !== accountHome()) {
      words.push(...identityFiles.filter((file) => existsSync(file)).flatMap((file) => ['-i', file]));
      if (!changed.includes('userknownhostsfile')) {
        userFiles = [join(home, '.ssh', 'known_hosts')];
        words.push('-o', `UserKnownHostsFile=${JSON.stringify(userFiles[0])}`);
      }
    }
    const route: Route = {
      name: target.host,
      address,
      port: Number(one('port')),
      user,
      identityFiles,
      identitiesNamed: changed.includes('identityfile'),
      identitiesOnly: one('identitiesonly') === 'yes',
      agentSocket,
      knownHostsFiles: [...userFiles, ...splitPaths(one('globalknownhostsfile'))],
      hostKeyAlias: one('hostkeyalias'),
      jumps: [],
    };
    const unsupported =
      userFiles.length === 0 ? 'userknownhostsfile' : changed.find((keyword) => !builtinKeywords.has(keyword));
    const requiredBy = unsupported ?? (await this.#unsupportedCredential(route));
    return {
      ...route,
      openSsh: { arguments: words, env: this.#env, multiplex: localSystem.sshMultiplexing, settings, requiredBy },
    };
  }

  #arguments(target: HostTarget): string[] {
    const { home, override } = this.#client;
    const user = target.user ?? override.user;
    const port = target.port ?? override.port;
    const config = join(home, '.ssh', 'config');
    return [
      ...(home !== accountHome() && existsSync(config) ? ['-F', config] : []),
      ...(user === null ? [] : ['-l', user]),
      ...(port === null ? [] : ['-p', String(port)]),
      ...[...(target.identityFiles ?? []), ...override.identityFiles].flatMap((file) => ['-i', expandHome(file, home)]),
      ...(target.sshOptions ?? []).flatMap((option) => ['-o', option]),
    ];
  }

  async #unsupportedCredential(route: Route): Promise<string | null> {
    for (const file of route.identityFiles) {
      if (/[%$]/.test(file)) return `the tokens in ${file}`;
      if (existsSync(`${file}-cert.pub`)) return `the certificate ${file}-cert.pub`;
      const { kind } = await readIdentity(file);
      // A locked key may be of any type, and macOS keeps its passphrase in the keychain.
      if (kind !== 'private' && kind !== 'missing') return `the key ${file}`;
    }
    if ((await readKnownHosts(route.knownHostsFiles)).some(({ marker }) => marker === 'cert-authority'))
      return 'a host certificate authority';
    if (route.agentSocket === null) return null;
    this.#agentKeys ??= sessionHere(this.#env)
      .run({ argv: ['ssh-add', '-L'] })
      .then(({ stdout }) => stdout);
    return /^(sk-|\S+-cert-)/m.test(await this.#agentKeys) ? 'a certificate or security key in the SSH agent' : null;
  }
}

function parseSettings(text: string): Settings {
  const settings = new Map<string, readonly string[]>();
  for (const [, keyword = '', value = ''] of text.matchAll(/^(\S+) (.*)$/gm))
    settings.set(keyword.toLowerCase(), [...(settings.get(keyword.toLowerCase()) ?? []), value]);
  return settings;
}

/**
 * Splits a list of paths from `ssh -G`. They are printed unquoted, so a space separates two paths only where an
 * absolute path follows.
 */
function splitPaths(value = 'none'): readonly string[] {
  return value === 'none' ? [] : value.split(/ (?=[/~]|[A-Za-z]:|__PROGRAMDATA__)/);
}
