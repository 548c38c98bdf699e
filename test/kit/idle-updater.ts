import { Updater } from '#agent/features/deploy/services/updater.ts';

/** For a replica that has no earlier version and no volumes. */
export function idleUpdater(): Updater {
  const parts = {
    volumes: { featureFor: () => undefined },
    records: { placementOf: () => ({ proven: [], versions: {} }), definitions: { local: new Map() } },
  };
  return new Updater(parts as never, 'shop', { isActive: false, release: () => undefined } as never);
}
