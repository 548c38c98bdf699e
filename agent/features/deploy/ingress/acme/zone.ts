/** Finds a domain's zone, and reads records from its own name servers, which no cache delays. */
import { lookup, Resolver } from 'node:dns/promises';
import { systemClock } from '#agent/platform/time/clock.ts';
import { MINUTE, SECOND } from '#core/time/time.ts';
import { parseAddress } from '#mesh/membership/address-policy.ts';

const PROPAGATION_MS_MAX = 10 * MINUTE;

export interface Zone {
  readonly name: string;
  readonly servers: readonly Resolver[];
}

/** `resolver` is the only server that is asked. `primary` is asked instead of this machine's resolver. */
export async function findZone(domain: string, resolver?: string, primary?: string): Promise<Zone> {
  const first = await resolverAt(resolver ?? primary);
  for (let name = domain; name.includes('.'); name = name.slice(name.indexOf('.') + 1)) {
    const hosts = (await answerOf(first.resolveNs(name))) ?? [];
    // An alias answers with the name servers of its target.
    if (hosts.length === 0 || (await answerOf(first.resolveCname(name)))?.[0] !== undefined) continue;
    if (resolver !== undefined) return { name, servers: [first] };
    const found = await Promise.allSettled(hosts.map(resolverAt));
    const servers = found.flatMap((each) => (each.status === 'fulfilled' ? [each.value] : []));
    return { name, servers: primary === undefined ? servers : [first, ...servers] };
  }
  throw new Error(
    `${resolver ?? primary ?? "this node's DNS server"} knows no zone for ${domain}; check the spelling, or name another server with --resolver`,
  );
}

/** Resolves once every server that answers has the value. */
export async function awaitText(zone: Zone, name: string, value: string, signal: AbortSignal): Promise<void> {
  const deadline = systemClock.mono() + PROPAGATION_MS_MAX;
  for (let pauseMs = SECOND / 2; systemClock.mono() < deadline; pauseMs = Math.min(2 * pauseMs, 10 * SECOND)) {
    const answers = await askAll(zone, (server) => server.resolveTxt(name));
    if (answers.length > 0 && answers.every((records) => records.some((parts) => parts.join('') === value))) return;
    await systemClock.sleep(pauseMs, { signal });
  }
  throw new Error(
    `the name servers of ${zone.name} did not show the record ${name} in time; if this network blocks or overrides them, use --resolver`,
  );
}

/** The addresses and aliases that a name has now. */
export async function targetsOf(zone: Zone, name: string): Promise<string[]> {
  const addresses = await askAll(zone, (server) => server.resolve4(name));
  if (addresses.length === 0) throw new Error(`no name server of ${zone.name} answers`);
  const aliases = await askAll(zone, (server) => server.resolveCname(name));
  return [...new Set([...addresses, ...aliases].flat())];
}

async function askAll<Value>({ servers }: Zone, ask: (server: Resolver) => Promise<Value[]>): Promise<Value[][]> {
  const answers = await Promise.all(servers.map((server) => answerOf(ask(server))));
  return answers.filter((answer) => answer !== undefined);
}

/** Empty if there is no such record; undefined if the server fails. */
function answerOf<Value>(query: Promise<Value[]>): Promise<Value[] | undefined> {
  return query.catch(({ code }: NodeJS.ErrnoException) =>
    code === 'ENODATA' || code === 'ENOTFOUND' ? [] : undefined,
  );
}

async function resolverAt(server: string | undefined): Promise<Resolver> {
  const resolver = new Resolver({ timeout: 2 * SECOND, tries: 2 });
  if (server === undefined) return resolver;
  const { host = server, port = 53 } = parseAddress(server, 53) ?? {};
  const { address, family } = await lookup(host, { order: 'ipv4first' });
  resolver.setServers([`${family === 6 ? `[${address}]` : address}:${String(port)}`]);
  return resolver;
}
