/** Reads `~/.ssh/config` on a machine without OpenSSH. An option that could change the destination is honoured or refused by name. */
import { globSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import SSHConfig from 'ssh-config';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { localSystem } from '#provisioner/os/local-system.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { nameProblem, type HostTarget } from './host-name.ts';
import { matchesHosts } from './known-hosts.ts';
import { includeDepthMax, jumpCountMax, secretFileBytesMax } from './limits.ts';
import { expandHome, type ClientEnvironment, type Route } from './route.ts';

/** Options that need OpenSSH, each with the value that turns it off. */
const unsupported = {
  ProxyCommand: 'none',
  CanonicalizeHostname: 'no',
  AddressFamily: 'any',
  BindAddress: '',
  BindInterface: '',
  RevokedHostKeys: 'none',
  KnownHostsCommand: 'none',
};
const destinationKeywords = new Set(
  ['HostName', 'Port', 'ProxyJump', 'HostKeyAlias', 'Include', ...Object.keys(unsupported)].map((name) =>
    name.toLowerCase(),
  ),
);
const supportedMatch = /^(all|((host|originalhost|user|localuser)\s+\S+(\s+|$))+)$/i;

/** Resolves a target's address, user, keys and jump hosts from `~/.ssh/config`, without running OpenSSH. */
export function resolveWithoutOpenSsh(target: HostTarget, environment: ClientEnvironment, depth = 0): Route {
  const { home, override } = environment;
  const givenUser = target.user ?? override.user;
  const lookup: Lookup = { host: target.host, home, localUser: environment.user, lines: [], identity: new Map() };
  if (givenUser !== null) addLine(lookup, `User ${givenUser}`);
  for (const option of target.sshOptions ?? []) addLine(lookup, option);
  collectLines(join(home, '.ssh', 'config'), lookup, 0);
  const { lines } = lookup;
  for (const [name, off] of Object.entries(unsupported)) {
    const value = lines.map(splitLine).find(({ keyword }) => keyword === name.toLowerCase())?.value ?? off;
    if (value.toLowerCase() !== off) throw needsOpenSsh(target.host, name);
  }
  const computed = compute(lines, target.host);
  const one = (key: string): string | null => {
    const value = computed[key];
    return typeof value === 'string' ? value : (value?.[0] ?? null);
  };
  const many = (key: string): readonly string[] => {
    const value = computed[key];
    return value === undefined ? [] : typeof value === 'string' ? [value] : value;
  };
  const user = givenUser ?? one('user') ?? environment.user;
  const port = target.port ?? override.port ?? parsePortOf(one('port'), target.host);
  const address = expand(one('hostname') ?? target.host, { home, host: target.host, user, port });
  const problem = nameProblem(address);
  if (problem !== null) throw new Fault(ERROR_CODE.sshConfigUnusable, `HostName of ${target.host} ${problem}`);
  const path = (value: string): string => expand(value, { home, host: address, user, port });
  const named = [...(target.identityFiles ?? []), ...override.identityFiles, ...many('identityfile')].map(path);
  const defaults = ['id_ed25519', 'id_ecdsa', 'id_rsa'].map((name) => join(home, '.ssh', name));
  const knownHosts = splitPaths(many('userknownhostsfile')).map(path);
  const identityAgent = one('identityagent');
  return {
    name: target.host,
    address,
    port,
    user,
    identityFiles: named.length > 0 ? named : defaults,
    identitiesNamed: named.length > 0,
    identitiesOnly: one('identitiesonly')?.toLowerCase() === 'yes',
    agentSocket: agentSocketOf(identityAgent, environment.agentSocket, path),
    knownHostsFiles: knownHosts.length > 0 ? knownHosts : [join(home, '.ssh', 'known_hosts')],
    hostKeyAlias: one('hostkeyalias') ?? undefined,
    jumps: jumpsOf(one('proxyjump'), environment, depth),
  };
}

function jumpsOf(value: string | null, environment: ClientEnvironment, depth: number): readonly Route[] {
  if (value === null || value.toLowerCase() === 'none') return [];
  const hops = value.split(',').map((hop) => hop.trim());
  if (hops.length > jumpCountMax || depth >= jumpCountMax)
    throw new Fault(
      ERROR_CODE.sshConfigUnusable,
      `ProxyJump ${value} has more than ${jumpCountMax} jumps or leads back to itself`,
    );
  // The command line's user, port and key are for the target, not for the machines on the way.
  const plain: ClientEnvironment = { ...environment, override: { ...environment.override, user: null, port: null } };
  return hops.flatMap((hop) => {
    const match = /^(?:ssh:\/\/)?(?:([^@\s]+)@)?(\[[^\]]+\]|[^:\s]+)(?::(\d+))?$/.exec(hop);
    const host = match?.[2]?.replace(/^\[|\]$/g, '');
    if (host === undefined)
      throw new Fault(ERROR_CODE.sshConfigUnusable, `ProxyJump "${hop}" is not [user@]host[:port]`);
    const route = resolveWithoutOpenSsh(
      { host, user: match?.[1] ?? null, port: match?.[3] === undefined ? null : Number(match[3]) },
      plain,
      depth + 1,
    );
    return [...route.jumps, { ...route, jumps: [] }];
  });
}

function agentSocketOf(
  identityAgent: string | null,
  fallback: string | null,
  path: (value: string) => string,
): string | null {
  if (identityAgent === null || identityAgent === 'SSH_AUTH_SOCK') return fallback;
  return identityAgent.toLowerCase() === 'none' ? null : path(identityAgent);
}

