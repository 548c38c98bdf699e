import { Update } from '#agent/features/deploy/services/replicas/update.ts';

/** For a replica that has no earlier version and no volumes. */
export function idleUpdate(): Update {
  const parts = {
    platform: {},
    volumes: { setOf: String, featureFor: () => undefined },
    records: {
      isGlobal: () => false,
      placementOf: () => ({ proven: [], versions: {} }),
      definitions: { local: new Map() },
    },
  };
  const hold = { isActive: () => false, release: () => undefined };
  const traffic = { stateOf: () => 'unwatched', unwatch: () => undefined };
  return new Update(
    parts as never,
    'shop',
    hold as never,
    traffic as never,
    () => undefined,
    () => Promise.resolve([]),
  );
}
