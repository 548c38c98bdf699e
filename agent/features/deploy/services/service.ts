/** The services feature inside the running agent. */
import { EventEmitter } from 'node:events';
import type { Platform, Sample, Service } from '#agent/platform/feature.ts';
import { interruptionByRestart } from '#agent/features/cluster/holds/public/interruptions.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { catalogOfferHere, listCatalogUpdates } from './deployment/catalog-updates.ts';
import { Changes } from './status/changes.ts';
import type { DataFolder, NodeReport } from './public/schemas.ts';
import { definitionFor, mayReadValues } from './cluster/value-access.ts';
import { errors } from './public/errors.ts';
import { compareHere } from './data/deliver-files.ts';
import { Preparations } from './deployment/preparations.ts';
import { recordedHere } from './deployment/status.ts';
import { deploymentMethods } from './deployment/methods.ts';
import { Handover } from './status/handover.ts';
import { dismiss } from './replicas/left-data.ts';
import { SERVICE_LIMITS as LIMITS } from './public/limits.ts';
import { execInContainer, imagesInUse, missingPaths, restartContainer } from './replicas/local-containers.ts';
import { LocalDevices } from './cluster/local-devices.ts';
import { LocalFolders } from './replicas/local-folders.ts';
import { Guests } from './guests/guests.ts';
import { LocalReplicas } from './replicas/local-replicas.ts';
import { formerHostsOf, inBatches, readLogs } from './replicas/logs.ts';
import { maskLog, mayAskForValues } from './replicas/log-masks.ts';
import { Nodes } from './cluster/nodes.ts';
import { LONG_ROUNDS } from '#agent/platform/health/health.ts';
import { Obligations } from './replicas/obligations.ts';
import { exitedContainers } from './status/exited.ts';
import { overviewOf } from './status/overview.ts';
import type { Parts } from './cluster/parts.ts';
import { Permissions } from './cluster/permissions.ts';
import { Problems } from './status/problems.ts';
import { Publisher } from './cluster/publisher.ts';
import { Records } from './records/records.ts';
import { Registry } from './deployment/registry.ts';
import { ReplacedFolders } from './data/replaced-folders.ts';
import { Revert } from './deployment/revert.ts';
import type { ScheduleRunner } from './schedules/runner.ts';
import { isShuttingDownAsHome, recordShutdown } from './scheduling/shutdowns.ts';
import { Scheduler } from './scheduling/scheduler.ts';
import { sendPrivatePart } from './records/stored-source.ts';
import { Relay } from './replicas/relay.ts';
import { connectForRelay } from './replicas/relay-target.ts';
import { serveTunnel } from '#agent/platform/calls/tunnel.ts';
import { supervisorOf } from './replicas/supervisor.ts';
import { listHistory, listServices } from './status/views.ts';
import { VolumeLink } from './data/volume-link.ts';
import { MemoryKills } from './replicas/memory-kills.ts';
import { Confirmations } from './preparation/confirmations.ts';
import { Preparation } from './preparation/preparation.ts';
import { listVersions } from './status/version-history.ts';
import { isMove, moveHere } from './deployment/move-delegation.ts';
import { delegateUpdates, witnessUpdate } from './deployment/delegate-updates.ts';
import { Drills } from './backups/drill.ts';
import { fillHostPath } from './backups/host-paths.ts';
import { describeLackedPaths } from './placement/host-path-check.ts';
import { Layouts } from './cluster/layouts.ts';
import { moveApp, spreadApps } from './scheduling/spread.ts';
import { Preloader } from './replicas/preloader.ts';
import { DiskGuard } from './disk-guard/disk-guard.ts';
import { forecastProblems } from './disk-guard/disk-problems.ts';
import { DiskStops } from './records/disk-stops.ts';
import { FinishedJobs } from './records/finished-jobs.ts';
import { ignoreLostQuorum } from '#agent/platform/store/store.ts';
import { touchesOf, volumeTouches } from './rights.ts';
import { setOnNode } from './scheduling/node-overrides.ts';
import { paced } from '#agent/platform/control/paced.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { reportsViaLeader } from './status/leader-reports.ts';
import { serviceInventory } from './status/inventory.ts';
import { AppKeys, appKeysFor } from './cluster/app-keys.ts';
import { filesOf } from './records/sealed-files.ts';
import { Encryption } from './cluster/encryption.ts';
import { AppEncrypter } from './preparation/encrypt-apps.ts';
import type { TieCheck } from '#agent/features/deploy/volumes/public/interfaces.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';

