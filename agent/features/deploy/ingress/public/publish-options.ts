/** The options that publish a service or an app. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { OptionSpec } from '#core/node/command-line/verb.ts';
import { isWebPort } from './publication.ts';
import type { PublishSpec } from './publish-spec.ts';

export const allowOption: OptionSpec = {
  flags: '--allow-from <network>',
  text: 'also serve clients outside local networks (repeatable)',
  repeatable: true,
};

export const publishOptions: readonly OptionSpec[] = [
  { flags: '--publish', text: 'make it reachable at NAME.local; each of the next seven options implies this' },
  { flags: '--name <name>', text: 'publish it under another name than its own' },
  {
    flags: '--publish-port <port>',
    text: 'forward PORT[:TARGET][/udp] from every node (repeatable)',
    repeatable: true,
  },
  { flags: '--domain <host>', text: 'also answer to this DNS name (repeatable)', repeatable: true },
  { flags: '--address <ip>', text: 'a free IPv4 address of your network that moves with it' },
  allowOption,
  { flags: '--redirect <switch>', text: 'whether HTTP redirects to HTTPS once that is on', choices: ['on', 'off'] },
  { flags: '--forwarded-for <switch>', text: 'whether requests get X-Forwarded-For', choices: ['on', 'off'] },
];

/** The key under `publish` that each option sets. */
export const PUBLISH_KEYS: ReadonlyMap<string, keyof PublishSpec> = new Map([
  ['name', 'name'],
  ['publish-port', 'ports'],
  ['domain', 'domains'],
  ['address', 'address'],
  ['allow-from', 'allow'],
  ['redirect', 'redirect'],
  ['forwarded-for', 'forwarded_for'],
]);

/** Returns the entries by which an app shares the ports 80 and 443. Without them, nothing reaches those ports. */
const sharedPortsOf = ({ ports = [] }: PublishSpec = {}): NonNullable<PublishSpec['ports']> =>
  ports.filter(({ port, protocol = 'tcp' }) => isWebPort({ port, protocol }));

export function withoutPublishKey(publish: PublishSpec, key: keyof PublishSpec): PublishSpec {
  const shared = sharedPortsOf(publish);
  return { ...publish, [key]: key === 'ports' && shared.length > 0 ? shared : undefined };
}

/** Returns a name in lowercase and without `.local`, so that `Web.local` becomes `web`. */
export const bareName = (text: string): string => text.toLowerCase().replace(/\.local\.?$/, '');

/**
 * Returns the `publish` field from a command's options. What is left out stays as in `base`. Forwarded ports alone do
 * not turn HTTP on.
 */
export function publishOf(base: PublishSpec | undefined, invocation: Invocation): PublishSpec | undefined {
  const name = invocation.text('name');
  const address = invocation.text('address');
  const ports = invocation.texts('publishPort').map(forwardedPort);
  const shared = sharedPortsOf(base).filter(({ port }) => !ports.some((each) => each.port === port));
  const domains = invocation.texts('domain');
  const allow = invocation.texts('allowFrom');
  const redirect = invocation.text('redirect');
  const forwardedFor = invocation.text('forwardedFor');
  const given = {
    ...(name !== undefined && { name: bareName(name) }),
    ...(address !== undefined && { address }),
    ...(ports.length > 0 && { ports: [...ports, ...shared] }),
    ...(domains.length > 0 && { domains: domains.map((domain) => domain.toLowerCase()) }),
    ...(allow.length > 0 && { allow }),
    ...(redirect !== undefined && { redirect: redirect === 'on' }),
    ...(forwardedFor !== undefined && { forwarded_for: forwardedFor === 'on' }),
  };
  const wantsHttp = invocation.flag('publish') || domains.length > 0;
  if (!wantsHttp && Object.keys(given).length === 0) return base;
  const { http, ...kept }: PublishSpec = base ?? (ports.length > 0 ? { http: false } : {});
  return { ...kept, ...(http === undefined || (http === false && wantsHttp) ? {} : { http }), ...given };
}

function forwardedPort(text: string): NonNullable<PublishSpec['ports']>[number] {
  const [, port, target = port, protocol] = /^(\d{1,5})(?::(\d{1,5}))?(?:\/(tcp|udp))?$/.exec(text.toLowerCase()) ?? [];
  if (port === undefined)
    throw new Fault(ERROR_CODE.invalidCommandLine, `'${text}' is not a port such as 1883, 53:5300/udp or 2222:22`);
  return { port: Number(port), target: Number(target), protocol: protocol === 'udp' ? 'udp' : 'tcp' };
}
