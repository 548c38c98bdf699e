import { verifyRemedy } from '#agent/platform/health/common-remedies.ts';
import { hash } from 'node:crypto';
import { json } from 'node:stream/consumers';
import { isReservedFile } from '#agent/features/storage/objects/public/reserved-files.ts';
import { isStoreInUse } from '#agent/features/storage/objects/public/usage.ts';
import { dependsOn } from '#agent/platform/authority/dependants.ts';
import type { Platform, Service } from '#agent/platform/feature.ts';
import { authorOf } from '#agent/features/storage/objects/public/author.ts';
import { isAway } from '#agent/platform/operations/runner.ts';
import { requireBackupKey } from '#agent/platform/remote/borrowed-keys.ts';
import { ignoreLostQuorum } from '#agent/platform/store/store.ts';
import { advise, inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { MINUTE, SECOND } from '#core/time/time.ts';
import {
  type AppBackup,
  type Destination,
  fileListing,
  lastRestore,
  type Outcome,
  type Place,
  scheduleSettings,
} from './model/schemas.ts';
import { ANY_NODE, RECOVERY_KEY, secretOf, SERVICE_DEFINITIONS as DEFINITIONS } from './model/keys.ts';
import { errors } from './storage/errors.ts';
import { backupDates, restoreApp } from './operations/app-restore.ts';
import { readDisk } from './target/backup-disk.ts';
import { FolderWatch } from './target/folder-watch.ts';
import { FILES } from './model/holds.ts';
import type { Bucket } from './model/generations.ts';
import { describeLoss, historyProblems, newLosses } from './reports/history-report.ts';
import {
  backupKeyOf,
  formerMeshesOf,
  lineageOf,
  requestInheritance,
  requestRecoveryKey,
  rotatedKeyIdOf,
} from './records/inheritance.ts';
import { Registry } from './records/registry.ts';
import type { Location } from './records/results.ts';
import { ageOf, archiveProblem, overviewOf, problemOf, unrecordedProblem } from './reports/report.ts';
import { acceptedOutcome, touchesOf } from './rights.ts';
import { subjectOf } from './public/restore.ts';
import { restoreAdoption } from './operations/adopted-restores.ts';
import type { Parts } from './operations/parts.ts';
import { RestoreList } from './operations/restore-list.ts';
import { RestorePlans } from './operations/restore-plans.ts';
import { restoreHandlers, restoreProblems, restoreScheduled } from './restore-service.ts';
import { Scheduler } from './operations/scheduler.ts';
import {
  appBackupOf,
  coverageOf,
  drillProblem,
  lostFilesProblem,
  restoreAdviceFor,
  restoreProblem,
  UNKNOWN_COVERAGE,
} from './reports/coverage.ts';
import { BACKUP_MISSING, backupObligations, type Holdings, missingProblem } from './reports/obligations.ts';
import { acceptedRisks } from '#agent/features/cluster/status/public/risks.ts';
import { fact } from '#agent/platform/health/obligation.ts';
import { isOftenAway } from '#agent/platform/peers/absence.ts';
import { type ExportPolicy, listState, readBlob, readBlobHere } from './state/exporter.ts';
import { isRemoteAddress } from './storage/address.ts';
import { holdLock } from './target/target-lock.ts';
import { dataPathsOf } from '#agent/features/deploy/services/public/host-data.ts';
import { absentProblem, backupConsequences, unreachableProblems } from './reports/consequences.ts';
import type { Item } from '#agent/platform/inventory/item.ts';
import type { Outlook } from '#agent/platform/inventory/outlook.ts';
import { gapProblems } from './reports/gaps.ts';

const NOTIFICATION_CHARACTERS_MAX = 1_000;
const CHECK_MS = 10 * SECOND;
const LISTED_FILES = 20;

/**
 * Whether the file store has files that need a backup. Throws if the listing fails. Returns false on a node that may
 * not have the store's key, which leaves the check to other nodes.
 */
async function hasFiles({ api, node, members }: Platform): Promise<boolean> {
  if (!isStoreInUse(node) || members.self().access?.rights.work === false) return false;
  const { objects } = await api.call('objects.list', { limit: LISTED_FILES });
  // The files that roboNet keeps for itself, such as an uploaded release, need no backup.
  return objects.length === LISTED_FILES || objects.some(({ name }) => !isReservedFile(name));
}

/**
 * Returns the newest backup if the file store has lost its files. Deleted files do not count as lost, because the store
 * keeps a record of them.
 */
async function findLostFiles(platform: Platform, backups: readonly Destination[]): Promise<Destination | undefined> {
  const [newest] = backups.toSorted((a, b) => (b.lastGood?.at ?? 0) - (a.lastGood?.at ?? 0));
  const sample = newest?.lastGood?.sample;
  if (sample === undefined || platform.members.self().access?.rights.work === false) return undefined;
  const unknown = await platform.api.call('backups.unknown-versions', { versions: [sample] });
  return unknown.length > 0 ? newest : undefined;
}

function notifyOfLosses({ api, clock, health }: Platform, outcome: Outcome, before: Destination | undefined): void {
  const { losses = [] } = 'good' in outcome ? outcome.good : outcome.failure;
  for (const loss of newLosses(losses, before, clock.wall())) {
    const key = hash('sha256', `${loss.path} ${loss.at}`);
    const summary = describeLoss(loss).slice(0, NOTIFICATION_CHARACTERS_MAX);
    health
      .loop(`sending the notification about ${loss.path}`)
      .runUntilDone(() => api.call('alerts.notify', { source: 'backups', severity: 'warning', summary, key }));
  }
}

export async function start(platform: Platform): Promise<Service<'backups'>> {
  const { store, members, clock, health, authority } = platform;
  const registry = new Registry(platform);
  const secrets = await platform.use('secrets');
  const operations = await platform.use('operations');
  const restores = new RestoreList(platform, operations);
  const scheduler = new Scheduler(platform, { registry, secrets, operations, restores });
  const folders = new FolderWatch(platform);
  const plans = new RestorePlans(platform, secrets);
  const shared: Parts = { platform, operations, registry, scheduler, restores, plans };
  const adoptRestores = restoreAdoption(shared, secrets);
  const restoring = restoreHandlers(shared);
  const locationOf = ({ path, computer }: Place): Location => {
    const host = isRemoteAddress(path, true) ? ANY_NODE : computer;
    return { path, host: host ?? members.self().aid, hostName: host ?? members.self().name };
  };
  const whereOf = ({ node, ...place }: Place & { readonly node?: string | undefined }): Location =>
    node === undefined || isRemoteAddress(place.path, true) ? locationOf(place) : registry.named(node, place.path);
  const policy: ExportPolicy = {
    recoveryKey: () => registry.recoveryKey(),
    runsSchedule: (node) =>
      registry.schedules().some((each) => registry.whyEnded(each) === null && scheduler.runnersOf(each).includes(node)),
    mayReadHostPaths: (node) =>
      registry
        .schedules()
        .filter((each) => each.parts?.includes('host-paths') === true && registry.whyEnded(each) === null)
        .some((each) => scheduler.runnersOf(each).includes(node)),
  };
  const serviceKeys = (): string[] =>
    platform.node.store.local.list(DEFINITIONS).entries.map(({ key }) => key.slice(DEFINITIONS.length));
  const apps = async (): Promise<AppBackup[]> => {
    const services = serviceKeys().length === 0 ? [] : await platform.api.call('services.definitions', {});
    const backups = registry.list();
    return services.map(({ name, spec }) => {
      const hasData = Object.keys(spec.volumes ?? {}).length + dataPathsOf(spec).length > 0;
      return appBackupOf({ name, hasData }, backups, registry.drillOf(name));
    });
  };
  let subjects: readonly string[] = [];
  let holderOf: ((app: string) => string | undefined) | undefined;
  let lostFiles: Destination | undefined;
  const findData = async (): Promise<void> => {
    const names = (await apps()).filter(({ hasData }) => hasData).map(({ name }) => name);
    const volumes = names.length === 0 ? undefined : await platform.use('volumes');
    holderOf = (app) => volumes?.holderOf(app)?.node;
    // If the listing fails, the apps still count, and so do files that were seen before.
    subjects = subjects.includes(FILES) ? [...names, FILES] : names;
    subjects = (await hasFiles(platform)) ? [...names, FILES] : names;
    lostFiles = subjects.includes(FILES) ? undefined : await findLostFiles(platform, registry.list());
  };
  // A remote device that restarts without a voter cannot decrypt the backups' records, which then look absent.
  const knowsBackups = (): boolean => platform.node.store.withheld('backups/').length === 0;
  const holdings = (): Holdings => ({
    subjects: knowsBackups() ? subjects : [],
    backups: registry.list(),
    accepted: acceptedRisks(platform, BACKUP_MISSING),
    offline: members
      .list()
      .filter(({ aid }) => isAway(members, aid))
      .map(({ aid, name }) => ({ name, apps: subjects.filter((app) => holderOf?.(app) === aid) })),
  });
  let unsubscribe: (() => void) | undefined;

  const endingSchedules = ({ holder }: Outlook): readonly Item[] =>
    registry.schedules().flatMap(({ host, hostName, ...settings }): Item[] => {
      if (holder === undefined || !(dependsOn(settings.author, holder) || host === holder.node)) return [];
      const what = `the backup to ${settings.path} on ${hostName}`;
      const next = 'Schedule it again with `robonet backup run FOLDER --on NODE --every 1d`.';
      const input = { ...scheduleSettings.parse(settings), ...(host !== ANY_NODE && { node: host }) };
      // Other nodes may have a backup in a folder of the same path.
      const name = host === holder.node || host === ANY_NODE ? settings.path : what;
      return [
        {
          kind: 'backup',
          name,
          dependant: { what, ends: true, next, adoption: { method: 'backups.schedule', input } },
        },
      ];
    });
  return {
    touches: touchesOf({ platform, registry, policy, whereOf, serviceKeys }),
    // A run calls the API, so no run starts before the API is ready.
    ready: () => {
      const wakeOn = [(wake: () => void): (() => void) => store.raw.onChange(DEFINITIONS, wake)];
      platform.loop('looking for data without a backup', { every: 3 * CHECK_MS, startNow: true, wakeOn }, findData);
      const activity = 'starting scheduled backups';
      platform.loop('keeping the plans of restores', { every: CHECK_MS, startNow: true }, () =>
        adoptRestores()
          .then(() => plans.release((id) => restores.find(id) !== undefined))
          .catch(ignoreLostQuorum),
      );
      platform.loop('recording the results of backups', { every: CHECK_MS / 2 }, () =>
        registry.results.recordWaiting().catch(ignoreLostQuorum),
      );
      platform.loop('checking the folders of backups', { every: MINUTE, startNow: true }, () =>
        folders.check(registry.list()),
      );
      platform.loop(activity, { every: CHECK_MS }, () => scheduler.check());
      const check = (): void => {
        void health.loop(activity).run(() => scheduler.check());
        health.loop('keeping names from the former mesh').runUntilDone(async () => {
          const former = formerMeshesOf(platform);
          if (former.length > 0) (await platform.use('ingress')).setFormerMeshes(former);
        });
      };
      unsubscribe = store.onChange('approved/', check);
      check();
    },
    api: {
      ...restoring.api,
      'backups.list': () => requireBackupKey(platform).then(() => scheduler.listWithRuns()),
      'backups.apps': () => requireBackupKey(platform).then(apps),
      'backups.state': ({ parts }, { principal }) => listState(platform, parts, principal),
      'backups.contents': async (request, context) =>
        (await import('./contents/contents-service.ts')).contentsOf(platform, request, context),
      'backups.watch': async (request, context) =>
        (await import('./live/watch-service.ts')).watch(platform, request, context),
      async *'backups.restic'({ job }, context) {
        yield* (await import('./restic-jobs.ts')).runJob(platform, job, context);
      },
      'backups.files': async (input, context) => {
        const { browse } = await import('./browse/browse-service.ts');
        return fileListing.parse(await json(browse(shared, { ...input, isListing: true }, context)));
      },
      async *'backups.fetch'(input, context) {
        yield* (await import('./browse/browse-service.ts')).browse(shared, { ...input, isListing: false }, context);
      },
      'backups.blob': (blob, context) => readBlob(platform, blob, context),
      'backups.read': ({ node, ...file }, { principal, signal }) =>
        platform.as(principal).streams.open(node, 'backups.read-here', file, { signal }),
      'backups.recovery-key': async (_, { principal }) => {
        const hasQuorum = await store.get(RECOVERY_KEY).then(
          () => true,
          () => false,
        );
        const isEnough = authority.actsAsAdmin(principal) && (platform.node.policy().admins ?? 1) <= 1;
        return {
          key: registry.recoveryKey(),
          lineage: lineageOf(platform),
          canSetAtOnce: hasQuorum && isEnough,
          rotatedKeyId: rotatedKeyIdOf(platform),
        };
      },
      'backups.set-recovery-key': (input) => requestRecoveryKey(platform, input),
      'backups.may-browse': () => null,
      'backups.set-up': async (input, { principal }) =>
        (await import('./records/set-up.ts')).setUp(platform.as(principal), registry, input),
      'backups.key': (_, { principal }) => backupKeyOf(platform.as(principal)),
      'backups.inherit': (input) => requestInheritance(platform, input),
      'backups.credentials': ({ path }) => {
        const isReader = secrets.readers(secretOf(path)).includes(members.self().aid);
        return isReader ? secrets.read(secretOf(path), 'backups') : null;
      },
      'backups.lock': ({ path }, { signal }) => holdLock(platform, path, signal),
      'backups.record-drill': ({ name, ...result }, { principal }) =>
        registry.recordDrill(name, result, serviceKeys(), principal).then(() => null),
      'backups.last-restore': () => lastRestore.safeParse(registry.restore.local.get('')?.value).data ?? null,
      'backups.record-restore': async (result, { principal }) => {
        const isByAdmin = authority.actsAsAdmin(principal);
        const last = (await registry.restore.get(''))?.value;
        const isSuccessor = result.isSuccessor || last?.isSuccessor === true;
        await registry.restore
          .as(principal)
          .put('', { ...result, missing: [...result.missing], isSuccessor, isByAdmin });
        return null;
      },
      'backups.find': (place) => registry.find(locationOf(place)) ?? null,
      'backups.record': async ({ outcome, ...place }, { principal }) => {
        const where = locationOf(place);
        const accepted = outcome && acceptedOutcome(platform, outcome, principal);
        const before = registry.find(where);
        const isRecorded = await registry.record(where, accepted, scheduler.isUnattended(where), principal);
        if (outcome !== undefined) scheduler.reported(where);
        if (accepted !== undefined) notifyOfLosses(platform, accepted, before);
        return isRecorded ? null : { unrecorded: registry.results.describeWait() };
      },
      'backups.record-damage': ({ text, ...place }, { principal }) =>
        registry.recordDamage(locationOf(place), text, principal).then(() => null),
      'backups.unknown-versions': async ({ versions }) => {
        const objects = await (await platform.use('objects')).open();
        return versions.filter((version) => !objects.hasRecordOf(version));
      },
      'backups.buckets': async () => {
        const objects = await (await platform.use('objects')).openIfCreated();
        return objects === undefined ? [] : (await import('./objects/buckets.ts')).listBuckets(objects);
      },
      'backups.restore-bucket': async ({ dryRun, ...bucket }, { principal }) => {
        if (!dryRun)
          await (
            await import('./objects/buckets.ts')
          ).restoreBucket(await (await platform.use('objects')).open(authorOf(principal)), bucket as Bucket);
        return null;
      },
      'backups.schedule': async ({ node, dryRun, ...settings }, { principal }) => {
        if (node === undefined && !isRemoteAddress(settings.path, true))
          throw new Fault(ERROR_CODE.invalidCommandLine, '--every needs the node that has the disk', {
            next: inTerminal('Add --on NODE.'),
          });
        const {
          aid: host = ANY_NODE,
          name: hostName = ANY_NODE,
          access,
        } = node === undefined ? {} : members.find(node);
        if (access?.rights.work === false)
          throw new Fault(
            ERROR_CODE.operatorNotPermitted,
            `${hostName} does not get the store's key, so it cannot make a backup`,
            advise`Run ${verifyRemedy(hostName)}.`,
          );
        return { request: await registry.requestSchedule({ host, hostName, ...settings }, principal, dryRun) };
      },
      'backups.run': ({ node, ...input }, { principal, signal }) => {
        const schedule = registry.schedules().find(({ path }) => path === input.path);
        const isChosen = node !== undefined && schedule?.host !== ANY_NODE;
        const runner = isChosen ? node : schedule && scheduler.runnerOf(schedule);
        if (runner === undefined)
          throw new Fault(errors.backupNotFound, `no online node has a schedule and the credentials for ${input.path}`);
        const offline = members.list().find(({ aid, name }) => [aid, name].includes(runner) && isAway(members, aid));
        if (offline !== undefined)
          throw new Fault(
            errors.backupTargetUnreachable,
            `the backup to ${input.path} cannot run, because ${offline.name} is offline`,
            {
              effect: 'Nothing was written.',
              changedNothing: true,
              next: `Bring ${offline.name} back online, or set up a backup on another node.`,
            },
          );
        return platform.as(principal).rpc.call(runner, 'backups.run-here', input, { signal });
      },
      'backups.dates': ({ name }, context) => backupDates(shared, name, context),
      'backups.restore-app': (input, context) => restoreApp(shared, input, context),
      'backups.forget': async ({ dryRun, ...place }, { principal }) => {
        const where = whereOf(place);
        const backup = registry.find(where);
        if (backup === undefined)
          throw new Fault(errors.backupNotFound, `no backup to ${where.path} on ${where.hostName} is known`);
        return { request: dryRun ? null : await registry.forget(where, principal) };
      },
    },
    rpc: {
      ...restoring.rpc,
      'backups.runner-rights': ({ node }) => ({
        runsSchedule: policy.runsSchedule(node),
        mayReadHostPaths: policy.mayReadHostPaths(node),
      }),
      'backups.measure-here': async (files) =>
        (await import('./contents/contents-service.ts')).measureHere(platform, files),
      'backups.changed-files-here': async ({ app }) =>
        (await import('./contents/mounted-files.ts')).changedFilesHere(platform, app),
      'backups.watch-here': async (request) => (await import('./live/watch-service.ts')).watchHere(platform, request),
      'backups.run-here': async ({ path, drill, dryRun }) => {
        const run = await scheduler.runNow(path, drill, dryRun);
        const unrecorded = registry.unrecorded().find(({ backup }) => backup.path === path);
        return { ...run, ...(unrecorded && { unrecorded }) };
      },
    },
    streams: {
      ...restoring.streams,
      async *'backups.restore-here'({ name, path, asOf, dryRun, withDate }, { signal }) {
        const at = await restoreScheduled(shared, path, name, dryRun, signal, asOf);
        yield withDate === true && at !== null ? at : true;
      },
      'backups.read-here': (file) => readDisk(platform, file),
      async *'backups.restic-here'(job, context) {
        yield* (await import('./restic-jobs.ts')).runJobHere(platform, policy, job, context);
      },
      async *'backups.browse-here'(request, context) {
        yield* (await import('./browse/browse-service.ts')).browseHere(platform, registry, request, context);
      },
      'backups.blob-here': (blob) => readBlobHere(platform, policy, blob),
    },
    problems: () => [
      ...restoreProblems(shared),
      ...(restores.all().some(({ request }) => subjectOf(request) === undefined)
        ? []
        : registry.restore.local.list('').entries.flatMap(({ value }) => restoreProblem(value, serviceKeys()))),
      ...registry.list().flatMap((backup) => {
        const problem = problemOf(backup, clock.wall());
        const host = members.list().find(({ name }) => name === backup.host);
        if (host === undefined) return problem ?? [];
        if (folders.isAbsent(backup) && problem?.severity !== 'critical')
          return [problem ?? [], absentProblem(backup, host)].flat();
        if (problem === undefined) return unreachableProblems(backup, host, isOftenAway(platform, host));
        return [{ ...problem, dependsOn: [fact('online', host.aid), ...(problem.dependsOn ?? [])] }];
      }),
      ...(lostFiles === undefined ? [] : [lostFilesProblem(lostFiles)]),
      ...registry.unrecorded().map(unrecordedProblem),
      ...registry.list().flatMap(gapProblems),
      ...registry.list().flatMap(archiveProblem),
      ...historyProblems(registry.list(), clock.wall(), (code) => acceptedRisks(platform, code)),
      ...missingProblem(holdings(), clock.wall()),
      ...serviceKeys().flatMap((name) => drillProblem(name, registry.drillOf(name))),
    ],
    inventory: (outlook) => [
      ...outlook.outages.flatMap(({ node, change }) => {
        const runnersOf = (path: string): readonly string[] =>
          registry
            .schedules()
            .filter((schedule) => schedule.path === path && schedule.host === ANY_NODE)
            .flatMap((schedule) => scheduler.runnersOf(schedule))
            .filter((aid) => aid === node.aid || (members.get(aid) !== undefined && !outlook.edits.has(aid)));
        return backupConsequences({ all: registry.list(), runnersOf }, node, change);
      }),
      ...endingSchedules(outlook),
    ],
    obligations: () => backupObligations(holdings(), clock.wall()),
    backupFolders: () => registry.list(),
    restoreAdvice: (name, state) => {
      const offline = members
        .list()
        .filter(({ self, liveness }) => !self && liveness !== 'up')
        .map((member) => member.name);
      return restoreAdviceFor(name, state, registry.list(), clock.wall(), offline);
    },
    overview: async () =>
      knowsBackups()
        ? [...overviewOf(registry.list(), clock.wall()), ...coverageOf(await apps(), registry.list(), clock.wall())]
        : [UNKNOWN_COVERAGE],
    metrics: () =>
      registry
        .list()
        .map(({ host, path, lastGood }) => ({
          name: 'robonet_backup_age_seconds',
          help: 'Time since the last good run of a backup.',
          type: 'gauge' as const,
          value: ageOf(lastGood?.at, clock.now().wall) / SECOND,
          labels: { host, path },
        }))
        .filter(({ value }) => Number.isFinite(value)),
    provides: shared,
    stop: () => unsubscribe?.(),
  };
}
