/**
 * Declares what each method of the volumes feature touches, for the access policy. Both the node that receives a
 * request and the node that has the data check it.
 */
import { quorumMargin } from '#agent/features/cluster/status/public/quorum-margin.ts';
import type { PolicyContext, Touch } from '#agent/platform/contract/effects.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import { deviceOf, hasBeenDeployed, isMovingIn, protect } from '#agent/platform/definitions/protected-services.ts';
import type { Touches } from '#agent/platform/feature.ts';
import { isFromBackupRunner } from '#agent/platform/definitions/backup-runners.ts';
import { isAbsent, isOnline, nameOf, type Parts } from './sets/parts.ts';
import { rightToRead } from './public/rights.ts';
import { isNodeSet, serviceOfSet } from './public/node-sets.ts';
import { isEmpty, serviceName } from './public/records.ts';
import { type Found, lookUp } from './sets/views.ts';

type Verb = 'export' | 'take a snapshot of' | 'replace' | 'move' | 'dismiss a loss in';

type Volumes = Pick<Found, 'service' | 'names'>;

const TAKEOVER: Touch = { kind: 'admin', action: 'take over the volumes of another node' };

function serviceOf(parts: Parts, reference: string): string {
  return reference.includes('/') ? (reference.split('/')[0] ?? '') : (lookUp(parts, reference)?.service ?? reference);
}

export const volumesOf = (service: string, verb: Verb): Touch => ({
  kind: 'app',
  name: service,
  action: `${verb} its volumes`,
  ...(verb === 'export' && { right: rightToRead(service) }),
});

/**
 * An app's files can hold its passwords and decide what it runs, so a manager may open them only if it may change the
 * app without an admin.
 */
function unlessManaged({ platform, isOpenToManagers }: Parts, service: string, by: Principal): readonly Touch[] {
  if (by.isManager !== true) return [];
  const app = serviceOfSet(service);
  const isManaged = deviceOf(platform, by.key)?.isConfirmed === true && isOpenToManagers?.(app) === true;
  return isManaged ? [] : [{ kind: 'admin', action: `open the files of ${app}`, excludesManagers: true }];
}

/** A volume holds an app's writable files and whatever the app has saved of its values, so their rule applies too. */
function exporting(parts: Parts, service: string, { principal }: PolicyContext): readonly Touch[] {
  const app = serviceOfSet(service);
  const unknown: Touch = { kind: 'admin', action: `read the volumes of ${app} while this node starts its services` };
  const ofValues = parts.checkReading?.(app, principal) ?? (hasBeenDeployed(parts.platform, app) ? [unknown] : []);
  return [volumesOf(service, 'export'), ...ofValues];
}

function reading(parts: Parts, service: string, context: PolicyContext): readonly Touch[] {
  return [...exporting(parts, service, context), ...unlessManaged(parts, service, context.principal)];
}

/** No snapshot can undo a write to a local volume, so a manager may write none. */
function writing(parts: Parts, { service, names }: Volumes, { principal }: PolicyContext): readonly Touch[] {
  const kinds = parts.sets.local.get(service)?.value.volumes ?? {};
  const isLocal = names.some((name) => kinds[name] === 'local');
  const action = isLocal ? 'write a file of a volume that has no snapshots' : 'write a file of a volume';
  return [
    volumesOf(service, 'replace'),
    ...unlessManaged(parts, service, principal),
    { kind: 'admin', action, excludesManagers: isLocal },
  ];
}

