/** What the methods of backups touch, for the check of rights, and who may record a backup of a protected service. */
import type { PolicyContext, Touch } from '#agent/platform/contract/effects.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import { isProtected, protectedServices } from '#agent/platform/definitions/protected-services.ts';
import type { Platform, Touches } from '#agent/platform/feature.ts';
import type { Destination, Outcome, Place } from './model/schemas.ts';
import { restoreProblem } from './reports/coverage.ts';
import { secretOf } from './model/keys.ts';
import type { Registry } from './records/registry.ts';
import type { Location } from './records/results.ts';
import { type ExportPolicy, isHostBlob, stateTouches } from './state/exporter.ts';
import { serviceOfSet } from '#agent/features/deploy/volumes/public/node-sets.ts';
import { askVoterAboutRunner } from '#agent/platform/definitions/backup-runners.ts';

interface Parts {
  readonly platform: Platform;
  readonly registry: Registry;
  readonly policy: ExportPolicy;
  readonly whereOf: (place: Place & { readonly node?: string | undefined }) => Location;
  readonly serviceKeys: () => readonly string[];
}

type Source = { readonly service: string } | { readonly node: string };

const HOST_PATHS: Touch = { kind: 'admin', action: "read an app's host paths, except by an approved schedule" };

export function touchesOf({ platform, registry, policy, whereOf, serviceKeys }: Parts): Touches<'backups'> {
  /**
   * Requires an admin if the backup covers a protected service. A scheduled backup covers every service. An admin's
   * reservation of an app does not close its backup to managers.
   */
  const ofBackup = (backup: Destination | undefined, verb: string): readonly Touch[] => {
    if (backup === undefined) return [];
    const apps = backup.schedule === null ? (backup.lastGood?.apps ?? []) : protectedServices(platform);
    const app = apps.find((name) => isProtected(platform, name));
    if (app === undefined) return [];
    // A scheduled run does what its schedule says, whatever the input of the call that starts it.
    const right = {
      action: `${verb} the backup in ${backup.path}`,
      ...(verb === 'start' && { isComplete: true as const }),
    };
    return [{ kind: 'admin', action: `${verb} its backup in ${backup.path}`, reason: `${app} is protected`, right }];
  };
  /**
   * Returns what starting a scheduled run touches. A run needs the rights to its backup, because it can delete the
   * oldest generation.
   */
  const ofRun = ({ path }: { readonly path: string }): readonly Touch[] => {
    const schedule = registry.schedules().find((each) => each.path === path);
    return ofBackup(schedule && registry.find(schedule), 'start');
  };
  const ofValues = async (service: string, { principal }: PolicyContext): Promise<readonly Touch[]> =>
    (await platform.use('services')).volumeTouches(serviceOfSet(service), principal);
  /**
   * Returns what reading a path in a backup touches. A removed app needs an admin, because it may have been protected.
   * The empty path shows only the names of volumes and host paths.
   */
  const ofPath = async (
    { path: typed }: { readonly path: string },
    context: PolicyContext,
  ): Promise<readonly Touch[]> => {
    const path = (await import('./browse/browse.ts')).normalPath(typed);
    const [name = ''] = path.split('/');
    if (path === '') return [];
    if (serviceKeys().includes(name))
      return [{ kind: 'app', name, action: 'read its backup' }, ...(await ofValues(name, context))];
    return [{ kind: 'admin', action: 'read the backup of a host path or of a removed app' }];
  };
  const ofSource = (source: Source): Touch =>
    'node' in source ? HOST_PATHS : { kind: 'app', name: source.service, action: 'export its volumes' };
  const ofContents = async (sources: readonly Source[], context: PolicyContext): Promise<readonly Touch[]> => {
    const services = sources.flatMap((source) => ('node' in source ? [] : source.service));
    return [...sources.map(ofSource), ...(await Array.fromAsync(services, (each) => ofValues(each, context))).flat()];
  };
  /**
   * Requires the right unless the calling node runs an approved schedule. The node with the data cannot distinguish
   * another node's scheduled run from a user of that node's socket.
   */
  const unlessScheduled = async (touch: Touch, { from = '' }: PolicyContext): Promise<readonly Touch[]> => {
    const told = await askVoterAboutRunner(platform, from);
    if (told !== undefined) return (touch === HOST_PATHS ? told.mayReadHostPaths : told.runsSchedule) ? [] : [touch];
    const isApproved = touch === HOST_PATHS ? policy.mayReadHostPaths(from) : policy.runsSchedule(from);
    return isApproved ? [] : [touch];
  };
  const ofContentsHere = async (sources: readonly Source[], context: PolicyContext): Promise<readonly Touch[]> =>
    (await Array.fromAsync(await ofContents(sources, context), (touch) => unlessScheduled(touch, context))).flat();
  return {
    'backups.may-browse': ofPath,
    'backups.files': ofPath,
    'backups.fetch': ofPath,
    'backups.browse-here': ofPath,
    'backups.run': ofRun,
    'backups.run-here': ofRun,
    'backups.restore-here': ({ name }) =>
      // Any other name could be that of a protected app's volume.
      serviceKeys().includes(serviceOfSet(name))
        ? [{ kind: 'app', name, action: 'restore its data' }]
        : [{ kind: 'admin', action: 'restore an app that is not deployed' }],
    'backups.lock': ({ path }) =>
      registry
        .list()
        .flatMap((backup) => (secretOf(backup.path) === secretOf(path) ? ofBackup(backup, 'write to') : [])),
    // Anyone may report a failure.
    'backups.record': ({ outcome, ...place }) =>
      outcome !== undefined && 'good' in outcome ? ofBackup(registry.find(whereOf(place)), 'record') : [],
    'backups.record-restore': async () => {
      const last = (await registry.restore.get(''))?.value;
      const hidesWarning = last?.isByAdmin === true && restoreProblem(last, serviceKeys()).length > 0;
      return hidesWarning ? [{ kind: 'admin', action: "replace the warning about an admin's restore" }] : [];
    },
    'backups.forget': (place) => {
      const backup = registry.find(whereOf(place));
      // Ending a schedule waits for approval.
      return backup?.schedule === null ? ofBackup(backup, 'forget') : [];
    },
    'backups.restic': ({ job }, context) => ofContents('source' in job ? [job.source] : [], context),
    'backups.restic-here': ({ source }, context) => ofContentsHere([source], context),
    'backups.watch': ({ sources }, context) =>
      ofContents(
        sources.map(({ source }) => source),
        context,
      ),
    'backups.watch-here': ({ sources }, context) =>
      ofContentsHere(
        sources.map(({ source }) => source),
        context,
      ),
    'backups.measure-here': ({ source }, context) => unlessScheduled(ofSource(source), context),
    'backups.state': (_, { principal }) => stateTouches(platform, principal),
    'backups.blob': async (blob, { principal }) =>
      (await isHostBlob(platform, blob)) ? [HOST_PATHS] : stateTouches(platform, principal, blob),
    'backups.blob-here': async (blob, context) => {
      if (await isHostBlob(platform, blob)) return unlessScheduled(HOST_PATHS, context);
      const touches = await stateTouches(platform, context.principal, blob);
      return (await Array.fromAsync(touches, (touch) => unlessScheduled(touch, context))).flat();
    },
  };
}

/**
 * Returns the outcome to record. Removes the protected services from its apps, unless an admin or a scheduled run
 * reports it.
 */
export function acceptedOutcome(platform: Platform, outcome: Outcome, by: Principal): Outcome {
  if (!('good' in outcome) || by.kind === 'agent' || platform.authority.actsAsAdmin(by)) return outcome;
  return { good: { ...outcome.good, apps: outcome.good.apps?.filter((name) => !isProtected(platform, name)) } };
}
