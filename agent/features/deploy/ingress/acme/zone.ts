/** Finds a domain's zone, and reads records from its own name servers, which no cache delays. */
import { randomInt } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { lookup, Resolver } from 'node:dns/promises';
import { once } from 'node:events';
import { decode, encode, type StringAnswer } from 'dns-packet';
import { systemClock } from '#agent/platform/time/clock.ts';
import { nextBackoffMs } from '#core/time/backoff.ts';
import { MINUTE, SECOND } from '#core/time/time.ts';
import { parseAddress } from '#mesh/membership/address-policy.ts';

const PROPAGATION_MS_MAX = 30 * MINUTE;
const QUERY_MS = 2 * SECOND;
/** Matches Porkbun's parking page, to which a new domain there has a wildcard alias. */
const PARKING = /^[pu]ixie\.porkbun\.com$/;

export interface Zone {
  readonly name: string;
  readonly servers: readonly Resolver[];
}

/**
 * Finds the DNS zone of a domain. If `resolver` is given, only that server is queried. `primary` is queried instead of
 * this machine's resolver.
 */
export async function findZone(domain: string, resolver?: string, primary?: string): Promise<Zone> {
  const first = await resolverAt(resolver ?? primary);
  for (let name = domain; name !== ''; name = name.replace(/^[^.]*\.?/, '')) {
    const hosts = (await answerOf(first.resolveNs(name))) ?? [];
    // An alias answers with the name servers of its target.
    if (hosts.length === 0 || (await answerOf(first.resolveCname(name)))?.[0] !== undefined) continue;
    const servers = resolver === undefined ? await resolversAt(hosts) : [];
    const isNamed = (resolver ?? primary) !== undefined;
    const zone = isNamed ? { name, servers: [first, ...servers] } : await followDelegations({ name, servers }, domain);
    if (zone.name.includes('.')) return zone;
  }
  throw new Error(
    `${resolver ?? primary ?? "this node's DNS server"} knows no zone for ${domain}; check the spelling, or name another server with --resolver`,
  );
}

/**
 * Follows delegations from a parent zone down to the domain's zone. A router that forwards the domain to the mesh hides
 * its name servers, but the parent zone still names them.
 */
async function followDelegations(parent: Zone, domain: string): Promise<Zone> {
  if (parent.name === domain) return parent;
  const records = await Promise.any(parent.servers.map((server) => referralOf(server, domain))).catch(() => []);
  const below = records.filter(({ name }) => name.endsWith(`.${parent.name}`) && `.${domain}`.endsWith(`.${name}`));
  if (below[0] === undefined) return parent;
  return followDelegations({ name: below[0].name, servers: await resolversAt(below.map(({ data }) => data)) }, domain);
}

/**
 * Queries a server for a name's NS records with a raw packet, because `Resolver` does not return the authority section
 * of a response.
 */
async function referralOf(server: Resolver, name: string): Promise<StringAnswer[]> {
  const [address = ''] = server.getServers();
  const { host = address, port = 53 } = parseAddress(address, 53) ?? {};
  const id = randomInt(65_536);
  const socket = createSocket(host.includes(':') ? 'udp6' : 'udp4');
  try {
    socket.send(encode({ type: 'query', id, questions: [{ type: 'NS', name }] }), port, host);
    const [bytes] = (await once(socket, 'message', { signal: AbortSignal.timeout(QUERY_MS) })) as [Buffer];
    const { id: answered, answers = [], authorities = [] } = decode(bytes);
    if (answered !== id) throw new Error('the response is for another query');
    return [...answers, ...authorities].filter((record): record is StringAnswer => record.type === 'NS');
  } finally {
    socket.close();
  }
}

/** Resolves once every name server that responds has the TXT value. Throws if that takes too long. */
export async function awaitText(zone: Zone, name: string, value: string, signal: AbortSignal): Promise<void> {
  const deadline = systemClock.mono() + PROPAGATION_MS_MAX;
  for (let pauseMs = SECOND / 2; systemClock.mono() < deadline; pauseMs = nextBackoffMs(pauseMs, 10 * SECOND)) {
    const answers = await askAll(zone, (server) => server.resolveTxt(name));
    if (answers.length > 0 && answers.every((records) => records.some((parts) => parts.join('') === value))) return;
    await systemClock.sleep(pauseMs, { signal });
  }
  throw new Error(
    `the name servers of ${zone.name} did not show the record ${name} in time; if this network blocks or overrides them, use --resolver`,
  );
}

/** Returns the addresses and aliases that a name has now. A parked name has none. */
export async function targetsOf(zone: Zone, name: string): Promise<string[]> {
  const addresses = await askAll(zone, (server) => server.resolve4(name));
  if (addresses.length === 0) throw new Error(`no name server of ${zone.name} answers`);
  const aliases = await askAll(zone, (server) => server.resolveCname(name));
  if (aliases.flat().some((alias) => PARKING.test(alias))) return [];
  return [...new Set([...addresses, ...aliases].flat())];
}

async function askAll<Value>({ servers }: Zone, ask: (server: Resolver) => Promise<Value[]>): Promise<Value[][]> {
  const answers = await Promise.all(servers.map((server) => answerOf(ask(server))));
  return answers.filter((answer) => answer !== undefined);
}

/** Awaits a DNS query. Returns an empty list if there is no such record, and undefined if the server fails. */
function answerOf<Value>(query: Promise<Value[]>): Promise<Value[] | undefined> {
  return query.catch(({ code }: NodeJS.ErrnoException) =>
    code === 'ENODATA' || code === 'ENOTFOUND' ? [] : undefined,
  );
}

async function resolversAt(hosts: readonly string[]): Promise<Resolver[]> {
  const found = await Promise.allSettled(hosts.map(resolverAt));
  return found.flatMap((each) => (each.status === 'fulfilled' ? [each.value] : []));
}

async function resolverAt(server: string | undefined): Promise<Resolver> {
  const resolver = new Resolver({ timeout: QUERY_MS, tries: 2 });
  if (server === undefined) return resolver;
  const { host = server, port = 53 } = parseAddress(server, 53) ?? {};
  const { address, family } = await lookup(host, { order: 'ipv4first' });
  resolver.setServers([`${family === 6 ? `[${address}]` : address}:${String(port)}`]);
  return resolver;
}
