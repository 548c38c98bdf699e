/** The ingress feature inside the running agent. */
import { isDeepStrictEqual } from 'node:util';
import { serveTunnel } from '#agent/platform/calls/tunnel.ts';
import { connectForProxy } from './tunnels.ts';
import type { Platform, Service } from '#agent/platform/feature.ts';
import { advise, inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { HOUR, SECOND } from '#core/time/time.ts';
import type { Write } from '#mesh/store/types.ts';
import { checkPublication, probeHere } from './conflicts.ts';
import { Directory, HTTPS_KEYS, subjectOf } from './directory.ts';
import { errors } from './errors.ts';
import { Gateway } from './gateway.ts';
import { keyKind } from './https-records.ts';
import { httpsProblems, viewHttps } from './https-views.ts';
import { LeaseVoter } from './lease-voter.ts';
import { INGRESS_LIMITS as LIMITS } from './limits.ts';
import { certificateSecret, hostsOf, publicationOf } from './public/publication.ts';
import { DNS_SECRET } from './public/https.ts';
import type { Renewal } from './renewal.ts';
import { listNames, listObligations, listProblems } from './views.ts';
import { ignoreLostQuorum } from '#agent/platform/store/store.ts';
import { touchesOf } from './rights.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { ingressInventory } from './inventory.ts';

export async function start(platform: Platform): Promise<Service<'ingress'>> {
  const { members, health, store, config, authority, rpc } = platform;
  const secrets = await platform.use('secrets');
  const directory = new Directory(platform);
  const gateway = new Gateway(platform, directory, secrets);
  const voter = new LeaseVoter(platform);
  const sync = (): void => void health.loop('serving published names').run(() => gateway.sync());
  // A remote device would otherwise iterate over all nodes each time another remote device connects or disconnects.
  const onMembersChange = (): void => {
    if (!isRemote(members.self())) sync();
  };
  const subscriptions = [store.onChange('', sync), members.onChange(onMembersChange), config.onChange(sync)];
  sync();
  const loading = platform.loop('loading certificates', { every: 2 * SECOND, startNow: true }, async () => {
    const isInformed = gateway.knowsBackends();
    await gateway.certificates.refresh(gateway.served);
    sync();
    if (isInformed) await gateway.takeOver();
  });
  const wakeOn = [(wake: () => void): (() => void) => store.onChange('', wake)];
  platform.loop("fetching the mesh's certificates", { every: 5 * SECOND, startNow: true, wakeOn }, async () => {
    await gateway.keys.fetch();
    loading.wake();
    gateway.keys.save();
  });
  let renewal: Renewal | undefined;
  platform.loop("renewing the domain's certificate", { every: 2 * SECOND, wakeOn, roundMsMax: 2 * HOUR }, async () => {
    if (!secrets.readers(DNS_SECRET).includes(members.self().aid)) return;
    renewal ??= new (await import('./renewal.ts')).Renewal(platform, directory, gateway.keys, secrets);
    await renewal.advance();
  });
  platform.loop('telling the mesh which names this node serves', { every: SECOND }, () =>
    Promise.all([gateway.report(), renewal?.report()]).catch(ignoreLostQuorum),
  );
  platform.loop('removing ended reservations of addresses', { every: LIMITS.retryMs }, () => voter.removeEnded());
  platform.loop('checking that backends can be reached', { every: LIMITS.reachMs }, () =>
    gateway.reachability.check([...gateway.pools.values()]),
  );

  return {
    touches: touchesOf(platform, directory, secrets),
    provides: {
      setServices: (publications, occupied, addressSettingsOf) => {
        directory.addressSettingsOf = addressSettingsOf;
        if (isDeepStrictEqual([publications, occupied], [directory.services, directory.occupied])) return;
        const hasNewName = publications.some(({ name }) => !gateway.pools.has(name));
        Object.assign(directory, { services: publications, occupied });
        sync();
        if (hasNewName) loading.wake();
      },
      setFormerMeshes: (ids) => {
        gateway.names.formerMeshes = ids;
      },
      setPage: (page) => {
        directory.page = page;
        sync();
        loading.wake();
      },
      pageHosts: () => directory.reserved,
      pageNodes: () => directory.pageNodes(),
      isProxy: (node) => directory.recordOf(node) !== undefined,
      listensOn: (port, address) => gateway.listensOn(port, address),
      linksOf: (publication) => gateway.certificates.linksOf(publication),
      hosts: () =>
        directory.publications().flatMap((each) => {
          const address = gateway.addressOf(each);
          // Additional domains are left out, because they could be any host on the internet.
          return hostsOf({ ...each, domains: [] }).map((host) => ({ host, service: each.service, address }));
        }),
      addressesOf: (node) => directory.recordOf(node)?.addresses ?? [],
      check: (wanted) => checkPublication(platform, directory, wanted),
      drain: async (service) => {
        await gateway.takeOver();
        // A proxy that does not respond must not keep the replica from stopping.
        await Promise.allSettled(
          directory
            .online()
            .map(({ node }) => rpc.call(node, 'ingress.drain', { service }, { timeoutMs: LIMITS.drainMs + SECOND })),
        );
      },
    },
    api: {
      'ingress.list': () => listNames(directory, gateway),
      'ingress.https': () => viewHttps(platform, directory, gateway),
      'ingress.set-https': async (input) => {
        const writes = keyKind.options.flatMap((kind): Write<unknown>[] => {
          const key = HTTPS_KEYS + kind;
          const value = input[kind];
          if (value === undefined) return [];
          return [value === null ? { kind: 'delete', key } : { kind: 'put', key, value }];
        });
        if (writes.length === 0) throw new Fault(ERROR_CODE.invalidCommandLine, 'give local or domain');
        if (input.local === null && directory.page?.handle !== undefined)
          throw new Fault(
            ERROR_CODE.invalidCommandLine,
            `the web page at ${directory.page.name}.local needs the local certificate`,
            {
              next: advise`${inTerminal('Run `robonet ui disable` first.')} To keep plain HTTP for one app, set \`redirect: false\` under its \`publish\`.`,
            },
          );
        if (input.dryRun) return { request: null };
        const { request } = await store.requestApproval({ writes }, 'change HTTPS for all names');
        return { request };
      },

      'ingress.add': async ({ name, port, on, allow = [], dryRun }, { principal }) => {
        const nodes = on.length === 0 ? [members.self()] : on.map((node) => members.find(node));
        const backends = nodes.map(({ aid }) => ({ node: aid, state: 'healthy', detail: '', http: port }) as const);
        const wanted = { ...publicationOf(name, { allow }, true, backends), service: null };
        await checkPublication(platform, directory, wanted);
        const record = { port, on: nodes.map(({ aid }) => aid), allow };
        if (!dryRun) {
          await directory.added
            .as(principal)
            .put(name, { ...record, author: authority.sign(principal, subjectOf(name, record)) });
          authority.record(principal, {
            code: 'NAME_CHANGED',
            text: `${name}.local was pointed to port ${String(port)}`,
          });
        }
        return { link: `http://${name}.local`, nodes: nodes.map((node) => node.name) };
      },
      'ingress.remove': async ({ name, dryRun }, { principal }) => {
        if ((await directory.added.get(name)) === undefined) {
          const service = directory.services.find((each) => each.name === name)?.service;
          if (service == null) throw new Fault(errors.nameNotFound, `there is no name ${name}.local`);
          throw new Fault(errors.ingressAddressUnusable, `${name}.local belongs to service ${service}`, {
            next: inTerminal(`Run \`robonet service update ${service} --unset publish\`.`),
          });
        }
        if (dryRun) return null;
        await directory.added.as(principal).delete(name);
        authority.record(principal, { code: 'NAME_CHANGED', text: `${name}.local was removed` });
        return null;
      },
      'ingress.certificate': ({ name }, { signal }) => {
        const readers = secrets.readers(certificateSecret(name));
        const reader = members.online().find(({ aid }) => readers.includes(aid))?.aid ?? readers[0];
        return reader === undefined ? null : rpc.call(reader, 'ingress.authority', { name }, { signal });
      },
    },
    rpc: {
      'ingress.drain': async ({ service }, { from }) => {
        await Promise.all(
          [...gateway.pools.values()]
            .filter(({ publication }) => publication.service === service)
            .map((pool) => pool.drain(from)),
        );
        return null;
      },
      'ingress.lease': ({ address, claim, release }, { from }) => {
        if (release) voter.release(address, from, claim);
        return !release && voter.grant(address, from, claim);
      },
      'ingress.reserve': ({ address, claim, release }, { from }) => {
        const reservation = { address, node: from, id: claim };
        if (release) voter.endReservation(reservation);
        return !release && voter.reserve(reservation);
      },
      'ingress.probe': (input) => gateway.takeOver().then(() => probeHere(platform, directory, gateway, input)),
      'ingress.key': ({ kind, fingerprint }, { from }) => gateway.keys.share(kind, fingerprint, from),
      'ingress.authority': ({ name }) => gateway.certificates.authorityOf(name),
    },
    streams: {
      'ingress.connect': (request, context) => {
        const ends = { self: members.self().aid, from: context.from };
        return serveTunnel(connectForProxy(directory.publications(), gateway.networks, ends, request), context);
      },
    },
    inventory: (outlook) => ingressInventory(directory, gateway, outlook),
    obligations: () => listObligations(platform, gateway),
    problems: () => [...listProblems(platform, directory, gateway), ...httpsProblems(platform, directory, gateway)],
    stop: () => {
      for (const unsubscribe of subscriptions) unsubscribe();
      return gateway.close();
    },
  };
}
