import { dependsOn } from '#agent/platform/authority/dependants.ts';
import type { Platform, Service } from '#agent/platform/feature.ts';
import { describePrincipal } from '#agent/platform/contract/principal.ts';
import { Fault } from '#core/errors/fault.ts';
import { SECOND } from '#core/time/time.ts';
import type { Place } from './contract.ts';
import { errors } from './errors.ts';
import type { Bucket } from './generations.ts';
import { type Location, Registry } from './registry.ts';
import { ageOf, overviewOf, problemOf } from './report.ts';
import { Scheduler } from './scheduler.ts';

const CHECK_MS = 10 * SECOND;

export function start(platform: Platform): Service<'backups'> {
  const { store, members, clock, health } = platform;
  const registry = new Registry(platform);
  const scheduler = new Scheduler(platform, registry);
  const locationOf = ({ path, computer }: Place): Location => ({
    path,
    host: computer ?? members.self().aid,
    hostName: computer ?? members.self().name,
  });
  let unsubscribe: (() => void) | undefined;

  return {
    // A run calls the API, so none starts before it answers.
    ready: () => {
      const activity = 'starting scheduled backups';
      platform.loop(activity, { every: CHECK_MS }, () => scheduler.check());
      const check = (): void => void health.loop(activity).run(() => scheduler.check());
      unsubscribe = store.onChange('approved/', check);
      check();
    },
    api: {
      'backups.dependants': (holder) =>
        registry
          .schedules()
          .filter(({ author, host }) => dependsOn(author, holder) || host === holder.node)
          .map(({ path, hostName }) => ({
            what: `the backup to ${path} on ${hostName}`,
            ends: true,
            next: 'Schedule it again with `robonet store backup FOLDER --on NODE --every 1d`.',
          })),
      'backups.list': () => registry.list(),
      'backups.find': (place) => registry.find(locationOf(place)) ?? null,
      'backups.record': async ({ outcome, ...place }) => {
        const where = locationOf(place);
        await registry.record(where, outcome, scheduler.isUnattended(where));
        if (outcome !== undefined) scheduler.reported(where);
        return null;
      },
      'backups.unknown-versions': async ({ versions }) => {
        const objects = await (await platform.use('objects')).open();
        return versions.filter((version) => !objects.hasRecordOf(version));
      },
      'backups.buckets': async () => {
        const objects = await (await platform.use('objects')).openIfCreated();
        return objects === undefined ? [] : (await import('./buckets.ts')).listBuckets(objects);
      },
      'backups.restore-bucket': async ({ dryRun, ...bucket }, { principal }) => {
        if (!dryRun)
          await (
            await import('./buckets.ts')
          ).restoreBucket(
            await (await platform.use('objects')).open({ name: describePrincipal(principal) }),
            bucket as Bucket,
          );
        return null;
      },
      'backups.schedule': async ({ node, dryRun, ...settings }, { principal }) => {
        const { aid: host, name: hostName, access } = members.find(node);
        if (access?.rights.work === false)
          throw new Fault('RN-MESH-131', `${hostName} does not get the store's key, so it cannot make a backup`, {
            next: `Run \`robonet node verify ${hostName}\`.`,
          });
        return { request: await registry.requestSchedule({ host, hostName, ...settings }, principal, dryRun) };
      },
      'backups.run': ({ node, ...input }, { principal, signal }) =>
        platform.as(principal).rpc.call(node, 'backups.run-here', input, { signal }),
      'backups.forget': async ({ node, dryRun, ...place }) => {
        const where = node === undefined ? locationOf(place) : registry.named(node, place.path);
        if (registry.find(where) === undefined)
          throw new Fault(errors['RN-BACKUP-004'], `no backup to ${where.path} on ${where.hostName} is known`);
        return { request: dryRun ? null : await registry.forget(where) };
      },
    },
    rpc: {
      'backups.run-here': ({ path, dryRun }) => scheduler.runNow(path, dryRun),
    },
    problems: () => registry.list().flatMap((backup) => problemOf(backup, clock.now().wall) ?? []),
    overview: () => overviewOf(registry.list(), clock.now().wall),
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
    stop: () => {
      unsubscribe?.();
      scheduler.stop();
    },
  };
}
