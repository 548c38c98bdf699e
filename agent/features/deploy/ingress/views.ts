/** Builds the list of published names and their problems. */
import type { Platform, Problem } from '#agent/platform/feature.ts';
import { type Remedy, remedy } from '#agent/platform/health/remedy.ts';
import { fact, met, type Obligation, pending } from '#agent/platform/health/obligation.ts';
import { type Advice, advise, inTerminal } from '#core/errors/advice.ts';
import { DAY, MINUTE } from '#core/time/time.ts';
import type { NameView } from './contract.ts';
import { type Directory, yieldsWebPort } from './directory.ts';
import { DNS_PORT, type Gateway } from './gateway.ts';
import { certificateSecret, chooseNode, hostsOf, isServedBy, type Publication } from './public/publication.ts';

const EXPIRY_WARNING_MS = 21 * DAY;
const UNREACHABLE_MS_MAX = MINUTE;

const removal = (name: string): Remedy =>
  remedy('discards', `name remove ${name}`, ['ingress.remove', { name }], { role: 'admin-key' });

export function listNames(directory: Directory, gateway: Gateway): NameView[] {
  return directory.publications().map((publication) => {
    const node = chooseNode(publication, directory.candidates(publication));
    const added = publication.service === null ? directory.added.local.get(publication.name)?.value : undefined;
    return {
      name: publication.name,
      service: publication.service,
      ...(added && { target: { port: added.port, on: added.on, allow: added.allow } }),
      hosts: [...hostsOf(publication)],
      links: gateway.certificates.linksOf(publication),
      node: node === undefined ? null : gateway.networks.nameOf(node),
      addressSettings: publication.hasHttp ? directory.addressSettingsOf(publication.service ?? '') : [],
      redirects: publication.hasHttp && publication.redirect !== false,
      problems: [
        ...problemsOf(publication, directory, gateway),
        ...unreachable(publication, gateway),
        ...uncovered(publication, gateway),
      ].map(({ text }) => text),
    };
  });
}

/**
 * Returns the obligations (reachable, valid certificate) of the names that this node's proxy serves. Names without a
 * backend, as for a stopped service, have none.
 */
export function listObligations({ clock }: Platform, gateway: Gateway): Obligation[] {
  return gateway.served.flatMap(({ name, service, backends }): Obligation[] => {
    const [first] = backends;
    if (first === undefined) return [];
    const common = { subject: name, service: service ?? undefined };
    const hasBackend = backends.some(({ state }) => state === 'healthy');
    const reachable: Obligation = {
      ...common,
      kind: 'reachable',
      evidence: hasBackend
        ? met()
        : pending(`${gateway.networks.nameOf(first.node)}: ${first.detail}`, UNREACHABLE_MS_MAX),
      dependsOn: needsOf({ service, backends }),
    };
    const expiresAt = gateway.certificates.expiryOf(name);
    if (expiresAt === undefined) return [reachable];
    return [reachable, { ...common, kind: 'certified', evidence: expiresAt > clock.wall() ? met() : undefined }];
  });
}

function needsOf({ service, backends }: Pick<Publication, 'service' | 'backends'>): readonly string[] {
  return [...(service === null ? [] : [fact('serving', service)]), ...backends.map(({ node }) => fact('online', node))];
}

export function listProblems({ clock }: Platform, directory: Directory, gateway: Gateway): Problem[] {
  const problems = gateway.served.flatMap(({ name }): Problem[] => {
    const leftMs = (gateway.certificates.expiryOf(name) ?? Infinity) - clock.now().wall;
    if (leftMs > EXPIRY_WARNING_MS) return [];
    const text = `the certificate of ${name} ${leftMs < 0 ? 'has expired' : `expires in ${String(Math.ceil(leftMs / DAY))} days`}`;
    const renew = remedy('repairs', `name certificate ${name} --renew`, null, { role: 'admin-key' });
    const advice = advise`Store a new one as the secret ${certificateSecret(name)}, or run ${renew}.`;
    const explains = leftMs < 0 ? [fact('certified', name)] : [];
    return [
      { code: 'CERTIFICATE_EXPIRING', severity: 'warning', scope: 'mesh', subject: name, text, ...advice, explains },
    ];
  });
  for (const address of gateway.names.formerNodes())
    problems.push({
      code: 'FORMER_MESH',
      severity: 'warning',
      scope: 'mesh',
      subject: address,
      text: `a node of the former mesh is running at ${address}, with the data from before the restore`,
      next: 'Copy what you need from it, and switch it off. To reuse it, write a new card and provision it.',
    });
  const noDns = gateway.servesDns ? gateway.listeners.failureOf(DNS_PORT, 'udp') : undefined;
  if (noDns !== undefined)
    problems.push({
      code: 'PROXY_LIMITED',
      severity: 'warning',
      subject: 'dns',
      text: `its DNS server is off: ${noDns}`,
      next: 'Free port 53, or turn ingress.dns off.',
    });
  for (const { name, service } of gateway.served) {
    const why = Object.entries(directory.own?.obstacles ?? {}).find(([key]) => key === name)?.[1];
    const next = 'Remove the cause, or turn the setting ingress.proxy off on that node.';
    const isOwnersChoice = directory.own !== undefined && yieldsWebPort(directory.own, name);
    if (why !== undefined && !isOwnersChoice)
      problems.push({
        code: 'PROXY_LIMITED',
        severity: 'notice',
        subject: name,
        service: service ?? undefined,
        summary: `it does not answer for their names: ${why}`,
        text: `it does not answer for ${name}.local: ${why}`,
        next,
      });
  }
  problems.push(...gateway.served.flatMap((each) => [...unreachable(each, gateway), ...uncovered(each, gateway)]));
  return [
    ...problems,
    ...((directory.own ?? directory.ownAsHolder) === undefined
      ? []
      : directory.publications().flatMap((each) => problemsOf(each, directory, gateway))),
  ];
}

