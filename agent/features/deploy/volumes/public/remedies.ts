/** The remedies that the problems of volumes share with refusals and failed changes. */
import { type Remedy, remedy } from '#agent/platform/health/remedy.ts';
import { filesLink } from './file-pages.ts';

export const snapshotsOf = (volume: string): Remedy =>
  remedy('reads', `volume snapshots ${volume}`, ['volumes.snapshots', { volume }]);

/** Copies a volume's files out of a snapshot that was set aside. The page shows all volumes of that snapshot. */
export const copyOfSetAside = (service: string, volume: string, snapshot: string): Remedy =>
  remedy(
    'reads',
    `volume get ${service}/${volume} . ${service}-${volume}-${snapshot} --snapshot ${snapshot}`,
    ['volumes.export', { volume: `${service}/${volume}`, snapshot }],
    { role: 'admin', page: { ...filesLink(service, snapshot), title: 'the files that were set aside' } },
  );

export const volumeDetails = (volume: string): Remedy =>
  remedy('reads', `volume show ${volume}`, ['volumes.list', { volume }]);

export const removalOf = (volume: string): Remedy =>
  remedy('discards', `volume remove ${volume}`, ['volumes.remove', { volume }], { role: 'admin-key' });

/** Continues from the copy on the node `to`, without the holder's later changes. */
export const useCopyOn = (
  volume: string,
  to: string,
  options: Partial<Pick<Remedy, 'role' | 'assumesOff'>> = {},
): Remedy =>
  remedy(
    'discards',
    `volume move ${volume} --to ${to} --accept-loss`,
    ['volumes.move', { volume, to, acceptLoss: true }],
    options,
  );
