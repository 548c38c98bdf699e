/** Ports, names, networks and network modes. */
import type { ContainerSpec } from '#agent/platform/workloads/container-spec.ts';
import { child, entriesOf, type Field, FieldError, itemsOf, textOf } from '#agent/lib/compose/field.ts';
import { portRange } from '#agent/lib/compose/short-forms.ts';
import type { Draft } from './draft.ts';

type Port = NonNullable<ContainerSpec['ports']>[number];

const servicesOf = (draft: Draft): [string, Field][] => entriesOf(child(draft.project.model, 'services'));

export function networkOf(draft: Draft, mode: Field): ContainerSpec['network'] {
  const text = textOf(mode);
  if (text === 'host' || text === 'none') return text;
  const container = ownerOf(draft, 'network_mode', mode);
  // Without an owner, the mode is `bridge`, `default` or the name of a network.
  return container === undefined ? undefined : { container };
}

/** The service that `service:NAME` or `container:NAME` means. Undefined for any other value of the key. */
export function ownerOf(draft: Draft, key: string, mode: Field): string | undefined {
  const [, kind, other] = /^(service|container):(.*)$/.exec(textOf(mode)) ?? [];
  if (other === undefined) return undefined;
  const container = servicesOf(draft).find(
    ([name, service]) => (kind === 'service' ? name : textOf(child(service, 'container_name'))) === other,
  )?.[0];
  if (container === undefined)
    throw new FieldError(
      mode.at,
      `${other} is not part of this app; add it to this file, and write ${key}: service:NAME`,
    );
  return container;
}

/** Returns a container's host names besides the name of its Compose service. */
export function aliasesOf(draft: Draft, name: string, service: Field): readonly string[] {
  const own = entriesOf(child(service, 'networks')).flatMap(([, network]) => itemsOf(draft.take(network, 'aliases')));
  const linked = servicesOf(draft)
    .flatMap(([, other]) => itemsOf(draft.take(other, 'links')))
    .flatMap((link) => (textOf(link).startsWith(`${name}:`) ? [textOf(link).slice(name.length + 1)] : []));
  // The node adds Compose's default name, but from the app's name, which has no underscores.
  const project = textOf(child(draft.project.model, 'name'));
  if (project.includes('_')) linked.push(`${project}-${name}-1`);
  const names = [...[draft.take(service, 'container_name'), child(service, 'hostname'), ...own].map(textOf), ...linked];
  return [...new Set(names)].filter((alias) => alias !== '' && alias !== name);
}

/** Returns the name that a network of the file has in Docker. */
export const nameInDocker = ({ project: { model } }: Draft, key: string): string =>
  textOf(child(model, 'networks', key, 'name')) || key;

/** Returns the names in Docker of a service's networks. Empty if it has the host's network, another container's or none. */
function joinedBy(draft: Draft, service: Field): readonly string[] {
  const mode = textOf(child(service, 'network_mode'));
  if (/^(?:host$|none$|service:|container:)/.test(mode)) return [];
  // Docker's default bridge has no names, so it is not shared with other apps.
  if (mode === 'bridge' || mode === 'default') return [`${textOf(child(draft.project.model, 'name'))}_bridge`];
  return mode === '' ? entriesOf(child(service, 'networks')).map(([key]) => nameInDocker(draft, key)) : [mode];
}

/** Returns the names in Docker of a service's networks that have `internal: true`. */
export function internalNetworksOf(draft: Draft, service: Field): readonly string[] {
  return entriesOf(child(service, 'networks'))
    .filter(([key]) => child(draft.project.model, 'networks', key, 'internal')?.value === true)
    .map(([key]) => nameInDocker(draft, key));
}

/** Whether all networks of a service are internal. Docker publishes no port of such a container. */
export function isInternal(draft: Draft, service: Field): boolean {
  const count = internalNetworksOf(draft, service).length;
  return count > 0 && count === joinedBy(draft, service).length;
}

/**
 * Returns the names that a service's networks have in Docker. Undefined if it is only on a default network, and the
 * project isolates nothing.
 */