function parsePortOf(value: string | null, host: string): number {
  if (value === null) return 22;
  const port = Number(value);
  if (!Number.isInteger(port) || port < 1 || port > 65_535)
    throw new Fault(ERROR_CODE.sshConfigUnusable, `Port ${value} of ${host} is not a port number`);
  return port;
}

function splitPaths(values: readonly string[]): readonly string[] {
  return values.flatMap((value) => value.split(/\s+/)).filter((value) => value !== '' && value !== 'none');
}

function expand(value: string, known: { home: string; host: string; user: string; port: number }): string {
  const tokens: Record<string, string> = {
    '%h': known.host,
    '%r': known.user,
    '%p': String(known.port),
    '%d': known.home,
    '%n': known.host,
    '%%': '%',
  };
  return expandHome(value, known.home).replace(/%[hrpdn%]/g, (token) => tokens[token] ?? token);
}

function readConfig(file: string): string {
  let text: string;
  try {
    text = readFileSync(file, 'utf8');
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return '';
    throw new Fault(ERROR_CODE.sshConfigUnusable, `${file} cannot be read: ${messageOf(error)}`, { cause: error });
  }
  if (text.length > secretFileBytesMax * 16)
    throw new Fault(
      ERROR_CODE.sshConfigUnusable,
      `${file} is larger than the limit of ${secretFileBytesMax * 16} bytes`,
    );
  if (text.includes('\0'))
    throw new Fault(ERROR_CODE.sshConfigUnusable, `${file} is not UTF-8 text`, {
      next: 'Save it as UTF-8, then run again.',
    });
  return text;
}

interface Lookup {
  readonly host: string;
  readonly home: string;
  readonly localUser: string;
  readonly lines: string[];
  /** The first `HostName` and `User` lines among `lines`, by keyword. Only they can affect a later `Match`. */
  readonly identity: Map<string, string>;
}

function addLine({ lines, identity }: Lookup, line: string): void {
  const { keyword } = splitLine(line);
  if ((keyword === 'hostname' || keyword === 'user') && !identity.has(keyword)) identity.set(keyword, line);
  lines.push(line);
}

/** Append the lines of `file` that apply to the host. A Host or Match block ends with its file. */
function collectLines(file: string, into: Lookup, depth: number): void {
  if (depth > includeDepthMax)
    throw new Fault(
      ERROR_CODE.sshConfigUnusable,
      `${file} is nested in more than ${includeDepthMax} Include directives`,
    );
  const { host, home } = into;
  let applies: boolean | 'unknown' = true;
  for (const [index, line] of readConfig(file)
    .split(/\r\n?|\n/)
    .entries()) {
    const { keyword, value } = splitLine(line);
    if (keyword === 'match' && !supportedMatch.test(value)) applies = 'unknown';
    else if (keyword === 'match') applies = matches(value, into);
    else if (keyword === 'host') applies = 'applies' in compute([`Host ${value}`, 'Applies yes'], host);
    else if (applies === 'unknown' && destinationKeywords.has(keyword))
      throw needsOpenSsh(host, `the Match condition above line ${index + 1} of ${file}`);
    else if (applies === true && keyword === 'include')
      for (const included of includedFiles(value, home)) collectLines(included, into, depth + 1);
    else if (applies === true && keyword !== '') addLine(into, `${keyword} ${value}`);
  }
}

/**
 * Whether the criteria of a `Match` line apply. The library's own check does not see a HostName that earlier lines set.
 */
function matches(criteria: string, { host, localUser, identity }: Lookup): boolean {
  const { hostname = host, user = localUser } = compute([...identity.values()], host);
  const subjects: Record<string, string> = {
    host: String(hostname).replaceAll('%h', host),
    originalhost: host,
    user: String(user),
    localuser: localUser,
  };
  return [
    ...criteria
      .toLowerCase()
      .replaceAll('"', '')
      .matchAll(/(\S+)\s+(\S+)/g),
  ].every(([, name = '', patterns = '']) => matchesHosts(patterns, subjects[name]?.toLowerCase() ?? ''));
}

function includedFiles(patterns: string, home: string): readonly string[] {
  return (patterns.match(/"[^"]*"|\S+/g) ?? []).flatMap((pattern) =>
    globSync(resolve(home, '.ssh', expandHome(pattern.replaceAll('"', ''), home))).sort(),
  );
}

function splitLine(line: string): { readonly keyword: string; readonly value: string } {
  const [, keyword = '', value = ''] = /^(\w+)[\s=]+(.*)$/.exec(line.trim()) ?? [];
  return { keyword: keyword.toLowerCase(), value: value.replace(/\s#[^"]*$/, '').trim() };
}

function compute(lines: readonly string[], host: string): Readonly<Record<string, string | string[]>> {
  // The library would run nslookup for CanonicalizeHostname.
  const text = lines.filter((line) => !/^canonical/i.test(line)).join('\n');
  try {
    return SSHConfig.parse(text).compute(host, { ignoreCase: true, matchExec: false });
  } catch (error) {
    throw new Fault(ERROR_CODE.sshConfigUnusable, `the SSH configuration of ${host} is invalid: ${messageOf(error)}`, {
      cause: error,
    });
  }
}

function needsOpenSsh(host: string, option: string): Fault {
  return new Fault(
    ERROR_CODE.sshConfigUnusable,
    `the SSH configuration of ${host} depends on ${option}, which needs OpenSSH`,
    {
      next: localSystem.installOpenSsh,
    },
  );
}