export async function start(platform: Platform): Promise<Service<'services'>> {
  const { store, members, health } = platform;
  const secrets = await platform.use('secrets');
  const hardware = await platform.use('hardware');
  const holds = await platform.use('holds');
  const records = new Records(store, secrets.dataKeys);
  const checkTie: TieCheck = async (name, node, by) => {
    const { spec } = records.find(name).value;
    const member = members.find(node);
    const misses = nodes.misses(member, name, { ...spec, on: [node] });
    return misses.length > 0 ? `${member.name}: ${misses.join(', ')}` : describeLackedPaths(platform, spec, node, by);
  };
  const volumes: VolumeLink = new VolumeLink(platform, records, checkTie, (name, by) => volumeTouches(parts, name, by));
  const nodes = new Nodes(platform, records, secrets, volumes);
  const publisher = new Publisher(platform, records, nodes, secrets);
  const parts: Parts = {
    platform,
    records,
    nodes,
    layouts: new Layouts(platform, records, nodes, volumes),
    permissions: new Permissions(platform, records),
    volumes,
    publisher,
    devices: new LocalDevices(platform, hardware),
    replacedFolders: new ReplacedFolders(platform, records),
    diskStops: new DiskStops(platform, records),
    finishedJobs: new FinishedJobs(platform, records, (name) => volumes.replicate(name)),
    appKeys: new AppKeys(platform, records),
    encryption: new Encryption(
      platform,
      records,
      secrets.dataKeys,
      (name, node) => volumes.states().get(name)?.standbys.includes(node) === true,
    ),
    progress: new EventEmitter<{ change: [] }>().setMaxListeners(0),
  };
  const relay = new Relay(parts);
  const supervisor = supervisorOf(parts, relay);
  const registry = new Registry(parts);
  const preparations = new Preparations(parts, registry);
  const preloader = new Preloader(parts);
  const changes = new Changes(parts);
  const scheduler = new Scheduler(parts, registry);
  const obligations = new Obligations(parts);
  const problems = new Problems(parts, obligations);
  const local = new LocalReplicas(parts, secrets, supervisor, holds);
  const guests = new Guests(parts, local);
  const handover = new Handover(parts);
  const folders = new LocalFolders(parts, supervisor);

  const scheduling = platform.loop('scheduling services', { every: LIMITS.scheduleMs, startNow: true }, () =>
    scheduler.round().catch(ignoreLostQuorum),
  );
  const follow = (): void => {
    volumes.follow(() => parts.layouts.current().plans);
    local.sync();
  };
  platform.loop("following this node's services", { every: LIMITS.scheduleMs, startNow: true }, () =>
    volumes.connect().finally(follow),
  );
  const wakeOn = [(wake: () => void) => store.onChange('trusted/', wake), (wake: () => void) => members.onChange(wake)];
  platform.loop(
    "fetching the keys of this remote device's apps",
    { every: LIMITS.checkMs, startNow: true, wakeOn },
    async () => {
      if (await parts.appKeys.round()) follow();
    },
  );
  const followChange = (): void => {
    // A remote device leaves the remaining work to its periodic loops, because a mesh of many remote devices changes
    // often.
    if (isRemote(members.self())) return void health.loop('placing apps').run(() => local.sync());
    scheduling.wake();
    publisher.sync();
    handover.observe(local.report());
    void health.loop('placing apps').run(follow);
  };
  // Following a change takes a pass over all services, and one deployment makes many changes.
  const pauseMs = (): number => LIMITS.pausePerServiceMs * (records.all().length - LIMITS.unpausedServicesMax);
  const onChange = paced(followChange, pauseMs, platform.signal);
  volumes.onChange(() => {
    onChange();
    local.onVolumesChange();
  });
  const onKeys = (): void => {
    if (records.noticeKeys()) onChange();
  };
  const subscriptions = [
    store.raw.onChange('secrets/trusted/', onKeys),
    store.onChange('', onChange),
    members.onChange(onChange),
    changes.close,
  ];
  platform.loop('looking for data in service folders', { every: LIMITS.folderScanMsMin }, () =>
    folders.publish(local.report()).catch(ignoreLostQuorum),
  );
  platform.loop('looking for new files in project folders', { every: 3 * LIMITS.checkMs }, () =>
    parts.replacedFolders.check(),
  );
  platform.loop('saving the logs of services', { every: 3 * LIMITS.checkMs }, () =>
    local.savedLogs.round(local.report()),
  );
  platform.loop('loading images for failover', { every: LIMITS.preloadMs, ...LONG_ROUNDS }, () => preloader.round());
  platform.loop('watching the devices of services', { every: LIMITS.deviceCheckMs }, () => local.followDevices());
  platform.loop('checking the host paths of services', { every: 2 * LIMITS.checkMs }, () =>
    obligations.checkPaths(local.report()),
  );
  const preparation = new Preparation(parts, secrets);
  const confirmations = new Confirmations(parts, secrets, preparation);
  platform.loop('sharing the private values of global apps', { every: LIMITS.checkMs }, () =>
    preparation.shareWithMatching().catch(ignoreLostQuorum),
  );
  const encrypter = new AppEncrypter(parts, secrets.dataKeys);
  platform.loop('encrypting apps', { every: LIMITS.checkMs, wakeOn }, () => encrypter.round().catch(ignoreLostQuorum));
  /** Borrows the keys of the apps whose values the caller may read. */
  const borrowFor = async (by: Principal, only?: string): Promise<void> => {
    // Other features list the apps all the time, and need no values.
    if (by.isOwnRead === true || by.kind === 'agent') return;
    if (by.role !== 'admin' && by.role !== 'local') return;
    for (const { key, value } of records.all())
      if (key === (only ?? key) && value.spec.sealed !== undefined && mayReadValues(parts, key, by, value.spec))
        await parts.encryption.borrow(key, by);
  };
  const drills = new Drills(parts);
  health.loop('removing the copy of an interrupted drill').runUntilDone(() => drills.removeLeftovers());
  const kills = new MemoryKills(platform);
  platform.loop('looking for out-of-memory kills', { every: LIMITS.checkMs }, () =>
    kills.check(local.report().replicas.length > 0),
  );
  // The runner and its parser of cron patterns load with the first schedule.
  let schedules: ScheduleRunner | undefined;
  const loadSchedules = async (): Promise<ScheduleRunner> => {
    const runner = await import('./schedules/runner.ts');
    schedules ??= new runner.ScheduleRunner(parts, local);
    return schedules;
  };
  platform.loop('running the scheduled commands of apps', { every: LIMITS.checkMs }, async () => {
    if (schedules !== undefined || local.assignments().some(({ spec }) => spec.schedules !== undefined))
      await (await loadSchedules()).round();
  });
  platform.loop('recording the runs of scheduled commands', { every: LIMITS.checkMs }, () =>
    schedules?.publish().catch(ignoreLostQuorum),
  );
  const diskGuard = new DiskGuard(parts, local);
  platform.loop('watching the disks of apps', { every: LIMITS.diskCheckMs }, () => diskGuard.round());
  platform.loop('recording the apps that filled a disk', { every: LIMITS.checkMs }, () => parts.diskStops.publish());
  health.loop("resuming this node's services").runUntilDone(() => local.resume());

  /** Returns a node's service folders with data, or the list that it last published if it does not respond. */
  const foldersOn = async (node: string): Promise<readonly DataFolder[]> => {
    if (node === members.self().aid) return folders.list();
    if (!nodes.isOnline(node)) return records.foldersOn(node);
    return platform.rpc
      .call(node, 'services.folders', {}, { timeoutMs: LIMITS.responseMsMax })
      .catch(() => records.foldersOn(node));
  };
  const hostsOf = (name: string, only?: string): readonly [string, ...string[]] => {
    records.find(name);
    const named = only === undefined ? undefined : members.find(only);
    const [first, ...others] = records
      .placementOf(name)
      .replicas.flatMap(({ node }) => (nodes.isOnline(node) && node === (named?.aid ?? node) ? [node] : []));
    if (first === undefined)
      throw new Fault(
        errors.serviceUnhealthy,
        named === undefined ? `${name} runs on no reachable node` : `${named.name} is offline, or does not run ${name}`,
        {
          effect: 'Nothing was changed.',
          changedNothing: true,
        },
      );
    return [first, ...others];
  };
  return {
    touches: touchesOf(parts),
    provides: {
      provideCatalogUpdates: (updates) => {
        parts.catalogUpdates = updates;
      },
      filesOf: (name, digest) => filesOf(platform, records, name, digest),
      isOpenToManagers: (name) => parts.permissions.isOpenToManagers(name),
      async volumeTouches(name, by) {
        await volumes.connect();
        return volumeTouches(parts, name, by);
      },
      async lastChangeOf(name) {
        const revision = (await records.definitions.get(name))?.revision ?? 0;
        return { revision, deployment: records.deploymentsOf(name).last?.id };
      },
      delegations: {
        delegateOf: (name) => parts.permissions.delegations.activeOf(name)?.node,
        moveHere: (name, signal) => moveHere(parts, name, signal),
        isMove: (writes, by) => isMove(parts, writes, by),
      },
      preparations,
      move: (move, caller) => moveApp(parts, move, caller),
    },
    api: {
      'services.definitions': async (_, { principal }) => {
        await borrowFor(principal);
        return records
          .all()
          .map(({ key, value }) => ({ name: key, spec: definitionFor(parts, key, principal, value.spec) }));
      },
      'services.drill': (request, context) => drills.run(request, context),
      'services.fill-host-path': async ({ node, ...input }, { principal, body: upload, signal }) => {
        const results = platform.as(principal).streams.open(node, 'services.fill-here', input, { signal, upload });
        return { isFilled: (await Array.fromAsync(results)).includes(true) };
      },
      'services.images': () => imagesInUse(parts),
      'services.missing-paths': ({ node, paths }, { principal, signal }) =>
        platform.as(principal).rpc.call(node, 'services.missing-here', { paths }, { signal }),
      async *'services.exec'({ node, input, ...command }, { principal, body, signal }) {
        const upload = input === undefined ? body : [Buffer.from(input)];
        const host = node ?? hostsOf(command.name)[0];
        const spec = records.definitions.local.get(command.name)?.value.spec;
        if (spec !== undefined) await volumes.keepUndoPoint(command.name, spec, principal, members.find(host).aid);
        yield* platform.as(principal).streams.open(host, 'services.exec-here', command, { signal, upload });
      },
      'services.run-schedule': async ({ node, ...input }, { principal, signal }) => {
        const [host] = hostsOf(input.name, node);
        if (!input.dryRun)
          await volumes.keepUndoPoint(input.name, records.find(input.name).value.spec, principal, host);
        const at = await platform.as(principal).rpc.call(host, 'services.run-schedule-here', input, { signal });
        return { node: nodes.nameOf(host), at };
      },
      'services.restart-container': async ({ dryRun, node: only, more = [], ...target }, { principal, signal }) => {
        const hosts = hostsOf(target.name, only);
        if (dryRun) return null;
        const options = { signal, timeoutMs: LIMITS.stopTimeoutMsMax };
        const restartOn = async (node: string): Promise<void> => {
          for (const each of [target, ...more.map((container) => ({ ...target, container }))])
            await platform.as(principal).rpc.call(node, 'services.restart-here', each, options);
        };
        await holds.forEachFree(hosts, interruptionByRestart(target.name), signal, restartOn);
        return null;
      },
      'services.set-on-node': (input, { principal }) => setOnNode(parts, input, principal),
      'services.spread': (input, context) => spreadApps(parts, input, context),
      ...deploymentMethods(parts, registry, preparations),
      'services.stop': async ({ name }, { principal, signal }) => ({
        unconfirmed: await registry.stop(name, principal, signal),
      }),
      'services.request-stop': ({ name, dryRun }, { principal }) => registry.requestStop(name, principal, dryRun),
      'services.await-stop': async ({ name, nodes: hosts }, { signal }) => ({
        unconfirmed: await registry.awaitStop(name, hosts, signal),
      }),
      'services.node-needs': ({ node, appsOnly, replaces }) =>
        preparation.needsOf(members.find(node), appsOnly, replaces),
      'services.confirm-node': async ({ node = '', invitation }, { principal }) => ({
        request: await (invitation === undefined
          ? confirmations.confirmNode(node, principal)
          : confirmations.confirmInvitation(invitation, principal)),
      }),
      'services.dismiss': async ({ name, node, dryRun }, { principal }) => ({
        path: await dismiss(parts, name, node, principal, dryRun),
      }),
      'services.revert-node': (input, context) =>
        new Revert(parts, registry, preparations, input, context).run(changes),
      'services.list': async ({ name, skipRemote }, { principal }) => {
        await borrowFor(principal, name);
        const views = await listServices(parts, name, skipRemote === true ? reportsViaLeader(parts) : undefined);
        return views.map((view) => ({
          ...view,
          spec: definitionFor(parts, view.name, principal, view.spec),
          previous: view.previous && definitionFor(parts, view.name, principal, view.previous),
        }));
      },
      'services.versions': ({ name }) => listVersions(parts, name),
      'services.catalog-updates': ({ name }) => listCatalogUpdates(parts, name),
      'services.delegated': () =>
        parts.records
          .all()
          .map(({ key }) => key)
          .filter((name) => parts.permissions.delegations.activeOf(name) !== undefined),
      'services.delegate-updates': (input) => delegateUpdates(parts, input),
      'services.history': async ({ name }, { principal }) => {
        await borrowFor(principal, name);
        return listHistory(parts, changes, name).map((entry) => ({
          ...entry,
          spec: entry.spec && definitionFor(parts, entry.name, principal, entry.spec),
        }));
      },
      async *'services.logs'(query, { principal, signal }) {
        const named = query.node === undefined ? undefined : [members.find(query.node)];
        if (named === undefined) records.find(query.name);
        const sources = (): ReturnType<typeof members.list> => {
          const running = records.placementOf(query.name).replicas.map(({ node }) => node);
          const all = new Set([...running, ...records.stoppedNodesOf(query.name)]);
          return named ?? [...all].flatMap((node) => nodes.find(node) ?? []);
        };
        const former = named === undefined && query.since !== undefined ? formerHostsOf(parts, query.name) : [];
        const request = { ...query, withValues: mayAskForValues(principal) };
        yield* readLogs(platform.as(principal).streams, request, sources, signal, former);
      },
    },
    rpc: {
      'services.job': (query) => recordedHere(parts, preparations, query),
      'services.missing-here': ({ paths }) => missingPaths(platform, paths),
      'services.run-schedule-here': async ({ name, schedule, dryRun }) =>
        (await loadSchedules()).startNow(name, schedule, dryRun),
      'services.restart-here': (target) => restartContainer(local, target),
      'services.witness-update': ({ name, pins, withCatalog }, { from }) =>
        witnessUpdate(parts, from, name, pins, withCatalog),
      'services.app-keys': (request, { from }) => appKeysFor(platform, from, request),
      'services.catalog-offer': ({ name }) => catalogOfferHere(parts, name),
      'services.version-of': ({ name, spec }) => parts.encryption.versionOf(name, spec),
      'services.lend-keys': ({ name }) => [...parts.encryption.lend(name)],
      'services.progress': (_, { from }) => {
        nodes.remoteReports.expire(from);
        scheduling.wake();
        parts.progress.emit('change');
        return null;
      },
      'services.report': async ({ only }) => {
        await local.refreshDiskStops();
        const isShuttingDown = only === undefined && (await isShuttingDownAsHome(parts));
        const report = local.report(only);
        const replicas = report.replicas.map((replica) => {
          const own = schedules?.statusOf(replica.name) ?? [];
          return own.length === 0 ? replica : { ...replica, schedules: own };
        });
        const mounted = volumes.liveFolders().filter(({ state }) => state !== 'returned');
        const liveFolders = mounted.map(({ service: name, failure }) => ({ name, failure }));
        return {
          ...report,
          replicas,
          ...(isShuttingDown && { isShuttingDown }),
          ...(mounted.length > 0 && { liveFolders }),
          ...(only === undefined && { lacksImagesOf: preloader.lacking }),
        };
      },
      'services.folders': async () => [...(await folders.list())],
    },
    streams: {
      async *'services.known-reports'() {
        yield* nodes.remoteReports.latest();
      },
      'services.private-source': ({ name, digest }) => sendPrivatePart(platform, name, digest),
      async *'services.compare-files'(query, { upload, principal }) {
        const mayRead = volumeTouches(parts, query.name, principal).length === 0;
        for await (const listing of upload) {
          const result = await compareHere(platform, query, listing);
          yield mayRead ? result : { ...result, conflicts: result.conflicts.map(({ path }) => ({ path })) };
        }
      },
      async *'services.exec-here'({ guest, ...command }, { upload, signal, principal }) {
        if (command.schedule !== undefined) {
          yield* (await loadSchedules()).runNow(command.name, command.schedule, signal);
          return;
        }
        const mayWrite = command.archive?.direction !== 'out';
        const prepared = guest && (await guests.prepare(command.name, guest, principal));
        const output = execInContainer(parts, { ...command, guest: prepared }, upload, signal);
        yield* mayWrite ? local.whileKeepingData(command.name, output) : output;
      },
      async *'services.connect'(request, context) {
        yield* serveTunnel(await connectForRelay({ ...parts, local }, context.from, request), context);
      },
      async *'services.drill-here'(request, { upload, signal, principal }) {
        await parts.encryption.borrow(request.name, principal);
        yield await drills.runHere(request, upload, signal);
      },
      async *'services.fill-here'(input, { upload }) {
        yield await fillHostPath(platform, input, upload);
      },
      async *'services.tail'({ name, takesBatches, withValues = false, ...query }, { principal }) {
        const lines = await maskLog(parts, name, await local.logs(name, query), principal, withValues);
        yield* takesBatches === true ? inBatches(lines) : lines;
      },
    },
    problems: () => [
      ...problems.list(local.report()),
      ...preparation.problems(),
      ...(schedules?.problems() ?? []),
      ...relay.problems(),
      ...parts.replacedFolders.problems(),
      ...forecastProblems(diskGuard.forecasts()),
      ...kills.problems(local.report().replicas.map(({ name }) => name)),
    ],
    inventory: (outlook) => serviceInventory(parts, outlook, { foldersOn, handover }),
    obligations: () => obligations.list(local.report()),
    metrics: () => samples(records, local.report()),
    highRiskCommands: {
      'services.allow-run': (input) => Promise.resolve(guests.allow(input)),
      'services.prepare-node': (input) => preparation.perform(input),
    },
    overview: () => overviewOf(parts),
    stop: async () => {
      for (const unsubscribe of subscriptions) unsubscribe();
      relay.close();
      const recorded = recordShutdown(parts).catch((error: unknown) =>
        platform.log('warning', `the other nodes were not told of this shutdown: ${messageOf(error)}`),
      );
      await Promise.all([recorded, local.close()]);
    },
  };
}

function samples(records: Records, { replicas }: NodeReport): readonly Sample[] {
  const exited = replicas.flatMap((each) => (exitedContainers(records, each.name, each).length > 0 ? each.name : []));
  return replicas.flatMap(({ name: service, state, restarts, withheld }): Sample[] => [
    {
      name: 'robonet_service_healthy',
      help: 'Whether the replica on this node is healthy.',
      type: 'gauge',
      value: Number(state === 'healthy' && withheld === undefined && !exited.includes(service)),
      labels: { service },
    },
    {
      name: 'robonet_service_failing',
      help: 'Whether the replica on this node is failing. One that is starting or stopping is not.',
      type: 'gauge',
      value: Number(state === 'failing'),
      labels: { service },
    },
    {
      name: 'robonet_service_restarts_total',
      help: 'Restarts of the replica on this node.',
      type: 'counter',
      value: restarts,
      labels: { service },
    },
  ]);
}
