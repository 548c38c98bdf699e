/** An app that is removed, changed and deployed again on the same volumes is updated like one that kept running. */
import type { ServiceSpec } from '../public/spec.ts';
import { isPrivileged, versionOf, withdraws } from '../public/versions.ts';
import type { Ending } from '../records/history.ts';
import type { Parts } from '../cluster/parts.ts';
import type { Approved } from '../cluster/permissions.ts';
import { rankNodes } from '../cluster/rank-nodes.ts';
import type { Placement } from '../records/records.ts';
import { hasVolumes } from '../data/volume-link.ts';

/** Returns the state of a service that is kept in the history entry of its removal. */
export function endingOf({ records, volumes }: Parts, name: string): Ending {
  const { proven, failed } = records.placementOf(name);
  return { proven, failed, volumes: volumes.idOf(name) };
}

/** The version that was healthy when the app was removed, if it can return in place of `next`. */
export function removedVersion(parts: Parts, name: string, next: ServiceSpec): ServiceSpec | undefined {
  const { records, volumes, permissions } = parts;
  if (next.containers === undefined || records.definitions.local.get(name) !== undefined) return undefined;
  const history = records.historyOf(name);
  const ended = history.at(-1)?.ended;
  const spec = history.at(-2)?.spec;
  if (ended?.volumes === undefined || spec?.containers === undefined) return undefined;
  const wasHealthy = ended.proven[0] === versionOf(spec);
  const hasSameData = hasVolumes(next) && ended.volumes === volumes.idOf(name);
  // Any trusted member can write the history, and the approval of `next` will cover this version too.
  const mayReturn = !isPrivileged(spec) || (permissions.wasApproved(name, spec) && !withdraws(next, spec));
  if (!wasHealthy || !hasSameData || !mayReturn || versionOf(spec) === versionOf(next)) return undefined;
  return rankNodes(parts, name, spec).length > 0 ? { ...spec, replicas: 1 } : undefined;
}

/** Returns the fields that make a removed version the last healthy version of the new definition. */
export function fallbackOf({ spec, author }: Approved): Pick<Placement, 'proven' | 'versions' | 'authors'> {
  const version = versionOf(spec);
  return { proven: [version], versions: { [version]: spec }, authors: { [version]: author } };
}