export function touchesOf(parts: Parts): Touches<'volumes'> {
  const { platform, sets } = parts;
  const named =
    (verb: Verb) =>
    ({ volume }: { readonly volume: string }): readonly Touch[] => [volumesOf(serviceOf(parts, volume), verb)];
  const unlessBackup = async (touches: Touch | readonly Touch[], { from }: PolicyContext): Promise<readonly Touch[]> =>
    (await isFromBackupRunner(platform, from)) ? [] : [touches].flat();
  return {
    'volumes.checkpoint': named('export'),
    'volumes.take-snapshot': named('take a snapshot of'),
    'volumes.fingerprint': named('export'),
    'volumes.export': ({ volume }, context) => exporting(parts, serviceOf(parts, volume), context),
    'volumes.files': ({ volume }, context) => reading(parts, serviceOf(parts, volume), context),
    'volumes.read-file': ({ volume }, context) => reading(parts, serviceOf(parts, volume), context),
    'volumes.write-file': ({ volume }, context) =>
      writing(parts, lookUp(parts, volume) ?? { service: serviceOf(parts, volume), names: [] }, context),
    'volumes.read-files': ({ volume }, context) => exporting(parts, serviceOf(parts, volume), context),
    'volumes.files-here': ({ service }, context) => reading(parts, service, context),
    'volumes.read-here': ({ service }, context) => reading(parts, service, context),
    'volumes.read-snapshot-here': ({ service }, context) => reading(parts, service, context),
    'volumes.write-here': ({ service, name }, context) => writing(parts, { service, names: [name] }, context),
    'volumes.read-files-here': ({ service }, context) => exporting(parts, service, context),
    'volumes.move': ({ volume }) => {
      const service = serviceOf(parts, volume);
      const moved = new Set([service, ...(parts.plans.get(service)?.group?.apps ?? [])]);
      return Array.from(moved, (name) => volumesOf(name, 'move'));
    },
    'volumes.claim-folders': ({ service }, context) =>
      isMovingIn(platform, service, context.principal)
        ? []
        : [volumesOf(service, 'replace'), ...exporting(parts, service, context)],
    'volumes.restore': named('replace'),
    'volumes.import': (input, { principal }) =>
      isMovingIn(platform, serviceOf(parts, input.volume), principal) ? [] : named('replace')(input),
    'volumes.dismiss': ({ volume, more = [] }) =>
      [volume, ...more].map((each) => volumesOf(serviceOf(parts, each), 'dismiss a loss in')),
    'volumes.import-all': async ({ service }) => {
      const record = (await sets.get(service))?.value;
      const replacing = volumesOf(service, 'replace');
      if (record === undefined || isEmpty(record) || isOnline(parts, record.holder)) return [replacing];
      const reason = `${nameOf(parts, record.holder)} is offline`;
      return [
        replacing,
        { kind: 'admin', action: 'replace its volumes on another node', reason, excludesPermits: true },
      ];
    },
    'volumes.take-over-from': ({ node, dryRun }) => {
      // Without a quorum, a repair comes between the dry run and the takeover, and makes this node the only voter.
      if (dryRun && (quorumMargin(platform.node.status()) ?? 0) < 0) return [];
      const { aid } = platform.members.find(node);
      // The dry run then refuses by itself. Asking for a key would mislead the survivor of a node that has just died.
      if (dryRun && !isAbsent(parts, aid)) return [];
      const { entries } = sets.local.list('');
      return entries.some(({ key, value }) => value.holder === aid && !isEmpty(value) && !isNodeSet(key))
        ? [TAKEOVER]
        : [];
    },
    'volumes.take-over': ({ service, isHolderOff }) => [isHolderOff === true ? TAKEOVER : volumesOf(service, 'move')],
    'volumes.fingerprint-here': ({ service }, context) => unlessBackup(volumesOf(service, 'export'), context),
    'volumes.pack': ({ service }, context) => unlessBackup(exporting(parts, service, context), context),
    'volumes.unpack': ({ service }, context) =>
      isMovingIn(platform, service, context.principal) ? [] : unlessBackup(volumesOf(service, 'replace'), context),
    'volumes.unpack-all': ({ service, takesOver }, context) =>
      unlessBackup(takesOver ? TAKEOVER : volumesOf(service, 'replace'), context),
  };
}

/**
 * Marks a service as protected if an admin imports its data. Call this before the import, or any member could read that
 * data by starting a service of that name.
 */
export async function protectImport(parts: Parts, reference: string, principal: Principal): Promise<void> {
  if (!parts.platform.authority.isAdmin(principal)) return;
  const service = serviceName.safeParse(serviceOf(parts, reference)).data;
  if (service !== undefined) await protect(parts.platform, service);
}