export function networksOf(draft: Draft, service: Field): readonly string[] | undefined {
  const project = textOf(child(draft.project.model, 'name'));
  const names = joinedBy(draft, service);
  const isDefault = names.every((name) => name === `${project}_default` || name === `${project}_bridge`);
  const isApart = servicesOf(draft)
    .map(([, other]) => joinedBy(draft, other))
    .some((others) => others.length > 0 && !others.some((name) => names.includes(name)));
  return isDefault && !isApart && internalNetworksOf(draft, service).length === 0 ? undefined : names;
}

/** Returns the networks of each alias that a service has on only some of its networks. */
export function aliasNetworksOf(draft: Draft, name: string, service: Field): ContainerSpec['aliasNetworks'] {
  const networks = entriesOf(child(service, 'networks'));
  const everywhere = [name, textOf(child(service, 'container_name')), textOf(child(service, 'hostname'))];
  const uses = networks.flatMap(([key, network]) =>
    [...new Set(itemsOf(child(network, 'aliases')).map(textOf))].map((alias) => ({ alias, key })),
  );
  const scoped = [...Map.groupBy(uses, ({ alias }) => alias)]
    .filter(([alias, own]) => own.length < networks.length && !everywhere.includes(alias))
    .map(([alias, own]) => [alias, own.map(({ key }) => nameInDocker(draft, key))] as const);
  return scoped.length === 0 ? undefined : Object.fromEntries(scoped);
}

/** Converts Compose's ports to a container's ports, joining consecutive ports into one range. */
export function portsOf(draft: Draft, items: readonly Field[]): readonly Port[] {
  const ports = items.map((item): Port => {
    const published = textOf(draft.take(item, 'published'));
    const protocol = textOf(draft.take(item, 'protocol')).toLowerCase();
    const address = textOf(draft.take(item, 'host_ip'));
    // These only describe the port, or matter only in a swarm.
    for (const key of ['mode', 'name', 'app_protocol']) draft.take(item, key);
    const range = portRange(published || '0');
    if (range === undefined) throw new FieldError(item.at, 'published: expected a port from 1 to 65535');
    if (protocol !== 'tcp' && protocol !== 'udp')
      throw new FieldError(item.at, `${protocol} ports cannot be published; use network_mode: host`);
    if (range.count > 1)
      draft.findings.warn(
        'firstPortOfRange',
        item.at,
        `only port ${String(range.first)} of the range is used; name one port`,
      );
    const container = Number(draft.take(item, 'target')?.value);
    return {
      host: range.first || undefined,
      container,
      protocol: protocol === 'udp' ? protocol : undefined,
      address: ['', '0.0.0.0'].includes(address) ? undefined : address,
    };
  });
  const ranges: Port[] = [];
  for (const group of Map.groupBy(ports, (port) =>
    [port.protocol, port.address, port.host && port.host - port.container].join(),
  ).values()) {
    const start = ranges.length;
    for (const port of group.sort((a, b) => a.container - b.container)) {
      const last = ranges.length > start && port.host !== undefined ? ranges.at(-1) : undefined;
      if (last !== undefined && last.container + (last.count ?? 1) === port.container)
        last.count = (last.count ?? 1) + 1;
      else ranges.push(port);
    }
  }
  // The first port stays first, because the app's link leads to it.
  const rank = ({ container, count = 1, protocol }: Port): number =>
    ports.findIndex(
      (port) => port.protocol === protocol && port.container >= container && port.container < container + count,
    );
  return ranges.sort((a, b) => rank(a) - rank(b));
}

export function checkNetworks(draft: Draft): void {
  for (const [, network] of entriesOf(child(draft.project.model, 'networks'))) {
    const [driver] = ['driver', 'external', 'attachable', 'internal'].map((key) => draft.take(network, key));
    if (driver !== undefined && !['bridge', 'overlay'].includes(textOf(driver)))
      draft.findings.error(
        driver.at,
        `the network driver ${textOf(driver)} is not supported; publish the ports, or use network_mode: host`,
      );
  }
}