function uncovered({ name }: Publication, gateway: Gateway): Problem[] {
  const hosts = gateway.certificates.uncoveredHostsOf(name);
  if (hosts.length === 0) return [];
  const text = `the certificate of ${name} is not valid for ${hosts.join(', ')}`;
  const next = inTerminal(`Store one that is as the secret ${certificateSecret(name)}, or add its host with --domain.`);
  return [
    {
      code: 'CERTIFICATE_MISMATCH',
      severity: 'warning',
      scope: 'mesh',
      subject: name,
      text,
      ...next,
      explains: [fact('certified', name)],
    },
  ];
}

function unreachable({ name, service, backends }: Publication, gateway: Gateway): Problem[] {
  const failure = gateway.reachability.failureOf(name);
  if (failure === undefined) return [];
  const advice =
    service === null
      ? advise`Start the program on that port, or run ${removal(name)}.`
      : advise`Let service ${service} listen on all addresses (0.0.0.0), and open its port in the firewall of its node.`;
  return [
    {
      code: 'BACKEND_UNREACHABLE',
      severity: 'warning',
      subject: name,
      text: `its proxy cannot serve ${name}.local (${failure})`,
      explains: [fact('reachable', name)],
      dependsOn: needsOf({ service, backends }),
      ...advice,
    },
  ];
}

/** Returns a node on which the service's own ports are open, unless `holder` has a replica too. */
function otherNodeOf({ hasNodePorts, backends }: Publication, holder: string): string | undefined {
  if (hasNodePorts !== true || backends.some(({ node }) => node === holder)) return undefined;
  return backends.find(({ state }) => state === 'healthy')?.node;
}

function problemsOf(publication: Publication, directory: Directory, gateway: Gateway): Problem[] {
  const { name, address, service, backends } = publication;
  const sharers = address === undefined ? [] : directory.services.filter((each) => each.address === address);
  const problems: Problem[] = [];
  const links = { explains: [fact('reachable', name)], dependsOn: [...needsOf(publication), fact('quorum')] };
  const add = (code: string, text: string, next: Advice | string): void =>
    void problems.push({ code, severity: 'warning', scope: 'mesh', subject: name, text, ...advise`${next}`, ...links });
  const reasons = (key: string): string =>
    directory
      .possibleHolders()
      .flatMap(({ node, obstacles }) =>
        Object.hasOwn(obstacles, key) ? [`${gateway.networks.nameOf(node)}: ${obstacles[key] ?? ''}`] : [],
      )
      .join('; ') || 'its nodes are offline';
  const holder = gateway.names.holderOf(`${name}.local`);
  if (gateway.names.isReplaced(`${name}.local`))
    add(
      'NAME_CONFLICT',
      `${name}.local is taken by the mesh at ${holder ?? ''}, which was restored from the backup of this one`,
      'Switch this node off. To keep this mesh instead, switch that one off and restart this node.',
    );
  else if (holder !== undefined)
    add(
      'NAME_CONFLICT',
      `${name}.local is taken by the device at ${holder}`,
      'Rename that device, or publish under another name.',
    );
  const proxies = directory.online().filter(({ node }) => isServedBy(publication, node));
  const isServed = proxies.some(({ obstacles }) => !Object.hasOwn(obstacles, name));
  const isYielded = !isServed && proxies.some((each) => yieldsWebPort(each, name));
  if (isYielded)
    problems.push({
      code: 'PROXY_LIMITED',
      severity: 'notice',
      scope: 'mesh',
      subject: name,
      text: `the mesh's proxy does not serve ${name}.local (${reasons(name)})`,
      next: 'Route that name in your own proxy, or add a node.',
    });
  if (directory.isOrphaned(publication))
    add(
      'NAME_UNSERVED',
      `${name}.local is off: its nodes are no longer members`,
      advise`Add it again on another node, or run ${removal(name)}.`,
    );
  else if (!isServed && !isYielded && directory.ownAsHolder === undefined)
    add('NAME_UNSERVED', `no node answers for ${name}.local (${reasons(name)})`, 'Remove the cause on one node.');
  else if (service === null && backends[0]?.state === 'failing')
    add(
      'NAME_UNSERVED',
      `${name}.local is off: ${backends[0].detail}`,
      advise`Remove that cause, or run ${removal(name)}.`,
    );
  else if (address !== undefined && directory.candidatesFor(address, sharers).length === 0)
    add(
      'NAME_UNSERVED',
      `no node can hold ${address} (${reasons(address)})`,
      inTerminal('Remove the cause on one node, or choose another --address.'),
    );
  else if (address !== undefined && gateway.addresses.get(address)?.lacksQuorum === true)
    add(
      'NAME_UNSERVED',
      `no node holds ${address}, because most voters do not answer`,
      'Bring the voters online, and upgrade older ones.',
    );
  else if (address !== undefined && gateway.addresses.get(address)?.isHeld === true) {
    const elsewhere = otherNodeOf(publication, directory.self);
    const { networks } = gateway;
    if (elsewhere !== undefined)
      add(
        'NAME_UNSERVED',
        `clients do not reach ${service ?? name} at ${address}: it runs on ${networks.nameOf(elsewhere)}, but ${networks.nameOf(directory.self)} has that address`,
        'If this lasts, let all apps with that address run on one node, or give this one an address of its own.',
      );
  }
  return problems;
}
