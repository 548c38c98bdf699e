/** Refuses a name, port or address that is taken, and names its holder. */
import type { OutputOf, ParsedInputOf, Rpc } from '#agent/platform/contract/contract.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { listenersPort } from '#agent/platform/workloads/ports.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { checkAddress, programOn } from './address-scripts.ts';
import type { Directory } from './directory.ts';
import { errors } from './errors.ts';
import { DNS_PORT, type Gateway } from './gateway.ts';
import { INGRESS_LIMITS as LIMITS } from './limits.ts';
import { holderOf, hostsOf, HTTP_PORT, isWebPort, overlapOf, type Publication } from './public/publication.ts';

const PROBED_NODES_MAX = 16;
/**
 * The timeout of a probe. A probe starts up to three systemd units, which is slow on a busy node, and a command waits
 * 15 s for its response.
 */
const PROBE_MS_MAX = 13_000;

const refused = (text: string): Fault => new Fault(errors.ingressAddressUnusable, text);
const takenByNode = (address: string | undefined, node: string): string =>
  `${address ?? ''} is taken by the node ${node}`;

export async function checkPublication(
  { members, rpc }: Platform,
  directory: Directory,
  wanted: Publication,
): Promise<void> {
  const reserved = hostsOf(wanted).find((host) => directory.isReserved(host));
  if (reserved !== undefined) throw refused(`${reserved} is taken by the web page; choose another with --name`);
  const all = directory.publications();
  const before = all.find(
    ({ service, name }) => service === wanted.service && (service !== null || name === wanted.name),
  );
  const others = all.filter((each) => each !== before);
  if (others.length >= LIMITS.namesMax) throw refused(`a mesh has at most ${String(LIMITS.namesMax)} names`);
  for (const other of others) {
    const overlap = overlapOf(before?.name === wanted.name ? wanted : directory.withMeshHost(wanted), other);
    if (overlap !== undefined) throw refused(`${overlap} is taken by ${holderOf(other)}`);
  }
  const namesake = members
    .list()
    .find(({ name, liveness }) => name.toLowerCase() === wanted.name && liveness !== 'left');
  if (namesake !== undefined && before?.name !== wanted.name)
    throw refused(`${wanted.name}.local is taken by the node ${namesake.name}; choose another with --name`);
  const web = wanted.ports.find((each) => isWebPort(each) && each.target === each.port);
  if (web !== undefined)
    throw refused(`port ${String(web.port)}/tcp is taken by the HTTP proxy; use --publish for a web server`);

  const input = {
    service: wanted.service,
    name: before?.name === wanted.name ? undefined : wanted.name,
    ports: wanted.ports.filter(
      (each) =>
        !isWebPort(each) &&
        before?.ports.some(({ port, protocol }) => port === each.port && protocol === each.protocol) !== true,
    ),
    hasHttp: wanted.hasHttp && before?.hasHttp !== true,
    // The mesh itself answers for an address that a service already has.
    address: all.some(({ address }) => address === wanted.address) ? undefined : wanted.address,
  };
  if (input.name === undefined && input.address === undefined && input.ports.length === 0 && !input.hasHttp) return;
  const asked = members
    .online()
    .filter(({ aid }) => wanted.service !== null || wanted.backends.some(({ node }) => node === aid));
  const answers = await Promise.all(
    asked.slice(0, PROBED_NODES_MAX).map(async ({ aid, name }) => {
      // A node that cannot respond reports its conflicts later, as problems.
      const answer = await rpc
        .call(aid, 'ingress.probe', input, { timeoutMs: PROBE_MS_MAX })
        .catch((error: unknown) => (isFault(error) ? null : Promise.reject(error)));
      return answer === null ? [] : [{ node: name, ...answer }];
    }),
  ).then((lists) => lists.flat());
  if (answers.length === 0)
    throw refused(
      `no node can answer for ${wanted.name}.local: they are offline, are too busy, or have ingress.proxy off`,
    );
  // The other nodes know the owner of such an address only as a device that answers for it.
  const owner = answers.find(({ node, taken }) => taken === takenByNode(wanted.address, node));
  const taken = (owner ?? answers.find((answer) => answer.taken !== null))?.taken;
  if (taken != null) throw refused(taken);
  for (const field of ['noHttp', 'noAddress'] as const)
    if (answers.every((answer) => answer[field] !== null))
      throw refused(answers.map((answer) => `${answer.node}: ${answer[field] ?? ''}`).join('; '));
}

export async function probeHere(
  platform: Platform,
  { occupied, services }: Directory,
  gateway: Gateway,
  { name, ports, hasHttp, address, service }: ParsedInputOf<Rpc['ingress.probe']>,
): Promise<OutputOf<Rpc['ingress.probe']>> {
  const self = platform.members.self();
  const needsProxy = service !== null && (name !== undefined || hasHttp || ports.length > 0);
  if (needsProxy && !gateway.isProxy() && self.capabilities?.sleeps !== true) return null;
  gateway.networks.refresh();
  const { lans, addresses } = gateway.networks;
  const portHolder = async (port: number, protocol: 'tcp' | 'udp'): Promise<string | null> => {
    const takenBy = (holder: string): string =>
      `port ${String(port)}/${protocol} is taken by ${holder} on ${self.name}`;
    const occupant = occupied.find((each) => each.port === port && each.protocol === protocol)?.service;
    if (occupant !== undefined) return occupant === service ? null : takenBy(`service ${occupant}`);
    if (port === DNS_PORT && gateway.servesDns) return takenBy('the setting ingress.dns');
    if (gateway.listeners.has(port, protocol)) return null;
    try {
      const host = port === DNS_PORT ? lans[0]?.address : undefined;
      await platform.machine.use(listenersPort).probe({ protocol, port, host });
      return null;
    } catch (error) {
      // Another publication may have made the proxy open it meanwhile.
      if (gateway.listeners.has(port, protocol)) return null;
      const program = await programOn(platform, port, protocol).catch(() => undefined); // the first error says enough
      return program === undefined ? `${messageOf(error)} on ${self.name}` : takenBy(program);
    }
  };
  let noAddress = address === undefined ? null : (gateway.addressObstacle(address) ?? null);
  const addressHolder = async (): Promise<string | null> => {
    if (addresses.some((own) => own.address === address)) return takenByNode(address, self.name);
    const device = lans.find((lan) => address !== undefined && lan.contains(address))?.device;
    if (address === undefined || device === undefined) return null;
    return checkAddress(platform, address, device).catch((error: unknown) => {
      noAddress ??= messageOf(error);
      return null;
    });
  };
  const nameHolder = async (): Promise<string | null> => {
    if (name === undefined) return null;
    // A new service starts during the remaining probes, and its deployment reports a late response when it ends.
    const isNew = service !== null && !services.some((each) => each.service === service);
    const holder = await gateway.names[isNew ? 'probeOnce' : 'probe'](lans, `${name}.local`);
    return holder === undefined
      ? null
      : `${name}.local is taken by the device at ${holder}; switch that off, or deploy with another --name`;
  };
  const [noHttp, ...holders] = await Promise.all([
    hasHttp ? portHolder(HTTP_PORT, 'tcp') : null,
    addressHolder(),
    nameHolder(),
    ...ports.map(({ port, protocol }) => portHolder(port, protocol)),
  ]);
  return { taken: holders.find((holder) => holder !== null) ?? null, noHttp, noAddress };
}
