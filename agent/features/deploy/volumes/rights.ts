/**
 * Declares what each method of the volumes feature touches, for the access policy. Both the node that receives a
 * request and the node that has the data check it.
 */
import { quorumMargin } from '#agent/features/cluster/status/public/quorum-margin.ts';
import type { PolicyContext, Touch } from '#agent/platform/contract/effects.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import { isMovingIn, protect } from '#agent/platform/definitions/protected-services.ts';
import type { Touches } from '#agent/platform/feature.ts';
import { isFromBackupRunner } from '#agent/platform/definitions/backup-runners.ts';
import { isAbsent, isOnline, nameOf, type Parts } from './sets/parts.ts';
import { rightToRead } from './public/rights.ts';
import { isNodeSet } from './public/node-sets.ts';
import { isEmpty, serviceName } from './public/records.ts';
import { lookUp } from './sets/views.ts';

type Verb = 'export' | 'take a snapshot of' | 'replace' | 'move' | 'dismiss a loss in';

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

export function touchesOf(parts: Parts): Touches<'volumes'> {
  const { platform, sets } = parts;
  const named =
    (verb: Verb) =>
    ({ volume }: { readonly volume: string }): readonly Touch[] => [volumesOf(serviceOf(parts, volume), verb)];
  const unlessBackup = async (touch: Touch, { from }: PolicyContext): Promise<readonly Touch[]> =>
    (await isFromBackupRunner(platform, from)) ? [] : [touch];
  return {
    'volumes.checkpoint': named('export'),
    'volumes.take-snapshot': named('take a snapshot of'),
    'volumes.fingerprint': named('export'),
    'volumes.export': named('export'),
    'volumes.files': named('export'),
    'volumes.read-file': named('export'),
    'volumes.read-files': named('export'),
    'volumes.files-here': ({ service }) => [volumesOf(service, 'export')],
    'volumes.read-here': ({ service }) => [volumesOf(service, 'export')],
    'volumes.read-files-here': ({ service }) => [volumesOf(service, 'export')],
    'volumes.claim-folders': ({ service }) => [volumesOf(service, 'replace'), volumesOf(service, 'export')],
    'volumes.move': ({ volume }) => {
      const service = serviceOf(parts, volume);
      const moved = new Set([service, ...(parts.plans.get(service)?.group?.apps ?? [])]);
      return Array.from(moved, (name) => volumesOf(name, 'move'));
    },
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
    'volumes.pack': ({ service }, context) => unlessBackup(volumesOf(service, 'export'), context),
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
